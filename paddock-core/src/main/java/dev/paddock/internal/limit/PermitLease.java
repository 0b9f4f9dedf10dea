/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.limit;

import dev.paddock.LoadLimit;
import dev.paddock.LoadLimitState;
import dev.paddock.internal.Limits;
import dev.paddock.internal.store.CacheEvents;
import dev.paddock.internal.store.EngineContext;
import dev.paddock.internal.store.Gateway;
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
 * The permits that this process holds of one limit. One idempotent report acquires, renews and
 * returns them, and at most one report is in progress. Confined to the limiter's serialized tasks.
 *
 * <p>If processes disagree about the limit's size, the smallest applies. While the store is
 * unreachable, this process falls back on its share: the size divided by the last known number of
 * processes, and at least one. The share is one if the store has never answered.
 */
final class PermitLease {
  /** How long after its last report a process counts when fallback shares are computed. */
  private static final long MEMBERSHIP_NANOS = TimeUnit.MINUTES.toNanos(5);

  private static final long MEMBERSHIP_GRACE_MILLIS = 10_000;
  private static final long RENEW_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long RESUBSCRIBE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** How long to wait for a reply before a suspected outage is treated as real. */
  private static final long SUSPICION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final String UNREACHABLE = "cannot be coordinated through the store";

  private final EngineContext engine;
  private final CacheEvents events;
  private final String cache;
  private final LoadLimit limit;
  private final boolean isReserve;
  private final StoreKey key;
  private final String id;
  private final Executor serial;
  private final Consumer<List<String>> onAnswer;
  private final List<CompletableFuture<Boolean>> pendingLeaves = new ArrayList<>();

  private int size;
  private int reserved;
  private PermitRequest sent;
  private PermitReply reply;
  private long answeredNanos;
  private int allowed;
  private int held;
  private boolean reportDue;
  private boolean inProgress;
  private boolean fallback;
  private boolean unsupported;
  private boolean leaving;
  private boolean failed;
  private boolean outageSuspected;
  private long replies;

  private boolean member;
  private long joinedNanos;
  private int processes;

  /** The process count before an idle period, kept because the store forgets idle processes. */
  private int formerProcesses;

  private @Nullable HintSubscription subscription;
  private boolean subscribed;
  private boolean subscriptionFailed;
  private long subscribedNanos;
  private Environment.Timer timer = () -> {};

  /** Creates an empty lease, for either the ordinary permits or the reserved one. */
  PermitLease(
      EngineContext engine,
      String cache,
      LoadLimit limit,
      boolean isReserve,
      Executor serial,
      Consumer<List<String>> onAnswer) {
    this.engine = engine;
    this.events = new CacheEvents(engine, cache);
    this.cache = cache;
    this.limit = limit;
    this.isReserve = isReserve;
    this.size = isReserve ? 1 : limit.permits();
    // The suffix goes inside the braces to match the ACL pattern pdk:limit:{*}. It cannot collide
    // with another limit, because limit names contain no slash.
    this.key = StoreKey.of("pdk:limit:{" + limit.name() + (isReserve ? "/reserve}" : "}"));
    this.id = HexFormat.of().toHexDigits(engine.env().randomLong());
    this.serial = serial;
    this.onAnswer = onAnswer;
    this.sent = request(0, 0, 0, 0, List.of());
    this.reply = new PermitReply(0, size, 0, 0, false, false, List.of());
  }

  /** Shrinks this lease by the reserved permit, which has a lease of its own. */
  void excludeReservedPermit() {
    reserved = 1;
    size--;
    // Idle permits were counted against the larger size, so they must be asked for again.
    reportDue |= allowed > 0;
    allowed = fallback ? Math.min(allowed, fallbackShare()) : 0;
  }

  /** Returns whether the reserved permit is usable. In an outage it is part of the local share. */
  boolean leavesRoomFor(PermitLease reserve) {
    return !reserve.fallback || share() > 1;
  }

  /** Returns how many loads this process may run concurrently. */
  int allowed() {
    return fallback || isValid(answeredNanos) ? allowed : 0;
  }

