/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import static dev.paddock.benchmarks.Target.atMost;
import static dev.paddock.benchmarks.Target.ratioAtLeast;
import static dev.paddock.benchmarks.Target.ratioAtMost;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rows of a complete run, with their labels and targets. */
final class Rows {
  private static final int COMMANDS_PER_PROCESS = 6;

  /** How much the heap of an idle JVM varies. */
  private static final double HEAP_NOISE_KIB = 1024;

  /** The rows that are the same at every scale. */
  private static final List<Row> FIXED = new ArrayList<>();

  static final Row HIT_1 = fixed(Figure.HIT, "1 thread", "/s", ratioAtLeast(1));
  static final Row HIT_16 = fixed(Figure.HIT, "16 threads", "/s", ratioAtLeast(1));
  static final Row HIT_64 = fixed(Figure.HIT, "64 threads", "/s", ratioAtLeast(1));
  static final Row HOT_KEY = fixed(Figure.HOT_KEY, "64 threads", "/s", ratioAtLeast(2));
  static final Row JEDIS_1 = fixed(Figure.JEDIS, "1 thread", "/s", ratioAtLeast(0.85));
  static final Row JEDIS_16 = fixed(Figure.JEDIS, "16 threads", "/s", ratioAtLeast(0.9));
  static final Row JEDIS_VS_LETTUCE =
      fixed(
          Figure.JEDIS, "1 thread, Lettuce as the bound", "1 thread, vs plain Lettuce", "/s", null);
  static final Row BURST_LOADS = fixed(Figure.BURST, "loads in all bursts", "loads", "", atMost(0));
  static final Row BULK_WARM = fixed(Figure.BULK, "warm", "ms", null);
  static final Row BULK_COLD = fixed(Figure.BULK, "cold", "ms", null);
  static final Row HIT_COMMANDS = fixed(Figure.COMMANDS, "hit", "", atMost(1));
  static final Row FILL_COMMANDS = fixed(Figure.COMMANDS, "cold fill", "", atMost(3));
  static final Row REFRESH_COMMANDS = fixed(Figure.COMMANDS, "refresh", "", atMost(3));

  static final Row COLD_FILL = fixed(Figure.COLD_FILL, "", "latency", "us", ratioAtMost(1.15));
  static final Row COLD_FILL_VS_SCRIPTS =
      fixed(Figure.COLD_FILL, "against its own scripts by hand", "vs scripts alone", "us", null);
  static final Row FILLS = fixed(Figure.FILLS, "", "throughput", "/s", ratioAtLeast(1));
  static final Row FILLS_VS_RECIPE =
      fixed(Figure.FILLS, "throughput, vs polling lock", "/s", ratioAtLeast(1.15));
  static final Row FILLS_WARM_UP = fixed(Figure.FILLS, "during warm-up", "/s", null);
  static final Row FILLS_RECIPE =
      fixed(Figure.FILLS, "the usual recipe, for comparison", "polling lock", "/s", null);

  static final Row HERD_LOADS =
      fixed(Figure.HERD, "most loads of a herd", "max loads", "", atMost(1));
  static final Row HERD_P50 =
      fixed(Figure.HERD, "load to answer, p50", "wait p50", "ms", ratioAtMost(1.2));
  static final Row HERD_P99 =
      fixed(Figure.HERD, "load to answer, p99", "wait p99", "ms", ratioAtMost(1.3));
  static final Row FIRST_HERDS_P50 =
      fixed(Figure.HERD, "young JVMs, p50", "wait p50 before warm-up", "ms", ratioAtMost(2));
  static final Row FIRST_HERDS_P99 =
      fixed(Figure.HERD, "young JVMs, p99", "wait p99 before warm-up", "ms", null);
  static final Row HERD_RECIPE_COMMANDS =
      fixed(Figure.HERD, "the usual recipe, commands", "polling lock, commands", "", null);
  static final Row HERD_RECIPE_P50 =
      fixed(Figure.HERD, "the usual recipe, p50", "polling lock, wait p50", "ms", null);
  static final Row HERD_SCALE_LOADS =
      fixed(Figure.HERD_SCALE, "most loads of a herd", "max loads", "", atMost(1));
  static final Row JVM_CPU =
      fixed(Figure.CPU, "all JVMs, one herd", "JVMs per herd", "ms", ratioAtMost(1.5));
  static final Row REDIS_CPU =
      fixed(Figure.CPU, "Redis, one herd", "Redis per herd", "ms", ratioAtMost(1.5));

