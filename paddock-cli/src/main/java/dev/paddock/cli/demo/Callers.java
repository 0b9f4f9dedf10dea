/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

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
  private final Order.Run run;
  private final Reading reading;
  private final Consumer<Report> reports;
  private final Consumer<Report.Mark> marks;
  private final Consumer<List<Report.Answer>> whenDone;
  private final AtomicInteger asked = new AtomicInteger();
  private final AtomicInteger busy;
  private final AtomicBoolean stopped = new AtomicBoolean();
  private final Queue<Report.Answer> answers = new ConcurrentLinkedQueue<>();

  /**
   * Creates the callers.
   *
   * @param reports receives {@link Report.AllAsked}
   * @param marks receives events for the lab's timeline
   * @param whenDone receives all results after the last caller has finished
   */
  Callers(
      Order.Run run,
      Reading reading,
      Consumer<Report> reports,
      Consumer<Report.Mark> marks,
      Consumer<List<Report.Answer>> whenDone) {
    this.run = run;
    this.reading = reading;
    this.reports = reports;
    this.marks = marks;
    this.whenDone = whenDone;
    this.busy = new AtomicInteger(run.callers());
  }

  void start(ExecutorService threads) {
    for (int i = 0; i < run.callers(); i++) {
      int caller = i;
      threads.execute(() -> call(caller));
    }
  }

  /** Stops the callers after their current read. */
  void stop() {
    stopped.set(true);
  }

  private void call(int caller) {
    try {
      if (run.steady() == null) {
        askTogether();
      } else {
        askSteadily(caller, run.steady());
      }
    } catch (InterruptedException e) {
      // The worker is shutting down.
      Thread.currentThread().interrupt();
    } finally {
      if (busy.decrementAndGet() == 0) {
        whenDone.accept(List.copyOf(answers));
      }
    }
  }

  private void askTogether() throws InterruptedException {
    WallClock.sleepUntil(run.startAtMicros());
    long askedMicros = WallClock.micros();
    if (asked.incrementAndGet() == run.callers()) {
      reports.accept(new Report.AllAsked(run.round()));
    }
    answers.add(ask(askedMicros));
    for (int reads = 1; (run.again() || reads < run.reads()) && !stopped.get(); reads++) {
      answers.add(ask(WallClock.micros()));
    }
  }

  private void askSteadily(int caller, Order.Steady steady) throws InterruptedException {
    long period = TimeUnit.MILLISECONDS.toMicros(steady.periodMillis());
    long duration = TimeUnit.MILLISECONDS.toMicros(steady.durationMillis());
    for (long at = period * caller / run.callers(); at < duration && !stopped.get(); at += period) {
      WallClock.sleepUntil(run.startAtMicros() + at);
      answers.add(ask(WallClock.micros()));
    }
  }

  private Report.Answer ask(long askedMicros) throws InterruptedException {
    marks.accept(new Report.Mark(run.cell().name(), "Asked", askedMicros, 0, 0, null));
    long givesUpMicros = askedMicros + TimeUnit.MILLISECONDS.toMicros(run.patienceMillis());
    Leaderboard value = null;
    String error = null;
    try {
      value = reading.read(run.cell(), () -> !stopped.get() && WallClock.micros() < givesUpMicros);
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      error = e.getClass().getName();
    }
    Report.Answer answer = answer(askedMicros, value, error);
    marks.accept(
        new Report.Mark(
            run.cell().name(),
            "Answered",
            answer.answeredMicros(),
            askedMicros,
            answer.version(),
            error));
    return answer;
  }

  private static Report.Answer answer(
      long askedMicros, @Nullable Leaderboard value, @Nullable String error) {
    return new Report.Answer(
        askedMicros,
        WallClock.micros(),
        value == null ? 0 : value.version(),
        value == null ? 0 : value.loadStartMicros(),
        error);
  }
}