  private boolean isValid(long sentNanos) {
    return engine.env().nanoTime() - sentNanos < limit.leaseTime().toNanos();
  }

  boolean allowsRefresh() {
    return fallback || !reply.foregroundWaiting();
  }

  /** Returns whether a report is in progress that may bring more permits. */
  boolean isAwaitingReply() {
    return inProgress && !fallback;
  }

  List<String> reportedWaits() {
    return sent.waits();
  }

  private int share() {
    int count = Math.max(processes, formerProcesses);
    return unsupported ? sizeInEffect() : count == 0 ? 1 : Math.max(1, sizeInEffect() / count);
  }

  private int fallbackShare() {
    return Math.max(1, share() - reserved);
  }

  private int sizeInEffect() {
    return (unsupported ? size : Math.min(size, reply.permits())) + reserved;
  }

  LoadLimitState state(int running, int runningReserved, int queued) {
    return new LoadLimitState(
        limit.name(),
        sizeInEffect(),
        Math.max(held, running) + runningReserved,
        running + runningReserved,
        queued,
        share(),
        !fallback);
  }

  void reportSoon() {
    reportDue = true;
  }

  /** Reports immediately, and falls back on the local share unless the store replies promptly. */
  void suspectOutage() {
    if (fallback || outageSuspected) {
      return;
    }
    outageSuspected = true;
    reportDue = true;
    long before = replies;
    engine.schedule(
        () ->
            serial.execute(
                () -> {
                  if (replies == before) {
                    outageSuspected = false;
                    // Only a report can end the fallback, and an idle lease schedules none.
                    reportDue = true;
                    fallBack(UNREACHABLE);
                  }
                }),
        SUSPICION_NANOS);
  }

  /** See {@link LoadLimiter#leave}. */
  void leave(boolean permanently, CompletableFuture<Boolean> done) {
    leaving |= permanently;
    if (unsupported || !(member || inProgress)) {
      deactivate();
      done.complete(true);
    } else {
      pendingLeaves.add(done);
      reportDue = true;
    }
  }

  /**
   * Returns whether to report now. Known demand is not repeated, because the store sends a
   * notification when permits become free.
   */
  boolean needsReport(int running, int foreground, int wanted) {
    if (inProgress || unsupported || (engine.isClosed() && pendingLeaves.isEmpty())) {
      return false;
    }
    boolean surplus = running < held && (reply.contended() || leaving);
    boolean shortage =
        (foreground > Math.max(running, sent.foreground()) && sent.foreground() <= held)
            || (wanted > Math.max(running, sent.wanted()) && sent.wanted() <= held);
    return reportDue || (!fallback && (surplus || shortage));
  }

  private PermitRequest request(
      long sequence, int holding, int foreground, int wanted, List<String> waits) {
    return new PermitRequest(
        key,
        id,
        sequence,
        size,
        Limits.millisRoundedUp(limit.leaseTime()),
        holding,
        foreground,
        wanted,
        waits,
        member ? processes : 0,
        leaving || !pendingLeaves.isEmpty()
            ? 0
            : TimeUnit.NANOSECONDS.toMillis(MEMBERSHIP_NANOS) + MEMBERSHIP_GRACE_MILLIS);
  }

