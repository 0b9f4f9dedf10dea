/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.springframework.transaction.support.TransactionSynchronizationManager.isActualTransactionActive;

import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.spi.StoreKey;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.GuardedRead;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver.ReadOutcome;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.load.ProtectedEntry;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import dev.paddock.spring.boot.internal.cache.transaction.CommitEvictions;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.cache.transaction.WriteTiming;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * Serves one read of a protected cache. It sends the application's own read command, and reports
 * the reply to the lookup's {@link ReadObserver}. A hit usually needs no other command, and a hit
 * in the near cache needs none. A cache with stale values is read by a {@link StaleRead} instead.
 */
final class ProtectedRead {
  private final WriterBinding writer;
  private final AdoptedCache cache;
  private final byte[] key;
  private final WriterRegistry registry;
  private final WriterKey writerKey;

  ProtectedRead(WriterBinding writer, AdoptedCache cache, byte[] key, WriterRegistry registry) {
    this.writer = writer;
    this.cache = cache;
    this.key = key;
    this.registry = registry;
    this.writerKey = new WriterKey(writer, cache, key);
  }

  private @Nullable ReadObserver awaitOutboxAndGetObserver() {
    OutboxDeliveries.await();
    ReadObserver observer = ReadObserver.current();
    if (observer != null) {
      observer.onCacheAccess(cache);
    }
    return observer;
  }

  byte @Nullable [] get(MethodInvocation call) {
    ReadObserver observer = awaitOutboxAndGetObserver();
    byte[] alreadyRead = observer == null ? null : observer.valueToDecodeOrCountRead(key);
    if (alreadyRead != null) {
      return alreadyRead;
    }
    if (ActiveLoad.isReloadingKey(writerKey::id)) {
      return recordReply(observer, newReply(null, true));
    }
    ReadObserver.Reply reply =
        read(observer, false, hasTimeToIdle(call), () -> (byte[]) proceedUnchecked(call));
    if (observer != null) {
      observer.onReply(reply);
    }
    return reply.trustedValue();
  }

  private static boolean hasTimeToIdle(MethodInvocation read) {
    return read.getArguments().length > 2 && read.getArguments()[2] != null;
  }

  /** Reads the near cache or else Redis, and counts the read. */
  private ReadObserver.Reply read(
      @Nullable ReadObserver observer,
      boolean sync,
      boolean timeToIdle,
      Supplier<byte @Nullable []> command) {
    NearRead near = NearRead.start(writerKey, timeToIdle);
    byte[] copy = near == null ? null : near.takeCopy();
    if (copy != null) {
      return newReply(copy, true);
    }
    if (observer != null && observer.skipsRedis()) {
      return new ReadObserver.Reply(writerKey, null, ReadOutcome.FAILED);
    }
    ReadObserver.Reply reply =
        newGuardedRead(observer, sync).read(() -> readAfterPendingWrites(command));
    byte[] value = recordReply(null, reply);
    if (near != null) {
      near.onReply(value);
    }
    return reply;
  }

  private ReadObserver.Reply readAfterPendingWrites(Supplier<byte @Nullable []> command) {
    boolean trusted = writerKey.awaitPendingWrites();
    StaleRead staleRead = trusted ? StaleRead.of(writerKey) : null;
    return staleRead == null ? newReply(command.get(), trusted) : staleRead.get().counted();
  }

  private ReadObserver.Reply newReply(byte @Nullable [] value, boolean trusted) {
    return new ReadObserver.Reply(
        writerKey, value, trusted ? ReadOutcome.SUCCEEDED : ReadOutcome.MAYBE_OUTDATED);
  }

  private GuardedRead newGuardedRead(@Nullable ReadObserver observer, boolean sync) {
    return new GuardedRead(
        cache.protector(),
        writerKey.circuitBreaker(),
        observer != null && observer.ignoresErrors(),
        writer.route(),
        key,
        () -> {
          if (observer != null) {
            ReadObserver.Reply failed = new ReadObserver.Reply(writerKey, null, ReadOutcome.FAILED);
            if (sync) {
              observer.recordSyncReply(failed);
            } else {
              observer.onReply(failed);
            }
          }
        });
  }

  CompletableFuture<?> retrieve(MethodInvocation call) {
    ReadObserver observer = awaitOutboxAndGetObserver();
    byte[] alreadyRead = observer == null ? null : observer.valueToDecodeOrCountRead(key);
    if (alreadyRead != null) {
      return completedFuture(alreadyRead);
    }
    if (ActiveLoad.isReloadingKey(writerKey::id)) {
      return CompletableFuture.<byte @Nullable []>completedFuture(
          recordReply(observer, newReply(null, true)));
    }
    NearRead near = NearRead.start(writerKey, hasTimeToIdle(call));
    byte[] copy = near == null ? null : near.takeCopy();
    if (copy != null) {
      if (observer != null) {
        observer.onReply(newReply(copy, true));
      }
      return completedFuture(copy);
    }
    CompletableFuture<?> reply =
        newGuardedRead(observer, false).readAsync(() -> retrieve(observer, call));
    return near == null
        ? reply
        : reply.whenComplete((value, failure) -> near.onReply((byte[]) value));
  }

