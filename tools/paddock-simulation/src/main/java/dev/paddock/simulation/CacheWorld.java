/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import static dev.paddock.simulation.CacheSettings.FALLBACK;
import static dev.paddock.simulation.CacheSettings.TAG;
import static java.util.Objects.requireNonNull;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.Cache;
import dev.paddock.CacheConfiguration;
import dev.paddock.CacheEvent;
import dev.paddock.CallOptions;
import dev.paddock.Lookup;
import dev.paddock.Paddock;
import dev.paddock.redis.AdoptedForm;
import dev.paddock.redis.RedisFillStore;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Processes that share a cache on one Redis. */
@SuppressWarnings("FutureReturnValueIgnored") // What a call brings is seen by its callback.
final class CacheWorld extends World {
  private static final int PROCESSES = 3;
  private static final String KEY = "k";

  /** What bulk reads ask for besides: loaded and waited for, but not checked by themselves. */
  private static final List<String> OTHERS = List.of("l", "m", "n");

  private static final Duration OPENING = Duration.ofSeconds(2);
  private static final int MANY = 3;

  private final Truth truth = new Truth();
  private final Member[] processes = new Member[PROCESSES];
  private final Environment wires = networkEnvironment();
  private final List<Call> calls = new ArrayList<>();
  private final double failing;
  private final double endless;

  final Draws draws;
  private final CacheSettings settings;
  private final Values values;
  private final StoreKey valueKey;

  /** Null until the first process has built its cache. */
  private @Nullable CacheConfiguration<String, String> config;

  private @Nullable FillRules rules;

  private boolean calm;
  private int loading;

  private CacheWorld(
      long seed,
      Plan plan,
      SplittableRandom random,
      boolean traced,
      Draws draws,
      CacheSettings settings) {
    super(seed, plan, PROCESSES, 1, random, traced);
    failing = plan.rate(Kind.FAILING_LOAD) * 2;
    endless = plan.rate(Kind.LONG_LOAD) * 2;
    this.draws = draws;
    this.settings = settings;
    values = new Values(this, draws, settings);
    valueKey = settings.redisKey(KEY);
    servers.get(0).setObserver(new Rules());
  }

  static World of(Worlds kind, long seed, UnaryOperator<Plan> cut, boolean traced) {
    SplittableRandom random = new SplittableRandom(seed);
    Draws draws = new Draws(kind, random.split());
    CacheSettings settings = new CacheSettings(draws, kind == Worlds.ADOPTED);
    Plan plan = CachePlans.draw(kind, settings.tagged, PROCESSES, random.split());
    return new CacheWorld(seed, cut.apply(plan), random, traced, draws, settings);
  }

  CacheConfiguration<String, String> config() {
    return requireNonNull(config);
  }

  private InMemoryRedis server() {
    return servers.get(0);
  }

  /** One process, from its start to its death. */
  private final class Member {
    final int slot;
    final String name;
    final Machine machine = newMachine();
    private @Nullable RedisTransport raw;
    private @Nullable Paddock paddock;
    @Nullable Cache<String, String> cache;
    int leasedLoads;
    int running;
    long lastLoadNanos = -1;

    /**
     * When the store last failed a call: such a call shares what a load without the store brings.
     */
    long unprovenNanos = -1;

    /** What no read of this process that begins now may fall below, and as of which age. */
    private long floor;

    private long floorAge;

    /** The moment at which it last queued an invalidation. */
    private long queuedMoment;

    /** When a PUT last failed, which {@code returnWhenQueued} hides from the caller. */
    long putFailedNanos = -1;

    /** The server's time when the replay queue last had no room for the key; 0 if never. */
    private long droppedMillis;

    /** Whether a read has since queued the key again, as it does for an adopted value. */
    private boolean requeued;

    /** When that invalidation was replayed. */
    private long replayedNanos;

    /** Whether a call may take a value for older than an invalidation that was dropped here. */
    boolean distrusts(long loadStartMillis, long callNanos) {
      if (droppedMillis == 0) {
        return false;
      }
      if (settings.adopted) {
        // Such a value has no load time.
        return callNanos <= replayedNanos;
      }
      // Each clock may be 1% off, and the process knows the server's only within a round trip.
      long driftMillis = (server().clockMillis() - droppedMillis) / 50;
      Duration margin = config().tagSkew().plus(config().holdOff()).plus(settings.commandTimeout);
      return loadStartMillis <= droppedMillis + driftMillis + margin.toMillis();
    }

