/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.coordinated;

import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.spring.boot.internal.cache.load.ClaimableEntry;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.load.UnsharedEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A key that a caller did not find in a {@link CoordinatedCache}.
 *
 * <p>A waiter may not find the value that it has waited for. If another process ran the load, the
 * cache may not be shared between processes, so the waiters in this process share a new load. If
 * this process ran the load, the value belongs to another tenant or was not kept. Each waiter then
 * loads as it would without Paddock.
 *
 * <p>Lease commands run on a thread pool, so a caller waits only for the engine's timeout, not for
 * the Redis client's longer one.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The futures of a Grant never fail.
final class CoordinatedEntry extends ClaimableEntry implements AppKey.SignalledValue<Object> {
  /**
   * The TTL of the <em>signal</em>, a Redis value that tells waiters a load has ended. It must
   * exceed the longest polling interval, or a waiter could miss the signal and load again.
   */
  private static final Duration LOAD_END_SIGNAL_TTL = Duration.ofSeconds(2);

  /** How long a put may take to become readable, as with an asynchronous client or a replica. */
  private static final long MAX_PUT_DELAY_MILLIS = 250;

  private final CoordinatedCache coordinatedCache;
  private final Object key;
  private final byte[] engineKey;

  /** Whether the loader is the cache's own {@code get(key, Callable)}, which stores the value. */
  private final boolean loaderStoresValue;

  private final long missedAtMillis = System.currentTimeMillis();
  private final long missedAtNanos = System.nanoTime();
  private boolean sawLoadEnd;
  private boolean mustLoadAlone;

  CoordinatedEntry(
      CoordinatedCache coordinatedCache, Object key, byte[] engineKey, boolean loaderStoresValue) {
    super(
        coordinatedCache.adopted().protector(),
        idOf(coordinatedCache.store(), engineKey),
        coordinatedCache.adopted().options().failsAfterMaxWait(),
        coordinatedCache.health().seemsUnshared() ? SharingScope.PROCESS : SharingScope.FLEET);
    this.coordinatedCache = coordinatedCache;
    this.key = key;
    this.engineKey = engineKey;
    this.loaderStoresValue = loaderStoresValue;
  }

  @Override
  public byte[] engineKey() {
    return engineKey;
  }

  @Override
  public SignalledValue<Object> signalledValue() {
    return this;
  }

  @Override
  public boolean needsReread(Claim claim, Grant grant) {
    if (sharingScope == SharingScope.FLEET && grant.isDegraded()) {
      coordinatedCache.suspectOutage();
      return false;
    }
    // If Redis granted the lease right after the miss, skip the second read. No other load ended in
    // between, or this caller would have received that load's signal instead of the lease.
    return sharingScope != SharingScope.FLEET
        || sawLoadEnd
        || claim.whenWaitStarts().isDone()
        || System.nanoTime() - missedAtNanos >= LOAD_END_SIGNAL_TTL.toNanos() / 2;
  }

  @Override
  public @Nullable Found<Object> readAgain() {
    try {
      return toFound(coordinatedCache.readWithoutEvent(key));
    } catch (RuntimeException e) {
      return null;
    }
  }

  @Override
  public @Nullable Found<Object> decode(byte[] signal) {
    Found<Object> found = readAgain();
    // A signal is outdated if it reports a load that ended before this caller's miss. The two times
    // may come from different instances, but clock skew costs at most one extra wait or load.
    boolean outdated =
        sharingScope == SharingScope.FLEET
            && !sawLoadEnd
            && CacheHealth.loadEndMillis(signal) <= missedAtMillis;
    sawLoadEnd = true;
    if (found == null && coordinatedCache.health().shouldAwaitLatePut(outdated)) {
      found = awaitLatePut(outdated ? missedAtMillis - CacheHealth.loadEndMillis(signal) : 0);
    }
    if (found == null && outdated) {
      return null;
    }
    boolean remote = coordinatedCache.health().recordIfRemoteLoad(signal, found != null);
    mustLoadAlone = !remote || sharingScope == SharingScope.PROCESS;
    sharingScope = mustLoadAlone ? SharingScope.CALLER : SharingScope.PROCESS;
    return found;
  }

  /** Polls with backoff for a value put {@code ageMillis} ago. Returns null if none appears. */
  private @Nullable Found<Object> awaitLatePut(long ageMillis) {
    long leftNanos =
        Math.min(
            TimeUnit.MILLISECONDS.toNanos(MAX_PUT_DELAY_MILLIS - ageMillis),
            protector().configuration().maxWait().toNanos() - (System.nanoTime() - missedAtNanos));
    long pauseNanos = TimeUnit.MILLISECONDS.toNanos(8);
    for (;
        leftNanos > 0 && !coordinatedCache.shouldSkipExtraRead();
        leftNanos -= pauseNanos, pauseNanos *= 2) {
      try {
        TimeUnit.NANOSECONDS.sleep(Math.min(pauseNanos, leftNanos));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return null;
      }
      Found<Object> found = readAgain();
      if (found != null || leftNanos <= pauseNanos) {
        coordinatedCache.health().recordLatePutPoll(found != null);
        return found;
      }
    }
    return null;
  }

  @Override
  public CompletableFuture<Grant.Fill> notifyWaiters(Grant grant) {
    return grant.fill(coordinatedCache.health().newLoadEndSignal(), LOAD_END_SIGNAL_TTL);
  }

  @Override
  public Runnable evictionTask() {
    CoordinatedCache cache = coordinatedCache;
    Object evicted = key;
    return () -> cache.evictKeepingLease(evicted);
  }

  @Override
  public ResultStorer newResultStorer(ActiveLoad load) {
    ResultStorer store =
        mustLoadAlone
            ? new UnsharedEntry(protector(), true).newResultStorer(load)
            : super.newResultStorer(load);
    return mustLoadAlone || !storesAtCommit() ? store : put -> store.put(() -> putAtCommit(put));
  }

  @Override
  protected ResultStorer storerForGrantedLoad(ActiveLoad load) {
    return newSynchronousStorer(put -> {
      if (loaderStoresValue) {
        load.notifyAfterWrite(true);
      } else if (storesAtCommit()) {
        ExpectedPut.runAndIntercept(this, load, (value, ttl) -> load.notifyAfterWrite(true), put);
      } else {
        load.writeAndNotify(() -> {
          put.run();
          return true;
        });
      }
    });
  }

  @Override
  public boolean storesAtCommit() {
    return !loaderStoresValue && coordinatedCache.defersPuts();
  }

  /**
   * Runs a put that Spring defers until the commit, and ends the load once the value is stored.
   * Spring registers its synchronization first, so the value is stored before ours runs.
   */
  private void putAtCommit(Runnable put) {
    put.run();
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            ExpectedPut.tryStoreAsFill(id(), new byte[0], null);
          }
        });
  }
}
