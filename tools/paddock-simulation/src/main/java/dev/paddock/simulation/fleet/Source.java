/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CallOptions;
import dev.paddock.LoadContext;
import dev.paddock.Lookup;
import dev.paddock.simulation.cache.DrawnOptions;
import dev.paddock.simulation.cache.Values;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.Invariant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The database rows behind a cache. Reads them through the cache, and checks for stale results. */
final class Source {
  final List<SourceRow> rows =
      List.of(
          new SourceRow("a", "x"),
          new SourceRow("b", "y"),
          new SourceRow("c", "x", "y"),
          new SourceRow("d"));

  private final FleetWorld world;
  private final Invariant invariant;

  Source(FleetWorld world, Invariant invariant) {
    this.world = world;
    this.invariant = invariant;
  }

  private SourceRow rowOf(Step step) {
    return rows.get((int) step.amount() % rows.size());
  }

  /** The rows that a write changes, and the cache operation that follows it. */
  record Change(Kind kind, String tag, List<SourceRow> rows) {
    boolean byTag() {
      return kind == Kind.INVALIDATE_TAG || kind == Kind.CLEAR;
    }

    List<String> keys() {
      return rows.stream().map(row -> row.key).toList();
    }

    @Override
    public String toString() {
      return kind.label() + " of " + keys();
    }
  }

  Change changeOf(Step step) {
    String tag = step.amount() % 2 == 0 ? "x" : "y";
    Kind many = world.settings.tagged ? step.kind() : Kind.INVALIDATE_ALL;
    return switch (step.kind()) {
      case CLEAR -> new Change(many, tag, rows);
      case INVALIDATE_ALL, INVALIDATE_TAG ->
          new Change(many, tag, rows.stream().filter(row -> row.tags.contains(tag)).toList());
      default -> new Change(step.kind(), tag, List.of(rowOf(step)));
    };
  }

  void apply(Change change) {
    change.rows.forEach(row -> row.oracle.incrementVersion());
    world.trace.add("source", () -> "has " + change.rows.stream().map(SourceRow::value).toList());
  }

  Cache<String, String> buildCache(Pod pod, CacheBuilder<String, String> builder) {
    return world.settings.build(builder, loader(pod), bulkLoader(pod));
  }

  void read(Pod pod, Step step) {
    Cache<String, String> cache = pod.cache();
    CallOptions<String, String> options = world.settings.randomCallOptions(cache.options());
    SourceRow row = rowOf(step);
    switch (step.kind()) {
      case GET -> get(pod, row, options);
      case GET_MANY -> rows.forEach(each -> get(pod, each, options));
      case GET_IF_PRESENT -> check(pod, "get if present", row, cache.getIfPresentAsync(row.key));
      case LOOKUP ->
          check(
              pod,
              "lookup",
              row,
              cache.lookupAsync(row.key).<@Nullable String>thenApply(Lookup::value));
      case REFRESH -> check(pod, "refresh", row, cache.refresh(row.key, loader(pod), options));
      case GET_ALL -> {
        var all =
            cache.tryGetAllAsync(
                rows.stream().map(each -> each.key).toList(), bulkLoader(pod), options);
        for (SourceRow each : rows) {
          check(
              pod,
              "bulk get",
              each,
              all.<@Nullable String>thenApply(result -> result.values().get(each.key)));
        }
      }
      default -> throw new IllegalArgumentException("not a read: " + step);
    }
  }

  void readAll(List<Pod> pods) {
    for (Pod pod : pods) {
      rows.forEach(row -> get(pod, row, pod.cache().options()));
      world.awaitAnswers();
    }
  }

  void get(Pod pod, SourceRow row, CallOptions<String, String> options) {
    check(pod, "get", row, pod.cache().getAsync(row.key, loader(pod), options));
  }

  private void check(
      Pod pod, String verb, SourceRow row, CompletableFuture<@Nullable String> answer) {
    long began = world.scheduler.now();
    long rollbacks = row.oracle.redisRollbacks();
    long own = row.ownMinVersion(pod);
    long fleet = row.oracle.minVersion();
    String what = verb + " " + row.key;
    var _ =
        pod.call(what, answer)
            .thenAccept(value -> {
              if (value == null
                  || value.equals(DrawnOptions.FALLBACK)
                  || rollbacks != row.oracle.redisRollbacks()) {
                return;
              }
              long version = Values.versionOf(value);
              long floor = pod.lastReadFailureNanos < began ? Math.max(own, fleet) : own;
              if (version < floor) {
                world.reportViolation(
                    invariant,
                    what
                        + " of "
                        + pod.name
                        + " returned version "
                        + version
                        + " after "
                        + (version < own ? "its own" : "an")
                        + " invalidation for version "
                        + floor);
              }
            });
  }

  private AsyncLoader<String, String> loader(Pod pod) {
    return (key, context) -> this.<@Nullable String>completeLater(pod, query(pod, key, context));
  }

  private AsyncBulkLoader<String, String> bulkLoader(Pod pod) {
    return (keys, context) -> {
      Map<String, String> found = new HashMap<>();
      keys.forEach(key -> found.put(key, query(pod, key, context.of(key))));
      return completeLater(pod, found);
    };
  }

  /** Reads the row at the very start of a load, which is the worst case for staleness. */
  private String query(Pod pod, String key, LoadContext<String, String> context) {
    SourceRow row = rows.stream().filter(each -> each.key.equals(key)).findFirst().orElseThrow();
    if (world.settings.tagged) {
      context.tags(row.tags.toArray(String[]::new));
    }
    pod.trace(() -> "load reads " + row.value());
    return row.value();
  }

  <T extends @Nullable Object> CompletableFuture<T> completeLater(Pod pod, T value) {
    CompletableFuture<T> result = new CompletableFuture<>();
    long nanos =
        world.choices.millis(1, world.shouldInject(Kind.LONG_LOAD) ? 4_000 : 150).toNanos();
    if (world.shouldInject(Kind.FAILING_LOAD)) {
      pod.machine.schedule(
          () -> result.completeExceptionally(new IllegalStateException("source failed")), nanos);
    } else {
      pod.machine.schedule(() -> result.complete(value), nanos);
    }
    return result;
  }
}