  static final Row LOCK =
      fixed(Figure.LEASE, "alone, acquire and release", "uncontended", "us", ratioAtMost(1.25));
  static final Row LOCK_COMMANDS =
      fixed(Figure.LEASE, "alone, commands", "uncontended, commands", "", atMost(2));
  static final Row NO_PAUSE_RATE =
      fixed(Figure.LEASE, "never away, holds", "no pauses, throughput", "/s", null);
  static final Row NO_PAUSE_WAIT =
      fixed(Figure.LEASE, "never away, longest wait", "no pauses, max wait", "ms", null);
  static final Row REDLOCK =
      fixed(Figure.LEASE, "quorum, one round", "Redlock", "us", ratioAtMost(1.6));
  static final Row REDLOCK_COMMIT =
      fixed(Figure.LEASE, "quorum, with COMMIT", "Redlock with COMMIT", "us", ratioAtMost(2.6));
  static final Row REDLOCK_VS_SCRIPTS =
      fixed(Figure.LEASE, "quorum, one round, by hand", "Redlock, vs scripts alone", "us", null);
  static final Row REDLOCK_COMMIT_VS_SCRIPTS =
      fixed(
          Figure.LEASE,
          "quorum, with COMMIT, by hand",
          "Redlock with COMMIT, vs scripts alone",
          "us",
          null);
  static final Row CONTENTION_RATE =
      fixed(Figure.CONTENTION, "holds", "throughput", "/s", ratioAtLeast(1));
  static final Row CONTENTION_WAIT =
      fixed(Figure.CONTENTION, "longest wait", "max wait", "ms", ratioAtMost(0.5));
  static final Row CONTENTION_CPU =
      fixed(Figure.CONTENTION, "JVM CPU time per hold", "JVM CPU per acquisition", "us", null);

  static final Row SPRING_1 = fixed(Figure.SPRING, "hit, 1 thread", "/s", ratioAtLeast(0.95));
  static final Row SPRING_16 = fixed(Figure.SPRING, "hit, 16 threads", "/s", ratioAtLeast(0.95));
  static final Row SPRING_COMMANDS = fixed(Figure.SPRING, "commands per hit", "", atMost(1));

  static final Row SPRING_MISS = fixed(Figure.SPRING_MISS, "miss, 16 threads", "/s", null);
  static final Row SPRING_ABSENT = fixed(Figure.SPRING_MISS, "absent row, 16 threads", "/s", null);

  static final Row MISS_VS_MINIMAL =
      fixed(Figure.SPRING_COST, "miss, vs minimal writer", "/s", null);
  static final Row ABSENT_VS_MINIMAL =
      fixed(Figure.SPRING_COST, "absent row, vs minimal writer", "/s", null);
  static final Row SLOW_MISS =
      fixed(Figure.SPRING_COST, "miss of a 10 ms method", "/s", ratioAtLeast(0.92));
  static final Row EVICTION = fixed(Figure.SPRING_COST, "eviction", "/s", null);
  static final Row PUT = fixed(Figure.SPRING_COST, "put", "/s", ratioAtLeast(0.7));
  static final Cost HIT_COST = Cost.of("hit");
  static final Cost MISS_COST = Cost.of("miss");
  static final Cost MISS_COST_VS_MINIMAL = Cost.of("miss, vs minimal");
  static final Cost ABSENT_COST = Cost.of("absent row");
  static final Cost EVICTION_COST = Cost.of("eviction");
  static final Cost PUT_COST = Cost.of("put");

  static final Row MIX_CPU = fixed(Figure.SPRING_MIX, "CPU-bound, CPU per call", "us", null);
  static final Row MIX_ADDED_CPU =
      fixed(Figure.SPRING_MIX, "CPU-bound, added CPU per call", "us", null);
  static final Row OBSERVED_HIT =
      fixed(Figure.SPRING_OBSERVE, "hit, observe", "/s", ratioAtLeast(0.95));
  static final Row UNPROTECTED_HIT =
      fixed(Figure.SPRING_OBSERVE, "hit, off", "/s", ratioAtLeast(0.95));
  static final Row OBSERVED_MISS =
      fixed(Figure.SPRING_OBSERVE, "miss, observe", "/s", ratioAtLeast(0.85));
  static final Row UNPROTECTED_MISS = fixed(Figure.SPRING_OBSERVE, "miss, off", "/s", null);

  static final Row STUCK_KEYS =
      fixed(Figure.RECOVERY, "hot keys that stay uncached", "", atMost(0));
  static final Row RECOVERY_ERRORS =
      fixed(Figure.RECOVERY, "failed calls after the stall", "", null);

  static final Row OPEN_IN_VIEW =
      fixed(Figure.SPRING_WAIT, "open-in-view", "/s", ratioAtLeast(0.9));
  static final Row OPEN_IN_VIEW_ERRORS =
      fixed(Figure.SPRING_WAIT, "errors with open-in-view", "", atMost(0));
  static final Row NEVER_CACHED =
      fixed(Figure.SPRING_WAIT, "never-cached results", "/s", ratioAtLeast(0.9));
  static final Row HUNG_REDIS_LOADS =
      fixed(Figure.SPRING_WAIT, "hung Redis, max loads per key", "", atMost(1));
  static final Row HUNG_REDIS_CALL =
      fixed(Figure.SPRING_WAIT, "hung Redis, second herd", "ms", null);

