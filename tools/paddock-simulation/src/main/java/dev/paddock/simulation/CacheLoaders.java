/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.CallOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The loaders of one {@link CacheProcess}. They take time, and may fail or hang until the final
 * checks begin.
 */
final class CacheLoaders {
  private final CacheWorld world;
  private final String name;
  private final Machine machine;
  private final double failing;
  private final double endless;
  private int running;
  private long lastLoadNanos = -1;

  CacheLoaders(CacheWorld world, String name, Machine machine) {
    this.world = world;
    this.name = name;
    this.machine = machine;
    failing = world.plan.rate(Kind.FAILING_LOAD) * 2;
    endless = world.plan.rate(Kind.LONG_LOAD) * 2;
  }

  /** Returns the number of loads in progress. */
  int running() {
    return machine.isDead() ? 0 : running;
  }

  /** Returns whether a load is in progress, or has started since that time. */
  boolean loadedSince(long nanos) {
    return running > 0 || lastLoadNanos >= nanos;
  }

  /** Returns a loader that reads the source at a random moment during the load, as a query does. */
  AsyncLoader<String, String> loader(CallOptions<String, String> options) {
    return (key, context) -> {
      if (world.draws.rarely("LoadContext.releasePermit")) {
        context.releasePermit();
      }
      if (world.draws.rarely("LoadContext.coolDown")) {
        context.coolDown(world.draws.zeroOrMillis(50, 1_000));
      }
      long latest = world.server.redis.clockMillis() + world.config().tagSkew().toMillis();
      return this.<@Nullable String>load(
          version ->
              world.values.startedBy(
                  latest,
                  world.values.loaded(version, world.config(), options, context, world.isCalm())));
    };
  }

  /** Like {@link #loader}, but loads all keys with one query. */
  AsyncBulkLoader<String, String> bulkLoader(CallOptions<String, String> options) {
    return (keys, context) ->
        load(
            version -> {
              Map<String, String> found = new HashMap<>();
              for (String key : keys) {
                String value =
                    world.values.loaded(
                        version, world.config(), options, context.of(key), world.isCalm());
                if (!world.isCalm() && world.draws.rarely("BulkContext.failed")) {
                  context.failed(key, new IllegalStateException("source failed"));
                } else if (world.draws.on("BulkContext.loaded")) {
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
    boolean fails = !world.isCalm() && failing > 0 && world.random.nextDouble() < failing;
    boolean isEndless = !world.isCalm() && endless > 0 && world.random.nextDouble() < endless;
    if (fails) {
      world.injected.merge(Kind.FAILING_LOAD, 1L, Long::sum);
    }
    long takes = Duration.ofMillis(world.random.nextInt(1, 150)).toNanos();
    if (isEndless) {
      world.injected.merge(Kind.LONG_LOAD, 1L, Long::sum);
      takes *= 40;
    }
    long readAt = (long) (takes * world.random.nextDouble());
    running++;
    lastLoadNanos = world.clockwork.now();
    long[] version = {0};
    world.trace.add(name, machine, () -> "load begins");
    world.clockwork.after(
        readAt,
        () -> {
          version[0] = world.truth.version();
          world.trace.add(name, machine, () -> "load reads version " + version[0]);
        });
    world.clockwork.after(
        takes,
        () ->
            machine.receive(
                () -> {
                  running--;
                  world.trace.add(name, machine, () -> "load ends" + (fails ? ", failed" : ""));
                  if (fails) {
                    result.completeExceptionally(new IllegalStateException("source failed"));
                  } else {
                    result.complete(answer.apply(version[0]));
                  }
                }));
    return result;
  }
}
