/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.results;

import static dev.paddock.benchmarks.results.Target.atMost;
import static dev.paddock.benchmarks.results.Target.ratioAtLeast;
import static dev.paddock.benchmarks.results.Target.ratioAtMost;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.Scale;
import dev.paddock.benchmarks.workload.BatchCall;
import dev.paddock.benchmarks.workload.ClearRate;
import dev.paddock.benchmarks.workload.LagSetting;
import dev.paddock.benchmarks.workload.LaggingKey;
import dev.paddock.benchmarks.workload.Mix;
import dev.paddock.benchmarks.workload.Outage;
import dev.paddock.benchmarks.workload.RowChange;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rows of a complete run, with their labels and targets. */
public final class Rows {
  private static final int COMMANDS_PER_PROCESS = 6;

  /** How much the heap of an idle JVM varies. */
  private static final double HEAP_NOISE_KIB = 1024;

  private static final double MAX_OUTAGE_RECOVERY_MILLIS = 2_000;

  /** The numbers of items in the orders of {@code spring-own}. An item takes about 100 bytes. */
  public static final List<Integer> ORDER_SIZES = List.of(50, 5_000);

  /** The numbers of keys that one call locks in {@code multi-lock}. */
  public static final List<Integer> MULTI_LOCK_SIZES = List.of(2, 10);

  private static final List<Row> SCALE_INDEPENDENT_ROWS = new ArrayList<>();

  public static final Row HIT_1 = registerRow(Benchmark.HIT, "1 thread", "/s", ratioAtLeast(1));
  public static final Row HIT_16 = registerRow(Benchmark.HIT, "16 threads", "/s", ratioAtLeast(1));
  public static final Row HIT_64 = registerRow(Benchmark.HIT, "64 threads", "/s", ratioAtLeast(1));
  public static final Row HOT_KEY =
      registerRow(Benchmark.HOT_KEY, "64 threads", "/s", ratioAtLeast(2));
  public static final Row JEDIS_1 =
      registerRow(Benchmark.JEDIS, "1 thread", "/s", ratioAtLeast(0.85));
  public static final Row JEDIS_16 =
      registerRow(Benchmark.JEDIS, "16 threads", "/s", ratioAtLeast(0.9));
  public static final Row JEDIS_VS_LETTUCE =
      registerRow(Benchmark.JEDIS, "1 thread, vs plain Lettuce", "/s", null);
  public static final Row BURST_RATE =
      registerRow(Benchmark.BURST, "throughput", "/s", ratioAtLeast(0.8));
  public static final Row BURST_LOADS = registerRow(Benchmark.BURST, "loads", "", atMost(0));
  public static final Row BULK_WARM = registerRow(Benchmark.BULK, "warm", "ms", null);
  public static final Row BULK_COLD = registerRow(Benchmark.BULK, "cold", "ms", null);
  public static final Row HIT_COMMANDS = registerRow(Benchmark.COMMANDS, "hit", "", atMost(1));
  public static final Row FILL_COMMANDS =
      registerRow(Benchmark.COMMANDS, "cold fill", "", atMost(3));
  public static final Row REFRESH_COMMANDS =
      registerRow(Benchmark.COMMANDS, "refresh", "", atMost(3));

  public static final Row COLD_FILL =
      registerRow(Benchmark.COLD_FILL, "latency", "us", ratioAtMost(1.15));
  public static final Row COLD_FILL_VS_SCRIPTS =
      registerRow(Benchmark.COLD_FILL, "vs scripts alone", "us", null);
  public static final Row FIRST_FILLS =
      registerRow(Benchmark.COLD_FILL, "before warm-up", "us", null);
  public static final Row FILLS = registerRow(Benchmark.FILLS, "throughput", "/s", ratioAtLeast(1));
  public static final Row FILLS_VS_POLLING_LOCK =
      registerRow(Benchmark.FILLS, "throughput, vs polling lock", "/s", ratioAtLeast(1.15));
  public static final Row FILLS_WARM_UP =
      registerRow(Benchmark.FILLS, "during warm-up", "/s", null);
  public static final Row FILLS_POLLING_LOCK =
      registerRow(Benchmark.FILLS, "polling lock", "/s", null);

