/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import static java.util.Objects.requireNonNull;

import dev.paddock.AsyncLoader;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.jdbc.SimulatedOutbox;
import dev.paddock.jdbc.internal.DeliveryRoute;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.testkit.RedisRequest;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates readers that load from old database snapshots, while writers record their changes in
 * the change log (I30, I32). In half of the runs, the log is on a separate shard that can fail
 * alone.
 */
public final class ChangeLogWorld extends OutboxWorld {
  private static final Duration SHORT_PAUSE = Duration.ofMillis(20);
  private static final Duration SECOND = Duration.ofSeconds(1);

  /** Each process's link to the change log. Dead ones stay, as they may have unlogged changes. */
  private final Map<Pod, ChangeLogRoute> routes = new LinkedHashMap<>();

  /** Values that were cached while the change log was bypassed, and so may be stale. */
  private final Set<String> uncheckedValues = new HashSet<>();

  private final boolean sharded;
  private long logDownUntilNanos;
  private boolean logSlowForWriter;
  private boolean writerCutOff;

  /** A transaction's view of a row, and its start time on the process's clock. */
  private record Snapshot(Pod pod, SourceRow row, String value, long startNanos) {}

  public ChangeLogWorld(Setup setup, boolean traced) {
    super(setup, traced, Invariant.I30);
    sharded = random.nextBoolean();
    server().setInterceptor(this::fate);
  }

  private RequestFate fate(RedisRequest request) {
    if (writerCutOff && processOf(request.client()) == 0) {
      return RequestFate.LOST_REQUEST;
    }
    boolean forLog =
        request.keys().stream().map(RedisText::text).anyMatch(ChangeLog.REDIS_KEY::equals);
    if (forLog && scheduler.now() < logDownUntilNanos) {
      return random.nextBoolean() ? RequestFate.LOST_REQUEST : RequestFate.NOT_SENT;
    }
    if (forLog && logSlowForWriter && processOf(request.client()) == 0) {
      return RequestFate.DELIVERED.delayed(SHORT_PAUSE.multipliedBy(3), Duration.ZERO);
    }
    return network.decideFate(processOf(request.client()), 0, request, () -> isRepeatable(request));
  }

  @Override
  DeliveryRoute routeOf(Pod pod) {
    return routes.computeIfAbsent(pod, each -> new ChangeLogRoute(this, each, sharded));
  }

  private ChangeLogRoute route(Pod pod) {
    return requireNonNull(routes.get(pod));
  }

  @Override
  protected void afterCommand(RedisRequest request, @Nullable Object reply) {
    routes.forEach((pod, route) -> {
      if (pod.connectionName.equals(request.client())) {
        route.onExecuted(RedisText.name(request));
      }
    });
  }

  @Override
  void read(Pod pod, Step step) {
    if (sharded && step.kind() == Kind.LOOKUP && random.nextInt(4) == 0) {
      failLog(choices.millis(50, 2_000));
    }
    for (SourceRow row : source.rows) {
      Snapshot snapshot = snapshot(pod, row);
      pod.unansweredCalls++;
      pod.machine.schedule(
          () -> {
            pod.unansweredCalls--;
            if (pods.contains(pod)) {
              load(snapshot);
            }
          },
          choices.millis(0, random.nextBoolean() ? 3_000 : 20).toNanos());
    }
  }

  private void failLog(Duration time) {
    logDownUntilNanos = scheduler.now() + time.toNanos();
    trace.add("FAULT", () -> "the change log is out of reach for " + time.toMillis() + " ms");
  }

  private static Snapshot snapshot(Pod pod, SourceRow row) {
    return new Snapshot(pod, row, row.value(), pod.machine.nanoTime());
  }

  private void load(Snapshot snapshot) {
    Pod pod = snapshot.pod;
    AsyncLoader<String, String> loader =
        (key, context) -> {
          if (settings.tagged) {
            context.tags(snapshot.row.tags.toArray(String[]::new));
          }
          boolean unlogged = routes.values().stream().anyMatch(each -> each.hasUnloggedChange);
          return route(pod)
              .isUnchanged(key, snapshot.startNanos)
              .thenCompose(unchanged -> {
                pod.trace(() -> "finds " + snapshot.value + (unchanged ? " current" : " late"));
                if (!unchanged) {
                  context.skipCaching();
                } else if (unlogged || !route(pod).log.isAvailable()) {
                  uncheckedValues.add(snapshot.value);
                }
                return source.<@Nullable String>completeLater(pod, snapshot.value);
              });
        };
    var _ = pod.call("get " + snapshot.value, pod.cache().getAsync(snapshot.row.key, loader));
  }

