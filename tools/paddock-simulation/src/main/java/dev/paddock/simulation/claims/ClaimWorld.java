/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.claims;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheBuilder;
import dev.paddock.ConfirmLoads;
import dev.paddock.Otherwise;
import dev.paddock.Paddock;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.simulation.cache.HedgeRules;
import dev.paddock.simulation.fleet.FleetWorld;
import dev.paddock.simulation.fleet.Pod;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Simulates applications that read and write an adopted cache themselves, and use the engine to
 * share loads and order writes. {@link ClaimApp} is the application, and {@link ClaimHistory}
 * checks it.
 */
public final class ClaimWorld extends FleetWorld {
  static final List<String> KEYS = List.of("c::a1", "c::a2", "c::b1", "c::b2");
  static final KeyRange ALL = new KeyRange("c::*", true);
  private static final KeyRange SOME_KEYS = new KeyRange("c::a?", true);
  private static final Set<Kind> HARMLESS_FAULTS =
      Set.of(Kind.FAILING_LOAD, Kind.LONG_LOAD, Kind.RATE, Kind.WALL_STEP);

  private static final String SERVE_STALE_FOR = "Property.serveStaleFor";

  final ClaimHistory history = new ClaimHistory(this);
  final StaleRules staleRules = new StaleRules(this);

  /** Whether Redis, the network and the processes work throughout. */
  final boolean healthy;

  /** How long Redis keeps a value, which includes {@link #staleFor}. */
  final Duration ttl;

  /** The cache's {@code serve-stale-for}, or zero. */
  final Duration staleFor;

  final int loadMillis;
  final long maxBackgroundDelayNanos;

  /** The cache's key prefix, or empty if unknown. Paddock uses it if its retry queue overflows. */
  final String knownPrefix;

  final boolean exclusivePrefix;
  private final int keyCount;
  private final double backgroundWriteChance;
  private final double writeDuringLoadChance;
  private final long optionSeed;
  private final Map<String, HedgeRules> hedges = new LinkedHashMap<>();

  /** All applications by connection name, including those that have stopped. */
  private final Map<String, ClaimApp> apps = new LinkedHashMap<>();

  public ClaimWorld(Setup setup, boolean traced) {
    super(setup, traced);
    healthy =
        plan.steps().stream()
            .allMatch(step -> !step.kind().isFault() || HARMLESS_FAULTS.contains(step.kind()));
    Duration plainTtl = random.nextInt(4) == 0 ? choices.millis(20, 1_000) : Duration.ofMinutes(30);
    if (choices.shouldUseNew(SERVE_STALE_FOR)) {
      SplittableRandom own = choices.streamOf(SERVE_STALE_FOR);
      staleFor =
          own.nextBoolean() ? Duration.ofMillis(own.nextInt(50, 2_000)) : Duration.ofMinutes(30);
      ttl = staleFor.plusMillis(own.nextInt(20, 400));
    } else {
      staleFor = Duration.ZERO;
      ttl = plainTtl;
    }
    loadMillis = List.of(3, 30, 300).get(random.nextInt(3));
    maxBackgroundDelayNanos = random.nextBoolean() ? 5_000_000 : 100_000;
    knownPrefix = random.nextInt(4) == 0 ? "" : "c::";
    exclusivePrefix = random.nextBoolean();
    keyCount = random.nextInt(1, KEYS.size() + 1);
    backgroundWriteChance = List.of(0.0, 0.8, 1.0).get(random.nextInt(3));
    writeDuringLoadChance = random.nextBoolean() ? 0 : 0.3;
    optionSeed = random.nextLong();
    server().setObserver(new ServerWatcher());
  }

  /** Returns how long a change takes to reach the replica that loads read, or zero without one. */
  Duration replicaLag() {
    return optionBit(19) && !optionBit(20)
        ? Duration.ofMillis(optionBit(21) ? 20 : 300)
        : Duration.ZERO;
  }

  boolean writesInBackground() {
    return random.nextDouble() < backgroundWriteChance;
  }

  boolean loadChangesItsKey() {
    return random.nextDouble() < writeDuringLoadChance;
  }