  public static final Row HERD_LOADS = registerRow(Benchmark.HERD, "max loads", "", atMost(1));
  public static final Row HERD_P50 =
      registerRow(Benchmark.HERD, "wait p50", "ms", ratioAtMost(1.2));
  public static final Row HERD_P99 =
      registerRow(Benchmark.HERD, "wait p99", "ms", ratioAtMost(1.3));
  public static final Row FIRST_HERDS_P50 =
      registerRow(Benchmark.HERD, "wait p50 before warm-up", "ms", ratioAtMost(2));
  public static final Row FIRST_HERDS_P99 =
      registerRow(Benchmark.HERD, "wait p99 before warm-up", "ms", null);
  public static final Row HERD_POLLING_COMMANDS =
      registerRow(Benchmark.HERD, "polling lock, commands", "", null);
  public static final Row HERD_POLLING_P50 =
      registerRow(Benchmark.HERD, "polling lock, wait p50", "ms", null);
  public static final Row HERD_SCALE_LOADS =
      registerRow(Benchmark.HERD_SCALE, "max loads", "", atMost(1));
  public static final Row JVM_CPU =
      registerRow(Benchmark.CPU, "JVMs per herd", "ms", ratioAtMost(1.5));
  public static final Row REDIS_CPU =
      registerRow(Benchmark.CPU, "Redis per herd", "ms", ratioAtMost(1.5));

  public static final Row LOCK =
      registerRow(Benchmark.LEASE, "uncontended", "us", ratioAtMost(1.25));
  public static final Row LOCK_COMMANDS =
      registerRow(Benchmark.LEASE, "uncontended, commands", "", atMost(2));
  public static final Row FIRST_LOCKS =
      registerRow(Benchmark.LEASE, "uncontended, before warm-up", "us", null);
  public static final Row CONTENDED_RATE =
      registerRow(Benchmark.LEASE, "contended, throughput", "/s", ratioAtLeast(1.5));
  public static final Row CONTENDED_HANDOVER =
      registerRow(Benchmark.LEASE, "contended, handover p50", "ms", ratioAtMost(0.8));
  public static final Row CONTENDED_WAIT =
      registerRow(Benchmark.LEASE, "contended, max wait", "ms", ratioAtMost(0.25));
  public static final Row CONTENDED_COMMANDS =
      registerRow(Benchmark.LEASE, "contended, commands", "", atMost(6));
  public static final Row NO_PAUSE_RATE =
      registerRow(Benchmark.LEASE, "no pauses, throughput", "/s", null);
  public static final Row NO_PAUSE_WAIT =
      registerRow(Benchmark.LEASE, "no pauses, max wait", "ms", null);
  public static final Row REDLOCK = registerRow(Benchmark.LEASE, "Redlock", "us", ratioAtMost(1.6));
  public static final Row REDLOCK_COMMIT =
      registerRow(Benchmark.LEASE, "Redlock with COMMIT", "us", ratioAtMost(2.6));
  public static final Row REDLOCK_VS_SCRIPTS =
      registerRow(Benchmark.LEASE, "Redlock, vs scripts alone", "us", null);
  public static final Row REDLOCK_COMMIT_VS_SCRIPTS =
      registerRow(Benchmark.LEASE, "Redlock with COMMIT, vs scripts alone", "us", null);
  public static final Row CONTENTION_RATE =
      registerRow(Benchmark.CONTENTION, "throughput", "/s", ratioAtLeast(1));
  public static final Row CONTENTION_WAIT =
      registerRow(Benchmark.CONTENTION, "max wait", "ms", ratioAtMost(0.5));
  public static final Row CONTENTION_CPU =
      registerRow(Benchmark.CONTENTION, "JVM CPU per acquisition", "us", null);

