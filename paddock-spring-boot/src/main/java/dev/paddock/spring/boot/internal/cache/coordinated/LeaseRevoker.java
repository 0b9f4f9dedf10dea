/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.coordinated;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.redis.KeyLister;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;

/**
 * Revokes the leases of coordinated caches. After one unanswered command, it skips Redis until a
 * probe succeeds. These caches may keep their values elsewhere and work without Redis, so an outage
 * should not slow them down.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The probe's callback handles its failure.
final class LeaseRevoker extends KeyDeleter {
  private static final Log log = Logs.of(LeaseRevoker.class);
  private static final KeyRange PROBE_KEY = new KeyRange(KeyRange.SIGNAL_PREFIX + "probe", false);
  private static final long PROBE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String timeoutAdvice;
  private final AtomicBoolean probeInProgress = new AtomicBoolean();
  private volatile boolean outageSuspected;
  private volatile long nextProbeNanos = System.nanoTime();
  private volatile long nextWarningNanos = System.nanoTime();

  LeaseRevoker(AdoptedStore store) {
    // KEYS would block Redis for the whole application.
    super(store, store.route(), KeyLister.SCAN_ONLY);
    this.timeoutAdvice = store.timeoutAdvice();
  }

  boolean isRedisReachable() {
    if (outageSuspected && System.nanoTime() - nextProbeNanos >= 0) {
      probe();
    }
    return !outageSuspected;
  }

  void suspectOutage() {
    outageSuspected = true;
    long now = System.nanoTime();
    if (now - nextWarningNanos >= 0) {
      nextWarningNanos = now + WARNING_INTERVAL_NANOS;
      log.warn(
          "Redis failed or did not answer in time. Until it answers, caches with coordinate=true"
              + " work without stampede protection, and calls fail if a cache's own reads do."
              + timeoutAdvice);
    }
    isRedisReachable();
  }

  /** Probes Redis with a write, because during a failover it may answer reads but pause writes. */
  private void probe() {
    if (probeInProgress.compareAndSet(false, true)) {
      super.revoke(List.of(PROBE_KEY), false)
          .whenComplete((answer, failure) -> {
            outageSuspected = failure != null;
            nextProbeNanos = System.nanoTime() + (failure == null ? 0 : PROBE_INTERVAL_NANOS);
            probeInProgress.set(false);
          });
    }
  }

  @Override
  public boolean knowsValueKeys() {
    return false;
  }

  /** Revokes only keys with {@link KeyRange#SIGNAL_PREFIX}. Coordinated caches lease no others. */
  @Override
  protected CompletionStage<?> revoke(List<KeyRange> keys, boolean marks) {
    return isRedisReachable()
        ? super.revoke(keys.stream().filter(KeyRange::hasSignalPrefix).toList(), marks)
        : completedFuture(true);
  }

  @Override
  public CompletionStage<?> markClear(KeyRange mark) {
    return isRedisReachable() ? super.markClear(mark) : completedFuture(true);
  }

  @Override
  public CompletionStage<?> revokeOthers(
      KeyRange key, String owner, long epoch, @Nullable String replaces) {
    return isRedisReachable()
        ? super.revokeOthers(key, owner, epoch, replaces)
        : completedFuture(true);
  }

  @Override
  public CompletionStage<?> revokeAll(byte[] pattern, Predicate<byte[]> isKept) {
    return isRedisReachable() ? super.revokeAll(pattern, isKept) : completedFuture(true);
  }
}
