/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.traffic.TrafficShape.CacheKind.ADOPTED;
import static dev.paddock.simulation.traffic.TrafficShape.CacheKind.CONFIRMING;
import static dev.paddock.simulation.traffic.TrafficShape.CacheKind.OWN;

import dev.paddock.ConfirmLoads;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.traffic.TrafficCall.Arrival;
import dev.paddock.simulation.traffic.TrafficCall.PlannedOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The workload of a {@link TrafficWorld}, generated from the seed.
 *
 * <p>It has 1 to 16 processes, streams and herds of calls, and load times that may be heavy-tailed.
 * It may add evictions, puts, read-only transactions that defer their puts, tenants that share a
 * lease, and temporary faults of Redis and the source. {@link PlannedOutcome} lists how a load can
 * end, apart from a timeout.
 */
final class TrafficShape {
  enum CacheKind {
    ADOPTED,
    /** An adopted cache with {@code confirm-loads=always}. */
    CONFIRMING,
    OWN;

    ConfirmLoads confirmLoads() {
      return this == CONFIRMING ? ConfirmLoads.ALWAYS : ConfirmLoads.AUTO;
    }
  }

  static final List<Kind> SOURCE_FAULTS = List.of(Kind.DATABASE_STALL, Kind.DATABASE_DOWN);
  static final List<Kind> REDIS_FAULTS =
      List.of(
          Kind.SERVER_DOWN,
          Kind.PARTITION,
          Kind.SERVER_STALL,
          Kind.RESTART_LOST,
          Kind.READONLY,
          Kind.OOM);

  /** Weighted by how many kinds of writes each has. */
  private static final List<CacheKind> CACHE_KINDS =
      List.of(ADOPTED, ADOPTED, ADOPTED, ADOPTED, ADOPTED, ADOPTED, OWN, OWN, CONFIRMING);

  private static final List<ConfirmLoads> CONFIRM_SETTINGS =
      List.of(ConfirmLoads.AUTO, ConfirmLoads.AUTO, ConfirmLoads.ALWAYS, ConfirmLoads.NEVER);

  /**
   * The minimum load time. It is longer than {@link TrafficHistory#TOLERANCE_NANOS}, so that the
   * checks can distinguish consecutive loads from concurrent ones.
   */
  static final long SHORTEST_LOAD_NANOS = 20_000_000L;

  /** Whether the run has only reads and saves, with default settings and no faults. */
  final boolean ordinaryTraffic;

  final ConfirmLoads confirmLoads;

  /** Whether the method deletes the hot key without Paddock, whenever it loads that key. */
  final boolean deletesOwnKey;

  final int processes;
  final int keys;

  /** Whether two tenants store their own values for each key, but share its lease. */
  final boolean hasTenants;

  /** Whether the method has an argument that is not part of its key. */
  final boolean hasUserArgument;

  final boolean hasWarmUp;

  final int medianLoadMillis;
  final int sourceCapacity;
  final int timeoutMillis;

  /** The standard deviation of a load time's logarithm. */
  private final double loadTimeSigma;

  final boolean hasTransactions;

  /** Whether transactions are read-write, and some of them change rows. */
  final boolean hasUpdates;

  /** Whether the run consists of {@link WriteRounds}. */
  final boolean hasRounds;

  final CacheKind cacheKind;

  /** Whether the puts of a transaction wait for its commit. */
  final boolean defersPuts;

  /** The share of readers that run in a transaction, in thirds (0 to 3). */
  final int transactionalThirds;

  /** The possible outcomes of a call, by key. Each call picks one at random. */
  private final List<List<PlannedOutcome>> outcomesByKey = new ArrayList<>();

  /** The incident that supplies the plan and the calls, or null for random traffic. */
  final @Nullable Incident incident;

  TrafficShape(Incident incident) {
    this.incident = incident;
    processes = incident.processes();
    hasUserArgument = incident.perUser();
    medianLoadMillis = incident.loadMillis();
    sourceCapacity = incident.capacity();
    timeoutMillis = incident.timeoutMillis();
    keys = 1;
    outcomesByKey.add(List.of(PlannedOutcome.VALUE));
    loadTimeSigma = 0;
    hasWarmUp = true;
    confirmLoads = ConfirmLoads.AUTO;
    ordinaryTraffic = false;
    deletesOwnKey = false;
    hasTenants = false;
    hasTransactions = false;
    hasUpdates = false;
    hasRounds = false;
    cacheKind = ADOPTED;
    defersPuts = true;
    transactionalThirds = 0;
  }

