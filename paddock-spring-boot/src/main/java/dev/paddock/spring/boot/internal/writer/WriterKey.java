/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.springframework.transaction.support.TransactionSynchronizationManager.isActualTransactionActive;

import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.claim.Circuit;
import dev.paddock.internal.claim.Refreshes;
import dev.paddock.internal.claim.Writes;
import dev.paddock.internal.client.ClaimLoop;
import dev.paddock.internal.client.OpenLoad;
import dev.paddock.spi.StoreKey;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.engine.GuardedRead;
import dev.paddock.spring.boot.internal.load.Caller;
import dev.paddock.spring.boot.internal.load.ExpectedPut;
import dev.paddock.spring.boot.internal.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.load.SharedLoad;
import dev.paddock.spring.boot.internal.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.transaction.ValueCheck;
import dev.paddock.spring.boot.internal.writer.WriterRead.State;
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
 * One key of a cache writer, and the application's reads of it. A read is the application's own
 * command, and usually the only one.
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record WriterKey(WriterBinding writer, AdoptedCache cache, byte[] key) {
  /** Identifies the key in this process. Without a prefix, caches of different names share keys. */
  Object id() {
    return List.of(writer.store(), ByteBuffer.wrap(writer.engineKey(key)));
  }

  /** Null without early refresh. The engine cannot see the TTL of a custom writer's values. */
  @Nullable Refreshes refreshes() {
    return writer.isDirect() ? cache.coordinator().refreshes() : null;
  }

  /** A refresh that reads its own key must miss, or it would store the old value again. */
  private boolean isInsideRefresh() {
    return OpenLoad.isRefreshing(this::id);
  }

  private @Nullable WriterRead observer() {
    OutboxDeliveries.await();
    WriterRead read = WriterRead.current();
    if (read != null) {
      read.onAsked(cache);
    }
    return read;
  }

  byte @Nullable [] get(MethodInvocation call) {
    WriterRead read = observer();
    byte[] replayed = read == null ? null : read.onRead(key);
    if (replayed != null) {
      return replayed;
    }
    if (isInsideRefresh()) {
      return onReply(read, reply(null, true));
    }
    return onReply(read, guarded(read, false).get(() -> read(() -> (byte[]) invoke(call))));
  }

  private WriterRead.Reply read(Supplier<byte @Nullable []> command) {
    boolean trusted = settle();
    return reply(command.get(), trusted);
  }

  private WriterRead.Reply reply(byte @Nullable [] value, boolean trusted) {
    return new WriterRead.Reply(this, value, trusted ? State.ANSWERED : State.UNTRUSTED);
  }

  /** Returns null if the read's server is not known. */
  @Nullable Circuit circuit() {
    return writer.isDirect() ? cache.coordinator().circuit(key, writer.store().shardOf(key)) : null;
  }

  /** With the outbox, an in-process load stores nothing, so it need not ask Redis for a check. */
  boolean needsLeaseToStore() {
    return writer.outbox().recorder().checksValues();
  }

  /** Starts the outbox's check of the value that this thread is about to load. */
  CompletableFuture<Boolean> checkLoad() {
    ValueCheck check = writer.outbox().recorder().checkOfLoad(cache.name(), cache.engine(), key);
    return check == null ? completedFuture(true) : check.isCurrent();
  }

  /** Whether the circuit breaker is open, so that a loaded value is not worth a put. */
  boolean skipsFills() {
    Circuit circuit = circuit();
    return circuit != null && circuit.openedBy() != null && cache.bypass() == null;
  }

  private GuardedRead guarded(@Nullable WriterRead read, boolean sync) {
    return new GuardedRead(
        cache.coordinator(),
        circuit(),
        false,
        writer.route(),
        key,
        () -> {
          if (read != null) {
            WriterRead.Reply failed = new WriterRead.Reply(this, null, State.FAILED);
            if (sync) {
              read.onSynchronized(failed);
            } else {
              read.onReply(failed);
            }
          }
        });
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

  CompletableFuture<?> retrieveAgain() {
    return writer.uncounted().retrieve(cache.name(), key);
  }

  /** Stores a loaded value without a lease. A background writer waits only in its {@code get}. */
  void put(byte[] value, @Nullable Duration ttl, boolean background) {
    if (skipsFills()) {
      return;
    }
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
    if (isInsideRefresh()) {
      return CompletableFuture.<byte @Nullable []>completedFuture(onReply(read, reply(null, true)));
    }
    return guarded(read, false).retrieve(() -> retrieve(read, call));
  }

  private CompletableFuture<?> retrieve(@Nullable WriterRead read, MethodInvocation call) {
    Writes.Pending pending = cache.writes().pending(writer.engineKey(key));
    // A custom writer may depend on the caller's thread, so its read cannot wait.
    if (pending == null || !writer.isDirect()) {
      return retrieve(read, call, pending == null);
    }
    return retrieveAgain()
        .thenCompose(probed -> pending.settled())
        .thenCompose(trusted -> retrieve(read, call, trusted));
  }

  private CompletableFuture<?> retrieve(
      @Nullable WriterRead read, MethodInvocation call, boolean trusted) {
    return ((CompletableFuture<?>) requireNonNull(invoke(call)))
        .thenApply(value -> onReply(read, reply((byte[]) value, trusted)));
  }

  private static @Nullable Object invoke(MethodInvocation call) {
    try {
      return call.proceed();
    } catch (Throwable e) {
      throw SharedLoad.unchecked(e);
    }
  }

  /** An untrusted value is a miss. */
  private byte @Nullable [] onReply(@Nullable WriterRead read, WriterRead.Reply reply) {
    byte[] value = reply.state() == State.ANSWERED ? reply.value() : null;
    cache.coordinator().onRead(key, value != null);
    if (read != null) {
      read.onReply(reply);
    }
    return value;
  }

  /** Serves {@code sync = true} and {@code Cache.get(key, Callable)}. */
  byte @Nullable [] getOrLoad(Supplier<byte[]> loader, @Nullable Duration ttl, boolean timeToIdle) {
    WriterRead read = observer();
    WriterRead.Reply miss = read == null ? null : read.takeRejected(key);
    DueHit due = null;
    if (miss != null) {
      miss.onLoad();
    } else if (isInsideRefresh()) {
      miss = reply(null, true);
    } else {
      RedisCacheWriter target = writer.target();
      Supplier<byte @Nullable []> command =
          () -> timeToIdle ? target.get(cache.name(), key, ttl) : target.get(cache.name(), key);
      miss = guarded(read, true).get(() -> read(command));
      if (onReply(null, miss) != null) {
        if (read != null) {
          read.onSynchronized(miss);
        }
        if (timeToIdle
            || refreshes() == null
            || !DueHit.isDue(
                miss, Caller.current(loader).claimant().method(), isActualTransactionActive())) {
          return miss.value();
        }
        due = new DueHit(miss, miss.value(), () -> ttl);
      }
    }
    ProtectedEntry entry =
        !miss.isShareable()
            ? new UnsharedEntry(cache.engine(), false)
            : !writer.isDirect()
                ? new CustomWriterEntry(miss, SimpleValueWrapper::new)
                : new AdoptedEntry(
                    miss,
                    true,
                    SimpleValueWrapper::new,
                    error -> {
                      throw error;
                    },
                    due);
    SharedLoad load =
        new SharedLoad(
            entry,
            Caller.current(loader),
            OpenLoad.current(),
            value -> true,
            value -> {
              byte[] bytes = (byte[]) requireNonNull(value);
              writer.outbox().beforeStore(new AdoptedWrites(writer, cache), key);
              if (!ExpectedPut.fills(id(), bytes, ttl)) {
                put(bytes, ttl, false);
              }
            });
    try {
      return (byte[]) load.get(open -> loader.get());
    } catch (ClaimLoop.PassedOn passed) {
      throw new ValueRetrievalException(StoreKey.of(key), loader::get, SharedLoad.passedOn(passed));
    } catch (FillTimeoutException
        | LoadFailedException
        | TooManyLoadsException
        | PaddockInterruptedException e) {
      // A lenient error handler would answer any other exception by running the method.
      throw new ValueRetrievalException(StoreKey.of(key), loader::get, e);
    }
  }
}
