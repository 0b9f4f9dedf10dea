/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.limit;

import dev.paddock.LoadLimit;
import dev.paddock.LoadLimitState;
import dev.paddock.internal.Checks;
import dev.paddock.internal.store.CacheEvents;
import dev.paddock.internal.store.EngineContext;
import dev.paddock.internal.store.StoreGateway;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.PermitReply;
import dev.paddock.spi.PermitRequest;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The permits that this process holds of one limit. One idempotent command, the <em>report</em>,
 * acquires, renews and returns them, and at most one report is in progress. Confined to the
 * limiter's serialized tasks.
 *
 * <p>If processes disagree about the limit's size, the smallest applies. While the store is
 * unreachable, this process falls back on its share: the size divided by the last known number of
 * processes, and at least one. The share is one if the store has never answered.
 */
final class PermitLease {
  /** How long an idle process still counts when the permits are divided up for an outage. */
  private static final long UNREGISTER_AFTER_NANOS = TimeUnit.MINUTES.toNanos(5);

  private static final long REGISTRATION_GRACE_MILLIS = 10_000;
  private static final long RENEW_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long RESUBSCRIBE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long OUTAGE_PROBE_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final String STORE_UNREACHABLE_REASON = "cannot be coordinated through the store";

  private final EngineContext engine;
  private final CacheEvents events;
  private final String cacheName;
  private final LoadLimit limit;
  private final boolean forReservedPermit;
  private final StoreKey key;
  private final String processId;
  private final Executor serial;
  private final Consumer<List<String>> onPeerWaitTokens;
  private final List<CompletableFuture<Boolean>> pendingUnregistrations = new ArrayList<>();

  private int limitSize;
  private int reservedPermits;
  private PermitRequest lastRequest;
  private PermitReply lastReply;
  private long leaseStartNanos;
  private int allowedLoads;
  private int heldPermits;
  private boolean reportDue;
  private boolean reportInProgress;
  private boolean usingLocalShare;
  private boolean unsupportedByStore;
  private boolean shuttingDown;
  private boolean lastReportFailed;
  private boolean outageSuspected;
  private long replyCount;

  private boolean isRegistered;
  private long registeredAtNanos;
  private int processCount;

  /** The process count before an idle period, kept because the store forgets idle processes. */
  private int formerProcessCount;

  private @Nullable HintSubscription subscription;
  private boolean subscribed;
  private boolean subscriptionFailed;
  private long subscribedAtNanos;
  private Environment.Timer timer = () -> {};

  PermitLease(
      EngineContext engine,
      String cacheName,
      LoadLimit limit,
      boolean forReservedPermit,
      Executor serial,
      Consumer<List<String>> onPeerWaitTokens) {
    this.engine = engine;
    this.events = new CacheEvents(engine, cacheName);
    this.cacheName = cacheName;
    this.limit = limit;
    this.forReservedPermit = forReservedPermit;
    this.limitSize = forReservedPermit ? 1 : limit.permits();
    // "/reserve" goes inside the braces to match the ACL pattern pdk:limit:{*}. It cannot collide
    // with another limit, because limit names contain no slash.
    this.key = StoreKey.of("pdk:limit:{" + limit.name() + (forReservedPermit ? "/reserve}" : "}"));
    this.processId = HexFormat.of().toHexDigits(engine.env().randomLong());
    this.serial = serial;
    this.onPeerWaitTokens = onPeerWaitTokens;
    this.lastRequest = newRequest(0, 0, 0, 0, List.of());
    this.lastReply = new PermitReply(0, limitSize, 0, 0, false, false, List.of());
  }

  /** Lowers the limit's size by one, because the reserved permit is leased separately. */
  void excludeReservedPermit() {
    reservedPermits = 1;
    limitSize--;
    // Request the permits again, because the store granted them under the larger limit.
    reportDue |= allowedLoads > 0;
    allowedLoads = usingLocalShare ? Math.min(allowedLoads, unreservedLocalShare()) : 0;
  }

  /**
   * Returns whether the reserved permit is usable. In an outage, that requires this process's share
   * of the limit to be at least two.
   */
  boolean mayUseReservedPermit(PermitLease reserve) {
    return !reserve.usingLocalShare || localPermitShare() > 1;
  }

  int allowedLoads() {
    return usingLocalShare || isWithinLeaseTime(leaseStartNanos) ? allowedLoads : 0;
  }

  private boolean isWithinLeaseTime(long sentNanos) {
    return engine.env().nanoTime() - sentNanos < limit.leaseTime().toNanos();
  }

  boolean allowsRefresh() {
    return usingLocalShare || !lastReply.foregroundWaiting();
  }

  /** Returns whether the store has yet to answer a request that may bring more permits. */
  boolean isAwaitingReply() {
    return reportInProgress && !usingLocalShare;
  }