    long ownFloor() {
      return floorAge == truth.age() ? floor : 0;
    }

    /** An invalidation or a put of this process has returned. */
    void returned(Truth.Begun begun, boolean byTag) {
      long certain = truth.certain(begun);
      if (begun.age() == truth.age()) {
        floor = floorAge == truth.age() ? Math.max(floor, certain) : certain;
        floorAge = truth.age();
      }
      if (config().returnWhenQueued() && queuedMoment > begun.moment()) {
        return;
      }
      Duration late = CacheSettings.lag(config(), byTag);
      if (late.isZero()) {
        truth.raise(begun, certain);
      } else {
        clockwork.after(late.toNanos(), () -> truth.raise(begun, certain));
      }
    }

    Member(int slot) {
      this.slot = slot;
      this.name = "process" + slot;
    }

    Cache<String, String> opened() {
      return requireNonNull(cache);
    }

    void open() {
      RedisTransport connection = server().connect(connectionName(slot), wires);
      raw = connection;
      RedisFillStore.openAsync(
              new Wire(machine, connection),
              machine,
              new StoreOptions(OPENING, settings.commandTimeout))
          .whenComplete(
              (store, error) -> {
                if (machine.isDead()) {
                  return;
                }
                if (store == null) {
                  connection.close();
                  clockwork.after(Duration.ofMillis(200).toNanos(), this::open);
                  return;
                }
                build((environment, options) -> store);
              });
    }

    private void build(StoreFactory store) {
      paddock =
          settings.build(
              Paddock.newBuilder()
                  .store(settings.adopted ? AdoptedForm.over(store) : store)
                  .environment(machine)
                  .closeOnShutdown(false)
                  .listener(this::onEvent));
      int schema = settings.twoSchemas && slot == PROCESSES - 1 ? 1 : 0;
      cache =
          settings.build(
              paddock.cache("c", values.codec(schema)),
              (key, context) -> loader(opened().options()).loadAsync(key, context),
              (keys, context) -> bulkLoader(opened().options()).loadAsync(keys, context));
      config = cache.configuration();
    }

    private void onEvent(CacheEvent event) {
      trace.add(name, machine, event::toString);
      if (event instanceof CacheEvent.LoadStarted started
          && started.leased()
          && started.key().endsWith(KEY)) {
        leasedLoads++;
      } else if (event instanceof CacheEvent.StoreFailed put && put.operation().equals("PUT")) {
        putFailedNanos = clockwork.now();
      } else if (event instanceof CacheEvent.InvalidationQueued queued) {
        queuedMoment = truth.begin().moment();
        requeued &= !queued.key().endsWith(KEY);
      } else if (event instanceof CacheEvent.InvalidationOverflow overflow
          && overflow.key().endsWith(KEY)) {
        droppedMillis = server().clockMillis();
        requeued = false;
        replayedNanos = Long.MAX_VALUE;
      } else if (event instanceof CacheEvent.Outdated outdated && outdated.key().endsWith(KEY)) {
        requeued = true;
      } else if (event instanceof CacheEvent.InvalidationReplayed replayed
          && replayed.key().endsWith(KEY)
          && requeued) {
        replayedNanos = Math.min(replayedNanos, clockwork.now());
      } else if (event instanceof CacheEvent.OutageServed) {
        unprovenNanos = clockwork.now();
      } else if (event instanceof CacheEvent.StoreFailed failed
          && (failed.operation().equals("GET")
              || failed.operation().equals("MGET")
              || failed.operation().equals("RAISE")
              || failed.operation().equals("GET_OR_ACQUIRE"))) {
        unprovenNanos = clockwork.now();
      }
    }

    /** Reads the source at some moment of the load, as a query does. */
    AsyncLoader<String, String> loader(CallOptions<String, String> options) {
      return (key, context) -> {
        if (draws.rarely("LoadContext.releasePermit")) {
          context.releasePermit();
        }
        if (draws.rarely("LoadContext.coolDown")) {
          context.coolDown(draws.zeroOrMillis(50, 1_000));
        }
        long latest = server().clockMillis() + config().tagSkew().toMillis();
        return this.<@Nullable String>load(
            version ->
                values.startedBy(latest, values.loaded(version, config(), options, context, calm)));
      };
    }

