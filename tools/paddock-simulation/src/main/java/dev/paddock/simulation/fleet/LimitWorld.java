/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.Cache;
import dev.paddock.CallOptions;
import dev.paddock.LoadLimit;
import dev.paddock.Paddock;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Three caches that share a fleet-wide load limit. Loads of the first may read the second. */
@SuppressWarnings("FutureReturnValueIgnored")
public // Pod.call checks that calls are answered.
final class LimitWorld extends FleetWorld {
  private static final int OUTER_CACHE = 0;
  private static final int INNER_CACHE = 1;

  /** The index of the cache whose options are fixed instead of random. */
  static final int PLAIN_CACHE = 2;

  final LoadLimit limit;
  final LoadCounter loadCounter;
  private final int outerKeyCount;
  private final boolean hasNestedLoads;

  public LimitWorld(Setup setup, boolean traced) {
    super(setup, traced);
    limit =
        new LoadLimit(
            "source",
            random.nextInt(1, random.nextBoolean() ? 3 : 7),
            random.nextBoolean() ? LoadLimit.DEFAULT_LEASE_TIME : choices.millis(200, 1_000));
    loadCounter = new LoadCounter(this, limit);
    outerKeyCount = random.nextBoolean() ? 8 : 1_000;
    hasNestedLoads = random.nextInt(4) > 0;
  }

  @Override
  protected void build(Pod pod, Paddock paddock) {
    for (int level : List.of(OUTER_CACHE, INNER_CACHE)) {
      Cache<String, String> cache =
          settings.build(
              paddock.<String, String>cache("c" + level, codec).loadLimit(limit),
              loader(pod, level),
              bulkLoader(pod, level));
      // Always enable the cache, because the limit does not apply to the loads of a disabled one.
      cache.setEnabled(true);
      pod.caches.add(cache);
    }
    pod.caches.add(
        paddock
            .<String, String>cache("plain", codec)
            .negativeTimeToLive(Duration.ZERO)
            .loadLimit(limit)
            .build());
  }

  @Override
  protected void perform(Pod pod, Step step) {
    int level = step.amount() % 3 == 0 ? INNER_CACHE : OUTER_CACHE;
    Cache<String, String> cache = pod.caches.get(level);
    String key = key(level);
    switch (step.kind()) {
      case GET_MANY -> IntStream.range(0, 3).forEach(i -> get(pod, level));
      case GET_ALL -> {
        List<String> some = List.of(key, key(level), key(level));
        pod.call("get " + some, cache.tryGetAllAsync(some, bulkLoader(pod, level), options(cache)));
      }
      case REFRESH -> pod.call("refresh " + key, cache.refresh(key, loader(pod, level)));
      case EXPIRE -> pod.call("expire " + key, cache.expireAsync(key));
      case INVALIDATE, CLEAR ->
          pod.call(
              step.kind().label() + " " + key,
              step.kind() == Kind.CLEAR && settings.tagged
                  ? cache.clearAsync()
                  : cache.invalidateAsync(key));
      default -> get(pod, level);
    }
  }

  /** Picks a key. The inner cache gets only two keys per second, so that nested loads collide. */
  private String key(int level) {
    return level == OUTER_CACHE
        ? "outer" + random.nextInt(outerKeyCount)
        : "inner" + scheduler.now() / 1_000_000_000 + "-" + random.nextInt(2);
  }

  private CallOptions<String, String> options(Cache<String, String> cache) {
    CallOptions<String, String> drawn = settings.randomCallOptions(cache.options());
    return drawn.isBypassed() ? cache.options() : drawn;
  }

  private CompletableFuture<@Nullable String> get(Pod pod, int level) {
    Cache<String, String> cache = pod.caches.get(level);
    String key = key(level);
    boolean own = cache.configuration().bulkLoader() != null && random.nextBoolean();
    return pod.call(
        "get " + key,
        own ? cache.getAsync(key) : cache.getAsync(key, loader(pod, level), options(cache)));
  }

  private AsyncLoader<String, String> loader(Pod pod, int level) {
    return (key, context) -> load(pod, level, key).<@Nullable String>thenApply(done -> key);
  }

  private AsyncBulkLoader<String, String> bulkLoader(Pod pod, int level) {
    return (wanted, context) ->
        load(pod, level, wanted.toString())
            .thenApply(done -> {
              Map<String, String> found = new HashMap<>();
              wanted.forEach(key -> found.put(key, key));
              return found;
            });
  }

  private CompletableFuture<?> load(Pod pod, int level, String what) {
    Duration time = choices.millis(1, shouldInject(Kind.LONG_LOAD) ? 4_000 : 200);
    return query(
        pod,
        what,
        time,
        hasNestedLoads && level == INNER_CACHE,
        () -> {
          if (shouldInject(Kind.FAILING_LOAD)) {
            return CompletableFuture.failedFuture(new IllegalStateException("source failed"));
          }
          int nested = hasNestedLoads && level == OUTER_CACHE ? random.nextInt(3) : 0;
          return CompletableFuture.allOf(
              IntStream.range(0, nested)
                  .mapToObj(i -> get(pod, INNER_CACHE))
                  .toArray(CompletableFuture[]::new));
        });
  }

  /** Queries the source for a loader, and then runs the rest of the load. */
  CompletableFuture<?> query(
      Pod pod, String what, Duration time, boolean nested, Supplier<CompletableFuture<?>> rest) {
    LoadCounter.Load load = loadCounter.begin(pod, what, time, nested);
    var scope = LoadLimit.currentScope();
    CompletableFuture<Boolean> queried = new CompletableFuture<>();
    scheduler.after(
        time.toNanos(),
        () -> pod.machine.receive(() -> scope.execute(() -> queried.complete(true))));
    return queried.thenCompose(done -> rest.get()).whenComplete((done, error) -> load.end());
  }

  @Override
  protected void afterCommand(RedisRequest request, @Nullable Object reply) {
    if (RedisText.name(request).equals("PERMITS")) {
      for (Pod pod : pods) {
        if (pod.connectionName.equals(request.client())) {
          loadCounter.recordRenewal(
              pod, Long.parseLong(RedisText.arg(request, 0).split(" ", 3)[1]));
        }
      }
    }
  }

  @Override
  protected void onDataLost(int server, boolean rolledBack) {
    loadCounter.onPermitsLost();
  }

  @Override
  protected void checkRecovery(long healedNanos) {
    pause(Duration.ofSeconds(10));
    runUntil(Duration.ofMinutes(1), loadCounter::isIdle);
    // Skip the progress checks if a per-process limit would be the bottleneck.
    if (!hasViolation() && !choices.usedMethods().contains("Builder.maxConcurrentLoads")) {
      new LimitProgress(this).check();
      if (!hasViolation() && limit.permits() > 1) {
        new PoolDeadlockCheck(this).check();
      }
    }
  }
}