  List<String> reportedWaits() {
    return lastRequest.waits();
  }

  private int localPermitShare() {
    int count = Math.max(processCount, formerProcessCount);
    return unsupportedByStore
        ? effectiveLimitSize()
        : count == 0 ? 1 : Math.max(1, effectiveLimitSize() / count);
  }

  private int unreservedLocalShare() {
    return Math.max(1, localPermitShare() - reservedPermits);
  }

  private int effectiveLimitSize() {
    return (unsupportedByStore ? limitSize : Math.min(limitSize, lastReply.permits()))
        + reservedPermits;
  }

  LoadLimitState state(int running, int runningReserved, int queued) {
    return new LoadLimitState(
        limit.name(),
        effectiveLimitSize(),
        Math.max(heldPermits, running) + runningReserved,
        running + runningReserved,
        queued,
        localPermitShare(),
        !usingLocalShare);
  }

  void reportSoon() {
    reportDue = true;
  }

  /** Sends a report, and falls back on {@link #localPermitShare} if no reply arrives promptly. */
  void suspectOutage() {
    if (usingLocalShare || outageSuspected) {
      return;
    }
    outageSuspected = true;
    reportDue = true;
    long before = replyCount;
    engine.schedule(
        () ->
            serial.execute(
                () -> {
                  if (replyCount == before) {
                    outageSuspected = false;
                    // Report even if idle, because only a reply shows that the store is back.
                    reportDue = true;
                    useLocalShare(STORE_UNREACHABLE_REASON);
                  }
                }),
        OUTAGE_PROBE_TIMEOUT_NANOS);
  }

  void unregister(boolean permanently, CompletableFuture<Boolean> done) {
    shuttingDown |= permanently;
    if (unsupportedByStore || !(isRegistered || reportInProgress)) {
      deactivate();
      done.complete(true);
    } else {
      pendingUnregistrations.add(done);
      reportDue = true;
    }
  }

  /**
   * Returns whether to send this process's demand for permits to the store now. Known demand is not
   * repeated, because the store sends a notification when permits become free.
   */
  boolean needsReport(int running, int foreground, int wanted) {
    if (reportInProgress
        || unsupportedByStore
        || (engine.isClosed() && pendingUnregistrations.isEmpty())) {
      return false;
    }
    boolean surplus = running < heldPermits && (lastReply.contended() || shuttingDown);
    boolean shortage =
        (foreground > Math.max(running, lastRequest.foreground())
                && lastRequest.foreground() <= heldPermits)
            || (wanted > Math.max(running, lastRequest.wanted())
                && lastRequest.wanted() <= heldPermits);
    return reportDue || (!usingLocalShare && (surplus || shortage));
  }

  private PermitRequest newRequest(
      long sequence, int holding, int foreground, int wanted, List<String> waits) {
    return new PermitRequest(
        key,
        processId,
        sequence,
        limitSize,
        Checks.millisRoundedUp(limit.leaseTime()),
        holding,
        foreground,
        wanted,
        waits,
        isRegistered ? processCount : 0,
        shuttingDown || !pendingUnregistrations.isEmpty()
            ? 0
            : TimeUnit.NANOSECONDS.toMillis(UNREGISTER_AFTER_NANOS) + REGISTRATION_GRACE_MILLIS);
  }

  void reportDemand(int running, int foreground, int wanted, List<String> waits) {
    timer.cancel();
    reportDue = false;
    reportInProgress = true;
    allowedLoads = usingLocalShare && wanted > 0 ? allowedLoads : Math.min(allowedLoads(), running);
    usingLocalShare &= wanted > 0;
    heldPermits = Math.max(running, allowedLoads);
    PermitRequest request =
        newRequest(lastRequest.sequence() + 1, heldPermits, foreground, wanted, waits);
    lastRequest = request;
    List<CompletableFuture<Boolean>> stops = List.copyOf(pendingUnregistrations);
    pendingUnregistrations.clear();
    StoreGateway gateway = engine.gateway();
    Duration sinceFailure = gateway.timeSinceLastFailure();
    boolean lastTry =
        lastReportFailed
            || (sinceFailure != null && sinceFailure.toMillis() < gateway.timeoutMillis());
    long sentNanos = engine.env().nanoTime();
    gateway.callIfAvailable(
        cacheName,
        "PERMITS",
        key,
        () -> gateway.store().syncPermits(request),
        (answer, error) ->
            serial.execute(
                () -> {
                  reportInProgress = false;
                  if (answer != null && isWithinLeaseTime(sentNanos)) {
                    onReply(answer, sentNanos);
                  } else {
                    onFailure(lastTry);
                  }
                  if (!stops.isEmpty() && pendingUnregistrations.isEmpty() && isIdle()) {
                    // Send no more requests, as they would register this process again.
                    reportDue = false;
                    deactivate();
                  } else if (engine.isClosed()) {
                    deactivate();
                  }
                  stops.forEach(done -> done.complete(true));
                }),
        null);
  }

