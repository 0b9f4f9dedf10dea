/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.world.RedisText.bytes;
import static java.util.Objects.requireNonNull;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codecs;
import dev.paddock.ConfirmLoads;
import dev.paddock.Paddock;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.miss.ValueAccess;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.simulation.cache.DrawnOptions;
import dev.paddock.simulation.cache.HedgeRules;
import dev.paddock.simulation.claims.Transaction.Behavior;
import dev.paddock.simulation.claims.Transaction.Change;
import dev.paddock.simulation.fleet.FleetWorld;
import dev.paddock.simulation.fleet.Pod;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.plan.RandomChoices;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.traffic.ExternalWriter.Pattern;
import dev.paddock.simulation.traffic.TrafficCall.Arrival;
import dev.paddock.simulation.traffic.TrafficCall.PlannedOutcome;
import dev.paddock.simulation.traffic.TrafficShape.CacheKind;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.Violation;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Simulates calls of one cached method, which arrive whether or not earlier ones have been
 * answered. Each seed runs twice with the same arrivals and faults: with Paddock, and as a control
 * without it.
 *
 * <p>The callers' results are always checked. Waiting times and load counts are checked until the
 * first Redis fault and again after recovery. {@link WaitingRules} and {@link BypassRules} do not
 * apply to {@code updates}, and {@code staleness} is checked only against its control.
 */
@SuppressWarnings("FutureReturnValueIgnored")
public // Pod.call checks that calls are answered.
final class TrafficWorld extends FleetWorld {
  static final Duration MAX_WAIT = Duration.ofSeconds(30);

  /** How long a sign of a write lasts. */
  static final Duration MARK_LIFETIME = Duration.ofSeconds(5);

  /** How long the last release or poll may take after every call has been answered. */
  private static final Duration SETTLING_TIME = Duration.ofMillis(500);

  private static final Set<String> REMOVAL_SCRIPTS =
      Set.of("APP_DEL", "ADOPTED_EVICT", "ADOPTED_MARK", "ADOPTED_REVOKE");

  final TrafficShape shape;
  final @Nullable TrafficLimit limit;
  final PermitShortages shortages = new PermitShortages();
  final TrafficSource source;
  final TrafficHistory history = new TrafficHistory();
  final ExternalWriter writer = new ExternalWriter(this);
  final Updates updates = new Updates(this);
  final WriteRounds rounds = new WriteRounds(this);
  final boolean isControl;

  /** Whether every warm-up call ran its method. A load limit without a queue may reject some. */
  boolean isWarm;

  /** The invariants whose {@link TypicalBounds} applied to this run. */
  final Set<Invariant> checkedBounds = EnumSet.noneOf(Invariant.class);

  /** The first typical bound that this run exceeded. */
  @Nullable Violation exceededBound;

  private final WorldType kind;
  private final Map<String, TrafficApp> apps = new HashMap<>();
  private final Map<String, HedgeRules> hedgeRules = new HashMap<>();
  private final Map<String, ReceiptRules> receipts = new HashMap<>();

  /** The calls of the plan, without those that prepare the run or check its recovery. */
  private List<TrafficCall> plannedCalls = List.of();

  /**
   * Creates a run. The load limit comes from a separate random generator, so that choosing a limit
   * does not change the seed's calls.
   */
  public static TrafficWorld of(
      WorldType kind,
      long seed,
      UnaryOperator<Plan> planFilter,
      boolean traced,
      boolean isControl) {
    SplittableRandom own = new SplittableRandom(~seed);
    TrafficLimit limit = kind == WorldType.PERMITS ? TrafficLimit.generate(own) : null;
    Incident incident = limit != null && own.nextBoolean() ? Incident.generate(own, limit) : null;
    if (limit != null && incident != null && !incident.hasSlowKeys()) {
      limit = limit.sharedBy(TrafficShape.pick(own, List.of(1, 1, 1, 3, 12)));
    }
    return of(kind, seed, incident, limit, planFilter, traced, isControl);
  }

  static TrafficWorld of(long seed, Incident incident, @Nullable TrafficLimit limit) {
    return of(WorldType.PERMITS, seed, incident, limit, whole -> whole, false, false);
  }

