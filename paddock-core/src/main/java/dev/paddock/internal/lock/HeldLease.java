/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import static java.util.Objects.requireNonNull;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.Checks;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LossWatch;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

final class HeldLease implements Lease {
  /*
   * The state goes from HELD to ENDED, possibly through LOST, and late replies never move it back.
   *
   * HELD   The lease can be renewed and extended. Its expiry never moves earlier.
   * LOST   The loss has been reported. RAN_OUT and HELD_TOO_LONG are reported early, by a tenth of
   *        the lease time up to 100 ms. The lease stays valid meanwhile, so the work can finish.
   *        After RAN_OUT, a RenewalAfterLoss may still keep the lock in the store.
   * ENDED  The holder has released the lease. If the release discovers a loss, that is reported too,
   *        but not to the application's callbacks, because there is no work left to stop.
   */
  private enum State {
    HELD,
    LOST,
    ENDED
  }

  private final LeaseEngine engine;
  private final Environment env;
  private final LeaseEngine.LockGrant grant;
  private final String name;
  private final String owner;
  private final long token;
  private final boolean mayRenewAfterLoss;
  private final boolean interruptOnLoss;
  private final long lossWarningMarginNanos;
  private final long acquiredNanos;
  private final long holdAtLeastNanos;

  private final Object lock = new Object();
  private final LeaseValidity validity;
  private final RenewalSchedule renewals;
  private final HolderRetention retention;
  private final LossNotices lossNotices;
  private State state = State.HELD;
  private volatile LeaseEvent.@Nullable LossReason lossReason;
  private volatile boolean unreported;
  private volatile @Nullable RenewalAfterLoss renewalAfterLoss;
  private Environment.@Nullable Timer lossTimer;
  private @Nullable Runnable cancelLossWatch;
  private @Nullable CompletableFuture<LeaseOutcome> releaseResult;

  HeldLease(LeaseEngine engine, LeaseEngine.LockGrant grant, LeaseOptions options) {
    this.engine = engine;
    this.env = engine.env();
    this.grant = grant;
    this.name = grant.name();
    this.owner = grant.owner();
    this.token = engine.identity().tokenBase() + grant.token();
    this.mayRenewAfterLoss = RenewalAfterLoss.isAllowed(engine.store(), options);
    long leaseTimeMillis = Checks.millisRoundedUp(options.leaseTime());
    this.lossWarningMarginNanos =
        Math.min(
            LeaseDurations.clampToStore(leaseTimeMillis, engine.store()) * 100_000L, 100_000_000L);
    this.retention = new HolderRetention(engine.store(), grant, leaseTimeMillis);
    this.acquiredNanos = env.nanoTime();
    this.holdAtLeastNanos = options.holdAtLeast().toNanos();
    this.validity = new LeaseValidity(env, grant);
    this.renewals =
        new RenewalSchedule(engine, grant, options, acquiredNanos, validity, this::renew);
    this.interruptOnLoss = options.isInterruptOnLoss();
    this.lossNotices = new LossNotices(this, options.onLost());
  }

  void start() {
    synchronized (lock) {
      renewals.start();
      armLossTimer();
    }
    if (engine.store() instanceof LossWatch watching) {
      Runnable cancel = watching.watch(name, owner, this::onLossSignal);
      synchronized (lock) {
        if (state == State.HELD) {
          cancelLossWatch = cancel;
          return;
        }
      }
      cancel.run();
    }
  }

  private void armLossTimer() {
    lossTimer = engine.schedule(this::onLossTimer, validity.leftNanos() - lossWarningMarginNanos);
  }

  private void onLossTimer() {
    synchronized (lock) {
      if (state != State.HELD) {
        return;
      }
      if (!validity.isExpired() && validity.leftNanos() - lossWarningMarginNanos > 0) {
        armLossTimer();
        return;
      }
    }
    markLost(null);
  }

  private void onLossSignal(LossWatch.Signal signal) {
    if (signal == LossWatch.Signal.LOST) {
      markLost(LeaseEvent.LossReason.TAKEN);
    } else {
      extendInStore(renewalMillis(), outcome -> {});
    }
  }