    /** As {@link #loader}, for all keys by one query. */
    AsyncBulkLoader<String, String> bulkLoader(CallOptions<String, String> options) {
      return (keys, context) ->
          load(
              version -> {
                Map<String, String> found = new HashMap<>();
                for (String key : keys) {
                  String value = values.loaded(version, config(), options, context.of(key), calm);
                  if (!calm && draws.rarely("BulkContext.failed")) {
                    context.failed(key, new IllegalStateException("no source"));
                  } else if (draws.on("BulkContext.loaded")) {
                    context.loaded(key, value);
                  } else if (value != null) {
                    found.put(key, value);
                  }
                }
                return found;
              });
    }

    private <T extends @Nullable Object> CompletableFuture<T> load(LongFunction<T> answer) {
      CompletableFuture<T> result = new CompletableFuture<>();
      boolean fails = !calm && failing > 0 && random.nextDouble() < failing;
      boolean isEndless = !calm && endless > 0 && random.nextDouble() < endless;
      if (fails) {
        injected.merge(Kind.FAILING_LOAD, 1L, Long::sum);
      }
      long takes = Duration.ofMillis(random.nextInt(1, 150)).toNanos();
      if (isEndless) {
        injected.merge(Kind.LONG_LOAD, 1L, Long::sum);
        takes *= 40;
      }
      long readAt = (long) (takes * random.nextDouble());
      running++;
      loading++;
      lastLoadNanos = clockwork.now();
      long[] version = {0};
      trace.add(name, machine, () -> "load begins");
      clockwork.after(
          readAt,
          () -> {
            version[0] = truth.version();
            trace.add(name, machine, () -> "load reads version " + version[0]);
          });
      clockwork.after(
          takes,
          () ->
              machine.receive(
                  () -> {
                    running--;
                    loading--;
                    trace.add(name, machine, () -> "load ends" + (fails ? ", failed" : ""));
                    if (fails) {
                      result.completeExceptionally(new IllegalStateException("no source"));
                    } else {
                      result.complete(answer.apply(version[0]));
                    }
                  }));
      return result;
    }
  }

  /** One call of a user. */
  private final class Call {
    final Member process;
    final String what;
    final long beganNanos = clockwork.now();
    final long beganClock;
    final long beganFrozen;
    final long ownFloor;
    final long fleetFloor = truth.floor();
    final boolean enabled;
    final long age = truth.age();

    int answers;

    Call(Member process, String what) {
      this.process = process;
      this.what = what;
      this.ownFloor = process.ownFloor();
      this.enabled = process.opened().isEnabled();
      this.beganClock = process.machine.nanoTime();
      this.beganFrozen = process.machine.frozenNanos();
      calls.add(this);
      trace.add(process.name, process.machine, () -> what);
    }

    void onAnswer(@Nullable Object value, @Nullable Throwable error) {
      trace.add(
          process.name,
          process.machine,
          () -> what + " is answered: " + (error == null ? value : error));
      if (++answers > 1) {
        violate(
            Invariant.I13, what + " of " + process.name + " was answered " + answers + " times");
      }
    }

    long tookNanos() {
      return process.machine.nanoTime()
          - beganClock
          - (process.machine.frozenNanos() - beganFrozen);
    }

    /**
     * The oldest version that it may return. A process's own invalidations count in an outage too.
     */
    private long floor() {
      if (age != truth.age()) {
        return 0;
      }
      return process.unprovenNanos < beganNanos ? Math.max(ownFloor, fleetFloor) : ownFloor;
    }

    void checkValue(@Nullable String value) {
      long floor = floor();
      if (value == null) {
        boolean possible = false;
        for (long version = Math.max(1, floor); version <= truth.version(); version++) {
          possible |= values.isAbsent(version);
        }
        if (!possible) {
          violate(Invariant.I9, what + " found no value, but there was one since version " + floor);
        }
        return;
      }
      if (value.equals(FALLBACK)) {
        return;
      }
      long version = Values.versionOf(value);
      if (version < floor) {
        violate(
            Invariant.I9,
            what
                + " of "
                + process.name
                + " returned version "
                + version
                + "; an invalidation of version "
                + floor
                + " had returned before it began");
      }
      if (version < 1 || version > truth.version()) {
        violate(Invariant.I9, what + " returned version " + version + ", which was never written");
      }
    }