  private static TrafficWorld of(
      WorldType kind,
      long seed,
      @Nullable Incident incident,
      @Nullable TrafficLimit limit,
      UnaryOperator<Plan> planFilter,
      boolean traced,
      boolean isControl) {
    SplittableRandom random = new SplittableRandom(seed);
    RandomChoices choices = new RandomChoices(WorldType.TRAFFIC, seed, random.split());
    TrafficShape shape =
        incident == null ? new TrafficShape(kind, random.split()) : new TrafficShape(incident);
    SplittableRandom steps = random.split();
    Plan plan =
        planFilter.apply(
            shape.hasRounds
                ? WriteRounds.plan()
                : hasSaves(kind) ? SavePlans.generate(shape, steps) : shape.plan(steps));
    boolean adopted = shape.cacheKind != CacheKind.OWN;
    Setup setup = new Setup(seed, plan, random, choices, new DrawnOptions(choices, adopted));
    return new TrafficWorld(kind, setup, shape, limit, traced, isControl);
  }

  private static boolean hasSaves(WorldType kind) {
    return kind == WorldType.DELETES || kind == WorldType.UPDATES;
  }

  private TrafficWorld(
      WorldType kind,
      Setup setup,
      TrafficShape shape,
      @Nullable TrafficLimit limit,
      boolean traced,
      boolean isControl) {
    super(setup, shape.processes, traced);
    this.kind = kind;
    this.shape = shape;
    this.limit = limit;
    this.isControl = isControl;
    source = new TrafficSource(scheduler, shape);
  }

  public TrafficWorld runControl() {
    TrafficWorld control = of(kind, seed, shape.incident, null, whole -> plan, false, true);
    control.run();
    return control;
  }

  List<TrafficCall> plannedCalls() {
    return plannedCalls;
  }

  @Override
  protected void build(Pod pod, Paddock paddock) {
    if (shape.cacheKind == CacheKind.OWN) {
      Cache<String, String> own =
          withSpringDefaults(paddock.cache("c", Codecs.string()))
              .timeToLive(TrafficApp.TTL)
              .tagLag(Duration.ofSeconds(1))
              .build();
      List<Protector> caches = List.of(Protector.of(own));
      apps.put(pod.connectionName, new TrafficApp(this, pod, caches, isControl ? null : own));
      return;
    }
    List<Protector> caches = new ArrayList<>();
    for (int i = 0; i < cacheCount(); i++) {
      caches.add(buildCache(paddock, i == 0 ? "c" : "c" + i));
    }
    apps.put(pod.connectionName, new TrafficApp(this, pod, caches, null));
  }

  private int cacheCount() {
    return limit == null ? 1 : limit.caches();
  }

  private static <K, V> CacheBuilder<K, V> withSpringDefaults(CacheBuilder<K, V> builder) {
    return builder.adaptiveWaiting(true).coolDown(Duration.ZERO).maxWait(MAX_WAIT);
  }

  private Protector buildCache(Paddock paddock, String name) {
    var builder = withSpringDefaults(paddock.cache(name, RawValues.INSTANCE));
    if (limit != null) {
      limit.apply(builder);
    }
    return Protector.of(RawValues.build(builder, shape.confirmLoads));
  }

  TrafficApp app(int process) {
    return requireNonNull(apps.get(pods.get(process).connectionName));
  }

  @Override
  public String describeInputs() {
    return super.describeInputs()
        + describe()
        + shape.arrival(random, "sample", 0, shape.randomKey(random));
  }

  private String describe() {
    return limit == null ? shape.toString() : shape + "; " + limit;
  }

  @Override
  protected void start() {
    super.start();
    trace.add("world", this::describe);
    for (int i = 0; shape.hasWarmUp && i < shape.processes * cacheCount(); i++) {
      callOnce("warm-up" + i, i / cacheCount(), "c::warm" + i);
      awaitAnswers();
    }
    isWarm = shape.hasWarmUp && history.calls.stream().allMatch(TrafficCall::ranLoad);
    history.calls.clear();
    if (shape.deletesOwnKey) {
      writer.letMethodDelete(TrafficShape.key(0));
    }
  }