  private long renewalMillis() {
    synchronized (lock) {
      return renewals.extensionMillis();
    }
  }

  private void renew() {
    synchronized (lock) {
      if (state != State.HELD || !renewals.begin()) {
        return;
      }
    }
    long sentNanos = env.nanoTime();
    extendInStore(
        renewalMillis(),
        outcome -> {
          synchronized (lock) {
            renewals.end(outcome, sentNanos, state == State.HELD);
          }
        });
  }

  /** Sends an extension. The callback runs once, after the reply has been applied. */
  private void extendInStore(long millis, Consumer<ExtensionOutcome> then) {
    boolean held;
    synchronized (lock) {
      held = state == State.HELD && !validity.isExpired();
    }
    if (!held) {
      markLost(null);
      then.accept(ExtensionOutcome.LOST);
      return;
    }
    long sentNanos = env.nanoTime();
    long sentWallMillis = env.wallMillis();
    engine
        .gateway()
        .call(
            "EXTEND",
            name,
            () -> retention.extend(millis),
            (reply, error) -> {
              if (error != null) {
                renewals.recordFailure(error);
              }
              then.accept(
                  reply == null
                      ? ExtensionOutcome.UNKNOWN
                      : onExtended(reply, sentNanos, sentWallMillis));
            },
            reply -> onExtended(reply, sentNanos, sentWallMillis));
  }

  private ExtensionOutcome onExtended(LeaseExtension reply, long sentNanos, long sentWallMillis) {
    boolean lost = !reply.extended();
    synchronized (lock) {
      if (state != State.HELD) {
        return ExtensionOutcome.LOST;
      }
      if (!lost && !validity.isExpired()) {
        renewals.recordSuccess();
        validity.extend(sentNanos, sentWallMillis, reply.millis());
      }
    }
    if (lost) {
      markLost(LeaseEvent.LossReason.TAKEN);
      return ExtensionOutcome.LOST;
    }
    if (!isValid()) {
      markLost(null);
      return ExtensionOutcome.LOST;
    }
    if (engine.events().hasListeners()) {
      engine.events().emit(new LeaseEvent.Extended(name, token));
    }
    return ExtensionOutcome.EXTENDED;
  }

  /** Reports the loss once. A null reason means that the lease has run out of time. */
  void markLost(LeaseEvent.@Nullable LossReason reason) {
    LeaseEvent.LossReason why;
    List<Runnable> toNotify;
    Runnable cancel;
    RenewalAfterLoss renewal;
    synchronized (lock) {
      if (state != State.HELD) {
        return;
      }
      why = recordLoss(reason);
      state = State.LOST;
      engine.forget(this);
      cancelTimers();
      renewal = prepareRenewalAfterLoss();
      toNotify = lossNotices.takeCallbacks();
      cancel = cancelLossWatch;
      cancelLossWatch = null;
    }
    if (cancel != null) {
      cancel.run();
    }
    if (engine.events().hasListeners()) {
      engine.events().emit(new LeaseEvent.Lost(name, token, why));
    }
    toNotify.forEach(engine::runCallback);
    if (renewal != null) {
      renewal.renew();
    }
  }

  /** Stops keeping the lock after a loss, although the holder's work may still be running. */
  void stopKeeping() {
    retention.stop();
    RenewalAfterLoss renewal = renewalAfterLoss;
    if (renewal != null) {
      renewal.giveUp();
    }
  }

  /**
   * Asks for a {@link RenewalAfterLoss} if the lease runs out. Call this only if the lease is sure
   * to be released, because an application may simply drop a lease that it has lost.
   */
  void keepOthersOutUntilReleased() {
    if (mayRenewAfterLoss) {
      keepOthersOut();
    }
  }

  /** Does the same for a lease that is renewed until its release. */
  void keepOthersOutWithoutLimit() {
    if (engine.store() instanceof LossWatch) {
      keepOthersOut();
    }
  }

  private void keepOthersOut() {
    RenewalAfterLoss renewal;
    synchronized (lock) {
      if (retention.isSupported() && !retention.isActive()) {
        renewals.renewSoon(HolderRetention.FIRST_REQUEST_NANOS);
      }
      retention.start();
      // The lease may have run out before its work could start.
      renewal = prepareRenewalAfterLoss();
    }
    if (renewal != null) {
      renewal.renew();
    }
  }

