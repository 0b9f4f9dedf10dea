/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.CallOptions;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.world.Machine;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The loaders of one {@link CacheProcess}. Until the final checks, they may fail or be slow. */
final class CacheLoaders {
  private final CacheWorld world;
  private final String name;
  private final Machine machine;
  private final double failureRate;
  private final double slowLoadRate;
  private int running;
  private long lastLoadNanos = -1;

  CacheLoaders(CacheWorld world, String name, Machine machine) {
    this.world = world;
    this.name = name;
    this.machine = machine;
    failureRate = world.plan.rate(Kind.FAILING_LOAD) * 2;
    slowLoadRate = world.plan.rate(Kind.LONG_LOAD) * 2;
  }

  int running() {
    return machine.isDead() ? 0 : running;
  }

  boolean loadedSince(long nanos) {
    return running > 0 || lastLoadNanos >= nanos;
  }

  /** Returns a loader that reads the source at a random moment during the load, as a query does. */
  AsyncLoader<String, String> loader(CallOptions<String, String> options) {
    return (key, context) -> {
      if (world.choices.shouldUseRarely("LoadContext.releasePermit")) {
        context.releasePermit();
      }
      if (world.choices.shouldUseRarely("LoadContext.coolDown")) {
        context.coolDown(world.choices.zeroOrMillis(50, 1_000));
      }
      long latest = world.server.redis.clockMillis() + world.config().tagSkew().toMillis();
      return this.<@Nullable String>load(version ->
          world.values.expectStartBy(
              latest,
              world.values.newLoadResult(
                  version, world.config(), options, context, world.isFaultFree())));
    };
  }

  /** Like {@link #loader}, but loads all keys with one query. */
  AsyncBulkLoader<String, String> bulkLoader(CallOptions<String, String> options) {
    return (keys, context) ->
        load(version -> {
          Map<String, String> found = new HashMap<>();
          for (String key : keys) {
            String value =
                world.values.newLoadResult(
                    version, world.config(), options, context.of(key), world.isFaultFree());
            if (!world.isFaultFree() && world.choices.shouldUseRarely("BulkContext.failed")) {
              context.failed(key, new IllegalStateException("source failed"));
            } else if (world.choices.shouldUse("BulkContext.loaded")) {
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
    boolean fails =
        !world.isFaultFree() && failureRate > 0 && world.random.nextDouble() < failureRate;
    boolean isSlow =
        !world.isFaultFree() && slowLoadRate > 0 && world.random.nextDouble() < slowLoadRate;
    if (fails) {
      world.faultCounts.merge(Kind.FAILING_LOAD, 1L, Long::sum);
    }
    long takes = Duration.ofMillis(world.random.nextInt(1, 150)).toNanos();
    if (isSlow) {
      world.faultCounts.merge(Kind.LONG_LOAD, 1L, Long::sum);
      takes *= 40;
    }
    long readAt = (long) (takes * world.random.nextDouble());
    running++;
    lastLoadNanos = world.scheduler.now();
    long[] version = {0};
    world.trace.add(name, machine, () -> "load begins");
    world.scheduler.after(
        readAt,
        () -> {
          version[0] = world.oracle.version();
          world.trace.add(name, machine, () -> "load reads version " + version[0]);
        });
    world.scheduler.after(
        takes,
        () ->
            machine.receive(() -> {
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