    /** Each chunk waits for its own load, and for one before it that may hang. */
    void checkBulkWait(int keys, CallOptions<String, String> options) {
      int chunks = (keys + config().maxBulkSize() - 1) / config().maxBulkSize();
      checkWait(
          options,
          options
              .maxWait()
              .plus(settings.commandTimeout.multipliedBy(8))
              .plus(config().maxLoadTime().multipliedBy(3))
              .multipliedBy(chunks));
    }

    void checkWait(CallOptions<String, String> options) {
      boolean loaded = process.running > 0 || process.lastLoadNanos >= beganNanos;
      checkWait(
          options,
          options
              .maxWait()
              .plus(settings.commandTimeout.multipliedBy(4))
              .plus(loaded ? config().maxLoadTime() : Duration.ZERO));
    }

    private void checkWait(CallOptions<String, String> options, Duration cap) {
      // A call that goes straight to its loader takes as long as that does.
      if (enabled && !options.isBypassed() && tookNanos() > cap.toNanos()) {
        violate(
            Invariant.I11,
            what
                + " of "
                + process.name
                + " took "
                + tookNanos() / 1_000_000
                + " ms, more than "
                + cap.toMillis());
      }
    }

    /** Checks the answer of a read. */
    CompletableFuture<@Nullable String> read(CompletableFuture<@Nullable String> future) {
      return future.whenComplete(
          (value, error) -> {
            onAnswer(value, error);
            if (error == null) {
              checkValue(value);
            }
          });
    }
  }

  /** The rules of the server. */
  private final class Rules extends Watcher {
    Rules() {
      super(0);
    }

    @Override
    public void before(RedisRequest request) {
      if (rules == null && request.keys().size() == 2 && concerns(request)) {
        rules =
            new FillRules(
                CacheWorld.this,
                servers.get(0),
                valueKey,
                StoreKey.of(request.keys().get(1)),
                settings.adopted);
      }
      if (rules != null) {
        rules.before(request);
      }
    }

    @Override
    void check(RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
      values.check(request);
      if (rules != null && concerns(request)) {
        rules.after(request, reply, error);
      }
    }

    /** Other keys have no rules of their own; MGET changes nothing. */
    private boolean concerns(RedisRequest request) {
      return request.keys().isEmpty()
          || (!request.name().equals("MGET")
              && StoreKey.of(request.keys().get(0)).equals(valueKey));
    }
  }

  @Override
  boolean isRepeatable(RedisRequest request) {
    String name = Texts.name(request);
    return !name.equals("PUT") && !name.startsWith("EVAL");
  }

  @Override
  Machine machine(int process) {
    return processes[process].machine;
  }

  @Override
  String inputs() {
    return super.inputs() + draws.inputs();
  }

  @Override
  void start() {
    for (int i = 0; i < PROCESSES; i++) {
      processes[i] = new Member(i);
      processes[i].open();
    }
    clockwork.runUntil(() -> allOpen() || isOver(), OPENING.toNanos() * 4);
  }

  private boolean allOpen() {
    for (Member process : processes) {
      if (process.cache == null) {
        return false;
      }
    }
    return true;
  }

  @Override
  void forgot(int server, boolean rolledBack) {

    if (rolledBack) {
      truth.setBack();
    }
    if (rules != null) {
      if (rolledBack) {
        rules.rolledBack();
      } else {
        rules.forgot();
      }
    }
  }

  @Override
  void clockSteps(int server) {
    if (rules != null) {
      rules.clockSteps();
    }
  }