  /** Returns the renewal that the caller must start after unlocking, or null if none is due. */
  private @Nullable RenewalAfterLoss prepareRenewalAfterLoss() {
    boolean ranOut = state == State.LOST && lossReason == LeaseEvent.LossReason.RAN_OUT;
    boolean renewable = renewals.isAutomatic() && renewals.untilNanos() - env.nanoTime() > 0;
    if (!ranOut || !retention.isActive() || !renewable || renewalAfterLoss != null) {
      return null;
    }
    RenewalAfterLoss renewal =
        new RenewalAfterLoss(
            engine,
            grant,
            renewals.untilNanos(),
            renewals::clampedLeaseMillis,
            retention,
            this::reportKeeping);
    renewalAfterLoss = renewal;
    engine.renewalsAfterLoss().add(renewal);
    return renewal;
  }

  /** Reports until when a lost lock is kept. Null means that it may no longer be kept. */
  private void reportKeeping(@Nullable Instant keptUntil) {
    boolean warn;
    synchronized (lock) {
      warn =
          keptUntil == null
              ? lossNotices.claimWarningOfFreeLock()
              : state == State.LOST && lossNotices.claimWarningOfKeptLock();
    }
    if (warn) {
      // This is the timer's or the store's thread, where a slow log would stop the renewals.
      engine.runCallback(() -> lossNotices.warn(keptUntil));
    }
  }

  /** Emits the event of a loss and logs it, unless each has been done before. */
  private void reportLossAtRelease(LeaseEvent.@Nullable LossReason reason) {
    LeaseEvent.LossReason newLoss;
    boolean warn;
    synchronized (lock) {
      newLoss = lossReason == null ? recordLoss(reason) : null;
      // A closed engine has stopped renewing a kept lock, without reporting that.
      warn =
          lossReason != LeaseEvent.LossReason.CLOSED
              && (engine.isClosed()
                  ? lossNotices.claimWarningOfFreeLock()
                  : lossNotices.claimWarning());
    }
    if (newLoss != null && engine.events().hasListeners()) {
      engine.events().emit(new LeaseEvent.Lost(name, token, newLoss));
    }
    if (warn) {
      // Log on this thread, because the process may exit as soon as the release returns.
      lossNotices.warn(null);
    }
  }

  private LeaseEvent.LossReason recordLoss(LeaseEvent.@Nullable LossReason reason) {
    LeaseEvent.LossReason why = reason != null ? reason : renewals.recordExpiry();
    lossReason = why;
    return why;
  }

  LeaseEvent.LossReason lossReason() {
    return requireNonNull(lossReason, "the lease has not been lost");
  }

