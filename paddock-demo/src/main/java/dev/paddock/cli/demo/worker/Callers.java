/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.worker;

import dev.paddock.cli.demo.protocol.Instruction;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.testkit.internal.WallClock;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The threads that read from the cache in one worker process during one round. */
final class Callers {
  private final Instruction.StartRound round;
  private final CacheReader reader;
  private final Consumer<WorkerMessage> messageSender;
  private final Consumer<WorkerMessage.TimelineEvent> timeline;
  private final Consumer<List<WorkerMessage.ReadResult>> whenDone;
  private final AtomicInteger startedCallers = new AtomicInteger();
  private final AtomicInteger activeCallers;
  private final AtomicBoolean stopped = new AtomicBoolean();
  private final Queue<WorkerMessage.ReadResult> readResults = new ConcurrentLinkedQueue<>();

  /**
   * Creates the callers.
   *
   * @param messageSender receives {@link WorkerMessage.ReadsStarted}
   * @param timeline receives events for the lab's timeline
   * @param whenDone receives all results after the last caller has finished
   */
  Callers(
      Instruction.StartRound round,
      CacheReader reader,
      Consumer<WorkerMessage> messageSender,
      Consumer<WorkerMessage.TimelineEvent> timeline,
      Consumer<List<WorkerMessage.ReadResult>> whenDone) {
    this.round = round;
    this.reader = reader;
    this.messageSender = messageSender;
    this.timeline = timeline;
    this.whenDone = whenDone;
    this.activeCallers = new AtomicInteger(round.callers());
  }

  void start(ExecutorService threads) {
    for (int i = 0; i < round.callers(); i++) {
      int caller = i;
      threads.execute(() -> runCaller(caller));
    }
  }

  /** Stops the callers after their current read. */
  void stop() {
    stopped.set(true);
  }

  private void runCaller(int caller) {
    try {
      if (round.fixedRate() == null) {
        readSimultaneously();
      } else {
        readAtFixedRate(caller, round.fixedRate());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      if (activeCallers.decrementAndGet() == 0) {
        whenDone.accept(List.copyOf(readResults));
      }
    }
  }

  private void readSimultaneously() throws InterruptedException {
    WallClock.sleepUntil(round.startAtMicros());
    long requestedMicros = WallClock.nowMicros();
    if (startedCallers.incrementAndGet() == round.callers()) {
      messageSender.accept(new WorkerMessage.ReadsStarted(round.round()));
    }
    readResults.add(read(requestedMicros));
    for (int reads = 1;
        (round.untilStopped() || reads < round.reads()) && !stopped.get();
        reads++) {
      readResults.add(read(WallClock.nowMicros()));
    }
  }

  private void readAtFixedRate(int caller, Instruction.FixedRate steady)
      throws InterruptedException {
    long period = TimeUnit.MILLISECONDS.toMicros(steady.periodMillis());
    long duration = TimeUnit.MILLISECONDS.toMicros(steady.durationMillis());
    for (long at = period * caller / round.callers();
        at < duration && !stopped.get();
        at += period) {
      WallClock.sleepUntil(round.startAtMicros() + at);
      readResults.add(read(WallClock.nowMicros()));
    }
  }

  private WorkerMessage.ReadResult read(long requestedMicros) throws InterruptedException {
    timeline.accept(
        new WorkerMessage.TimelineEvent(round.spec().name(), "Asked", requestedMicros, 0, 0, null));
    long givesUpMicros = requestedMicros + TimeUnit.MILLISECONDS.toMicros(round.timeoutMillis());
    Leaderboard value = null;
    String error = null;
    try {
      value =
          reader.read(round.spec(), () -> !stopped.get() && WallClock.nowMicros() < givesUpMicros);
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      error = e.getClass().getName();
    }
    WorkerMessage.ReadResult answer = toResult(requestedMicros, value, error);
    timeline.accept(
        new WorkerMessage.TimelineEvent(
            round.spec().name(),
            "Answered",
            answer.answeredMicros(),
            requestedMicros,
            answer.version(),
            error));
    return answer;
  }

  private static WorkerMessage.ReadResult toResult(
      long requestedMicros, @Nullable Leaderboard value, @Nullable String error) {
    return new WorkerMessage.ReadResult(
        requestedMicros,
        WallClock.nowMicros(),
        value == null ? 0 : value.version(),
        value == null ? 0 : value.loadStartMicros(),
        error);
  }
}