  void report(int running, int foreground, int wanted, List<String> waits) {
    timer.cancel();
    reportDue = false;
    inProgress = true;
    allowed = fallback && wanted > 0 ? allowed : Math.min(allowed(), running);
    fallback &= wanted > 0;
    held = Math.max(running, allowed);
    PermitRequest request = request(sent.sequence() + 1, held, foreground, wanted, waits);
    sent = request;
    List<CompletableFuture<Boolean>> stops = List.copyOf(pendingLeaves);
    pendingLeaves.clear();
    Gateway gateway = engine.gateway();
    Duration sinceFailure = gateway.sinceFailure();
    boolean lastTry =
        failed || (sinceFailure != null && sinceFailure.toMillis() < gateway.timeoutMillis());
    long sentNanos = engine.env().nanoTime();
    gateway.ask(
        cache,
        "PERMITS",
        key,
        () -> gateway.store().syncPermits(request),
        (answer, error) ->
            serial.execute(
                () -> {
                  inProgress = false;
                  if (answer != null && isValid(sentNanos)) {
                    onReply(answer, sentNanos);
                  } else {
                    onFailure(lastTry);
                  }
                  if (!stops.isEmpty() && pendingLeaves.isEmpty() && isIdle()) {
                    // Another report would join the fleet again.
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
    return held == 0 && sent.wanted() == 0 && sent.waits().isEmpty();
  }

  private void onReply(PermitReply answer, long sentNanos) {
    replies++;
    outageSuspected = false;
    if (answer.processes() == 0) {
      unsupported = true;
      pendingLeaves.forEach(done -> done.complete(true));
      fallBack("is not supported by this store");
      return;
    }
    if (answer.permits() < size) {
      events.loadLimitDegraded(
          limit.name(),
          "has "
              + limit.permits()
              + " permits here but "
              + (answer.permits() + reserved)
              + " in another process; the smaller number applies");
    } else if (!isReserve) {
      events.loadLimitRestored(limit.name());
    }
    reply = answer;
    answeredNanos = sentNanos;
    allowed = Math.min(answer.allowed(), size);
    held = Math.max(held, allowed);
    failed = false;
    fallback = false;
    if (!member) {
      member = true;
      joinedNanos = sentNanos;
      formerProcesses = Math.max(formerProcesses, processes);
    } else if (sentNanos - joinedNanos >= MEMBERSHIP_NANOS) {
      formerProcesses = 0;
    }
    processes = answer.processes();
    subscribe();
    long renewal = Math.min(limit.leaseTime().toNanos() / 3, subscribed ? RENEW_NANOS : POLL_NANOS);
    scheduleNext(
        Math.min(
            renewal - (engine.env().nanoTime() - sentNanos),
            TimeUnit.MILLISECONDS.toNanos(answer.againMillis())));
    onAnswer.accept(answer.waits());
  }

  /** Retries a failed report once before falling back, because the permits are still valid. */
  private void onFailure(boolean lastTry) {
    failed = !isIdle();
    if (!lastTry) {
      failed = true;
      reportDue = true;
      return;
    }
    scheduleNext(RETRY_NANOS);
    if (sent.wanted() > 0) {
      fallBack(UNREACHABLE);
    }
  }

  private void fallBack(String cause) {
    fallback = true;
    allowed = fallbackShare();
    if (!isReserve) {
      events.loadLimitDegraded(
          limit.name(),
          cause + ", so this process uses " + share() + " of its permits independently");
    }
    onAnswer.accept(List.of());
  }

  private void scheduleNext(long nanos) {
    long sequence = sent.sequence();
    if (isIdle() && !member) {
      return;
    }
    Runnable next = isIdle() ? this::deactivate : this::reportSoon;
    timer =
        engine.schedule(
            () ->
                serial.execute(
                    () -> {
                      if (sent.sequence() == sequence) {
                        next.run();
                      }
                    }),
            isIdle() ? MEMBERSHIP_NANOS : Math.max(0, nanos));
  }

  /**
   * Subscribes to permit notifications. Only registered processes do, because the store counts
   * subscribers to detect that it has lost the limit's record.
   */
  private void subscribe() {
    long now = engine.env().nanoTime();
    if (subscription != null && subscriptionFailed && now - subscribedNanos >= RESUBSCRIBE_NANOS) {
      subscription.close();
      subscription = null;
    }
    if (subscription != null || engine.isClosed()) {
      return;
    }
    subscriptionFailed = false;
    subscribedNanos = now;
    var store = engine.gateway().store();
    HintSubscription opened =
        store.watchPermits(
            key, id, (count, report) -> serial.execute(() -> onNotified(count, report)));
    subscription = opened;
    if (opened != null) {
      opened.ready().thenAccept(ready -> serial.execute(() -> onSubscribed(opened, ready)));
    }
  }

  private void onNotified(int count, boolean report) {
    if (member) {
      processes = count > 0 ? count : processes;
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
    member = false;
    subscribed = false;
    if (subscription != null) {
      subscription.close();
      subscription = null;
    }
  }
}