  @Override
  protected void build(Pod pod, Paddock paddock) {
    CacheBuilder<Object, Object> builder = paddock.cache("c", RawValues.INSTANCE);
    builder.coolDown(Duration.ofMillis(optionBit(0) && optionBit(1) ? 200 : 0));
    if (optionBit(2)) {
      builder.leaseTime(Duration.ofMillis(100)).renewal(optionBit(3));
    }
    if (optionBit(4) && optionBit(5)) {
      builder.maxLoadTime(Duration.ofMillis(300));
    }
    if (optionBit(6) && optionBit(7)) {
      builder.maxWait(Duration.ofMillis(100)).otherwise(Otherwise.loadDegraded());
    }
    if (optionBit(8) && optionBit(9)) {
      builder.loadLimit("source", 2);
    }
    if (optionBit(10)) {
      builder.maxQueuedInvalidations(optionBit(11) ? 1 : 2);
    }
    if (optionBit(12) || optionBit(13)) {
      builder.adaptiveWaiting(true);
    }
    boolean refreshesEarly = optionBit(14) && staleFor.isZero();
    if (refreshesEarly && optionBit(15)) {
      builder.earlyRefreshAt(refreshFraction());
    } else if (refreshesEarly && optionBit(16)) {
      builder.earlyRefresh(10);
    }
    apps.put(pod.connectionName, new ClaimApp(this, pod, RawValues.build(builder, confirmLoads())));
  }

  private ConfirmLoads confirmLoads() {
    return optionBit(17)
        ? ConfirmLoads.AUTO
        : optionBit(18) ? ConfirmLoads.ALWAYS : ConfirmLoads.NEVER;
  }

  /** Returns the fraction of the TTL that makes a value due for refresh after at most 50 ms. */
  private double refreshFraction() {
    return Math.min(0.5, 50.0 / (double) ttl.toMillis());
  }

  /** Returns the longest remaining TTL at which a refresh may be granted, with a margin. */
  long maxRefreshWindowMillis() {
    return (long) ((double) ttl.toMillis() * (1 - (optionBit(15) ? refreshFraction() : 0.5) / 2));
  }

  /** Returns a random bit that is the same for all processes, so that their options match. */
  private boolean optionBit(int index) {
    return ((optionSeed >> index) & 1) == 1;
  }

  boolean isStale(@Nullable KeyState value) {
    return value != null && !staleFor.isZero() && value.ttlMillis() <= staleFor.toMillis();
  }

  private ClaimApp app(Pod pod) {
    return requireNonNull(apps.get(pod.connectionName));
  }

  @Override
  protected void perform(Pod pod, Step step) {
    ClaimApp app = app(pod);
    String key = KEYS.get((int) step.amount() % keyCount);
    KeyRange pattern = step.amount() % 3 == 0 ? SOME_KEYS : ALL;
    switch (step.kind()) {
      case PUT -> app.put(key);
      case INVALIDATE -> app.evict(new KeyRange(key, false));
      case CLEAR -> app.evict(pattern);
      case CHANGE -> app.transaction(step.amount() < 300 ? pattern : new KeyRange(key, false));
      case GET_MANY ->
          pods.stream()
              .filter(each -> each.isOpen() && !each.machine.isFrozen())
              .forEach(each -> app(each).read(key));
      default -> app.read(key);
    }
  }

  void recordIdleProcesses() {
    for (ClaimApp app : apps.values()) {
      if (app.writes.isIdle()) {
        history.recordIdle(app.pod);
      }
    }
  }