  private CompletableFuture<?> retrieve(@Nullable ReadObserver observer, MethodInvocation call) {
    StaleRead staleRead = StaleRead.of(writerKey);
    WriteSequencer.Pending pending = cache.writeSequencer().pending(writer.engineKey(key));
    // A custom writer may need the calling thread, so read now without awaiting pending writes.
    if (pending == null || !writer.allowsDirectAccess()) {
      return retrieve(observer, call, pending == null, staleRead);
    }
    return writerKey
        .readValueAsync()
        .thenCompose(probed -> pending.whenSettled())
        .thenCompose(trusted -> retrieve(observer, call, trusted, staleRead));
  }

  private CompletableFuture<?> retrieve(
      @Nullable ReadObserver observer,
      MethodInvocation call,
      boolean trusted,
      @Nullable StaleRead staleRead) {
    if (trusted && staleRead != null) {
      return staleRead.retrieve().thenApply(reply -> recordReply(observer, reply.counted()));
    }
    return ((CompletableFuture<?>) requireNonNull(proceedUnchecked(call)))
        .thenApply(value -> recordReply(observer, newReply((byte[]) value, trusted)));
  }

  private static @Nullable Object proceedUnchecked(MethodInvocation call) {
    try {
      return call.proceed();
    } catch (Throwable e) {
      throw SharedLoad.toUnchecked(e);
    }
  }

  /** Records a reply and returns its value. If the value may be outdated, returns null instead. */
  private byte @Nullable [] recordReply(@Nullable ReadObserver observer, ReadObserver.Reply reply) {
    byte[] value = reply.trustedValue();
    cache.protector().onRead(key, value != null);
    if (observer != null) {
      observer.onReply(reply);
    }
    return value;
  }

  /** Serves {@code sync = true} and {@code Cache.get(key, Callable)}. */
  byte @Nullable [] getOrLoad(Supplier<byte[]> loader, @Nullable Duration ttl, boolean timeToIdle) {
    ReadObserver observer = awaitOutboxAndGetObserver();
    ReadObserver.Reply miss = observer == null ? null : observer.takeRejectedReply(key);
    EarlyRefreshHit refresh = null;
    if (miss != null) {
      miss.reportIgnoredErrorIfAny();
    } else if (ActiveLoad.isReloadingKey(writerKey::id)) {
      miss = newReply(null, true);
    } else {
      RedisCacheWriter target = writer.target();
      Supplier<byte @Nullable []> command =
          () -> timeToIdle ? target.get(cache.name(), key, ttl) : target.get(cache.name(), key);
      miss = read(observer, true, timeToIdle, command);
      if (miss.trustedValue() != null) {
        if (observer != null) {
          observer.recordSyncReply(miss);
        }
        if (timeToIdle
            || writerKey.earlyRefresher() == null
            || ActiveLoad.isDeeplyNested()
            || !EarlyRefreshHit.shouldRefreshAfterHit(
                miss, Caller.current(loader).toClaimant().method(), isActualTransactionActive())) {
          return miss.value();
        }
        refresh = new EarlyRefreshHit(miss, miss.value(), () -> ttl);
      }
    }
    return load(miss, refresh, loader, ttl);
  }

  /** Loads a value that is missing or due for a refresh, or waits for another caller's load. */
  private byte @Nullable [] load(
      ReadObserver.Reply miss,
      @Nullable EarlyRefreshHit refresh,
      Supplier<byte[]> loader,
      @Nullable Duration ttl) {
    ReadObserver observer = ReadObserver.current();
    // Share the raw bytes, because each caller's cache deserializes its own copy from them.
    Function<byte[], @Nullable ValueWrapper> copy =
        bytes -> {
          if (observer != null) {
            observer.onValueFromOtherLoad();
          }
          return new SimpleValueWrapper(bytes);
        };
    ProtectedEntry entry =
        !miss.allowsSharedLoad()
            ? new UnsharedEntry(cache.protector(), false)
            : !writer.allowsDirectAccess()
                ? new CustomWriterEntry(miss, WriteTiming.IMMEDIATE, copy)
                : new AdoptedEntry(
                    miss,
                    /* isSyncMethod= */ true,
                    WriteTiming.IMMEDIATE,
                    copy,
                    error -> {
                      throw error;
                    },
                    refresh);
    SharedLoad load =
        new SharedLoad(
            entry,
            Caller.current(loader),
            ActiveLoad.current(),
            value -> true,
            value -> {
              byte[] bytes = (byte[]) requireNonNull(value);
              registry.writeHooks().beforePut(new AdoptedWrites(writer, cache), key);
              CommitEvictions.onFill(() -> writer.engineKey(key), bytes);
              if (!ExpectedPut.tryStoreAsFill(writerKey.id(), bytes, ttl)) {
                writerKey.putWithoutLease(bytes, ttl, false);
              }
            });
    if (refresh == null && ActiveLoad.skipsProtection(cache.protector())) {
      byte[] value = loader.get();
      load.storeWithoutLease(value);
      return value;
    }
    try {
      return (byte[]) load.getOrLoad(open -> loader.get());
    } catch (ClaimLoop.SharedFailureException shared) {
      throw new ValueRetrievalException(
          StoreKey.of(key), loader::get, SharedLoad.unwrapSharedFailure(shared));
    } catch (FillTimeoutException
        | LoadFailedException
        | TooManyLoadsException
        | PaddockInterruptedException e) {
      // Wrap the exception. Otherwise a CacheErrorHandler could ignore it as a cache error, and
      // Spring would then run the method anyway.
      throw new ValueRetrievalException(StoreKey.of(key), loader::get, e);
    }
  }
}
