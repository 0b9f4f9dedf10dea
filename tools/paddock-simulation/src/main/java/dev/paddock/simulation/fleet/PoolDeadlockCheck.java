/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.internal.cache.adopt.miss.UnsharedKey;
import dev.paddock.simulation.world.Invariant;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Fills each process's connection pool with callers that need a permit, while the permits go to
 * loads that need a connection. All of them must finish (I20), within the limit (I19).
 */
final class PoolDeadlockCheck {
  private static final int CONNECTIONS = 2;
  private static final Duration QUERY_TIME = Duration.ofMillis(20);
  private static final Duration TIMEOUT = Duration.ofSeconds(4);
  private static final Claimant CALLER_WITH_CONNECTION = Claimant.UNKNOWN.withDbConnection(true);

  private final LimitWorld world;

  private static final class Pool {
    private final Queue<CompletableFuture<Boolean>> waiting = new ArrayDeque<>();
    private int free = CONNECTIONS;

    CompletableFuture<Boolean> borrow() {
      CompletableFuture<Boolean> connection = new CompletableFuture<>();
      if (free > 0) {
        free--;
        connection.complete(true);
      } else {
        waiting.add(connection);
      }
      return connection;
    }

    void release() {
      if (waiting.isEmpty()) {
        free++;
      } else {
        waiting.remove().complete(true);
      }
    }
  }

  PoolDeadlockCheck(LimitWorld world) {
    this.world = world;
  }

  void check() {
    world.pods.forEach(pod -> protector(pod).reserveDbConnectionPermits());
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (Pod pod : world.pods) {
      Pool pool = new Pool();
      for (int i = world.random.nextInt(world.limit.permits() + 1); i > 0; i--) {
        calls.add(pod.call("load without a connection", loadWithoutConnection(pod, pool)));
      }
      for (int i = 0; i < 2 * CONNECTIONS; i++) {
        calls.add(pod.call("load in a transaction", loadInTransaction(pod, pool)));
      }
    }
    CompletableFuture<?> all = CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new));
    if (!world.runUntil(TIMEOUT, all::isDone) || all.isCompletedExceptionally()) {
      world.reportViolation(
          Invariant.I20, "the load limit and a connection pool wait for each other");
    }
    world.awaitAnswers();
  }

  private CompletableFuture<?> loadWithoutConnection(Pod pod, Pool pool) {
    return withPermit(
        pod,
        Claimant.UNKNOWN,
        () -> pool.borrow().thenCompose(connected -> query(pod)).thenRun(pool::release));
  }

  private CompletableFuture<?> loadInTransaction(Pod pod, Pool pool) {
    return pool.borrow()
        .thenCompose(connected -> withPermit(pod, CALLER_WITH_CONNECTION, () -> query(pod)))
        .whenComplete((done, failure) -> pool.release());
  }

  private static CompletableFuture<?> withPermit(
      Pod pod, Claimant caller, Supplier<CompletableFuture<?>> method) {
    UnsharedKey<String> key = new UnsharedKey<>(() -> BlockingCallers.of(protector(pod)), "a row");
    return new ClaimLoop<>(key, () -> caller, null, null)
        .getAsync(load -> method.get().thenApply(queried -> "a row"), new CompletableFuture<>());
  }

  private CompletableFuture<?> query(Pod pod) {
    return world.query(pod, "a row", QUERY_TIME, false, () -> completedFuture(true));
  }

  private static Protector protector(Pod pod) {
    return Protector.of(pod.caches.get(LimitWorld.PLAIN_CACHE));
  }
}