  @Override
  void suffer(Step step) {
    // Eviction: of the tag markers, the lease or the value. A replica evicts nothing by itself.
    if (step.kind() == Kind.EVICTION && rules != null && !server().isReadOnly()) {
      if (settings.tagged && step.amount() % 3 > 0) {
        server().snapshot().keySet().stream()
            .filter(
                key -> key.toString().startsWith(step.amount() % 3 == 1 ? "pdk:tag:" : "pdk:all:"))
            .forEach(key -> server().command("DEL", key.bytes()));
      } else if (step.amount() % 2 == 0) {
        server().command("DEL", rules.record().bytes());
        rules.forgot();
      } else {
        server().command("DEL", valueKey.bytes());
      }
    }
  }

  @Override
  void kill(int slot) {
    Member process = processes[slot];
    if (process.machine.isDead()) {
      return;
    }
    process.machine.kill();
    loading -= process.running;
    if (process.raw != null) {
      process.raw.close();
    }
    processes[slot] = new Member(slot);
    clockwork.after(Duration.ofMillis(50).toNanos(), processes[slot]::open);
  }

  @Override
  void operate(Step step) {
    Member process = processes[step.who()];
    Cache<String, String> cache = process.cache;
    if (cache == null || process.machine.isFrozen()) {
      if (step.kind() == Kind.CHANGE) {
        truth.change();
      }
      return;
    }
    CallOptions<String, String> options = settings.drawCall(cache.options());
    switch (step.kind()) {
      case GET -> get(process, options);
      case GET_FRESH -> get(process, options.alwaysFresh());
      case GET_MANY -> {
        for (int i = 0; i < MANY; i++) {
          get(process, settings.drawCall(cache.options()));
        }
      }
      case GET_AGAIN ->
          get(process, options).whenComplete((value, error) -> get(process, options.alwaysFresh()));
      case GET_ALL -> getAll(process, (int) step.amount(), options);
      case GET_OWN -> getWithOwnLoader(process, step.amount());
      case GET_IF_PRESENT -> {
        draws.use("Cache.getIfPresentAsync");
        Call call = new Call(process, "get if present");
        cache
            .getIfPresentAsync(KEY)
            .whenComplete(
                (value, error) -> {
                  call.onAnswer(value, error);
                  if (value != null) {
                    call.checkValue(value);
                  }
                });
      }
      case DISABLE -> {
        if (draws.on("Cache.setEnabled")) {
          cache.setEnabled(false);
          clockwork.after(step.amount() * 400_000, () -> cache.setEnabled(true));
        }
      }
      case CLOSE -> {
        Call call = new Call(process, "close");
        requireNonNull(process.paddock).closeAsync().whenComplete(call::onAnswer);
        processes[process.slot] = new Member(process.slot);
        processes[process.slot].open();
      }
      case FOREIGN_PUT -> {
        change();
        plainCommand("SET", valueKey.bytes(), values.foreign(truth.version()));
      }
      case FOREIGN_EVICT -> plainCommand("DEL", valueKey.bytes());
      case LOOKUP -> lookup(process, cache);
      case CHANGE -> change();
      case INVALIDATE, INVALIDATE_ALL, INVALIDATE_TAG, CLEAR -> invalidate(process, step);
      case EXPIRE -> {
        draws.use("Cache.expireAsync");
        change();
        Call call = new Call(process, "expire");
        cache.expireAsync(KEY).whenComplete((nothing, error) -> call.onAnswer(null, error));
      }
      case PUT -> put(process, options);
      case REFRESH -> {
        draws.use("Cache.refresh");
        new Call(process, "refresh").read(cache.refresh(KEY, process.loader(options), options));
      }
      default -> throw new IllegalArgumentException("no operation of caches: " + step);
    }
  }

  private void invalidate(Member process, Step step) {
    if (step.amount() % 4 > 0) {
      change();
    }
    Kind kind = step.kind();
    Truth.Begun begun = truth.begin();
    boolean many = kind == Kind.CLEAR || kind == Kind.INVALIDATE_TAG;
    if (many && settings.adopted) {
      clearAdopted(begun, step.amount() * 100_000);
      return;
    }
    boolean byTag = many && settings.tagged;
    Cache<String, String> cache = process.opened();
    Call call = new Call(process, many && !byTag ? "invalidate" : kind.shown());
    CompletableFuture<@Nullable Void> done;
    if (byTag && kind == Kind.CLEAR) {
      draws.use("Cache.clearAsync");
      done = cache.clearAsync();
    } else if (byTag) {
      draws.use("Cache.invalidateTagAsync");
      done = cache.invalidateTagAsync(TAG);
    } else if (kind == Kind.INVALIDATE_ALL) {
      draws.use("Cache.invalidateAllAsync");
      done = cache.invalidateAllAsync(List.of(OTHERS.get(0), KEY));
    } else {
      draws.use("Cache.invalidateAsync");
      done = cache.invalidateAsync(KEY);
    }
    done.whenComplete(
        (nothing, error) -> {
          call.onAnswer(null, error);
          if (error == null) {
            process.returned(begun, byTag);
          }
        });
  }