  public static final Row SPRING_HIT_1 =
      registerRow(Benchmark.SPRING, "hit, 1 thread", "/s", ratioAtLeast(0.95));
  public static final Row SPRING_HIT_16 =
      registerRow(Benchmark.SPRING, "hit, 16 threads", "/s", ratioAtLeast(0.95));
  public static final Row SERVE_STALE_HIT =
      registerRow(Benchmark.SPRING, "hit, with serve-stale-for", "/s", ratioAtLeast(0.95));
  public static final Row SPRING_LOADS =
      registerRow(Benchmark.SPRING, "max loads per herd", "", atMost(1));
  public static final Row SPRING_COMMANDS =
      registerRow(Benchmark.SPRING, "commands per hit", "", atMost(1));

  public static final Row SPRING_MISS =
      registerRow(Benchmark.SPRING_MISS, "miss, 16 threads", "/s", null);
  public static final Row SPRING_ABSENT =
      registerRow(Benchmark.SPRING_MISS, "absent row, 16 threads", "/s", null);

  public static final Row MISS_VS_MINIMAL =
      registerRow(Benchmark.SPRING_COST, "miss, vs minimal writer", "/s", null);
  public static final Row ABSENT_VS_MINIMAL =
      registerRow(Benchmark.SPRING_COST, "absent row, vs minimal writer", "/s", null);
  public static final Row SLOW_MISS =
      registerRow(Benchmark.SPRING_COST, "miss of a 10 ms method", "/s", ratioAtLeast(0.92));
  public static final Row EVICTION = registerRow(Benchmark.SPRING_COST, "eviction", "/s", null);
  public static final Row PUT = registerRow(Benchmark.SPRING_COST, "put", "/s", ratioAtLeast(0.7));
  public static final Cost HIT_COST = Cost.of("hit");
  public static final Cost MISS_COST = Cost.of("miss");
  public static final Cost MISS_COST_VS_MINIMAL = Cost.of("miss, vs minimal");
  public static final Cost ABSENT_COST = Cost.of("absent row");
  public static final Cost EVICTION_COST = Cost.of("eviction");
  public static final Cost PUT_COST = Cost.of("put");

  public static final Row MIX_CPU =
      registerRow(Benchmark.SPRING_MIX, "CPU-bound, CPU per call", "us", null);
  public static final Row MIX_ADDED_CPU =
      registerRow(Benchmark.SPRING_MIX, "CPU-bound, added CPU per call", "us", null);
  public static final Row NEAR_HIT =
      registerRow(Benchmark.SPRING_NEAR, "hit, 16 threads", "/s", ratioAtLeast(6));
  public static final Row UNTRACKED_NEAR_HIT =
      registerRow(Benchmark.SPRING_NEAR, "hit, without tracking", "/s", ratioAtLeast(6));
  public static final Row NEAR_JSON_HIT =
      registerRow(Benchmark.SPRING_NEAR, "hit, 5 kB of JSON", "/s", null);
  public static final Row NEAR_MIX =
      registerRow(Benchmark.SPRING_NEAR, "CPU-bound, kept warm", "/s", ratioAtLeast(1.1));
  public static final Row PAGE_VS_CALLS =
      registerRow(Benchmark.SPRING_PAGE, "warm page, vs 50 calls", "/s", ratioAtLeast(5));
  public static final Row PAGE_VS_MGET =
      registerRow(Benchmark.SPRING_PAGE, "warm page, vs MGET", "us", ratioAtMost(1.5));
  public static final Row COLD_PAGE =
      registerRow(Benchmark.SPRING_PAGE, "cold page, vs MGET and SETs", "us", null);

  public static final Row VIRTUAL_HIT = registerRow(Benchmark.SPRING_VIRTUAL, "hit", "/s", null);
  public static final Row VIRTUAL_MISS = registerRow(Benchmark.SPRING_VIRTUAL, "miss", "/s", null);

