/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.jmh.JmhBenchmarks;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.suite.cache.Batches;
import dev.paddock.benchmarks.suite.cache.BulkReads;
import dev.paddock.benchmarks.suite.cache.Bursts;
import dev.paddock.benchmarks.suite.cache.ColdFills;
import dev.paddock.benchmarks.suite.cache.CommandCounts;
import dev.paddock.benchmarks.suite.cache.Herds;
import dev.paddock.benchmarks.suite.cache.Libraries;
import dev.paddock.benchmarks.suite.cache.Memory;
import dev.paddock.benchmarks.suite.cache.Outages;
import dev.paddock.benchmarks.suite.cache.Throughput;
import dev.paddock.benchmarks.suite.locks.Contention;
import dev.paddock.benchmarks.suite.locks.LockBenchmarks;
import dev.paddock.benchmarks.suite.locks.MultiLocks;
import dev.paddock.benchmarks.suite.outbox.OutboxWrites;
import dev.paddock.benchmarks.suite.spring.Footprint;
import dev.paddock.benchmarks.suite.spring.OwnManagerWrites;
import dev.paddock.benchmarks.suite.spring.Recovery;
import dev.paddock.benchmarks.suite.spring.RedisCost;
import dev.paddock.benchmarks.suite.spring.SpringAdoption;
import dev.paddock.benchmarks.suite.spring.SpringClears;
import dev.paddock.benchmarks.suite.spring.SpringDeletes;
import dev.paddock.benchmarks.suite.spring.SpringMisses;
import dev.paddock.benchmarks.suite.spring.SpringMix;
import dev.paddock.benchmarks.suite.spring.SpringPages;
import dev.paddock.benchmarks.suite.spring.SpringRefresh;
import dev.paddock.benchmarks.suite.spring.SpringWaiting;
import dev.paddock.benchmarks.suite.spring.VirtualThreadCalls;
import dev.paddock.benchmarks.testbed.Testbed;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs benchmarks on one testbed. Benchmarks that share their samples take them only once. */
public final class Suite {
  private final Testbed testbed;
  private @Nullable Herds herds;
  private @Nullable List<ResultLine> springCostResults;

  public Suite(Testbed testbed) {
    this.testbed = testbed;
  }

  public List<ResultLine> measure(Benchmark benchmark) throws IOException, InterruptedException {
    return switch (benchmark) {
      case HIT -> Throughput.hit(testbed);
      case HOT_KEY -> Throughput.hotKey(testbed);
      case JEDIS -> Throughput.jedis(testbed);
      case BURST -> Bursts.measure(testbed);
      case BULK -> BulkReads.measure(testbed);
      case BATCH -> Batches.measure(testbed);
      case COMMANDS -> CommandCounts.measure(testbed);
      case COLD_FILL -> ColdFills.latency(testbed);
      case HERD -> herds().lines();
      case HERD_SCALE -> Herds.measureScaling(testbed);
      case FILLS -> ColdFills.throughput(testbed);
      case LEASE -> LockBenchmarks.measure(testbed);
      case CONTENTION -> Contention.measure(testbed);
      case MULTI_LOCK -> MultiLocks.measure(testbed);
      case SPRING -> SpringAdoption.measure(testbed);
      case SPRING_MISS, SPRING_COST -> springCostResults(benchmark);
      case SPRING_OWN -> OwnManagerWrites.measure(testbed);
      case SPRING_MIX -> SpringMix.measure(testbed);
      case SPRING_NEAR -> SpringMix.measureWithNearCache(testbed);
      case SPRING_PAGE -> SpringPages.measure(testbed);
      case SPRING_VIRTUAL -> VirtualThreadCalls.measure(testbed);
      case SPRING_CLEAR -> SpringClears.measure(testbed);
      case SPRING_DELETE -> SpringDeletes.measure(testbed);
      case SPRING_OBSERVE -> SpringMisses.measureUnprotected(testbed);
      case SPRING_WAIT -> SpringWaiting.measure(testbed);
      case RECOVERY -> Recovery.measure(testbed);
      case SPRING_REFRESH -> SpringRefresh.measure(testbed);
      case OUTBOX -> OutboxWrites.measure(testbed);
      case LIBRARIES -> Libraries.measure(testbed);
      case OUTAGE -> Outages.measure(testbed);
      case MEMORY -> Memory.measure(testbed);
      case FOOTPRINT -> Footprint.measure(testbed);
      case CPU -> herds().cpuLines();
      case REDIS_COST -> RedisCost.measure(testbed);
      case JOIN -> JmhBenchmarks.measure(testbed);
    };
  }

  /** Returns the results of the {@code herd} and {@code cpu} benchmarks, measured only once. */
  private Herds herds() throws IOException, InterruptedException {
    Herds made = herds;
    if (made == null) {
      made = Herds.measure(testbed);
      herds = made;
    }
    return made;
  }

  /** Returns one benchmark's results from {@link SpringMisses}, which runs only on first use. */
  private List<ResultLine> springCostResults(Benchmark benchmark)
      throws IOException, InterruptedException {
    if (springCostResults == null) {
      springCostResults = SpringMisses.measure(testbed);
    }
    return springCostResults.stream()
        .filter(line -> line.benchmark().equals(benchmark.title()))
        .toList();
  }
}