  /** As an application clears or evicts: the lease records first, and the values a while later. */
  private void clearAdopted(Truth.Begun begun, long pauseNanos) {
    if (!plainCommand("DEL", AdoptedForm.leaseKey(valueKey.bytes()))) {
      return;
    }
    if (rules != null) {
      rules.forgot();
    }
    clockwork.after(
        pauseNanos,
        () -> {
          if (plainCommand("DEL", valueKey.bytes())) {
            truth.returned(begun);
          }
        });
  }

  /** A command on the application's own connection; false if the server refuses it. */
  private boolean plainCommand(Object... words) {
    try {
      server().command(words);
    } catch (RedisReplyException e) {
      return false;
    }
    trace.add("app", () -> words[0] + " " + Texts.text((byte[]) words[1]));
    return true;
  }

  private void getWithOwnLoader(Member process, long amount) {
    Cache<String, String> cache = process.opened();
    if (config().loader() == null && config().bulkLoader() == null) {
      get(process, cache.options());
    } else if (amount % 3 == 0) {
      new Call(process, "own refresh").read(cache.refresh(KEY));
    } else if (amount % 3 == 1 && config().bulkLoader() != null) {
      draws.use("Cache.getAllAsync");
      new Call(process, "own bulk get")
          .read(
              cache
                  .getAllAsync(List.of(OTHERS.get(0), KEY))
                  .<@Nullable String>thenApply(all -> all.get(KEY)));
    } else {
      Call call = new Call(process, "own get");
      call.read(cache.getAsync(KEY))
          .whenComplete((value, error) -> call.checkBulkWait(1, cache.options()));
    }
  }

  private void change() {
    long version = truth.change();
    trace.add("source", () -> "is at version " + version);
  }

  private CompletableFuture<@Nullable String> get(
      Member process, CallOptions<String, String> options) {
    Cache<String, String> cache = process.opened();
    Call call = new Call(process, "get");
    draws.use("Cache.getAsync");
    return call.read(cache.getAsync(KEY, process.loader(options), options))
        .whenComplete((value, error) -> call.checkWait(options));
  }

  /** Some of the keys in some order, and the one that is checked among them. */
  private void getAll(Member process, int amount, CallOptions<String, String> drawn) {
    Cache<String, String> cache = process.opened();
    List<String> keys = new ArrayList<>(OTHERS.subList(0, 1 + amount % OTHERS.size()));
    keys.add(amount / 3 % (keys.size() + 1), KEY);
    if (amount % 2 == 0) {
      Collections.reverse(keys);
    }
    CallOptions<String, String> options = amount % 7 == 0 ? drawn.alwaysFresh() : drawn;
    draws.use("Cache.tryGetAllAsync");
    Call call = new Call(process, "get of " + keys);
    cache
        .tryGetAllAsync(keys, process.bulkLoader(options), options)
        .whenComplete(
            (result, error) -> {
              call.onAnswer(result, error);
              call.checkBulkWait(keys.size(), options);
              if (result != null && !result.failures().containsKey(KEY)) {
                call.checkValue(result.values().get(KEY));
              }
            });
  }

