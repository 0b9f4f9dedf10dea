/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.EarlyRefresher;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.engine.RefreshTable.KeyState;
import dev.paddock.internal.cache.adopt.engine.RefreshTable.KnownExpiry;
import dev.paddock.internal.cache.load.call.GrantObserver;
import dev.paddock.internal.cache.load.waiting.LoadWarnings;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.internal.cache.store.RefreshLimiter;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Runs an adopted cache's early refreshes, and records them in its {@link RefreshSchedule}. */
final class AdoptedRefresher implements EarlyRefresher {
  interface RefreshRequester {
    Claim requestLease(
        byte[] key, StoredEntry entry, boolean blocking, Claimant claimant, GrantObserver observer);
  }

  private record RefreshClaim(CompletableFuture<Answer> answer, CompletableFuture<?> whenWaitStarts)
      implements Claim {}

  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final int HITS_BEFORE_TRANSACTION_WARNING = 100;
  private static final Object UNKNOWN_METHOD = "the loader";

  private final Environment env;
  private final long maxLoadNanos;
  private final String cacheName;
  private final RefreshLimiter refreshLimiter;
  private final RefreshSchedule schedule;
  private final SelfReadDetector selfReadDetector = new SelfReadDetector();
  private final RefreshRequester requester;

  /** Per method, the hits left until we warn that it is only ever called inside transactions. */
  private final Map<Object, AtomicInteger> hitsUntilTransactionWarning = new ConcurrentHashMap<>();

  AdoptedRefresher(
      EngineContext engine, CacheConfiguration<?, ?> config, RefreshRequester requester) {
    this.env = engine.env();
    this.refreshLimiter = engine.refreshLimiter();
    this.maxLoadNanos = config.maxLoadTime().toNanos();
    this.cacheName = config.name();
    this.schedule = new RefreshSchedule(env, config);
    this.requester = requester;
  }

  @Override
  public boolean isDue(byte[] key, @Nullable Object method, boolean inTransaction) {
    KeyState state = schedule.getOrCreateState(key);
    warnIfAlwaysInTransaction(Objects.requireNonNullElse(method, UNKNOWN_METHOD), inTransaction);
    return schedule.countHitAndCheckDue(state)
        && !inTransaction
        && refreshLimiter.hasRoom()
        && schedule.tryStartRefreshCheck(state);
  }