  @Override
  protected void checkRecovery(long healedNanos) {
    pause(Duration.ofSeconds(5));
    for (Pod pod : pods) {
      ClaimApp app = app(pod);
      if (app.redis.maxClearBackoff().toSeconds() >= 4) {
        // The backoff of a clear that has kept failing can outlast that pause.
        runUntil(app.redis.maxClearBackoff(), app.writes::isIdle);
      }
    }
    recordIdleProcesses();
    for (Pod pod : pods) {
      ClaimApp app = app(pod);
      if (app.cache.queuedInvalidations() > 0
          || !(app.writes.isIdle() || pod.droppedInvalidation)) {
        reportViolation(Invariant.I17, pod.name + " still has unconfirmed writes after recovery");
      }
      history.checkPutsWereSent(pod);
      KEYS.forEach(app::read);
    }
    awaitAnswers();
    pause(Duration.ofHours(1));
    if (!server().snapshot().isEmpty() || server().subscriptionCount() > 0) {
      reportViolation(
          Invariant.I12, "a subscription or key is left: " + server().snapshot().keySet());
    }
  }

  @Override
  protected void onDataLost(int server, boolean rolledBack) {
    if (rolledBack) {
      history.onRollback();
    }
  }

  @Override
  protected boolean mayArriveTwice(RedisRequest request) {
    String name = RedisText.name(request);
    return !name.startsWith("APP_") && (!name.startsWith("ADOPTED_") || name.endsWith("FILL"));
  }

  /** Reports each command's effect on a value to the {@link ClaimHistory}. */
  private final class ServerWatcher extends Watcher {
    /** The connections on which Redis rejected the delete script, so a plain DEL may follow. */
    private final Set<String> refusedClients = new HashSet<>();

    private final RefreshRules refreshes = new RefreshRules(ClaimWorld.this);
    private @Nullable KeyState stateBefore;

    ServerWatcher() {
      super(0);
    }

    private @Nullable KeyState state(RedisRequest request) {
      return request.keys().isEmpty()
          ? null
          : servers.get(0).state(StoreKey.of(request.keys().get(0)));
    }

    private static String text(@Nullable KeyState state) {
      return state == null || state.string() == null ? "" : state.string();
    }

    @Override
    public void before(RedisRequest request) {
      stateBefore = state(request);
    }

    @Override
    protected void check(
        RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
      ClaimApp app = apps.get(request.client());
      if (app == null || request.keys().isEmpty()) {
        return;
      }
      String name = RedisText.name(request);
      String key = RedisText.text(request.keys().get(0));
      String before = text(stateBefore);
      String after = text(state(request));
      if (error == null) {
        refreshes.afterRequest(request, reply, stateBefore, state(request));
        hedges.computeIfAbsent(key, any -> new HedgeRules(ClaimWorld.this)).after(request, reply);
      }
      if (!before.isEmpty() && after.isEmpty()) {
        history.recordDelete(key);
      }
      if (error != null) {
        if (name.equals("ADOPTED_DELETE")) {
          refusedClients.add(request.client());
        } else if (name.equals("APP_DEL") && key.startsWith("pdk:")) {
          // Exempt this process's pending writes on all keys. An eviction reports success even if
          // Redis refuses to delete a lease, and a clear then skips the remaining leases.
          KEYS.forEach(each -> history.recordRejection(app.pod, each));
        }
      } else if (name.equals("APP_SET")) {
        history.checkSet(before, after, isInBackground(request));
      } else if (name.equals("ADOPTED_FILL") && RedisText.arg(request, 1).isEmpty()) {
        // The reload of a stale value has nothing to store, and deletes that value instead.
        if (!before.isEmpty() && after.isEmpty() && !isStale(stateBefore)) {
          history.checkDeleteByFill(before);
        }
      } else if (name.equals("ADOPTED_FILL")) {
        String value = RedisText.arg(request, 1);
        history.recordFill(value, after.equals(value), app.cache.configuration().maxLoadTime());
        if (!before.isEmpty() && !before.equals(after)) {
          history.checkFill(before, after, isStale(stateBefore));
        }
      } else if (after.isEmpty()
          && (name.equals("ADOPTED_DELETE")
              || name.equals("ADOPTED_EVICT")
              || (name.equals("APP_DEL") && isInBackground(request)))) {
        history.checkDelete(app.pod, before, refusedClients.contains(request.client()));
      }
    }

    private static boolean isInBackground(RedisRequest request) {
      return RedisText.arg(request, 0).equals(AppConnection.BACKGROUND);
    }
  }
}
