/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.internal.lock.TickClaim;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.VirtualEnvironment;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;

/** The lock's executor runs nothing, as when the application keeps every carrier thread busy. */
final class BusyExecutorTest {
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final LeaseOptions OPTIONS = LeaseOptions.defaults();

  private final VirtualEnvironment time = new VirtualEnvironment(1);
  private final Queue<Runnable> stalledTasks = new ConcurrentLinkedQueue<>();
  private final LeaseLock lock = newLock();

  private LeaseLock newLock() {
    var options = new StoreOptions(LIMIT, LIMIT);
    LeaseStore store =
        time.await(RedisLeaseStore.openAsync(new InMemoryRedis(time), time, options), LIMIT);
    Executor stalled = stalledTasks::add;
    Object environment =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Environment.class},
            (proxy, method, args) ->
                method.getName().equals("executor") ? stalled : method.invoke(time, args));
    return LeaseLock.newBuilder()
        .environment((Environment) environment)
        .store((_, _) -> store)
        .build();
  }

  private RetryingAcquisition acquisitionOfTheTick() {
    TickClaim tick = new TickClaim(name -> name + "@tick", () -> Duration.ofHours(1));
    return new RetryingAcquisition(lock, "job", OPTIONS, tick, claim -> {}, time::nanoTime);
  }

  private void assertEnds(Runnable blockingCalls) {
    var ended =
        CompletableFuture.runAsync(blockingCalls, task -> Thread.ofPlatform().daemon().start(task));
    time.pumpUntil(ended::isDone, LIMIT);
    assertThat(ended).isCompleted();
  }

  @Test
  void blockingCronJob_runsItsTick_andSkipsItTheSecondTime() {
    assertEnds(() -> {
      acquisitionOfTheTick().acquire().orElseThrow().release();
      assertThat(acquisitionOfTheTick().acquire()).isEmpty();
    });
  }

  @Test
  void registryLock_locksAndUnlocks() {
    assertEnds(() -> {
      Lock registered = new PaddockLockRegistry(lock, "jobs").obtain("import");
      registered.lock();
      try {
        assertThat(lock.tryAcquire("jobs:import", OPTIONS)).isEmpty();
      } finally {
        registered.unlock();
      }
    });
  }

  @Test
  void unconfirmedRelease_isChecked() {
    assertEnds(() -> {
      Lease lease = lock.tryAcquire("job", OPTIONS).orElseThrow();
      lease.release();
      var unknown = CompletableFuture.completedFuture(LeaseOutcome.UNKNOWN);
      StoreRetry.awaitRelease(lock, lease, Duration.ZERO, unknown);
    });
  }

  @Test
  void asynchronousCronJob_neverStartsOnTheStoresThread() {
    CompletableFuture<Optional<Lease>> acquired = acquisitionOfTheTick().acquireAsync();
    for (int round = 0; round < 10 && !acquired.isDone(); round++) {
      time.advance(Duration.ofMillis(100));
      assertThat(acquired).isNotDone();
      for (Runnable task = stalledTasks.poll(); task != null; task = stalledTasks.poll()) {
        task.run();
      }
    }
    assertThat(acquired.getNow(Optional.empty())).isPresent();
  }
}
