/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.limit;

import dev.paddock.LoadLimit;
import dev.paddock.LoadLimitState;
import dev.paddock.internal.Checks;
import dev.paddock.internal.cache.protocol.PermitReply;
import dev.paddock.internal.cache.protocol.PermitRequest;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The permits that this process holds of one limit. One idempotent command, the <em>report</em>,
 * acquires, renews and returns them, and at most one report is in progress. Confined to the
 * limiter's serialized tasks.
 *
 * <p>While the store is unreachable, this process falls back on its {@link PermitShare}.
 */
final class PermitLease implements PermitSubscription.Listener {
  private static final long REGISTRATION_GRACE_MILLIS = 10_000;
  private static final long RENEW_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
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
  private final PermitShare share;
  private final PermitSubscription subscription;

  private PermitRequest lastRequest;
  private PermitReply lastReply;
  private long leaseStartNanos;
  private int allowedLoads;
  private int heldPermits;
  private boolean reportDue;
  private boolean reportInProgress;
  private boolean usingLocalShare;
  private boolean shuttingDown;
  private boolean lastReportFailed;
  private boolean outageSuspected;
  private long replyCount;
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
    this.share = new PermitShare(forReservedPermit ? 1 : limit.permits());
    // "/reserve" goes inside the braces to match the ACL pattern pdk:limit:{*}. It cannot collide
    // with another limit, because limit names contain no slash.
    this.key = StoreKey.of("pdk:limit:{" + limit.name() + (forReservedPermit ? "/reserve}" : "}"));
    this.processId = HexFormat.of().toHexDigits(engine.env().randomLong());
    this.serial = serial;
    this.onPeerWaitTokens = onPeerWaitTokens;
    this.subscription = new PermitSubscription(engine, key, processId, serial, this);
    this.lastRequest = newRequest(0, 0, 0, 0, List.of());
    this.lastReply = new PermitReply(0, share.requestedSize(), 0, 0, false, false, List.of());
  }

  /** Lowers the limit's size by one, because the reserved permit is leased separately. */
  void excludeReservedPermit() {
    share.excludeReservedPermit();
    // Request the permits again, because the store granted them under the larger limit.
    reportDue |= allowedLoads > 0;
    allowedLoads = usingLocalShare ? Math.min(allowedLoads, share.unreservedPermits()) : 0;
  }

  /**
   * Returns whether the reserved permit is usable. In an outage, that requires this process's share
   * of the limit to be at least two.
   */
  boolean mayUseReservedPermit(PermitLease reserve) {
    return !reserve.usingLocalShare || share.permits() > 1;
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

  LoadLimitState state(int running, int runningReserved, int queued) {
    return new LoadLimitState(
        limit.name(),
        share.fleetSize(),
        Math.max(heldPermits, running) + runningReserved,
        running + runningReserved,
        queued,
        share.permits(),
        !usingLocalShare);
  }

  void reportSoon() {
    reportDue = true;
  }

  /** Sends a report, and falls back on this process's share if no reply arrives promptly. */
  void suspectOutage() {
    if (usingLocalShare || outageSuspected) {
      return;
    }
    outageSuspected = true;
    reportDue = true;
    long before = replyCount;
    engine.schedule(
        () ->
            serial.execute(() -> {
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
    if (!(share.isRegistered() || reportInProgress)) {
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
    if (reportInProgress || (engine.isClosed() && pendingUnregistrations.isEmpty())) {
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
        share.requestedSize(),
        Checks.millisRoundedUp(limit.leaseTime()),
        holding,
        foreground,
        wanted,
        waits,
        share.knownProcessCount(),
        shuttingDown || !pendingUnregistrations.isEmpty()
            ? 0
            : TimeUnit.NANOSECONDS.toMillis(PermitShare.UNREGISTER_AFTER_NANOS)
                + REGISTRATION_GRACE_MILLIS);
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
            serial.execute(() -> {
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
    share.onReply(answer, sentNanos);
    if (answer.permits() < share.requestedSize()) {
      events.onLoadLimitDegraded(
          limit.name(),
          "has "
              + limit.permits()
              + " permits here but "
              + share.fleetSize()
              + " in another process; the smaller number applies");
    } else if (!forReservedPermit) {
      events.onLoadLimitRestored(limit.name());
    }
    lastReply = answer;
    leaseStartNanos = sentNanos;
    allowedLoads = Math.min(answer.allowed(), share.requestedSize());
    heldPermits = Math.max(heldPermits, allowedLoads);
    lastReportFailed = false;
    usingLocalShare = false;
    subscription.open();
    long renewal =
        Math.min(
            limit.leaseTime().toNanos() / 3,
            subscription.isActive() ? RENEW_INTERVAL_NANOS : POLL_INTERVAL_NANOS);
    scheduleNext(
        Math.min(
            renewal - (engine.env().nanoTime() - sentNanos),
            TimeUnit.MILLISECONDS.toNanos(answer.againMillis())));
    onPeerWaitTokens.accept(answer.waits());
  }

  /**
   * Retries a failed report, normally immediately. If the previous report or another recent command
   * also failed, the retry is delayed, and loads meanwhile use this process's share.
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
    allowedLoads = share.unreservedPermits();
    if (!forReservedPermit) {
      events.onLoadLimitDegraded(
          limit.name(),
          cause + ", so this process uses " + share.permits() + " of its permits independently");
    }
    onPeerWaitTokens.accept(List.of());
  }

  private void scheduleNext(long nanos) {
    long sequence = lastRequest.sequence();
    if (isIdle() && !share.isRegistered()) {
      return;
    }
    Runnable next = isIdle() ? this::deactivate : this::reportSoon;
    timer =
        engine.schedule(
            () ->
                serial.execute(() -> {
                  if (lastRequest.sequence() == sequence) {
                    next.run();
                  }
                }),
            isIdle() ? PermitShare.UNREGISTER_AFTER_NANOS : Math.max(0, nanos));
  }

  @Override
  public void onSubscribed() {
    reportDue |= !isIdle();
  }

  @Override
  public void onNotified(int processCount, boolean wantsReport) {
    if (share.isRegistered()) {
      share.onProcessCount(processCount);
      reportDue |= wantsReport;
    }
  }

  private void deactivate() {
    timer.cancel();
    share.unregister();
    subscription.close();
  }
}