  private boolean isIdle() {
    return heldPermits == 0 && lastRequest.wanted() == 0 && lastRequest.waits().isEmpty();
  }

  private void onReply(PermitReply answer, long sentNanos) {
    replyCount++;
    outageSuspected = false;
    if (answer.processes() == 0) {
      unsupportedByStore = true;
      pendingUnregistrations.forEach(done -> done.complete(true));
      useLocalShare("is not supported by this store");
      return;
    }
    if (answer.permits() < limitSize) {
      events.onLoadLimitDegraded(
          limit.name(),
          "has "
              + limit.permits()
              + " permits here but "
              + (answer.permits() + reservedPermits)
              + " in another process; the smaller number applies");
    } else if (!forReservedPermit) {
      events.onLoadLimitRestored(limit.name());
    }
    lastReply = answer;
    leaseStartNanos = sentNanos;
    allowedLoads = Math.min(answer.allowed(), limitSize);
    heldPermits = Math.max(heldPermits, allowedLoads);
    lastReportFailed = false;
    usingLocalShare = false;
    if (!isRegistered) {
      isRegistered = true;
      registeredAtNanos = sentNanos;
      formerProcessCount = Math.max(formerProcessCount, processCount);
    } else if (sentNanos - registeredAtNanos >= UNREGISTER_AFTER_NANOS) {
      formerProcessCount = 0;
    }
    processCount = answer.processes();
    subscribe();
    long renewal =
        Math.min(
            limit.leaseTime().toNanos() / 3,
            subscribed ? RENEW_INTERVAL_NANOS : POLL_INTERVAL_NANOS);
    scheduleNext(
        Math.min(
            renewal - (engine.env().nanoTime() - sentNanos),
            TimeUnit.MILLISECONDS.toNanos(answer.againMillis())));
    onPeerWaitTokens.accept(answer.waits());
  }

  /**
   * Retries a failed report, normally immediately. If the previous report or another recent command
   * also failed, the retry is delayed, and loads meanwhile use {@link #localPermitShare}.
   */
  private void onFailure(boolean lastTry) {
    lastReportFailed = !isIdle();
    if (!lastTry) {
      lastReportFailed = true;
      reportDue = true;
      return;
    }
    scheduleNext(RETRY_DELAY_NANOS);
    if (lastRequest.wanted() > 0) {
      useLocalShare(STORE_UNREACHABLE_REASON);
    }
  }

  private void useLocalShare(String cause) {
    usingLocalShare = true;
    allowedLoads = unreservedLocalShare();
    if (!forReservedPermit) {
      events.onLoadLimitDegraded(
          limit.name(),
          cause + ", so this process uses " + localPermitShare() + " of its permits independently");
    }
    onPeerWaitTokens.accept(List.of());
  }

  private void scheduleNext(long nanos) {
    long sequence = lastRequest.sequence();
    if (isIdle() && !isRegistered) {
      return;
    }
    Runnable next = isIdle() ? this::deactivate : this::reportSoon;
    timer =
        engine.schedule(
            () ->
                serial.execute(
                    () -> {
                      if (lastRequest.sequence() == sequence) {
                        next.run();
                      }
                    }),
            isIdle() ? UNREGISTER_AFTER_NANOS : Math.max(0, nanos));
  }

  /**
   * Subscribes to permit notifications. Call it only after this process has registered. If a limit
   * has subscribers but no record of registrations, the store concludes that the record was lost.
   */
  private void subscribe() {
    long now = engine.env().nanoTime();
    if (subscription != null
        && subscriptionFailed
        && now - subscribedAtNanos >= RESUBSCRIBE_DELAY_NANOS) {
      subscription.close();
      subscription = null;
    }
    if (subscription != null || engine.isClosed()) {
      return;
    }
    subscriptionFailed = false;
    subscribedAtNanos = now;
    var store = engine.gateway().store();
    HintSubscription opened =
        store.watchPermits(
            key, processId, (count, report) -> serial.execute(() -> onNotified(count, report)));
    subscription = opened;
    if (opened != null) {
      opened.ready().thenAccept(ready -> serial.execute(() -> onSubscribed(opened, ready)));
    }
  }

  private void onNotified(int count, boolean report) {
    if (isRegistered) {
      processCount = count > 0 ? count : processCount;
      reportDue |= report;
    }
  }

  private void onSubscribed(HintSubscription opened, boolean ready) {
    if (opened.equals(subscription)) {
      subscribed = ready;
      subscriptionFailed = !ready;
      reportDue |= ready && !isIdle();
    }
  }

  private void deactivate() {
    timer.cancel();
    isRegistered = false;
    subscribed = false;
    if (subscription != null) {
      subscription.close();
      subscription = null;
    }
  }
}