  static final Refresh EARLY_REFRESH = Refresh.of("early-refresh");
  static final Refresh EARLY_REFRESH_AT = Refresh.of("early-refresh-at");
  static final Row REFRESHING_HIT =
      fixed(Figure.SPRING_REFRESH, "hit, 16 threads", "/s", ratioAtLeast(0.95));

  static final Row OUTBOX = fixed(Figure.OUTBOX, "write", "us", ratioAtMost(1.2));
  static final Row OUTBOX_UNFLUSHED =
      fixed(Figure.OUTBOX, "write, asynchronous commit", "us", ratioAtMost(1.2));
  static final Row OUTBOX_VS_NO_INSERT = fixed(Figure.OUTBOX, "write, vs no INSERT", "us", null);
  static final Row OUTBOX_SPRING = fixed(Figure.OUTBOX, "write in Spring", "us", null);

  static final Row REDIS_MEMORY = fixed(Figure.MEMORY, "Redis per 100-byte entry", "B", null);
  static final Row HEAP_AFTER_LOADS =
      fixed(
          Figure.MEMORY,
          "left when the flights have ended",
          "heap retained after loads",
          "KiB",
          atMost(HEAP_NOISE_KIB));
  static final Row JOIN_TIME =
      fixed(Figure.JOIN, "a caller that joins a flight", "time per waiter", "us", null);
  static final Row JOIN_ALLOCATION =
      fixed(Figure.JOIN, "allocation per caller that joins", "allocation per waiter", "B", null);
  static final Row HIT_TIME = fixed(Figure.JOIN, "a hit by one thread", "time per hit", "us", null);
  static final Row HIT_ALLOCATION = fixed(Figure.JOIN, "allocation per hit", "B", null);

  /** The rows of one early-refresh option. */
  record Refresh(Row waits, Row commands, Row loads) {
    private static Refresh of(String option) {
      return new Refresh(
          fixed(Figure.SPRING_REFRESH, option + ", waits on hot keys", "", atMost(0)),
          fixed(Figure.SPRING_REFRESH, option + ", commands", "", ratioAtMost(1.02)),
          fixed(Figure.SPRING_REFRESH, option + ", loads", "", null));
    }
  }

  /** The rows for the CPU time and allocation of one kind of call. */
  record Cost(Row cpu, Row allocation) {
    private static Cost of(String call) {
      return new Cost(
          fixed(Figure.SPRING_COST, "CPU per " + call, "us", null),
          fixed(Figure.SPRING_COST, "allocation per " + call, "B", null));
    }
  }

  /** The rows for one {@link Mix}. */
  record Traffic(Row rate, Row loads) {}

  /** The rows for one {@link SpringClears.Rate}. */
  record Clears(Row loads, Row staleReads, Row mean, Row p99) {}

  private Rows() {}

  static Traffic traffic(Mix mix) {
    Target target =
        switch (mix) {
          case HOT_WRITES -> ratioAtLeast(1.5);
          case EVEN_WRITES -> null;
          case CPU_BOUND -> ratioAtLeast(0.7);
        };
    return new Traffic(
        named(Figure.SPRING_MIX, mix.label(), "/s", target),
        named(Figure.SPRING_MIX, mix.label() + ", loads", "%", null));
  }

  static Clears clears(SpringClears.Rate rate) {
    return new Clears(
        named(Figure.SPRING_CLEAR, rate.label() + ", loads", "", null),
        named(Figure.SPRING_CLEAR, rate.label() + ", stale reads", "", null),
        named(Figure.SPRING_CLEAR, rate.label() + ", mean", "ms", null),
        named(Figure.SPRING_CLEAR, rate.label() + ", p99", "ms", null));
  }

  static Row oldKeys(SpringDeletes.Change change) {
    return named(Figure.SPRING_DELETE, "old keys, " + change.label(), "", null);
  }

  static Row burst(Scale scale) {
    return new Row(
        Figure.BURST, Bursts.calls(scale) + " cached keys", "throughput", "/s", ratioAtLeast(0.8));
  }

  static Row firstFills(Scale scale) {
    return new Row(
        Figure.COLD_FILL,
        "first " + scale.warmCalls() + " of a young JVM",
        "before warm-up",
        "us",
        null);
  }

  static Row herdCommands(Scale scale) {
    return new Row(
        Figure.HERD, "commands", "commands", "", atMost(COMMANDS_PER_PROCESS * scale.processes()));
  }