  /** Returns why the latest extension failed, or null if it succeeded or none was sent. */
  @Nullable String lastRenewalFailure() {
    return renewals.lastFailure();
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public long fencingToken() {
    return token;
  }

  @Override
  public String uniqueId() {
    return owner;
  }

  @Override
  public boolean isValid() {
    synchronized (lock) {
      return state != State.ENDED && !isTakenOrClosed() && !validity.isExpired();
    }
  }

  private boolean isTakenOrClosed() {
    return lossReason == LeaseEvent.LossReason.TAKEN || lossReason == LeaseEvent.LossReason.CLOSED;
  }

  @Override
  public Duration remaining() {
    synchronized (lock) {
      if (state == State.ENDED || isTakenOrClosed() || validity.isExpired()) {
        return Duration.ZERO;
      }
      return Duration.ofNanos(validity.leftNanos());
    }
  }

  @Override
  public ExtensionOutcome extend() {
    return awaitExtension(sendExtension());
  }

  @Override
  public ExtensionOutcome extend(Duration duration) {
    return awaitExtension(sendExtension(duration));
  }

  private ExtensionOutcome awaitExtension(CompletableFuture<ExtensionOutcome> extension) {
    try {
      return extension.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new PaddockInterruptedException(
          "interrupted while extending the lease " + name + "; it may still be extended", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("extending the lease " + name + " failed", e.getCause());
    }
  }

  @Override
  public CompletableFuture<ExtensionOutcome> extendAsync() {
    return completionExecutor().copyOnExecutor(sendExtension());
  }

  @Override
  public CompletableFuture<ExtensionOutcome> extendAsync(Duration duration) {
    return completionExecutor().copyOnExecutor(sendExtension(duration));
  }

  LeaseEngine engine() {
    return engine;
  }

  CompletionExecutor completionExecutor() {
    return engine.completionExecutor();
  }

  CompletableFuture<ExtensionOutcome> sendExtension() {
    long wantedMillis = renewals.wantedLeaseMillis();
    long leaseMillis = LeaseDurations.clampToStore(wantedMillis, engine.store());
    if (wantedMillis > leaseMillis) {
      return sendExtension(Duration.ofMillis(wantedMillis));
    }
    CompletableFuture<ExtensionOutcome> result = new CompletableFuture<>();
    extendInStore(leaseMillis, result::complete);
    return result;
  }

  CompletableFuture<ExtensionOutcome> sendExtension(Duration duration) {
    long millis = Checks.millisRoundedUp(LeaseDurations.checkDuration(duration, "duration", 1));
    long untilNanos = env.nanoTime() + millis * 1_000_000L;
    CompletableFuture<ExtensionOutcome> result = new CompletableFuture<>();
    extendInStore(
        LeaseDurations.clampToStore(millis, engine.store()),
        outcome -> {
          if (outcome == ExtensionOutcome.EXTENDED) {
            renewUntil(untilNanos);
          }
          result.complete(outcome);
        });
    return result;
  }

  private void renewUntil(long untilNanos) {
    synchronized (lock) {
      if (state == State.HELD) {
        renewals.renewUntil(untilNanos);
      }
    }
  }

  @Override
  public String holder() {
    return engine.identity().holder();
  }

  @Override
  public void onLost(Runnable callback) {
    addLossCallback(callback, true);
  }

  void addLossCallback(Runnable callback, boolean ofApplication) {
    List<Runnable> due = List.of();
    synchronized (lock) {
      if (state != State.ENDED) {
        lossNotices.add(callback, ofApplication);
      }
      if (state == State.LOST) {
        due = lossNotices.takeCallbacks();
      }
    }
    due.forEach(engine::runCallback);
  }

  @Override
  public LeaseOutcome release() {
    // The command's deadline bounds this wait, and join() preserves the interrupt status.
    return sendRelease(Duration.ZERO).join();
  }

  @Override
  public void close() {
    release();
  }

  @Override
  public CompletableFuture<LeaseOutcome> releaseAsync() {
    return releaseAfter(Duration.ZERO);
  }

  @Override
  public CompletableFuture<LeaseOutcome> releaseAfter(Duration delay) {
    return completionExecutor().copyOnExecutor(sendRelease(delay));
  }

  CompletableFuture<LeaseOutcome> sendRelease(Duration delay) {
    long now = env.nanoTime();
    long delayNanos =
        Math.max(
            LeaseDurations.checkDuration(delay, "delay", 0).toNanos(),
            renewals.minHoldLeftNanos(now));
    return releaseWithDelay(now, delayNanos);
  }

  /**
   * Releases a lease from {@link LeaseEngine#acquireUnreported}. Emits no event, and logs no
   * warning if its minimum hold ends early, as at a shutdown.
   */
  void releaseUnreported() {
    unreported = true;
    var _ = sendRelease(Duration.ZERO);
  }

  /** Releases a lease under which no work ran, so the minimum hold does not apply. */
  CompletableFuture<LeaseOutcome> releaseUnused() {
    return releaseWithDelay(env.nanoTime(), 0);
  }

  private CompletableFuture<LeaseOutcome> releaseWithDelay(long now, long delayNanos) {
    CompletableFuture<LeaseOutcome> result = new CompletableFuture<>();
    boolean taken;
    boolean over;
    long leftNanos;
    long storeLeftNanos;
    Runnable cancel;
    synchronized (lock) {
      if (releaseResult != null) {
        return releaseResult;
      }
      releaseResult = result;
      taken = isTakenOrClosed();
      over = validity.isExpired();
      leftNanos = validity.leftNanos();
      storeLeftNanos =
          renewalAfterLoss == null ? leftNanos : renewals.clampedLeaseMillis() * 1_000_000L;
      state = State.ENDED;
      cancelTimers();
      lossNotices.dropCallbacks();
      cancel = cancelLossWatch;
      cancelLossWatch = null;
    }
    if (cancel != null) {
      cancel.run();
    }
    // A loss is reported just before the expiry, and a cancelled future releases within that time,
    // although its work may go on.
    if (over || (interruptOnLoss && lossReason != null)) {
      reportLossAtRelease(null);
    }
    if (taken) {
      completeRelease(result, LeaseOutcome.LOST, leftNanos);
    } else {
      Consumer<@Nullable Boolean> then =
          released -> {
            if (renewalAfterLoss != null && Boolean.FALSE.equals(released)) {
              reportKeeping(null);
            }
            completeRelease(result, outcomeOf(released, over, lockAndCheckExpired()), leftNanos);
          };
      // After an outage, etcd restarts a lease's TTL. A failed release is therefore retried for at
      // least the whole minimum hold, even if part of the hold has already passed.
      long retryNanos =
          Math.max(storeLeftNanos, Math.max(delayNanos, holdAtLeastNanos))
              + (retention.retainedMillis() + engine.gateway().timeoutMillis()) * 1_000_000L;
      // Honor the delay even if our clock says the lease has expired: the store may still have it.
      if (delayNanos > 0) {
        new DelayedRelease(
                engine,
                name,
                owner,
                grant.token(),
                now + leftNanos,
                now + delayNanos,
                retryNanos,
                () -> unreported || lossNotices.isLogged())
            .extendOrRelease(then);
      } else {
        engine.releaseOrHandOver(new LeaseEngine.UnsentRelease(name, owner, retryNanos, then));
      }
    }
    return result;
  }

  /**
   * Returns the outcome of a release.
   *
   * @param released whether the store still had the lease, or null if it did not answer
   */
  private static LeaseOutcome outcomeOf(
      @Nullable Boolean released, boolean expiredAtRelease, boolean expiredAtReply) {
    if (expiredAtRelease) {
      return LeaseOutcome.EXPIRED;
    }
    if (released == null) {
      return LeaseOutcome.UNKNOWN;
    }
    if (released) {
      return LeaseOutcome.RELEASED;
    }
    return expiredAtReply ? LeaseOutcome.EXPIRED : LeaseOutcome.LOST;
  }

  private boolean lockAndCheckExpired() {
    synchronized (lock) {
      return validity.isExpired();
    }
  }

  private void completeRelease(
      CompletableFuture<LeaseOutcome> result, LeaseOutcome outcome, long leftNanos) {
    engine.forget(this);
    if (outcome == LeaseOutcome.LOST) {
      reportLossAtRelease(LeaseEvent.LossReason.TAKEN);
    }
    if (!unreported && engine.events().hasListeners()) {
      engine
          .events()
          .emit(
              new LeaseEvent.Ended(
                  name,
                  token,
                  outcome,
                  Duration.ofNanos(env.nanoTime() - acquiredNanos),
                  Duration.ofNanos(leftNanos)));
    }
    result.complete(outcome);
  }

  @Override
  public Optional<LeaseOutcome> outcome() {
    synchronized (lock) {
      if (releaseResult != null) {
        return Optional.ofNullable(releaseResult.getNow(null));
      }
      if (isTakenOrClosed()) {
        return Optional.of(LeaseOutcome.LOST);
      }
      return validity.isExpired() ? Optional.of(LeaseOutcome.EXPIRED) : Optional.empty();
    }
  }

  private void cancelTimers() {
    renewals.cancel();
    if (lossTimer != null) {
      lossTimer.cancel();
      lossTimer = null;
    }
    if (renewalAfterLoss != null) {
      renewalAfterLoss.stop();
    }
  }

  @Override
  public String toString() {
    return "Lease[" + name + ", token " + token + "]";
  }
}