  /** Creates a call whose load takes the median time and returns a value. */
  Arrival plainCall(String name, int process, String key) {
    return new Arrival(
        name, process, key, 0, 0, PlannedOutcome.VALUE, shape.medianLoadMillis * 1_000_000L, 0);
  }

  private void callOnce(String name, int process, String key) {
    app(process).call(plainCall(name, process, key));
  }

  @Override
  protected void perform(Pod pod, Step step) {
    // Seed each step separately, so that the control and a shrunk plan get the same calls.
    SplittableRandom own = new SplittableRandom(seed * 1_000 + step.number());
    if (shape.incident != null) {
      shape.incident.perform(this, step, own);
      return;
    }
    if (shape.hasRounds) {
      rounds.begin(step.number(), own);
      return;
    }
    int key = shape.randomKey(own);
    switch (step.kind()) {
      case GET -> scheduleCallStream(step, own);
      case GET_MANY -> {
        long spread = own.nextBoolean() ? 1_000_000L : 2_000_000L * shape.medianLoadMillis;
        for (int i = 0; i < 2 + step.amount() / 30; i++) {
          read(own.nextLong(spread), arrival(step, i, own.nextInt(shape.processes), key, own), own);
        }
      }
      case CHANGE -> startTransactions(step, own);
      case LOOKUP -> {
        for (int each = 0; each < shape.keys; each++) {
          callOnce(
              "call" + step.number() + "." + each,
              own.nextInt(shape.processes),
              TrafficShape.key(each));
        }
      }
      case SAVE -> {
        if (shape.hasUpdates && (shape.ordinaryTraffic || own.nextInt(4) > 0)) {
          updates.begin(step, own);
        } else {
          Pattern pattern = TrafficShape.pick(own, List.of(Pattern.values()));
          writer.startSaves(TrafficShape.key((int) step.amount()), pattern, own);
        }
      }
      case PUT -> write(TrafficShape.key(key), "put" + step.number());
      case CLEAR -> clear();
      default -> write(TrafficShape.key(key), null);
    }
  }

  private Arrival arrival(Step step, int index, int process, int key, SplittableRandom own) {
    return shape.arrival(own, "call" + step.number() + "." + index, process, key);
  }

  private void scheduleCallStream(Step step, SplittableRandom own) {
    double perSecond = 2 + (double) step.amount() / 30;
    int index = 0;
    for (long at = 0; at < step.spanMicros() * 1_000; index++) {
      read(at, arrival(step, index, own.nextInt(shape.processes), shape.randomKey(own), own), own);
      at += (long) (1e9 * own.nextExponential() / perSecond);
    }
  }

  void read(long delayNanos, Arrival arrival, SplittableRandom own) {
    if ((shape.hasUpdates || shape.hasRounds) && own.nextInt(3) < shape.transactionalThirds) {
      scheduleTransaction(delayNanos, updates.readerBehavior(own), List.of(arrival));
    } else {
      scheduleCall(delayNanos, arrival);
    }
  }

  void scheduleTransaction(long delayNanos, Behavior behavior, List<Arrival> reads) {
    int process = reads.get(0).process();
    String key = reads.get(0).key();
    scheduleCalls(delayNanos, process, () -> app(process).runTransaction(behavior, key, reads));
  }

  void scheduleCall(long delayNanos, Arrival arrival) {
    scheduleCalls(delayNanos, arrival.process(), () -> app(arrival.process()).call(arrival));
  }

  private void scheduleCalls(long delayNanos, int process, Runnable calls) {
    Pod pod = pods.get(process);
    pod.unansweredCalls++;
    scheduler.after(
        delayNanos,
        () -> {
          calls.run();
          pod.unansweredCalls--;
        });
  }

