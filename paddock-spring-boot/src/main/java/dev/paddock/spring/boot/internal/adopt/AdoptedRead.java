/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.claim.Writes;
import dev.paddock.spi.StoreKey;
import dev.paddock.spring.boot.internal.OutboxDeliveries;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import dev.paddock.spring.boot.internal.load.Caller;
import dev.paddock.spring.boot.internal.load.SharedLoad;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * One of the application's reads. It is the application's own command, and usually the only one.
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record AdoptedRead(WriterBinding writer, AdoptedCache cache, byte[] key) {
  /** Identifies the key in this process. Without a prefix, caches of different names share keys. */
  Object id() {
    return List.of(writer.store(), ByteBuffer.wrap(writer.engineKey(key)));
  }

  private @Nullable WriterRead observer() {
    OutboxDeliveries.await();
    WriterRead read = WriterRead.current();
    if (read != null) {
      read.onAsked(cache);
    }
    return read;
  }

  byte @Nullable [] get(MethodInvocation call) throws Throwable {
    WriterRead read = observer();
    byte[] replayed = read == null ? null : read.onRead(key);
    if (replayed != null) {
      return replayed;
    }
    boolean trusted = settle();
    return onReply(read, (byte[]) call.proceed(), trusted);
  }

  /**
   * Waits for this process's unconfirmed writes of the key. Returns false if Redis may still hold a
   * value that they remove, and throws what the read would throw if Redis is unreachable.
   */
  boolean settle() {
    if (cache.writes().isIdle()) {
      return true;
    }
    Writes.Pending pending;
    try (CallerThread thread = writer.route().onCaller()) {
      pending = cache.writes().pending(writer.engineKey(key));
      if (pending == null) {
        return true;
      }
      if (!writer.isBackground()) {
        thread.sendUntil(pending::isDone);
      }
      if (thread.outage() != null) {
        throw thread.outage();
      }
    }
    if (!pending.isDone()) {
      // In an outage the call pays this read's timeout, and does not wait for the write as well.
      readAgain();
    }
    return pending.settled().join();
  }

  byte @Nullable [] readAgain() {
    return writer.uncounted().get(cache.name(), key);
  }

  /** Stores a loaded value without a lease. A background writer waits only in its {@code get}. */
  void put(byte[] value, @Nullable Duration ttl, boolean background) {
    if (background || !writer.isBackground()) {
      writer.target().put(cache.name(), key, value, ttl);
    } else {
      writer.uncounted().get(cache.name(), key, () -> value, ttl, false);
      writer.statistics().incPuts(cache.name());
    }
  }

  CompletableFuture<?> retrieve(MethodInvocation call) {
    WriterRead read = observer();
    byte[] replayed = read == null ? null : read.onRead(key);
    if (replayed != null) {
      return completedFuture(replayed);
    }
    Writes.Pending pending = cache.writes().pending(writer.engineKey(key));
    // A custom writer may depend on the caller's thread, so its read cannot wait.
    if (pending == null || !writer.isDirect()) {
      return proceed(call).thenApply(value -> onReply(read, (byte[]) value, pending == null));
    }
    return writer
        .uncounted()
        .retrieve(cache.name(), key)
        .thenCompose(probed -> pending.settled())
        .thenCompose(
            trusted -> proceed(call).thenApply(value -> onReply(read, (byte[]) value, trusted)));
  }

  private static CompletableFuture<?> proceed(MethodInvocation call) {
    try {
      return (CompletableFuture<?>) requireNonNull(call.proceed());
    } catch (Throwable e) {
      throw SharedLoad.unchecked(e);
    }
  }

  /** An untrusted value is a miss that bypasses the engine, which would find the same value. */
  private byte @Nullable [] onReply(
      @Nullable WriterRead read, byte @Nullable [] value, boolean trusted) {
    cache.coordinator().onRead(key, trusted && value != null);
    if (read != null) {
      read.onReply(new WriterRead.Reply(this, value, trusted));
    }
    return trusted ? value : null;
  }

  /** Serves {@code sync = true} and {@code Cache.get(key, Callable)}. */
  byte @Nullable [] getOrLoad(Supplier<byte[]> loader, @Nullable Duration ttl, boolean timeToIdle) {
    WriterRead read = observer();
    byte[] unreadable = read == null ? null : read.takeUnreadable(key);
    boolean trusted = unreadable != null || settle();
    if (unreadable == null) {
      RedisCacheWriter target = writer.target();
      byte[] found =
          timeToIdle ? target.get(cache.name(), key, ttl) : target.get(cache.name(), key);
      if (onReply(null, found, trusted) != null) {
        if (read != null) {
          read.onSynchronizedHit(new WriterRead.Reply(this, found, true));
        }
        return found;
      }
    }
    AdoptedEntry entry =
        new AdoptedEntry(
            new WriterRead.Reply(this, unreadable, trusted),
            true,
            null,
            SimpleValueWrapper::new,
            error -> {
              throw error;
            });
    SharedLoad load =
        new SharedLoad(
            entry,
            Caller.current(loader),
            SharedLoad.current(),
            value -> true,
            value -> {
              byte[] bytes = (byte[]) requireNonNull(value);
              if (!AdoptedLoad.fills(this, bytes, ttl)) {
                put(bytes, ttl, false);
              }
            });
    try {
      return (byte[]) (trusted ? load.get(loader::get) : load.getUncached(loader::get));
    } catch (FillTimeoutException | LoadFailedException | TooManyLoadsException e) {
      // A lenient error handler would answer any other exception by running the method.
      throw new ValueRetrievalException(StoreKey.of(key), loader::get, e);
    }
  }
}
