/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.coordinator.Round;
import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.protocol.WorkerMessage;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** An experiment that reads a hot key for several TTLs. Its control has early refresh off. */
record EarlyRefresh(boolean control) implements SteadyTraffic {
  static final int READS_PER_SECOND = 25;
  private static final int EXPECTED_EXPIRIES =
      (int) (DURATION_SECONDS * 1000L / CacheSpec.SHORT_TIME_TO_LIVE_MILLIS);

  @Override
  public String baseName() {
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
        : "earlyRefreshAt("
            + CacheSpec.REFRESH_AT_TTL_FRACTION
            + ") reloads the key in the background";
  }

  @Override
  public Workload workload() {
    return Workload.HOT_KEY;
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return EXPECTED_EXPIRIES
        + " or more loads, one at a time; "
        + (control ? "callers wait at every expiry" : "no read misses, so nobody waits");
  }

  @Override
  public Strategy strategy() {
    return control ? Strategy.PADDOCK_SHORT_TTL : Strategy.PADDOCK_EARLY_REFRESH;
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    CacheSpec spec = context.cacheSpec(name());
    context.useNormalLoads();
    context.startCountingCommands();
    context.put(strategy(), spec);
    Round.Result result = context.readAtFixedRate(strategy(), spec, 1000, DURATION_SECONDS).await();
    // Wait for all refreshes, which can outlast the reads that started them.
    context.awaitFills(spec, context.loads(spec).size());
    List<Load> loads = context.loads(spec);
    return RunResult.of(
        loads,
        result.readResults(),
        0,
        context.commandCount(),
        result.longestStallMillis(),
        evaluate(loads, result.readResults(), result.eventCounts().getOrDefault("Miss", 0L)));
  }

  Verdict evaluate(List<Load> loads, List<WorkerMessage.ReadResult> readResults, long misses) {
    int most = Statistics.peakConcurrency(loads);
    int unanswered = readResults.size() - Statistics.countWithValue(readResults);
    long slowestMicros =
        readResults.stream()
            .mapToLong(a -> a.answeredMicros() - a.requestedMicros())
            .max()
            .orElse(0);
    boolean waitedAsExpected = control ? misses >= loads.size() : misses == 0;
    return new Verdict(
        loads.size() >= EXPECTED_EXPIRIES && most == 1 && waitedAsExpected && unanswered == 0,
        unanswered == 0,
        Words.count(loads.size(), "load")
            + ", at most "
            + most
            + " concurrent; "
            + Words.count(readResults.size(), "read")
            + ", "
            + (misses == 0 ? "and none" : "and some")
            + " had to wait for a load; "
            + (unanswered == 0 ? "" : unanswered + " got no value; ")
            + "the slowest took "
            + TimeUnit.MICROSECONDS.toMillis(slowestMicros)
            + " ms");
  }
}
