/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Sends callers with a time limit to one missing key until it is cached, in virtual time. */
@SuppressWarnings("FutureReturnValueIgnored") // The run counts the calls that get no value.
final class TimeLimitRun extends ClaimLoopFixture {
  static final int NEVER = Integer.MAX_VALUE;
  private static final int MAX_TRAFFIC_MILLIS = 40_000;

  /**
   * How the source behaves, and the time limit of its callers. All times are in milliseconds.
   *
   * @param usual how long the method's earlier loads took, or 0 if there were none
   * @param load how long a load takes now
   * @param outage loads that start before this time never end
   */
  record Source(String name, int limit, int usual, int load, int outage) {}

  /**
   * Traffic patterns. Each sends a group of callers at a fixed interval. The callers of a group
   * arrive a millisecond apart, and alternate between the instances.
   */
  enum Traffic {
    TWO(2, 2_000),
    BURST(20, 2_000),
    SIXTEEN(16, 2_000),
    STREAM(1, 100);

    final int callers;
    final int intervalMillis;

    Traffic(int callers, int intervalMillis) {
      this.callers = callers;
      this.intervalMillis = intervalMillis;
    }
  }

  /**
   * The kinds of caller. A timeout cancels a Mono, but not a future. Paddock knows about a time
   * limit only if an annotation declares it.
   */
  enum Caller {
    MONO(true, false),
    FUTURE(false, false),
    ANNOTATED_MONO(true, true),
    ANNOTATED_FUTURE(false, true);

    final boolean cancels;
    final boolean annotated;

    Caller(boolean cancels, boolean annotated) {
      this.cancels = cancels;
      this.annotated = annotated;
    }
  }

  /**
   * The results of a run. Recovery time runs from the end of any outage until the value is cached.
   */
  record Result(int failedCalls, int peakLoads, int recoveryMillis) {}

  private final Source behavior;
  private final Caller caller;
  private long startNanos;
  private int failedCalls;
  private int runningLoads;
  private int peakLoads;
  private int recoveryMillis = NEVER;

  private TimeLimitRun(Source behavior, Caller caller) {
    this.behavior = behavior;
    this.caller = caller;
  }

  static Result plain(Source source, Traffic traffic, Caller caller) {
    return new TimeLimitRun(source, caller).send(traffic);
  }

  static Result withPaddock(Source source, Traffic traffic, Caller caller, int instances) {
    TimeLimitRun run = new TimeLimitRun(source, caller);
    run.takes = Duration.ofMillis(source.usual);
    run.start(instances);
    return run.send(traffic);
  }

  private Result send(Traffic traffic) {
    startNanos = fleet.env.nanoTime();
    int calls = 0;
    while (recoveryMillis == NEVER && elapsedMillis() < MAX_TRAFFIC_MILLIS) {
      for (int i = 0; i < traffic.callers; i++) {
        int number = calls++;
        after(i, () -> call(number));
      }
      fleet.env.advance(Duration.ofMillis(traffic.intervalMillis));
    }
    fleet.env.advance(Duration.ofMillis(behavior.limit));
    return new Result(failedCalls, peakLoads, recoveryMillis);
  }

  private void call(int number) {
    CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    CompletableFuture<String> answer =
        nodes.isEmpty() ? callPlain(cancelled) : callWithPaddock(number, cancelled);
    after(
        behavior.limit,
        () -> {
          if (!answer.isDone() || answer.isCompletedExceptionally()) {
            failedCalls++;
            if (caller.cancels) {
              cancelled.complete(true);
            }
          }
        });
  }

  private CompletableFuture<String> callPlain(CompletableFuture<?> cancelled) {
    CompletableFuture<String> result = query(cancelled);
    result.thenRun(this::onCached);
    return result;
  }

  private CompletableFuture<String> callWithPaddock(int number, CompletableFuture<?> cancelled) {
    String method = behavior.usual == 0 ? "neverCalledBefore" : "find";
    long arrivalNanos = fleet.env.nanoTime();
    return new ClaimLoop<>(request(number, "k"), () -> claimant(method, arrivalNanos), null, null)
        .getAsync(load -> queryAndFill(load, cancelled), cancelled);
  }

  private Claimant claimant(String method, long arrivalNanos) {
    long waited = fleet.env.nanoTime() - arrivalNanos;
    return Claimant.of(method, List.of()).withWaitedNanos(waited).withTimeLimit(caller.annotated);
  }

  private CompletableFuture<String> queryAndFill(ActiveLoad load, CompletableFuture<?> cancelled) {
    return query(cancelled.thenCompose(left -> load.whenUnneeded()))
        .thenApply(value -> {
          load.fill(bytes(value), null, completedFuture(true), false);
          load.fillResult().thenRun(this::checkCached);
          return value;
        });
  }

  private CompletableFuture<String> query(CompletableFuture<?> stop) {
    CompletableFuture<String> result = new CompletableFuture<>();
    peakLoads = Math.max(peakLoads, ++runningLoads);
    if (elapsedMillis() >= behavior.outage) {
      after(behavior.load, () -> result.complete("value"));
    }
    stop.thenRun(() -> result.cancel(false));
    return result.whenComplete((value, failure) -> runningLoads--);
  }

  private void checkCached() {
    if (fleet.redis.command("GET", "k") != null) {
      onCached();
    }
  }

  private void onCached() {
    recoveryMillis = Math.min(recoveryMillis, elapsedMillis() - behavior.outage);
  }

  private int elapsedMillis() {
    return (int) ((fleet.env.nanoTime() - startNanos) / 1_000_000);
  }

  private void after(int millis, Runnable task) {
    fleet.env.schedule(task, millis * 1_000_000L);
  }
}