  /** Clears the cache, and starts transactions that each read all keys in a random order. */
  private void startTransactions(Step step, SplittableRandom own) {
    clear();
    for (int i = 0; i < 2 + step.amount() % 4; i++) {
      int process = own.nextInt(shape.processes);
      List<Arrival> arrivals = new ArrayList<>();
      for (int key = 0; key < shape.keys; key++) {
        arrivals.add(arrival(step, i * shape.keys + key, process, key, own));
      }
      Collections.shuffle(arrivals, new Random(own.nextLong()));
      long rest = own.nextLong(own.nextBoolean() ? 50_000_000L : 5_000_000_000L);
      boolean commits = own.nextInt(5) > 0;
      Behavior behavior =
          new Behavior(Change.NONE, shape.hasUpdates, shape.defersPuts, 0, rest, commits);
      scheduleTransaction(own.nextLong(100_000_000L), behavior, arrivals);
    }
  }

  private void clear() {
    for (int key = 0; key < shape.keys; key++) {
      write(TrafficShape.key(key), null);
    }
  }

  /** Puts a value for all tenants directly on the server. A null value evicts the key. */
  void write(String key, @Nullable String value) {
    ValueAccess placement = shape.hasTenants ? ValueAccess.SIGNALLED : ValueAccess.DIRECT;
    trace.add("writer", () -> value == null ? "EVICTS " + key : "PUTS " + value + " in " + key);
    if (value == null || placement == ValueAccess.SIGNALLED) {
      byte[] lease = AdoptedForm.leaseKey(placement.engineKey(bytes(key)));
      command("DEL", lease);
      if (value == null && shape.confirmLoads != ConfirmLoads.NEVER) {
        command("SET", lease, "E", "PX", MARK_LIFETIME.toMillis());
      }
    }
    for (int tenant = 0; tenant < 2; tenant++) {
      if (value == null) {
        command("DEL", redisKey(key, tenant));
      } else {
        command("SET", redisKey(key, tenant), value, "PX", TrafficApp.TTL.toMillis());
      }
    }
    if (value == null && !server().isReadOnly()) {
      receipts(key).onEvicted();
    }
    history.recordWrite(key, new TrafficHistory.Write(scheduler.now(), value != null));
  }

  /** Returns whether a call had a wait that neither a Redis fault nor the load limit explains. */
  boolean waitsOnlyForLoads(TrafficCall call) {
    return call.waitEnd() - call.missedAt > TrafficHistory.TOLERANCE_NANOS
        && history.isFaultFree(call.waitEnd())
        && !shortages.mayHaveDelayed(call);
  }

  ReceiptRules receipts(String key) {
    return receipts.computeIfAbsent(key, any -> new ReceiptRules(this, key));
  }

  String redisKey(String key, int tenant) {
    return shape.hasTenants ? "tenant" + tenant + ":" + key : key;
  }

  @Nullable String valueAt(String key) {
    KeyState state = server().state(StoreKey.of(key));
    return state == null ? null : state.string();
  }

  /** Runs a command immediately. A server that is full or read-only may refuse it. */
  void command(Object... words) {
    try {
      server().command(words);
    } catch (RedisReplyException e) {
      trace.add("server0", () -> "refuses " + words[0]);
    }
  }

  @Override
  protected boolean mayInjectFault(Step step) {
    if (TrafficShape.REDIS_FAULTS.contains(step.kind())) {
      history.recordRedisFault(step, scheduler.now());
    }
    return true;
  }

  @Override
  protected void injectFault(Step step) {
    long nanos = step.spanMicros() * 1_000;
    switch (step.kind()) {
      case DATABASE_STALL -> source.stall(nanos);
      case DATABASE_DOWN -> source.downUntil = scheduler.now() + nanos;
      default -> network.stallRequests(nanos);
    }
  }

  @Override
  protected void beforeCommand(RedisRequest request) {
    if (shape.hasRounds) {
      return;
    }
    if (RedisText.name(request).equals("GET_OR_ACQUIRE")) {
      receipts(RedisText.text(request.keys().get(0))).beforeLeaseRequest();
    } else if (REMOVAL_SCRIPTS.contains(RedisText.name(request)) && !server().isReadOnly()) {
      beforeRemoval(request);
    }
  }

