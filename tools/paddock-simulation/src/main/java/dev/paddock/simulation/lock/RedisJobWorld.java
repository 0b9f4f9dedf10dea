/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseOptions;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.ProcessConnection;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Simulates jobs on one Redis, through outages that outlast their leases. Half of the calls are
 * ticks of a schedule. In a third of the runs, one process behaves like an older version, which
 * neither asks to be remembered nor records ticks.
 */
final class RedisJobWorld extends JobWorld {
  private static final StoreKey LOCK_KEY = StoreKey.of(StoredForm.leaseKey(LeaseServers.LOCK_NAME));
  private static final StoreOptions STORE_OPTIONS =
      new StoreOptions(LeaseProcess.CONNECT_TIMEOUT, COMMAND_TIMEOUT);

  /** Outlasts the record of a tick, and every process's memory of a failure. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(70);

  private final InMemoryRedis redis = servers.get(0);
  private final Environment networkEnv = networkEnvironment();
  private final boolean hasLastRelease = random.nextInt(3) == 0;
  private final RetentionRules retentionRules = new RetentionRules(this, rules);
  private final CronJobs cronJobs = new CronJobs(this);
  private final LeaseRules leaseRules =
      new LeaseRules(this, redis, LOCK_KEY, owner -> CronJobs.PERIOD.toMillis(), true);

  RedisJobWorld(long seed, Plan plan, SplittableRandom random, boolean traced) {
    super(seed, plan, random, traced);
    redis.setObserver(new LockWatcher());
  }

  private final class LockWatcher extends Watcher {
    LockWatcher() {
      super(0);
    }

    @Override
    public void before(RedisRequest request) {
      leaseRules.beforeRequest();
    }

    @Override
    protected void check(
        RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
      if (request.script() == null || !StoreKey.of(request.keys().get(0)).equals(LOCK_KEY)) {
        return;
      }
      if (error == null) {
        retentionRules.afterRequest(request, RedisText.words(reply), redis.clockMillis());
      }
      leaseRules.afterRequest(request, reply, error);
    }
  }

  private boolean isLastRelease(Instance instance) {
    return hasLastRelease && instance.process == 0;
  }

  @Override
  CompletionStage<LeaseStore> openStore(Instance instance) {
    ProcessConnection connection =
        new ProcessConnection(
            instance.machine, redis.connect(connectionName(instance.process), networkEnv));
    return RedisLeaseStore.openAsync(connection, instance.machine, STORE_OPTIONS)
        .thenApply(store ->
            isLastRelease(instance)
                ? new ObservedRedisStore(store, owner -> {}, retentionRules::onRenewalSent)
                : new ObservedRedisStore.Retaining(
                    store,
                    owner -> retentionRules.onAcquireSent(instance.machine, owner),
                    retentionRules::onRenewalSent));
  }

  /** Some jobs wait for the lock, which may be handed over to them, and some keep it afterwards. */
  @Override
  LeaseOptions limitedOptions(long amount) {
    Duration leaseTime = Duration.ofMillis(200 + amount);
    return LeaseOptions.defaults()
        .leaseTime(leaseTime)
        .renewFor(Duration.ofSeconds(amount % 3 == 0 ? 3 : 60))
        .waitTime(Duration.ofSeconds(amount % 7 < 2 ? 2 : 0))
        .holdAtLeast(amount % 11 < 2 ? leaseTime.multipliedBy(2) : Duration.ZERO);
  }

  @Override
  boolean renewsAfterLoss(Instance instance) {
    return !isLastRelease(instance);
  }

  @Override
  CompletableFuture<?> fire(Instance instance, long amount, Duration work) {
    return isLastRelease(instance) || random.nextBoolean()
        ? call(instance, amount, work)
        : cronJobs.fire(instance, newJob(instance, amount), work);
  }

  @Override
  void onEvent(Instance instance, LeaseEvent event) {
    if (event instanceof LeaseEvent.StoreFailed failed) {
      retentionRules.onFailure(instance.machine);
      if (failed.operation().equals("ACQUIRE")) {
        cronJobs.onAcquireFailed(instance, failed.name());
      }
    }
  }

  @Override
  void onJobStart(Lease lease, JobRules.Job job) {
    retentionRules.onJobStart(lease.uniqueId(), job);
  }

  @Override
  boolean awaitFreeLock() {
    runUntil(QUIET_TIME, () -> false);
    return redis.snapshot().values().stream().allMatch(key -> key.fields().isEmpty());
  }

  @Override
  protected void runFinalChecks() {
    super.runFinalChecks();
    if (!hasViolation()) {
      checkPlainCrash();
    }
  }

  private void checkPlainCrash() {
    Duration leaseTime = limitedOptions(PLAIN_JOB).leaseTime();
    var _ = call(instances.get(1), PLAIN_JOB, LONGEST_JOB);
    runUntil(leaseTime, () -> false);
    kill(1);
    // Allow for a renewal in transit, and for a slow clock on the server.
    runUntil(leaseTime.plusMillis(10), () -> false);
    if (!runsJob(instances.get(0))) {
      reportViolation(Invariant.I52, "a crashed job's lock is still taken after its lease time");
    }
  }
}
