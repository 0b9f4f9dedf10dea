/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.measurement.Load;
import dev.paddock.cli.demo.setup.CacheSpec;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The extra results of a cold-start experiment. The components are JSON properties.
 *
 * @param loadsPerSecond the average rate from the start of the first load to the end of the last
 * @param throughputPercent that rate, as a percentage of the rate that the load limit allows
 * @param leastSharePercent measures fairness between processes; see {@link #leastShare}
 * @param killed the permits of the killed process; null if none was killed
 * @param missedTarget the timing target that was missed; null if none was
 */
public record ColdStartStats(
    long loadsPerSecond,
    long throughputPercent,
    long leastSharePercent,
    @Nullable Permits killed,
    @Nullable String missedTarget) {

  static final long MAX_LOADS_PER_SECOND = CacheSpec.LOAD_LIMIT * 1000 / ColdStart.LOAD_MILLIS;
  private static final int THROUGHPUT_TARGET_PERCENT = 80;

  /**
   * The time allowed for a surviving process to take over an expired permit, which needs a round
   * trip.
   */
  private static final long PERMIT_HANDOVER_MILLIS = 100;

  public static final String THROUGHPUT_TARGET =
      THROUGHPUT_TARGET_PERCENT
          + " % of the "
          + MAX_LOADS_PER_SECOND
          + " loads per second that the limit allows";
  static final String PERMIT_REUSE_TARGET =
      "permits in use again within one lease ("
          + ColdStart.LEASE_MILLIS
          + " ms) plus "
          + PERMIT_HANDOVER_MILLIS
          + " ms";

  /** How many permits a killed process held, and how long it took until all were in use again. */
  public record Permits(int permits, long returnMillis) {}

  /** Computes the statistics. {@code loads} and {@code processes} exclude a killed process. */
  static ColdStartStats of(
      ColdStart.Variant variant, List<Load> loads, int processes, @Nullable Permits killed) {
    long first = loads.stream().mapToLong(Load::beganMicros).min().orElse(0);
    long last = loads.stream().mapToLong(Load::endedMicros).max().orElse(0);
    long perSecond = loads.size() * TimeUnit.SECONDS.toMicros(1) / Math.max(1, last - first);
    long percent = 100 * perSecond / MAX_LOADS_PER_SECOND;
    String missed = null;
    if (variant == ColdStart.Variant.LIMITED && percent < THROUGHPUT_TARGET_PERCENT) {
      missed = THROUGHPUT_TARGET;
    } else if (killed != null
        && killed.returnMillis() > ColdStart.LEASE_MILLIS + PERMIT_HANDOVER_MILLIS) {
      missed = PERMIT_REUSE_TARGET;
    }
    return new ColdStartStats(perSecond, percent, leastShare(loads, processes), killed, missed);
  }

  /**
   * Returns the fewest loads that any process started, as a percentage of the average. Every
   * process ends with the same total, so counting stops as soon as any process has started its last
   * load.
   */
  private static long leastShare(List<Load> loads, int processes) {
    Collection<List<Load>> byProcess =
        loads.stream().collect(Collectors.groupingBy(Load::process)).values();
    if (byProcess.size() < processes) {
      return 0;
    }
    long until =
        byProcess.stream()
            .mapToLong(own -> own.stream().mapToLong(Load::beganMicros).max().orElseThrow())
            .min()
            .orElseThrow();
    long least =
        byProcess.stream().mapToLong(own -> countStartedBy(own, until)).min().orElseThrow();
    return 100 * least * processes / countStartedBy(loads, until);
  }

  private static long countStartedBy(List<Load> loads, long micros) {
    return loads.stream().filter(load -> load.beganMicros() <= micros).count();
  }

  String describe() {
    return (killed == null
            ? Words.count(loadsPerSecond, "load")
                + " per second, "
                + throughputPercent
                + " % of "
                + MAX_LOADS_PER_SECOND
            : "the killed process's "
                + Words.count(killed.permits(), "permit was", "permits were")
                + " in use again after "
                + killed.returnMillis()
                + " ms")
        + "; every process got at least "
        + leastSharePercent
        + " % of an equal share"
        + (missedTarget == null ? "" : "; target missed");
  }
}