  @Override
  protected void afterCommand(RedisRequest request, @Nullable Object reply) {
    TrafficApp app = apps.get(request.client());
    if (RedisText.name(request).equals("PERMITS")) {
      shortages.afterPermitRequest(request, reply, scheduler.now());
    } else if (app != null && !request.keys().isEmpty() && !shape.hasRounds) {
      String key = RedisText.text(request.keys().get(0));
      hedgeRules.computeIfAbsent(key, any -> new HedgeRules(this)).after(request, reply);
      if (!shape.hasTenants) {
        receipts(key).afterRequest(request, reply);
      }
      if (RedisText.name(request).equals("GET_OR_ACQUIRE")) {
        app.lastLeaseRequests.put(key, scheduler.now());
        if (RedisText.words(reply).contains("GRANTED")) {
          history.recordLeaseGrant(key, scheduler.now());
        }
      } else if (RedisText.name(request).equals("RELEASE")) {
        long askedAt = app.lastLeaseRequests.getOrDefault(key, -1L);
        history.recordRelease(processOf(request.client()), key, askedAt, scheduler.now());
      } else if (RedisText.name(request).equals("ADOPTED_FILL")
          && RedisText.words(reply).get(0).equals("DISCARDED")) {
        history.recordDiscard(key.replace(KeyRange.SIGNAL_PREFIX, ""), scheduler.now());
      }
    }
  }

  /** Records that an application deletes a value, its lease record, or both. */
  private void beforeRemoval(RedisRequest request) {
    // A script names the value first, and a DEL last.
    int index = RedisText.name(request).equals("APP_DEL") ? request.keys().size() - 1 : 0;
    String name = RedisText.text(request.keys().get(index));
    boolean isLease = name.startsWith("pdk:");
    String key = isLease ? name.substring(name.indexOf("}:") + 2) : name;
    if (isLease) {
      history.recordRevocation(key, scheduler.now());
    } else if (request.keys().size() > 1) {
      history.recordWrite(key, new TrafficHistory.Write(scheduler.now(), false));
    } else {
      writer.beforeDelete(key);
      return;
    }
    receipts(key).onEvicted();
  }

  @Override
  protected void onDataLost(int server, boolean rolledBack) {}

  private void checkNoFlightIsLeft() {
    for (Pod pod : pods) {
      if (history.isFaultFree(scheduler.now()) && pod.paddock().state().flights() > 0) {
        reportViolation(Invariant.I12, pod.name + " has a flight that no call needs");
      }
    }
  }

  /** Waits for recovery, sends a last herd to the hot key, and checks the whole history. */
  @Override
  protected void checkRecovery(long healedNanos) {
    pause(SETTLING_TIME);
    checkNoFlightIsLeft();
    pause(Duration.ofMinutes(3).minus(SETTLING_TIME));
    plannedCalls = List.copyOf(history.calls);
    if (isControl || shape.hasRounds) {
      return;
    }
    history.recoveredAt = scheduler.now();
    write(TrafficShape.key(0), null);
    for (int i = 0; i < 2 * shape.processes; i++) {
      callOnce("last" + i, i % shape.processes, TrafficShape.key(0));
    }
    awaitAnswers();
    if (hasSaves(kind) && !shape.ordinaryTraffic) {
      new HerdChecks(this).run();
    }
    if (shape.hasUpdates && !shape.ordinaryTraffic) {
      new SteadyTransactions(this).run();
    }
    pause(Duration.ofSeconds(1));
    for (String key : history.keys()) {
      TrafficHistory.KeyHistory ofKey = history.forKey(key);
      if (shape.hasUpdates) {
        new UpdateRules(this, key).check();
        new SharingRules(this, ofKey).checkAnswers();
      } else {
        new SharingRules(this, ofKey).check();
        new WaitingRules(this, ofKey).check();
        new BypassRules(this, ofKey).check();
      }
    }
    WaitingRules.checkCommitWaits(this);
    if (limit != null) {
      new LimitRules(this, limit).check();
    }
    pause(TrafficApp.TTL);
    if (!server().snapshot().isEmpty()) {
      reportViolation(Invariant.I36, "keys outlive all values: " + server().snapshot().keySet());
    }
  }
}