  public static final Row OBSERVED_HIT =
      registerRow(Benchmark.SPRING_OBSERVE, "hit, observe", "/s", ratioAtLeast(0.95));
  public static final Row UNPROTECTED_HIT =
      registerRow(Benchmark.SPRING_OBSERVE, "hit, off", "/s", ratioAtLeast(0.95));
  public static final Row OBSERVED_MISS =
      registerRow(Benchmark.SPRING_OBSERVE, "miss, observe", "/s", ratioAtLeast(0.85));
  public static final Row UNPROTECTED_MISS =
      registerRow(Benchmark.SPRING_OBSERVE, "miss, off", "/s", null);

  public static final Row UNCACHED_KEYS =
      registerRow(Benchmark.RECOVERY, "hot keys that stay uncached", "", atMost(0));
  public static final Row RECOVERY_ERRORS =
      registerRow(Benchmark.RECOVERY, "failed calls after the stall", "", null);

  public static final Row OPEN_IN_VIEW =
      registerRow(Benchmark.SPRING_WAIT, "open-in-view", "/s", ratioAtLeast(0.9));
  public static final Row OPEN_IN_VIEW_ERRORS =
      registerRow(Benchmark.SPRING_WAIT, "errors with open-in-view", "", atMost(0));
  public static final Row NEVER_CACHED =
      registerRow(Benchmark.SPRING_WAIT, "never-cached results", "/s", ratioAtLeast(0.9));

  /** Callers that arrive during a load share a second one, as Redis cannot rule out a write. */
  public static final Row HUNG_REDIS_LOADS =
      registerRow(Benchmark.SPRING_WAIT, "hung Redis, max loads per key", "", atMost(2));

  public static final Row HUNG_REDIS_CALL =
      registerRow(Benchmark.SPRING_WAIT, "hung Redis, second herd", "ms", null);

  public static final Refresh EARLY_REFRESH = Refresh.of("early-refresh");
  public static final Refresh EARLY_REFRESH_AT = Refresh.of("early-refresh-at");
  public static final Row REFRESHING_HIT =
      registerRow(Benchmark.SPRING_REFRESH, "hit, 16 threads", "/s", ratioAtLeast(0.95));

  public static final Row OUTBOX = registerRow(Benchmark.OUTBOX, "write", "us", ratioAtMost(1.2));
  public static final Row OUTBOX_ASYNC_COMMIT =
      registerRow(Benchmark.OUTBOX, "write, asynchronous commit", "us", ratioAtMost(1.2));
  public static final Row OUTBOX_VS_NO_INSERT =
      registerRow(Benchmark.OUTBOX, "write, vs no INSERT", "us", null);
  public static final Row OUTBOX_SPRING =
      registerRow(Benchmark.OUTBOX, "write in Spring", "us", null);

  public static final Row REDIS_MEMORY =
      registerRow(Benchmark.MEMORY, "Redis per 100-byte entry", "B", null);
  public static final Row HEAP_PER_LOAD =
      registerRow(Benchmark.MEMORY, "heap per in-flight load", "B", null);
  public static final Row HEAP_AFTER_LOADS =
      registerRow(Benchmark.MEMORY, "heap retained after loads", "KiB", atMost(HEAP_NOISE_KIB));
  public static final ServerCost SERVER_COST =
      new ServerCost(
          registerRow(Benchmark.REDIS_COST, "CPU per miss", "us", null),
          registerRow(Benchmark.REDIS_COST, "CPU per miss, pipelined", "us", null),
          registerRow(Benchmark.REDIS_COST, "CPU per miss of 1 MB", "us", null),
          registerRow(Benchmark.REDIS_COST, "CPU per call with 5% misses, pipelined", "us", null),
          registerRow(Benchmark.REDIS_COST, "AOF bytes per miss", "B", null),
          registerRow(Benchmark.REDIS_COST, "keyspace_misses per miss", "", null),
          registerRow(Benchmark.REDIS_COST, "keyspace_hits per miss", "", null));
  public static final Row JOIN_TIME = registerRow(Benchmark.JOIN, "time per waiter", "us", null);
  public static final Row JOIN_ALLOCATION =
      registerRow(Benchmark.JOIN, "allocation per waiter", "B", null);
  public static final Row HIT_TIME = registerRow(Benchmark.JOIN, "time per hit", "us", null);
  public static final Row HIT_ALLOCATION =
      registerRow(Benchmark.JOIN, "allocation per hit", "B", null);