  static Row herdScale(Herds.Size size) {
    String id = "commands, " + size.processes() + " JVMs x " + size.callers() + " callers";
    String label = "commands, " + size.processes() + " x " + size.callers();
    return new Row(
        Figure.HERD_SCALE, id, label, "", atMost(COMMANDS_PER_PROCESS * size.processes()));
  }

  static Row firstLocks(Scale scale) {
    return new Row(
        Figure.LEASE,
        "alone, first " + scale.warmCalls() + " of a young JVM",
        "uncontended, before warm-up",
        "us",
        null);
  }

  static Row lockRate(Scale scale) {
    return contended(scale, "holds", "throughput", "/s", ratioAtLeast(1.5));
  }

  static Row lockHandover(Scale scale) {
    return contended(scale, "hand-over p50", "handover p50", "ms", ratioAtMost(0.8));
  }

  static Row lockWait(Scale scale) {
    return contended(scale, "longest wait", "max wait", "ms", ratioAtMost(0.25));
  }

  static Row lockCommands(Scale scale) {
    return contended(scale, "commands a hold", "commands", "", atMost(6));
  }

  private static Row contended(Scale scale, String id, String label, String unit, Target target) {
    return new Row(
        Figure.LEASE,
        scale.processes() + " JVMs x " + LockSample.THREADS + ", " + id,
        "contended, " + label,
        unit,
        target);
  }

  static Row springLoads(Scale scale) {
    return new Row(
        Figure.SPRING,
        "most loads, " + scale.processes() + " JVMs x " + scale.callers(),
        "max loads per herd",
        "",
        atMost(1));
  }

  static Row springClear(Scale scale) {
    String label = "allEntries, " + Table.number(SpringMisses.clearedKeys(scale)) + " keys";
    return new Row(Figure.SPRING_MISS, label, label, "ms", null);
  }

  static Row recoveryTime(Scale scale) {
    String label = "max time until cached again";
    return new Row(
        Figure.RECOVERY, label, label, "ms", atMost(3.0 * Recovery.queryTimeoutMillis(scale)));
  }

  static Row heapGrowth(Scale scale) {
    String keys = Table.number(scale.restKeys()) + " keys";
    return new Row(
        Figure.MEMORY,
        "growth by " + keys + " at rest",
        "heap retained after " + keys,
        "KiB",
        atMost(HEAP_NOISE_KIB));
  }

  static Row heapPerLoad(Scale scale) {
    return new Row(
        Figure.MEMORY,
        "one of " + Table.number(scale.flights()) + " open flights",
        "heap per in-flight load",
        "B",
        null);
  }

  /** Returns every row of a complete run, in no particular order. */
  static List<Row> all(Scale scale) {
    List<Row> all = new ArrayList<>(FIXED);
    all.addAll(List.of(burst(scale), firstFills(scale), herdCommands(scale), springLoads(scale)));
    all.addAll(List.of(firstLocks(scale), lockRate(scale), lockHandover(scale), lockWait(scale)));
    all.addAll(
        List.of(lockCommands(scale), heapGrowth(scale), heapPerLoad(scale), springClear(scale)));
    all.add(recoveryTime(scale));
    for (Mix mix : Mix.values()) {
      all.addAll(List.of(traffic(mix).rate(), traffic(mix).loads()));
    }
    for (SpringClears.Rate rate : SpringClears.Rate.values()) {
      Clears rows = clears(rate);
      all.addAll(List.of(rows.loads(), rows.staleReads(), rows.mean(), rows.p99()));
    }
    for (SpringDeletes.Change change : SpringDeletes.Change.values()) {
      all.add(oldKeys(change));
    }
    Herds.sizes(scale).forEach(size -> all.add(herdScale(size)));
    all.addAll(Outages.rows(scale));
    for (LibraryMetric metric : LibraryMetric.values()) {
      metric.libraries().forEach(library -> all.add(metric.row(library)));
    }
    return all;
  }

  /** Returns whether the line's {@code paddock} field actually holds a baseline's result. */
  static boolean isBaselineOnly(Line line) {
    return Stream.of(FILLS_RECIPE, HERD_RECIPE_COMMANDS, HERD_RECIPE_P50)
        .anyMatch(row -> row.matches(line));
  }

  private static Row named(Figure figure, String id, String unit, @Nullable Target target) {
    return new Row(figure, id, id, unit, target);
  }

  private static Row fixed(Figure figure, String id, String unit, @Nullable Target target) {
    return fixed(figure, id, id, unit, target);
  }

  private static Row fixed(
      Figure figure, String id, String label, String unit, @Nullable Target target) {
    Row row = new Row(figure, id, label, unit, target);
    FIXED.add(row);
    return row;
  }
}
