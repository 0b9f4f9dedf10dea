/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import static java.util.Objects.requireNonNull;

import dev.paddock.Paddock;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.jdbc.SimulatedOutbox;
import dev.paddock.jdbc.SimulatedOutboxTable;
import dev.paddock.jdbc.internal.DeliveryRoute;
import dev.paddock.simulation.cache.VersionOracle;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Machine;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writers that invalidate only through the outbox (I18). Transactions commit out of order or roll
 * back, writers die right after a commit, and Redis loses writes that it has confirmed.
 */
public class OutboxWorld extends FleetWorld {
  static final Duration RECOVERY_TIME = Duration.ofSeconds(5);

  /** How long delivered rows are kept. No simulated rollback of Redis goes back further. */
  private static final Duration RETENTION = Duration.ofSeconds(8);

  final Source source;
  private final Map<Pod, SimulatedOutbox> outboxes = new HashMap<>();
  private final SimulatedOutboxTable table;

  /** The number of processes that use the cache. The others only run an outbox relay. */
  final int cacheUsers;

  private long databaseDownUntilNanos;

  private long lastCommitNanos;

  @SuppressWarnings("this-escape") // The source and the table use the world only once it runs.
  public OutboxWorld(Setup setup, boolean traced) {
    this(setup, traced, Invariant.I18);
  }

  OutboxWorld(Setup setup, boolean traced, Invariant staleness) {
    super(setup, traced);
    source = new Source(this, staleness);
    cacheUsers = random.nextInt(3) == 0 ? PROCESSES - 1 : PROCESSES;
    long origin = Machine.WALL_START_MILLIS + random.nextLong(-3_600_000, 3_600_000);
    table =
        new SimulatedOutboxTable(() -> origin + scheduler.now() / 1_000_000, this::isDatabaseDown);
  }

  private boolean isDatabaseDown() {
    return scheduler.now() < databaseDownUntilNanos;
  }

  @Override
  protected void build(Pod pod, Paddock paddock) {
    SimulatedOutbox outbox = new SimulatedOutbox(table, paddock, routeOf(pod), RETENTION);
    try {
      outbox.start();
    } catch (SQLException e) {
      pod.machine.schedule(() -> build(pod, paddock), Duration.ofMillis(200).toNanos());
      return;
    }
    outboxes.put(pod, outbox);
    pod.caches.add(
        source.buildCache(pod, paddock.cache(pod.slot < cacheUsers ? "c" : "other", codec)));
  }

  /** Returns how the process delivers outbox rows to Redis, or null for the JDBC default. */
  @Nullable DeliveryRoute routeOf(Pod pod) {
    return null;
  }

  void read(Pod pod, Step step) {
    source.read(pod, step);
  }

  /** Checks that no read is stale. Called once all outbox rows have had time to be delivered. */
  void checkFreshness() {
    source.rows.forEach(row -> row.oracle.onWriteSucceeded(row.oracle.beginWrite()));
    source.readAll(pods.subList(0, cacheUsers));
  }

  final SimulatedOutbox outbox(Pod pod) {
    return requireNonNull(outboxes.get(pod));
  }

  @Override
  protected void perform(Pod pod, Step step) {
    // Skip processes that only run a relay, and those that are still waiting for the database.
    if (pod.slot >= cacheUsers || !outboxes.containsKey(pod)) {
      return;
    }
    switch (step.kind()) {
      case INVALIDATE, INVALIDATE_ALL, INVALIDATE_TAG, CLEAR -> update(pod, step);
      default -> read(pod, step);
    }
  }

  private void update(Pod pod, Step step) {
    Source.Change change = source.changeOf(step);
    Invalidator invalidator = Invalidators.of(pod.paddock());
    List<Invalidation> invalidations =
        switch (change.kind()) {
          case CLEAR -> List.of(invalidator.ofAll(pod.cache()));
          case INVALIDATE_TAG -> List.of(invalidator.ofTag(pod.cache(), change.tag()));
          default ->
              change.keys().stream().map(key -> invalidator.ofKey(pod.cache(), key)).toList();
        };
    SimulatedOutbox.Transaction transaction = outbox(pod).insert(invalidations);
    pod.trace(() -> "inserts " + change);
    pod.unansweredCalls++;
    pod.machine.schedule(
        () -> {
          pod.unansweredCalls--;
          if (isDatabaseDown() || random.nextInt(8) == 0) {
            pod.trace(() -> "rolls back " + change);
          } else {
            commit(pod, change, transaction);
          }
        },
        choices.millis(1, random.nextInt(4) == 0 ? 3_000 : 20).toNanos());
  }

  private void commit(Pod pod, Source.Change change, SimulatedOutbox.Transaction transaction) {
    source.apply(change);
    transaction.commit();
    lastCommitNanos = scheduler.now();
    if (pods.contains(pod) && random.nextDouble() < 3 * plan.rate(Kind.CRASH_AFTER_COMMIT)) {
      faultCounts.merge(Kind.CRASH_AFTER_COMMIT, 1L, Long::sum);
      pod.trace(() -> "dies after committing " + change);
      kill(pod.slot);
      return;
    }
    CompletableFuture<Boolean> delivered = pod.call("deliver " + change, transaction.afterCommit());
    for (SourceRow row : change.rows()) {
      VersionOracle.WriteStart begun = row.oracle.beginWrite();
      var _ =
          delivered.thenAccept(confirmed -> {
            row.raiseOwnMinVersion(pod, begun, begun.version());
            if (confirmed) {
              scheduler.after(
                  invalidationLag(pod, change.byTag()).toNanos(),
                  () -> row.oracle.onWriteSucceeded(begun));
            }
          });
    }
  }

  @Override
  protected void injectFault(Step step) {
    if (step.kind() == Kind.DATABASE_DOWN) {
      databaseDownUntilNanos =
          Math.max(databaseDownUntilNanos, scheduler.now() + step.spanMicros() * 1_000);
    }
    super.injectFault(step);
  }

  @Override
  void close(Pod pod) {
    // Skip a process that is still waiting for the database, because it has not finished starting.
    if (outboxes.containsKey(pod)) {
      outbox(pod).close();
      super.close(pod);
    }
  }

  @Override
  protected void onDataLost(int server, boolean rolledBack) {
    if (rolledBack) {
      source.rows.forEach(SourceRow::onRedisRollback);
    }
  }

  @Override
  protected void checkRecovery(long healedNanos) {
    long recovered = Math.max(healedNanos, Math.max(lastCommitNanos, databaseDownUntilNanos));
    pause(RECOVERY_TIME.minusNanos(scheduler.now() - recovered));
    checkFreshness();
    if (!runUntil(RETENTION.plus(RECOVERY_TIME), () -> table.size() == 0)) {
      reportViolation(Invariant.I12, table.size() + " outbox rows outlive their retention");
    }
    for (Pod pod : pods) {
      if (!runUntil(RECOVERY_TIME, () -> outbox(pod).state().backlog() == 0)) {
        reportViolation(Invariant.I18, pod.name + " reports a backlog for an empty table");
      }
      outbox(pod).close();
    }
  }
}