  private void lookup(Member process, Cache<String, String> cache) {
    Call call = new Call(process, "lookup");
    draws.use("Cache.lookupAsync");
    boolean stepped = plan.has(Kind.SERVER_STEP);
    long loadStartMillis = loadStartMillis();
    cache
        .lookupAsync(KEY)
        .whenComplete(
            (found, error) -> {
              call.onAnswer(found, error);
              if (error != null) {
                return;
              }
              FillRules book = rules;
              if (found.isMissing()) {
                // What was fresh when it was read may not be after a freeze.
                boolean frozen = process.machine.frozenNanos() > call.beganFrozen;
                if (!stepped
                    && !settings.tagged
                    && !settings.twoSchemas
                    && call.enabled
                    && !frozen
                    && !process.distrusts(loadStartMillis, call.beganNanos)
                    && book != null
                    && book.freshSinceNanos() <= call.beganNanos
                    && book.isFreshFor(1_000)) {
                  violate(
                      Invariant.I14,
                      "lookup of " + process.name + " found nothing while a fresh value was there");
                }
              } else {
                call.checkValue(found.state() == Lookup.State.ABSENT ? null : found.value());
              }
            });
  }

  /** When the load of the stored value began, by its header; 0 if it has none. */
  private long loadStartMillis() {
    KeyState state = server().state(valueKey);
    String text = state == null ? null : state.string();
    return text == null || FillRules.Header.of(state) == null
        ? 0
        : Long.parseLong(text.substring(32, 48));
  }

  private void put(Member process, CallOptions<String, String> drawn) {
    draws.use("Cache.putAsync");
    // A TTL would make a null value a negative entry, which the adopted form does not have.
    CallOptions<String, String> options = settings.adopted ? process.opened().options() : drawn;
    change();
    Truth.Begun begun = truth.beginPut();
    String value = values.put(begun.version(), config(), options);
    Call call = new Call(process, "put of version " + begun.version());
    process
        .opened()
        .putAsync(KEY, value, settings.tagged ? options.tags(TAG) : options)
        .whenComplete(
            (nothing, error) -> {
              call.onAnswer(null, error);
              if (error == null
                  && !(config().returnWhenQueued() && process.putFailedNanos >= call.beganNanos)) {
                process.returned(begun, false);
              } else {
                // Whether it has happened, and when it will, is open; not for long, it is dated.
                clockwork.after(Duration.ofSeconds(4).toNanos(), () -> truth.forgetPut(begun));
              }
            });
  }

  @Override
  void settle() {
    calm = true;
    Duration longest = Duration.ofMinutes(1);
    if (!within(longest, () -> loading == 0 && allOpen() && allAnswered())) {
      for (Call call : calls) {
        if (call.answers == 0 && !call.process.machine.isDead()) {
          violate(Invariant.I13, call.what + " of " + call.process.name + " was never answered");
        }
      }
      if (!isOver()) {
        violate(Invariant.I6, "after all was well: loads " + loading + ", open " + allOpen());
      }
      return;
    }
    for (Member process : processes) {
      process.opened().setEnabled(true);
    }
    checkServed();
    if (!isOver()) {
      checkWithoutHints();
    }
    if (!isOver()) {
      checkReloads();
    }
    if (!isOver() && FailSafeRule.appliesTo(processes[0].opened())) {
      FailSafeRule.check(this, values, truth.version(), processes[0].opened(), KEY, tagging());
    }
    if (!isOver()) {
      checkAtRest();
    }
    if (!isOver()) {
      checkLoads();
    }
  }

  private Duration longestLease() {
    return config().leaseMeasured() ? config().leaseCap() : config().leaseTime();
  }

  private boolean allAnswered() {
    for (Call call : calls) {
      if (call.answers == 0 && !call.process.machine.isDead()) {
        return false;
      }
    }
    return true;
  }

  /** Once all is well an invalidation gets through, and each process sees what is true. */
  private void checkServed() {
    change();
    Truth.Begun begun = truth.begin();
    boolean[] invalidated = {false};
    Member first = processes[0];
    Call call = new Call(first, "last invalidate");
    first
        .opened()
        .invalidateAsync(KEY)
        .whenComplete(
            (nothing, error) -> {
              call.onAnswer(null, error);
              invalidated[0] = error == null;
              if (error == null) {
                first.returned(begun, false);
              }
            });
    if (!within(Duration.ofSeconds(5), () -> call.answers > 0)) {
      violate(Invariant.I6, "the last invalidate was not answered");
      return;
    }
    if (!invalidated[0]) {
      violate(Invariant.I6, "an invalidate failed although all is well");
      return;
    }
    for (Member process : processes) {
      // A lease of somebody who died, a cool-down and a hold-off may each last a while.
      long end =
          clockwork.now()
              + longestLease()
                  .plus(config().coolDown())
                  .plus(config().holdOff())
                  .plus(Duration.ofSeconds(4))
                  .toNanos();
      boolean served = false;
      while (!served && !isOver() && clockwork.now() < end) {
        CompletableFuture<@Nullable String> answer = get(process, process.opened().options());
        if (!within(Duration.ofSeconds(30), answer::isDone)) {
          break;
        }
        served = !answer.isCompletedExceptionally() && !FALLBACK.equals(answer.getNow(FALLBACK));
        if (!served) {
          within(Duration.ofMillis(50), () -> false);
        }
      }
      if (!served && !isOver()) {
        violate(Invariant.I6, process.name + " gets no value although all is well");
      }
    }
  }