  private void warnIfAlwaysInTransaction(Object method, boolean inTransaction) {
    AtomicInteger left = hitsUntilTransactionWarning.get(method);
    if (left == null) {
      left =
          hitsUntilTransactionWarning.computeIfAbsent(
              method, first -> new AtomicInteger(HITS_BEFORE_TRANSACTION_WARNING));
    }
    if (left.get() <= 0) {
      return;
    }
    if (!inTransaction) {
      left.set(0);
    } else if (left.decrementAndGet() == 0) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "Cache "
              + cacheName
              + ": "
              + LoadWarnings.nameOf(method)
              + " has only been called inside transactions, where it never refreshes a value"
              + " early. Call it before the transaction begins.");
    }
  }

  @Override
  public Claim claim(
      byte[] key, byte[] hit, @Nullable Duration timeToLive, boolean blocking, Claimant claimant) {
    KeyState state = schedule.getOrCreateState(key);
    long ttl = toTtlNanos(timeToLive);
    StoredEntry due = schedule.dueTtlRangeOrReschedule(state, ttl);
    if (due == null) {
      return new RefreshClaim(
          CompletableFuture.completedFuture(new Claim.NotGranted(null)), new CompletableFuture<>());
    }
    Refresh refresh = new Refresh(state, hit, blocking);
    refreshLimiter.add(refresh);
    Claim claim = requester.requestLease(key, due, blocking, claimant, refresh);
    // Use a separate future, so that the schedule is updated before the caller sees the answer.
    CompletableFuture<Claim.Answer> answer = new CompletableFuture<>();
    var _ =
        claim
            .answer()
            .whenComplete((found, failure) -> {
              if (found instanceof Grant grant) {
                refresh.onLeaseGranted();
                if (!answer.complete(grant)) {
                  var _ = grant.giveUp();
                }
              } else {
                refreshLimiter.remove(refresh);
                onLeaseNotGranted(state, found, ttl);
                answer.complete(new Claim.NotGranted(null));
              }
            });
    return new RefreshClaim(answer, claim.whenWaitStarts());
  }

  private void onLeaseNotGranted(KeyState state, Claim.@Nullable Answer answer, long ttlNanos) {
    AcquireReply reply = answer instanceof Claim.NotGranted unstored ? unstored.reply() : null;
    if (reply != null && reply.status() == AcquireReply.Status.HIT) {
      schedule.recordRemainingTtl(
          state, TimeUnit.MILLISECONDS.toNanos(reply.leftMillis()), ttlNanos);
    } else if (reply != null && reply.status() == AcquireReply.Status.FRESH) {
      schedule.onRefreshedElsewhere(state, ttlNanos);
    } else {
      schedule.postponeRefresh(state);
    }
  }

  private static long toTtlNanos(@Nullable Duration timeToLive) {
    return timeToLive == null || timeToLive.isNegative()
        ? 0
        : RefreshSchedule.toCappedNanos(timeToLive);
  }

  /** Resets a key's refresh schedule after a miss. The observer records the new value's expiry. */
  GrantObserver trackReload(byte[] key) {
    KeyState state = schedule.getOrCreateState(key);
    schedule.resetKey(state);
    return new GrantObserver() {
      private volatile boolean loaded;

      @Override
      public boolean mayStore(byte[] bytes) {
        loaded = true;
        return true;
      }

      @Override
      public void onLoadEnded(boolean stored, @Nullable Duration timeToLive, long loadNanos) {
        if (loaded) {
          selfReadDetector.recordMissLoadTime(state, loadNanos);
        }
        if (stored) {
          schedule.onStored(state, toTtlNanos(timeToLive), loadNanos);
        }
      }
    };
  }

  private final class Refresh implements GrantObserver, RefreshLimiter.Refresh {
    private final KeyState state;
    private final byte[] oldValueBytes;
    private final boolean blocking;
    private final long startNanos = env.nanoTime();
    private final @Nullable KnownExpiry oldExpiry;
    private volatile long leaseGrantedAtNanos;

    Refresh(KeyState state, byte[] oldValueBytes, boolean blocking) {
      this.blocking = blocking;
      this.state = state;
      this.oldValueBytes = oldValueBytes;
      this.oldExpiry = state.expiry;
    }

    @Override
    public boolean hasOldValueExpired() {
      return oldExpiry != null && oldExpiry.hasExpired(env.nanoTime());
    }

    @Override
    public boolean isAbandoned() {
      return !blocking && env.nanoTime() - startNanos > maxLoadNanos;
    }

    void onLeaseGranted() {
      leaseGrantedAtNanos = env.nanoTime();
      selfReadDetector.recordRoundTripTime(leaseGrantedAtNanos - startNanos);
      schedule.onLeaseGranted(state);
      state.refreshing = true;
    }

    @Override
    public boolean mayStore(byte[] bytes) {
      long now = env.nanoTime();
      if (Arrays.equals(bytes, oldValueBytes)
          && selfReadDetector.detectSelfRead(state, now - leaseGrantedAtNanos, now)) {
        return false;
      }
      state.selfReadSuspectedUntil = null;
      return true;
    }

    @Override
    public void onLoadEnded(boolean stored, @Nullable Duration timeToLive, long loadNanos) {
      refreshLimiter.remove(this);
      state.refreshing = false;
      if (stored) {
        schedule.onStored(state, toTtlNanos(timeToLive), loadNanos);
      } else {
        schedule.backOff(state, loadNanos);
      }
    }
  }
}
