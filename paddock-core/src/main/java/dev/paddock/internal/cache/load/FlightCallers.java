/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.CacheEvent;
import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.internal.cache.adopt.WaitCounter;
import dev.paddock.internal.cache.limit.LoadLimiter;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.load.waiting.WaitPolicy;
import dev.paddock.internal.cache.loader.WaitObserver;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The callers that share a flight, and their timeouts. Confined to the flight's serialized tasks.
 *
 * <p>A caller is <em>early</em> if it arrived before the latest lease request or load began, and
 * <em>late</em> otherwise. The result of that request or load is new enough for early callers.
 */
final class FlightCallers<K, V> implements WaitPolicy.Waiters {
  private static final long NOT_WAITING = Long.MIN_VALUE;

  /** One caller's timers and its registrations with load limits. */
  private static final class CallerWait implements Call.WaitState {
    private long waitingSinceNanos = NOT_WAITING;
    private WaitTimer.@Nullable Wait maxWait;
    private @Nullable Consumer<WaitEnd> onWaitEnd;
    private Environment.@Nullable Timer loadTimer;
    private long queuedNanos;
    private @Nullable Runnable keyWaitCleanup;
    private List<Runnable> otherLimitCleanups = List.of();
  }

  private final EngineContext engine;
  private final String cacheName;
  private final @Nullable LoadLimiter limiter;
  private final Consumer<Runnable> serial;
  private final Consumer<Call<K, V>> onMaxWait;
  private final WaitTimer timer;
  private final WaitCounter waitCounter;
  private final Set<Call<K, V>> earlyArrivals = new LinkedHashSet<>();
  private final Set<Call<K, V>> lateArrivals = new LinkedHashSet<>();

  FlightCallers(
      CacheContext<K, V> parts,
      WaitCounter waitCounter,
      Consumer<Runnable> serial,
      Consumer<Call<K, V>> onMaxWait) {
    this.waitCounter = waitCounter;
    this.engine = parts.engine();
    this.cacheName = parts.config().name();
    this.limiter = parts.limiter();
    this.serial = serial;
    this.timer = new WaitTimer(engine.env(), serial);
    this.onMaxWait = onMaxWait;
  }

  private static CallerWait waitOf(Call<?, ?> call) {
    return (CallerWait) call.waitState(CallerWait::new);
  }

  void addLateArrival(Call<K, V> call) {
    lateArrivals.add(call);
  }

  /** Marks all callers as having arrived before the lease request or load that starts next. */
  void markAllArrivedEarly() {
    earlyArrivals.addAll(lateArrivals);
    lateArrivals.clear();
  }

  /** Moves a caller to the head of the list, so that it is the first to be asked to load. */
  void putFirst(Call<K, V> leader) {
    List<Call<K, V>> before = earlyArrivals();
    earlyArrivals.clear();
    earlyArrivals.add(leader);
    earlyArrivals.addAll(before);
  }

  boolean isEmpty() {
    return earlyArrivals.isEmpty() && lateArrivals.isEmpty();
  }

  @Override
  public boolean hasWaiters(int count, Predicate<Call<?, ?>> condition) {
    return Stream.concat(earlyArrivals.stream(), lateArrivals.stream())
            .filter(call -> !call.isChosenToLoad() && !call.hasEnded() && condition.test(call))
            .limit(count)
            .count()
        == count;
  }

  List<Call<K, V>> earlyArrivals() {
    return List.copyOf(earlyArrivals);
  }

  List<Call<K, V>> lateArrivals() {
    return List.copyOf(lateArrivals);
  }

  List<Call<K, V>> all() {
    List<Call<K, V>> all = new ArrayList<>(earlyArrivals.size() + lateArrivals.size());
    earlyArrivals.forEach(all::add);
    lateArrivals.forEach(all::add);
    return all;
  }

  boolean arrivedEarly(Call<K, V> call) {
    return earlyArrivals.contains(call);
  }

  /**
   * Reports these callers as waiters to the fleet-wide load limit. If the lease holder's load is
   * queued for a permit, the report lets the holder's process give that load priority.
   */
  void reportWaitToLimiter() {
    if (limiter != null) {
      all().forEach(this::reportWaitToLimiter);
    }
  }

  void reportWaitToLimiter(Call<K, V> call) {
    if (limiter != null && waitOf(call).keyWaitCleanup == null) {
      waitOf(call).keyWaitCleanup = limiter.registerWait(call, call.storeKey);
    }
  }

  void withdrawFromLimiter(Call<K, V> call) {
    CallerWait wait = waitOf(call);
    if (wait.keyWaitCleanup != null) {
      wait.keyWaitCleanup.run();
      wait.keyWaitCleanup = null;
    }
  }

  /** Reports a nested call's wait to each other limit whose permit an enclosing loader holds. */
  private void reportWaitToOtherLimits(Call<K, V> call) {
    if (!call.enclosingLoadPermits().isEmpty()) {
      waitOf(call).otherLimitCleanups =
          call.enclosingLoadPermits().stream()
              .map(permit -> permit.limiter)
              .filter(other -> other != limiter)
              .distinct()
              .map(other -> other.registerWait(call, null))
              .toList();
    }
  }

