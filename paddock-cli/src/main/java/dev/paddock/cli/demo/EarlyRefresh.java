/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * An experiment that reads a hot key for several TTLs.
 *
 * @param control whether early refresh is off
 */
record EarlyRefresh(boolean control) implements SteadyTraffic {
  static final int READS_PER_SECOND = 25;
  static final long TIME_TO_LIVE_MILLIS = 3000;
  static final double REFRESH_AT = 0.75;
  private static final int EXPIRIES = (int) (SECONDS * 1000L / TIME_TO_LIVE_MILLIS);

  @Override
  public String pair() {
    return "early-refresh";
  }

  @Override
  public int callers() {
    return READS_PER_SECOND;
  }

  @Override
  public String summary() {
    return control
        ? "the control: Paddock without early refresh"
        : "earlyRefreshAt(" + REFRESH_AT + ") reloads the key in the background";
  }

  @Override
  public Workload workload() {
    return Workload.HOT_KEY;
  }

  @Override
  public String expected(Settings settings) {
    return EXPIRIES
        + " or more loads, one at a time; "
        + (control ? "callers wait at every expiry" : "no read misses, so nobody waits");
  }

  @Override
  public Strategy strategy() {
    return control ? Strategy.PADDOCK_SHORT_TTL : Strategy.PADDOCK_EARLY_REFRESH;
  }

  @Override
  public Finding run(Stage stage) throws InterruptedException {
    Cell cell = stage.cell(name());
    stage.loadsAreUsual();
    stage.countCommands();
    stage.put(strategy(), cell);
    Round.Result result = stage.askSteadily(strategy(), cell, 1000, SECONDS).await();
    // A refresh can outlast the read that started it.
    stage.awaitFills(cell, stage.loads(cell).size());
    List<Load> loads = stage.loads(cell);
    return Finding.of(
        loads,
        result.answers(),
        0,
        stage.commands(),
        result.longestStallMillis(),
        judge(loads, result.answers(), result.events().getOrDefault("Miss", 0L)));
  }

  Verdict judge(List<Load> loads, List<Report.Answer> answers, long misses) {
    int most = Measures.mostAtOnce(loads);
    int unanswered = answers.size() - Measures.withValue(answers);
    long slowestMicros =
        answers.stream().mapToLong(a -> a.answeredMicros() - a.askedMicros()).max().orElse(0);
    boolean waitedAsExpected = control ? misses >= loads.size() : misses == 0;
    return new Verdict(
        loads.size() >= EXPIRIES && most == 1 && waitedAsExpected && unanswered == 0,
        unanswered == 0,
        loads.size()
            + " loads, at most "
            + most
            + " concurrent; "
            + answers.size()
            + " reads, "
            + (misses == 0 ? "and none" : "and some")
            + " had to wait for a load; "
            + (unanswered == 0 ? "" : unanswered + " got no value; ")
            + "the slowest took "
            + TimeUnit.MICROSECONDS.toMillis(slowestMicros)
            + " ms");
  }
}