  @Override
  void checkFreshness() {
    runUntil(RECOVERY_TIME.plus(RECOVERY_TIME), () -> pods.stream().allMatch(this::usesLog));
    for (Pod pod : pods) {
      if (!usesLog(pod) || outbox(pod).isInOutage()) {
        reportViolation(Invariant.I32, pod.name + " has not noticed the end of an outage");
      }
    }
    for (SourceRow row : source.rows) {
      String cached = readCachedValue(row);
      if (cached != null && uncheckedValues.contains(cached)) {
        var _ = pods.get(0).call("evict " + cached, pods.get(0).cache().invalidateAsync(row.key));
        awaitAnswers();
      }
    }
    super.checkFreshness();
    checkNoNeedlessRedelivery();
    checkWrite(source.rows.get(0));
    checkDeletedLog(source.rows.get(1));
    if (sharded) {
      checkSlowLog(source.rows.get(3));
      checkBypass(source.rows.get(1), source.rows.get(2));
    }
    checkOutage(source.rows.get(0));
  }

  private boolean usesLog(Pod pod) {
    return route(pod).log.isAvailable() && scheduler.now() >= logDownUntilNanos;
  }

  private void checkNoNeedlessRedelivery() {
    boolean restarted =
        Stream.of(Kind.RESTART, Kind.RESTART_LOST, Kind.ROLLED_BACK)
            .anyMatch(faultCounts::containsKey);
    for (Pod pod : pods) {
      if (!restarted && outbox(pod).state().repeated() > 0) {
        reportViolation(
            Invariant.I32, pod.name + " has repeated rows although Redis never restarted");
      }
    }
  }

  /** Checks that an invalidation arrives within a second, and a later load is then cached. */
  private void checkWrite(SourceRow row) {
    write(row);
    Snapshot current = snapshot(pods.get(1), row);
    if (!loadAndCheckStored(current)) {
      reportViolation(Invariant.I32, "the current value " + current.value + " was not stored");
    }
  }

  private void checkDeletedLog(SourceRow row) {
    Snapshot old = snapshot(pods.get(1), row);
    write(row);
    server().command("DEL", ChangeLog.REDIS_KEY);
    if (loadAndCheckStored(old)) {
      reportViolation(
          Invariant.I30, old.value + " was stored after the change log had been deleted");
    }
  }

  /** Checks that an old value is not stored while the writer's log entry is still in transit. */
  private void checkSlowLog(SourceRow row) {
    Snapshot old = snapshot(pods.get(1), row);
    logSlowForWriter = true;
    var _ = pods.get(0).call("deliver " + row.key, commit(row));
    pause(SHORT_PAUSE);
    if (loadAndCheckStored(old)) {
      reportViolation(Invariant.I30, old.value + " was stored during the delivery of its change");
    }
    logSlowForWriter = false;
  }

  /** Checks that writers stop waiting for Redis after a failure, and resume once it is back. */
  private void checkOutage(SourceRow row) {
    Pod pod = pods.get(0);
    writerCutOff = true;
    var _ = pod.call("deliver " + row.key, commit(row));
    awaitAnswers();
    if (!outbox(pod).isInOutage()) {
      reportViolation(Invariant.I32, pod.name + " lets the next writer wait in an outage too");
    }
    writerCutOff = false;
    if (!runUntil(RECOVERY_TIME, () -> !outbox(pod).isInOutage())) {
      reportViolation(Invariant.I32, pod.name + " has not noticed the end of an outage");
    }
  }

  /** Checks that caching works while the log is down, and old snapshots are rejected afterwards. */
  private void checkBypass(SourceRow row, SourceRow other) {
    failLog(Duration.ofMinutes(1));
    checkWrite(row);
    Snapshot old = snapshot(pods.get(1), other);
    write(other);
    logDownUntilNanos = 0;
    pause(RECOVERY_TIME.plus(SECOND));
    if (loadAndCheckStored(old)) {
      reportViolation(Invariant.I30, old.value + " was stored after the change log had returned");
    }
  }

  private CompletableFuture<Boolean> commit(SourceRow row) {
    Pod pod = pods.get(0);
    pause(SHORT_PAUSE);
    SimulatedOutbox.Transaction transaction =
        outbox(pod).insert(List.of(route(pod).invalidator().ofKey(pod.cache(), row.key)));
    row.oracle.incrementVersion();
    transaction.commit();
    return transaction.afterCommit();
  }

  private void write(SourceRow row) {
    CompletableFuture<Boolean> delivered = commit(row);
    if (!runUntil(SECOND, () -> delivered.getNow(false))) {
      reportViolation(
          Invariant.I32, "the write of " + row.key + " was not delivered within a second");
    }
    pause(SHORT_PAUSE);
  }

  private boolean loadAndCheckStored(Snapshot snapshot) {
    load(snapshot);
    awaitAnswers();
    pause(SHORT_PAUSE);
    return snapshot.value.equals(readCachedValue(snapshot.row));
  }

  private @Nullable String readCachedValue(SourceRow row) {
    Pod pod = pods.get(0);
    CompletableFuture<@Nullable String> value =
        pod.call("read " + row.key, pod.cache().getIfPresentAsync(row.key));
    awaitAnswers();
    return value.getNow(null);
  }
}