  void withdrawFromAllLimits(Call<K, V> call) {
    withdrawFromLimiter(call);
    CallerWait wait = waitOf(call);
    wait.otherLimitCleanups.forEach(Runnable::run);
    wait.otherLimitCleanups = List.of();
  }

  boolean remove(Call<K, V> call) {
    return earlyArrivals.remove(call) || lateArrivals.remove(call);
  }

  void clear() {
    earlyArrivals.clear();
    lateArrivals.clear();
  }

  void removeEnded() {
    for (Call<K, V> call : all()) {
      if (call.hasEnded()) {
        remove(call);
        endWait(call, WaitEnd.CANCELLED);
      }
    }
  }

  void startWaits(@Nullable Call<K, V> leader) {
    for (Call<K, V> call : all()) {
      if (!call.equals(leader) && !call.hasEnded() && !call.isAnsweredByFormerFlight()) {
        startWait(call);
      }
    }
  }

  /**
   * Starts a caller's wait, or continues it after a hedge. {@code maxWait} counts from the call's
   * start.
   */
  void startWait(Call<K, V> call) {
    CallerWait wait = waitOf(call);
    if (wait.maxWait != null) {
      return;
    }
    call.startWait(() -> serial.accept(() -> endWaitIfPresent(call)));
    if (call.attemptFlags.callerTakesStaleValue()) {
      // The caller has just left with its stale value, so there is no wait to time or report.
      // Remove it in a later task, because the flight may be iterating over its callers.
      serial.accept(() -> {
        if (remove(call)) {
          stopTimers(call);
        }
      });
      return;
    }
    reportWaitToOtherLimits(call);
    long now = engine.env().nanoTime();
    if (wait.waitingSinceNanos == NOT_WAITING) {
      wait.waitingSinceNanos = now;
      waitCounter.onStart();
      WaitObserver observer =
          call.loader instanceof WaitObserver own ? own : call.claimant().observer();
      if (observer != null) {
        engine.events().invokeListener(observer, () -> wait.onWaitEnd = observer.waitBegins());
      }
    }
    long left =
        call.isFromBulkLoader()
            ? 0
            : call.options.maxWait().toNanos() - (now - call.firstStartNanos() - wait.queuedNanos);
    // Use the timer even if no time is left. Timing out here would remove the caller while the
    // flight may be iterating over its callers.
    wait.maxWait = timer.start(() -> timeOutWait(call), left);
  }

  /** Excludes the time spent queued for a loader thread from each caller's {@code maxWait}. */
  void excludeQueueTime() {
    all().forEach(call -> waitOf(call).queuedNanos = engine.env().nanoTime() - call.startNanos);
  }

  boolean anyHasUsedHalfOfMaxWait() {
    long now = engine.env().nanoTime();
    return all().stream()
        .anyMatch(call -> now - call.startNanos >= call.options.maxWait().toNanos() / 2);
  }

  private void endWaitIfPresent(Call<K, V> call) {
    if (earlyArrivals.contains(call) || lateArrivals.contains(call)) {
      endWait(call, WaitEnd.CANCELLED);
    }
  }

  private void timeOutWait(Call<K, V> call) {
    if (waitOf(call).waitingSinceNanos != NOT_WAITING && remove(call)) {
      endWait(call, WaitEnd.TIMED_OUT);
      onMaxWait.accept(call);
    }
  }

  void startLoadTimer(Call<K, V> call, long nanos, Consumer<Call<K, V>> onTimeout) {
    cancelLoadTimer(call);
    Runnable expire =
        () -> {
          if (earlyArrivals.contains(call) || lateArrivals.contains(call)) {
            onTimeout.accept(call);
          }
        };
    waitOf(call).loadTimer = engine.env().schedule(() -> serial.accept(expire), nanos);
  }

  private static void cancelLoadTimer(Call<?, ?> call) {
    CallerWait wait = waitOf(call);
    if (wait.loadTimer != null) {
      wait.loadTimer.cancel();
      wait.loadTimer = null;
    }
  }

  /** Cancels a caller's timeouts and unregisters it from load limits, without ending its wait. */
  void stopTimers(Call<K, V> call) {
    CallerWait wait = waitOf(call);
    withdrawFromAllLimits(call);
    cancelLoadTimer(call);
    if (wait.maxWait != null) {
      wait.maxWait.cancel();
      wait.maxWait = null;
    }
  }

  void endWait(Call<K, V> call, WaitEnd reason) {
    stopTimers(call);
    CallerWait wait = waitOf(call);
    if (wait.waitingSinceNanos == NOT_WAITING) {
      return;
    }
    WaitEnd end = call.isAnsweredByFormerFlight() ? WaitEnd.ANSWERED : reason;
    long nanos = engine.env().nanoTime() - wait.waitingSinceNanos;
    wait.waitingSinceNanos = NOT_WAITING;
    waitCounter.onEnd();
    Consumer<WaitEnd> listener = wait.onWaitEnd;
    if (listener != null) {
      wait.onWaitEnd = null;
      engine.events().invokeListener(listener, () -> listener.accept(end));
    }
    if (engine.events().hasListeners()) {
      Duration waited = Duration.ofNanos(nanos);
      engine
          .events()
          .emit(new CacheEvent.WaitEnded(cacheName, call.storeKey.toString(), waited, end));
    }
  }
}
