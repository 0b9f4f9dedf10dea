/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.StoreException;
import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.redis.lettuce.LettuceRedlock;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * An experiment on five Redlock servers, which it starts itself. A lease survives the loss of two
 * servers, and cannot be acquired after the loss of a third.
 */
final class RedlockServerLoss implements Experiment {
  private static final String FIRST_HOLDER = "first holder";
  private static final String SECOND_HOLDER = "second holder";
  private static final int SERVER_COUNT = 5;
  private static final Duration LEASE = Duration.ofSeconds(3);
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(1);

  @Override
  public String name() {
    return "redlock";
  }

  @Override
  public String summary() {
    return "2 of 5 Redlock servers die while a lease is held, then a third";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "3 of 5 servers keep the lock and refuse other clients; with 2 left, an"
        + " acquire fails within "
        + maxFailedAcquireMillis()
        + " ms";
  }

  private static long maxFailedAcquireMillis() {
    return 2 * COMMAND_TIMEOUT.toMillis() + Verdicts.TIME_LIMIT_SLACK_MILLIS;
  }

  @Override
  public Set<Topology> topologies() {
    return EnumSet.of(Topology.STANDALONE);
  }

  @Override
  public Set<Strategy> strategies() {
    return EnumSet.noneOf(Strategy.class);
  }

  @Override
  public RunResult run(ExperimentContext context) throws InterruptedException {
    List<RedisServerProcess> servers = new ArrayList<>();
    try {
      for (int i = 0; i < SERVER_COUNT; i++) {
        servers.add(RedisServerProcess.start());
      }
      LettuceRedlock redlock =
          LettuceRedis.redlock(servers.stream().map(RedisServerProcess::uri).toList());
      redlock.bootstrap(RedlockBootstrap.NEW_SERVERS);
      try (LeaseLock first = newLeaseLock(redlock);
          LeaseLock second = newLeaseLock(redlock)) {
        return TwoHolders.toResult(killServersAndEvaluate(context, servers, first, second));
      }
    } finally {
      servers.forEach(RedisServerProcess::close);
    }
  }

  private static LeaseLock newLeaseLock(LettuceRedlock redlock) {
    return LeaseLock.newBuilder().store(redlock).commandTimeout(COMMAND_TIMEOUT).build();
  }

  private static Verdict killServersAndEvaluate(
      ExperimentContext context,
      List<RedisServerProcess> servers,
      LeaseLock first,
      LeaseLock second)
      throws InterruptedException {
    LeaseOptions once = LeaseOptions.defaults().leaseTime(LEASE);
    Lease lease =
        first
            .tryAcquire("job", once.renewFor(Duration.ofMinutes(5)))
            .orElseThrow(() -> new DemoException("the lease could not be acquired"));
    context.addToTimeline(FIRST_HOLDER, "LeaseGranted", "fencing token " + lease.fencingToken());
    servers.get(0).kill();
    servers.get(1).kill();
    context.addToTimeline(ExperimentContext.SERVERS_LANE, "Killed", "2 of 5");
    boolean kept = true;
    long start = System.nanoTime();
    while (System.nanoTime() - start < 2 * LEASE.toNanos()) {
      kept &= lease.isValid() && second.tryAcquire("job", once).isEmpty();
      TimeUnit.MILLISECONDS.sleep(100);
    }
    context.addToTimeline(
        SECOND_HOLDER, kept ? "AcquireRefused" : "LeaseGranted", "retried throughout");
    LeaseOutcome outcome = lease.release();
    context.addToTimeline(FIRST_HOLDER, "LeaseEnded", Words.ofRelease(outcome));
    Lease next =
        second
            .tryAcquire("job", once.waitTime(Duration.ofSeconds(30)))
            .orElseThrow(
                () -> new DemoException("the lease could not be acquired after its release"));
    context.addToTimeline(SECOND_HOLDER, "LeaseGranted", "fencing token " + next.fencingToken());
    next.release();
    context.addToTimeline(SECOND_HOLDER, "LeaseEnded", null);
    servers.get(2).kill();
    context.addToTimeline(ExperimentContext.SERVERS_LANE, "Killed", "the third of 5");
    long asked = System.nanoTime();
    long refusedMillis;
    try {
      boolean granted = first.tryAcquire("job", once).isPresent();
      refusedMillis = granted ? -1 : millisSince(asked);
    } catch (StoreException e) {
      refusedMillis = millisSince(asked);
    }
    context.addToTimeline(
        FIRST_HOLDER,
        refusedMillis < 0 ? "LeaseGranted" : "AcquireRefused",
        "with 2 of 5 servers left");
    return Verdicts.redlockServerLoss(
        kept,
        outcome,
        lease.fencingToken(),
        next.fencingToken(),
        refusedMillis,
        maxFailedAcquireMillis());
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }
}