  TrafficShape(WorldType kind, SplittableRandom random) {
    incident = null;
    hasUpdates = kind == WorldType.UPDATES;
    hasRounds = kind == WorldType.STALENESS;
    cacheKind = hasRounds ? pick(random, CACHE_KINDS) : ADOPTED;
    boolean deletes = kind == WorldType.DELETES || hasUpdates || hasRounds;
    ordinaryTraffic = hasRounds || (deletes && random.nextBoolean());
    boolean unusualDeletes = deletes && !ordinaryTraffic;
    confirmLoads = unusualDeletes ? pick(random, CONFIRM_SETTINGS) : cacheKind.confirmLoads();
    deletesOwnKey = unusualDeletes && !hasUpdates && random.nextInt(4) == 0;
    processes = random.nextInt(1, hasRounds || random.nextBoolean() ? 5 : 17);
    hasTransactions = !ordinaryTraffic && random.nextInt(4) == 0;
    keys = hasTransactions ? random.nextInt(2, 9) : random.nextInt(1, 4);
    hasTenants = !deletes && random.nextInt(5) == 0;
    hasUserArgument = random.nextInt(4) == 0;
    hasWarmUp = random.nextInt(4) > 0;
    medianLoadMillis = pick(random, List.of(30, 100, 300, 800));
    loadTimeSigma = pick(random, List.of(0.0, 0.3, 1.3));
    sourceCapacity = pick(random, List.of(2, 8, 64));
    timeoutMillis = Math.max(3 * medianLoadMillis, pick(random, List.of(500, 2_000, 10_000)));
    List<PlannedOutcome> unusual =
        List.of(PlannedOutcome.values()).subList(1, PlannedOutcome.values().length);
    boolean plain = ordinaryTraffic || random.nextInt(3) == 0;
    for (int key = 0; key < keys; key++) {
      List<PlannedOutcome> ofKey = new ArrayList<>();
      for (int i = plain ? 0 : random.nextInt(4); i > 0; i--) {
        PlannedOutcome fate = pick(random, unusual);
        ofKey.addAll(List.of(fate, fate, fate));
      }
      for (int i = ofKey.isEmpty() ? 1 : pick(random, List.of(0, 1, 6)); i > 0; i--) {
        ofKey.add(PlannedOutcome.VALUE);
      }
      outcomesByKey.add(ofKey);
    }
    boolean hasWriters = hasUpdates || (hasRounds && cacheKind != OWN);
    defersPuts = !hasWriters || random.nextBoolean();
    // Most rounds have only ordinary readers, because the loads of transactions repair keys too.
    transactionalThirds =
        hasWriters && (hasUpdates || random.nextBoolean()) ? random.nextInt(4) : 0;
  }

  static <T> T pick(SplittableRandom random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  static String key(int number) {
    return "c::" + number;
  }

  /** Picks a random key. Key 0 is hot, and gets at least half of the calls. */
  int randomKey(SplittableRandom random) {
    return random.nextBoolean() ? 0 : random.nextInt(keys);
  }

  Arrival arrival(SplittableRandom random, String name, int process, int key) {
    double work = 1e6 * medianLoadMillis * Math.exp(loadTimeSigma * random.nextGaussian());
    return new Arrival(
        name,
        process,
        key(key),
        hasTenants ? random.nextInt(2) : 0,
        hasUserArgument ? random.nextInt(3) : 0,
        pick(random, outcomesByKey.get(key % keys)),
        Math.max(SHORTEST_LOAD_NANOS, (long) work),
        SHORTEST_LOAD_NANOS + random.nextLong(2_000_000L * medianLoadMillis));
  }

  /**
   * Generates the plan. A {@code GET} is a stream of calls for the step's span, a {@code GET_MANY}
   * a herd on one key, and a {@code CHANGE} several transactions that read all keys.
   */
  Plan plan(SplittableRandom random) {
    if (incident != null) {
      return incident.plan();
    }
    long length = 1_000L * random.nextInt(2_000, 14_000);
    Plan plan = new Plan(List.of()).with(length, Kind.GET_MANY, 0, random.nextInt(1_000), 0);
    if (random.nextInt(4) > 0) {
      plan = plan.with(0, Kind.GET, 0, random.nextInt(1_000), length);
    }
    plan = addRandomSteps(plan, random, random.nextInt(1, 4), length, List.of(Kind.GET_MANY));
    plan =
        addRandomSteps(
            plan, random, hasTransactions ? random.nextInt(1, 4) : 0, length, List.of(Kind.CHANGE));
    int writes = pick(random, List.of(0, 3, 10, 40));
    plan =
        addRandomSteps(
            plan, random, writes, length, List.of(Kind.INVALIDATE, Kind.INVALIDATE, Kind.PUT));
    plan = addRandomSteps(plan, random, random.nextInt(3) == 0 ? 1 : 0, length, SOURCE_FAULTS);
    int redisFaults = random.nextInt(3) == 0 ? random.nextInt(1, 3) : 0;
    plan = addRandomSteps(plan, random, redisFaults, length, REDIS_FAULTS);
    // Add a clear and a herd to each fault, because a fault matters only if there are misses.
    for (Step step : plan.steps()) {
      if (step.kind().isFault()) {
        plan = plan.with(Math.max(0, step.atMicros() - 1_000), Kind.CLEAR, 0, 0, 0);
        plan = plan.with(step.atMicros(), Kind.GET_MANY, 0, random.nextInt(1_000), 0);
      }
    }
    return plan;
  }

  private Plan addRandomSteps(
      Plan plan, SplittableRandom random, int count, long length, List<Kind> kinds) {
    for (int i = 0; i < count; i++) {
      Kind kind = pick(random, kinds);
      long at = random.nextLong(kind.isFault() ? length / 2 : length);
      long span = kind.isFault() ? random.nextLong(length - at) : 0;
      int target = kind == Kind.PARTITION ? random.nextInt(processes) : 0;
      plan = plan.with(at, kind, target, random.nextInt(1_000), span);
    }
    return plan;
  }

  @Override
  public String toString() {
    if (incident != null) {
      return incident.toString();
    }
    return "%s processes, %s keys%s%s%s%s%s%s%s; loads of %s ms, spread %s; capacity %s, timeout %s ms; %s"
        .formatted(
            processes,
            keys,
            hasTenants ? ", tenants" : cacheKind == OWN ? ", own cache" : "",
            hasUserArgument ? ", per user" : "",
            hasWarmUp ? "" : ", cold",
            confirmLoads == ConfirmLoads.AUTO ? "" : ", confirms " + confirmLoads,
            deletesOwnKey ? ", deletes its own key" : "",
            defersPuts ? "" : ", puts immediately",
            hasUpdates || hasRounds
                ? ", " + transactionalThirds + " of 3 readers in transactions"
                : "",
            medianLoadMillis,
            loadTimeSigma,
            sourceCapacity,
            timeoutMillis,
            outcomesByKey);
  }
}
