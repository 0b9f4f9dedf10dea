/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.fill;

import dev.paddock.CacheEvent;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.Environment;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A lease that lets this process load and store one key. It renews itself and reports its loss.
 *
 * <p>Its expiry is measured on the monotonic clock from <em>before</em> the request was sent, so it
 * never ends in the store earlier than here, provided that both clocks run at the same rate. The
 * loss is reported slightly early, by a tenth of the lease and at most 100 ms. A failed or late
 * renewal does not prove a loss, so renewal continues at every third of the lease until the store
 * refuses it or {@link #stopRenewing} is called.
 */
public final class FillLease {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  private enum State {
    HELD,
    /** The lease has expired, or is about to, by the local clock. Renewal continues. */
    EXPIRED,
    /** The store has refused a renewal. */
    LOST,
    /** This process has stopped renewing and monitoring the lease. Terminal. */
    ENDED
  }

  private final Environment env;
  private final StoreGateway gateway;
  private final EventDispatcher<CacheEvent> events;
  private final String cacheName;
  private final StoreKey key;
  private final LeaseSizing sizing;
  private final long leaseMillis;
  private final long sentNanos;
  private final long lossWarningMarginNanos;

  public final String owner;
  public final long epoch;
  public final long seq;
  public final AcquireReply.Reason reason;

  /** Whether the lease belongs to another load, which renews and releases it. */
  public final boolean borrowed;

  /** Whether the store told the load to wait, so that it has no lease of any kind. */
  public final boolean refused;

  private final Object lock = new Object();
  private final List<Runnable> lossCallbacks = new ArrayList<>();
  private State state = State.HELD;

  /** Whether {@link #start} was called, which it never is for a borrowed lease. */
  private boolean started;

  /** The duration of the grant, or of the last renewal that succeeded. */
  private long lastMillis;

  private volatile long validUntilNanos;
  private int renewals;
  private volatile boolean expiredLocally;
  private volatile Runnable afterRenewal = () -> {};
  private Environment.@Nullable Timer renewTimer;
  private Environment.@Nullable Timer lossTimer;

  public FillLease(
      Environment env,
      StoreGateway gateway,
      EventDispatcher<CacheEvent> events,
      String cacheName,
      StoreKey key,
      String owner,
      AcquireReply reply,
      boolean borrowed,
      long sentNanos,
      long leaseMillis,
      LeaseSizing sizing) {
    this.env = env;
    this.gateway = gateway;
    this.events = events;
    this.cacheName = cacheName;
    this.key = key;
    this.owner = owner;
    this.epoch = reply.epoch();
    this.seq = reply.seq();
    this.reason = reply.reason();
    this.borrowed = borrowed;
    this.refused = reply.isHeldByAnother();
    this.leaseMillis = leaseMillis;
    this.lastMillis = leaseMillis;
    this.sizing = sizing;
    this.sentNanos = sentNanos;
    this.lossWarningMarginNanos = Math.min(leaseMillis * 100_000L, 100_000_000L);
    this.validUntilNanos = sentNanos + leaseMillis * 1_000_000L;
  }

  public void start() {
    synchronized (lock) {
      started = true;
      if (sizing.renews()) {
        renewTimer = env.schedule(this::renew, sizing.firstRenewalDelayNanos(leaseMillis));
      }
      armLossTimer();
    }
  }

  private long renewalIntervalNanos() {
    return lastMillis * 1_000_000L / 3;
  }

  private void armLossTimer() {
    lossTimer =
        env.schedule(this::onLossTimer, validUntilNanos - lossWarningMarginNanos - env.nanoTime());
  }

  private void onLossTimer() {
    List<Runnable> toNotify = List.of();
    synchronized (lock) {
      if (state != State.HELD) {
        return;
      }
      if (validUntilNanos - lossWarningMarginNanos - env.nanoTime() > 0) {
        armLossTimer();
        return;
      }
      state = State.EXPIRED;
      expiredLocally = true;
      toNotify = takeCallbacks();
    }
    reportLoss(toNotify, null);
  }

  private void renew() {
    long now = env.nanoTime();
    long millis = sizing.renewalMillis(leaseMillis, now - sentNanos);
    synchronized (lock) {
      if (state == State.ENDED || state == State.LOST) {
        return;
      }
      renewTimer = null;
    }
    gateway.call(
        cacheName,
        "EXTEND",
        key,
        () -> gateway.store().extend(key, owner, epoch, millis, FillWriter.graceMillis(millis)),
        (outcome, error) -> onRenewed(now, millis, outcome));
  }

  private void onRenewed(long sentNanos, long millis, @Nullable ExtendOutcome outcome) {
    List<Runnable> toNotify = List.of();
    boolean renewed = false;
    synchronized (lock) {
      if (state == State.ENDED || state == State.LOST) {
        return;
      }
      if (outcome == ExtendOutcome.LOST || outcome == ExtendOutcome.INVALIDATED) {
        boolean wasHeld = state == State.HELD;
        state = State.LOST;
        cancelTimers();
        if (!wasHeld) {
          return;
        }
        toNotify = takeCallbacks();
      } else {
        long next;
        if (outcome == ExtendOutcome.EXTENDED) {
          renewed = true;
          renewals++;
          lastMillis = millis;
          long until = sentNanos + millis * 1_000_000L;
          // A reply that arrives out of order must not shorten the lease.
          if (until - validUntilNanos > 0) {
            validUntilNanos = until;
          }
          next = renewalIntervalNanos() - (env.nanoTime() - sentNanos);
        } else {
          next = renewalIntervalNanos() / 2;
        }
        renewTimer = env.schedule(this::renew, next);
      }
    }
    if (renewed) {
      afterRenewal.run();
      if (events.hasListeners()) {
        events.emit(new CacheEvent.LeaseRenewed(cacheName, key.toString()));
      }
    } else if (outcome != null) {
      reportLoss(toNotify, outcome);
    }
  }

  private List<Runnable> takeCallbacks() {
    List<Runnable> all = new ArrayList<>(lossCallbacks);
    lossCallbacks.clear();
    return all;
  }

  private void reportLoss(List<Runnable> callbacks, @Nullable ExtendOutcome outcome) {
    if (events.hasListeners()) {
      events.emit(new CacheEvent.LeaseLost(cacheName, key.toString(), outcome));
    }
    callbacks.forEach(this::runCallback);
  }

  private void runCallback(Runnable callback) {
    try {
      env.executor().execute(callback);
    } catch (RejectedExecutionException e) {
      LOGGER.log(System.Logger.Level.DEBUG, "shut down before a lost lease could be reported", e);
    }
  }

  /** Returns whether the lease may be lost. It reads the clock, since timers lag after a pause. */
  public boolean isLost() {
    synchronized (lock) {
      return state == State.EXPIRED || state == State.LOST || validUntilNanos - env.nanoTime() <= 0;
    }
  }

  /** Runs a callback on the executor when the lease is lost, or now if it already is. */
  public void onLost(Runnable callback) {
    synchronized (lock) {
      if (state == State.ENDED) {
        return;
      }
      if (!isLost()) {
        lossCallbacks.add(callback);
        return;
      }
    }
    runCallback(callback);
  }

  /** Sets what runs after each renewal. It must not block. */
  public void afterEachRenewal(Runnable task) {
    afterRenewal = task;
  }

  public long leftNanos() {
    return Math.max(0, validUntilNanos - env.nanoTime());
  }

  public int renewals() {
    synchronized (lock) {
      return renewals;
    }
  }

  /** Returns whether the local expiry timer has ever reported the lease as lost. */
  public boolean expiredLocally() {
    return expiredLocally;
  }

  /** Returns the duration that was granted. A renewal may ask for more. */
  public long leaseMillis() {
    return leaseMillis;
  }

  /** Stops the timers, without releasing the lease in the store. Idempotent. */
  public void stopRenewing() {
    boolean toNotify;
    long now;
    long margin;
    synchronized (lock) {
      toNotify = started && state != State.ENDED;
      now = env.nanoTime();
      margin = validUntilNanos - now;
      if (state == State.LOST) {
        // Report no time left, because the store has confirmed that the lease was lost.
        margin = Math.min(margin, 0);
      }
      state = State.ENDED;
      lossCallbacks.clear();
      cancelTimers();
    }
    if (toNotify && events.hasListeners()) {
      events.emit(
          new CacheEvent.LeaseEnded(
              cacheName,
              key.toString(),
              Duration.ofMillis(leaseMillis),
              Duration.ofNanos(now - sentNanos),
              Duration.ofNanos(margin)));
    }
  }

  private void cancelTimers() {
    if (renewTimer != null) {
      renewTimer.cancel();
      renewTimer = null;
    }
    if (lossTimer != null) {
      lossTimer.cancel();
      lossTimer = null;
    }
  }
}