  /** The result rows for either {@code early-refresh} or {@code early-refresh-at}. */
  public record Refresh(Row waits, Row commands, Row loads) {
    private static Refresh of(String option) {
      return new Refresh(
          registerRow(Benchmark.SPRING_REFRESH, option + ", waits on hot keys", "", atMost(0)),
          registerRow(Benchmark.SPRING_REFRESH, option + ", commands", "", ratioAtMost(1.02)),
          registerRow(Benchmark.SPRING_REFRESH, option + ", loads", "", null));
    }
  }

  public record Cost(Row cpu, Row allocation) {
    private static Cost of(String call) {
      return new Cost(
          registerRow(Benchmark.SPRING_COST, "CPU per " + call, "us", null),
          registerRow(Benchmark.SPRING_COST, "allocation per " + call, "B", null));
    }
  }

  public record ServerCost(
      Row miss,
      Row pipelinedMiss,
      Row largeMiss,
      Row mix,
      Row aofBytes,
      Row keyspaceMisses,
      Row keyspaceHits) {}

  public record Traffic(Row rate, Row loads) {}

  public record Clears(Row loads, Row staleReads, Row mean, Row p99) {}

  private Rows() {}

  public static Traffic traffic(Mix mix) {
    Target target =
        switch (mix) {
          case HOT_WRITES -> ratioAtLeast(1.5);
          case EVEN_WRITES -> null;
          case CPU_BOUND -> ratioAtLeast(0.7);
        };
    return new Traffic(
        new Row(Benchmark.SPRING_MIX, mix.label(), "/s", target),
        new Row(Benchmark.SPRING_MIX, mix.label() + ", loads", "%", null));
  }

  public static Clears clears(ClearRate rate) {
    return new Clears(
        new Row(Benchmark.SPRING_CLEAR, rate.label() + ", loads", "", null),
        new Row(Benchmark.SPRING_CLEAR, rate.label() + ", stale reads", "", null),
        new Row(Benchmark.SPRING_CLEAR, rate.label() + ", mean", "ms", null),
        new Row(Benchmark.SPRING_CLEAR, rate.label() + ", p99", "ms", null));
  }

  public static Row staleKeys(RowChange change) {
    return new Row(Benchmark.SPRING_DELETE, "old keys, " + change.label(), "", null);
  }

  public static Row staleKeys(LaggingKey key, LagSetting setting) {
    return new Row(
        Benchmark.SPRING_DELETE, "lag: " + key.label() + ", " + setting.label(), "", null);
  }

  public static Row herdCommands(Scale scale) {
    return new Row(
        Benchmark.HERD, "commands", "", atMost(COMMANDS_PER_PROCESS * scale.processes()));
  }

  public static Row herdScale(Scale.HerdSize size) {
    String label = "commands, " + size.processes() + " x " + size.callers();
    return new Row(
        Benchmark.HERD_SCALE, label, "", atMost(COMMANDS_PER_PROCESS * size.processes()));
  }

  public static Row multiLock(int keys) {
    return new Row(Benchmark.MULTI_LOCK, keys + " keys", "us", ratioAtMost(1));
  }

  public static Row springClear(Scale scale) {
    String label = "allEntries, " + Numbers.format(scale.clearedKeys()) + " keys";
    return new Row(Benchmark.SPRING_MISS, label, "ms", null);
  }

  public static Row batch(BatchCall call, BatchCall.Setting setting) {
    String size = Numbers.format(setting.keys()) + " keys";
    String label = call.label() + ", " + size + (setting.delayed() ? ", 1 ms away" : "");
    return new Row(Benchmark.BATCH, label, "us", null);
  }

