/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.foreign;

import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.client.AppKey;
import dev.paddock.internal.client.OpenLoad;
import dev.paddock.spring.boot.internal.load.ClaimedEntry;
import dev.paddock.spring.boot.internal.load.ExpectedPut;
import dev.paddock.spring.boot.internal.load.UnsharedEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A key that a caller did not find in a {@link ForeignCache}.
 *
 * <p>A waiter may not find the value that it has waited for. If another process loaded it, the
 * cache may be local, so the waiter shares a load within this process. If this process loaded it,
 * the value is another tenant's or was not kept, so the waiter loads as it would without Paddock.
 *
 * <p>Lease commands run on a thread pool, so a caller waits only for the engine's timeout, not for
 * the Redis client's longer one.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The futures of a Grant never fail.
final class ForeignEntry extends ClaimedEntry implements AppKey.Signals<Object> {
  /**
   * The TTL of the <em>signal</em>, a Redis value that tells waiters a load has ended. It must
   * exceed the longest polling interval, or a waiter could miss the signal and load again.
   */
  private static final Duration SIGNAL_TTL = Duration.ofSeconds(2);

  /** How long a put may take to become readable, as with an asynchronous client or a replica. */
  private static final long LATE_PUT_MILLIS = 250;

  private final ForeignCache foreign;
  private final Object key;
  private final byte[] engineKey;

  /** Whether the loader is the cache's own {@code get(key, Callable)}, which stores the value. */
  private final boolean sync;

  private final long missMillis = System.currentTimeMillis();
  private final long missNanos = System.nanoTime();
  private boolean sawLoadEnd;
  private boolean loadsUnshared;

  ForeignEntry(ForeignCache foreign, Object key, byte[] engineKey, boolean sync) {
    super(
        foreign.adopted().engine(),
        idOf(foreign.store(), engineKey),
        foreign.adopted().options().hasMaxWait(),
        foreign.behavior().seemsLocal() ? SharingScope.PROCESS : SharingScope.FLEET);
    this.foreign = foreign;
    this.key = key;
    this.engineKey = engineKey;
    this.sync = sync;
  }

  @Override
  public byte[] engineKey() {
    return engineKey;
  }

  @Override
  public Signals<Object> signals() {
    return this;
  }

  @Override
  public boolean needsReread(Claim claim, Grant grant) {
    if (sharingScope == SharingScope.FLEET && grant.isDegraded()) {
      foreign.suspectOutage();
      return false;
    }
    // No second read is needed if the lease was granted right after the miss, because any load that
    // ended in between would have left its end-of-load signal in Redis.
    return sharingScope != SharingScope.FLEET
        || sawLoadEnd
        || claim.waiting().isDone()
        || System.nanoTime() - missNanos >= SIGNAL_TTL.toNanos() / 2;
  }

  @Override
  public @Nullable Found<Object> readAgain() {
    try {
      return toFound(foreign.readUncounted(key));
    } catch (RuntimeException e) {
      return null;
    }
  }

  @Override
  public @Nullable Found<Object> decode(byte[] signal) {
    Found<Object> found = readAgain();
    // The signal is outdated if its load ended before this caller's miss. Clock skew between
    // instances costs at most one extra wait or load.
    boolean outdated =
        sharingScope == SharingScope.FLEET
            && !sawLoadEnd
            && CacheBehavior.loadEndMillis(signal) <= missMillis;
    sawLoadEnd = true;
    if (found == null && foreign.behavior().shouldAwaitLatePut(outdated)) {
      found = awaitLatePut(outdated ? missMillis - CacheBehavior.loadEndMillis(signal) : 0);
    }
    if (found == null && outdated) {
      return null;
    }
    boolean remote = foreign.behavior().recordIfRemoteLoad(signal, found != null);
    loadsUnshared = !remote || sharingScope == SharingScope.PROCESS;
    sharingScope = loadsUnshared ? SharingScope.CALLER : SharingScope.PROCESS;
    return found;
  }

  /** Polls with backoff for a value put {@code ageMillis} ago. Returns null if none appears. */
  private @Nullable Found<Object> awaitLatePut(long ageMillis) {
    long leftNanos =
        Math.min(
            TimeUnit.MILLISECONDS.toNanos(LATE_PUT_MILLIS - ageMillis),
            engine().configuration().maxWait().toNanos() - (System.nanoTime() - missNanos));
    long pauseNanos = TimeUnit.MILLISECONDS.toNanos(8);
    for (; leftNanos > 0 && !foreign.skipsExtraRead(); leftNanos -= pauseNanos, pauseNanos *= 2) {
      try {
        TimeUnit.NANOSECONDS.sleep(Math.min(pauseNanos, leftNanos));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return null;
      }
      Found<Object> found = readAgain();
      if (found != null || leftNanos <= pauseNanos) {
        foreign.behavior().onLateRead(found != null);
        return found;
      }
    }
    return null;
  }

  @Override
  public CompletableFuture<Grant.Fill> notifyWaiters(Grant grant) {
    return grant.fill(foreign.behavior().newSignal(), SIGNAL_TTL);
  }

  @Override
  public Runnable evictionTask() {
    ForeignCache cache = foreign;
    Object evicted = key;
    return () -> cache.evictKeepingLease(evicted);
  }

  @Override
  public Store prepareStore(OpenLoad load) {
    Store store =
        loadsUnshared
            ? new UnsharedEntry(engine(), true).prepareStore(load)
            : super.prepareStore(load);
    return loadsUnshared || !storesAtCommit() ? store : put -> store.put(() -> putAtCommit(put));
  }

  @Override
  protected Store storeUnderGrant(OpenLoad load) {
    return synchronousStore(
        put -> {
          if (sync) {
            load.notifyAfterWrite(true);
          } else if (storesAtCommit()) {
            ExpectedPut.capture(id(), load, (value, ttl) -> load.notifyAfterWrite(true), put);
          } else {
            load.writeAndNotify(
                () -> {
                  put.run();
                  return true;
                });
          }
        });
  }

  @Override
  public boolean storesAtCommit() {
    return !sync && foreign.defersPuts();
  }

  /**
   * Runs a deferred put, and ends the load after the commit has stored it. This relies on
   * synchronizations running in registration order.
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