  /** Who waits for another process finds out by itself where no hint arrives. */
  private void checkWithoutHints() {
    network.dropHints();
    // Past the hold-off of the invalidation before.
    within(config().holdOff().plus(config().timeToLive()).plus(Duration.ofMillis(10)), () -> false);
    change();
    CompletableFuture<@Nullable String> first =
        get(processes[0], processes[0].opened().options().alwaysFresh());
    within(Duration.ofMillis(3), () -> false);
    Cache<String, String> cache = processes[1].opened();
    CompletableFuture<@Nullable String> second =
        get(processes[1], cache.options().alwaysFresh().maxWait(Duration.ofSeconds(30)));
    if (!within(Duration.ofSeconds(10), () -> first.isDone() && second.isDone())) {
      violate(
          Invariant.I6,
          "without hints " + (first.isDone() ? "the waiter" : "the loader") + " is not answered");
    }
  }

  /** A refresh without options keeps the value's tags, and one that finds nothing removes it. */
  private void checkReloads() {
    within(Duration.ofSeconds(10), () -> false);
    Cache<String, String> cache = processes[0].opened();
    CallOptions<String, String> options = tagging();
    if (values.isAbsent(truth.version())) {
      change();
    }
    Supplier<@Nullable String> row = () -> values.put(truth.version(), config(), options);
    CompletableFuture<Lookup<String>> left =
        cache
            .putAsync(KEY, row.get(), options)
            .thenCompose(stored -> cache.refresh(KEY, (key, context) -> row.get()))
            .thenCompose(kept -> cache.refresh(KEY, (key, context) -> null))
            .thenCompose(gone -> cache.lookupAsync(KEY));
    if (!within(Duration.ofSeconds(10), left::isDone)) {
      violate(Invariant.I6, "a refresh is not answered although all is well");
    } else if (left.join().value() != null) {
      violate(Invariant.I15, "a reload found nothing and left " + left.join().value());
    }
  }

  /** The first process's default options, with the tag if values have one. */
  private CallOptions<String, String> tagging() {
    CallOptions<String, String> options = processes[0].opened().options();
    return settings.tagged ? options.tags(TAG) : options;
  }

  private void checkAtRest() {
    within(Duration.ofMinutes(60), () -> false);
    for (Member process : processes) {
      if (process.machine.pendingTimers() > 0) {
        violate(
            Invariant.I12,
            process.name + " has " + process.machine.pendingTimers() + " timers at rest");
      }
    }
    if (loading > 0) {
      violate(Invariant.I12, loading + " loads at rest");
    }
    // Who has tags or keeps values near listens all the time.
    if (server().subscriptionCount()
        > (settings.tagged || config().nearMaximum() > 0 ? PROCESSES : 0)) {
      violate(Invariant.I12, server().subscriptionCount() + " subscriptions at rest");
    }
    for (StoreKey key : server().snapshot().keySet()) {
      if (key.toString().startsWith("pdk:{") || key.toString().startsWith("pdk:adopted:")) {
        violate(Invariant.I12, "the lease record " + key + " at rest");
      }
    }
  }

  private void checkLoads() {
    if (rules == null || plan.has(Kind.KILL)) {
      return;
    }
    int loads = 0;
    for (Member process : processes) {
      loads += process.leasedLoads;
    }
    if (loads > rules.granted()) {
      violate(
          Invariant.I10, loads + " loads under a lease, but only " + rules.granted() + " grants");
    }
  }
}