  public static Row ownManagerAllocation(boolean put, int items) {
    String label = (put ? "put" : "miss") + " of " + items / 10 + " kB";
    return new Row(Benchmark.SPRING_OWN, label, "KiB", ratioAtMost(8));
  }

  public static Row recoveryTime(Scale scale) {
    String label = "max time until cached again";
    return new Row(Benchmark.RECOVERY, label, "ms", atMost(3.0 * scale.queryTimeoutMillis()));
  }

  public static Row heapGrowth(Scale scale) {
    String keys = Numbers.format(scale.heapTestKeys()) + " keys";
    return new Row(Benchmark.MEMORY, "heap retained after " + keys, "KiB", atMost(HEAP_NOISE_KIB));
  }

  public static List<Row> outage(Outage kind, long outageMillis) {
    double maxLoads = 1 + Math.floor((double) outageMillis / Outage.OUTAGE_TTL.toMillis());
    double maxMillis = Outage.LOAD_MILLIS + Outage.COMMAND_TIMEOUT.toMillis();
    return List.of(
        outageRow(kind, "latency p99", "ms", maxMillis),
        outageRow(kind, "max loads per key", "", maxLoads),
        outageRow(kind, "failed calls", "", 0),
        outageRow(kind, "recovery time", "ms", MAX_OUTAGE_RECOVERY_MILLIS));
  }

  private static Row outageRow(Outage kind, String label, String unit, double limit) {
    return new Row(Benchmark.OUTAGE, label + ": " + kind.label(), unit, atMost(limit));
  }

  public static List<Row> all(Scale scale) {
    List<Row> all = new ArrayList<>(SCALE_INDEPENDENT_ROWS);
    all.addAll(
        List.of(herdCommands(scale), springClear(scale), recoveryTime(scale), heapGrowth(scale)));
    for (BatchCall call : BatchCall.values()) {
      BatchCall.SETTINGS.forEach(setting -> all.add(batch(call, setting)));
    }
    MULTI_LOCK_SIZES.forEach(keys -> all.add(multiLock(keys)));
    for (int items : ORDER_SIZES) {
      all.addAll(List.of(ownManagerAllocation(false, items), ownManagerAllocation(true, items)));
    }
    for (Mix mix : Mix.values()) {
      all.addAll(List.of(traffic(mix).rate(), traffic(mix).loads()));
    }
    for (ClearRate rate : ClearRate.values()) {
      Clears rows = clears(rate);
      all.addAll(List.of(rows.loads(), rows.staleReads(), rows.mean(), rows.p99()));
    }
    for (RowChange change : RowChange.values()) {
      all.add(staleKeys(change));
    }
    for (LaggingKey key : LaggingKey.values()) {
      for (LagSetting setting : LagSetting.values()) {
        all.add(staleKeys(key, setting));
      }
    }
    scale.herdSizes().forEach(size -> all.add(herdScale(size)));
    for (Outage kind : Outage.values()) {
      all.addAll(outage(kind, scale.outageMillis()));
    }
    for (FootprintMetric metric : FootprintMetric.values()) {
      all.addAll(List.of(metric.row(), metric.rowWithLockAndNearCache()));
    }
    for (LibraryMetric metric : LibraryMetric.values()) {
      metric.libraries().forEach(library -> all.add(metric.row(library)));
    }
    return all;
  }

  /** Returns whether the line's {@code paddock} field actually holds a baseline's result. */
  public static boolean isBaselineOnly(ResultLine line) {
    return Stream.of(FILLS_POLLING_LOCK, HERD_POLLING_COMMANDS, HERD_POLLING_P50)
        .anyMatch(row -> row.matches(line));
  }

  private static Row registerRow(
      Benchmark benchmark, String label, String unit, @Nullable Target target) {
    Row row = new Row(benchmark, label, unit, target);
    SCALE_INDEPENDENT_ROWS.add(row);
    return row;
  }
}
