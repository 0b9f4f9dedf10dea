/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedlockLeaseStore;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a few servers and contenders under random faults, in virtual time. The faults are lost
 * requests and replies, heavy-tailed delays, duplicate requests and partitions. One server at a
 * time is also flushed, or restarted with its data, older data or no data.
 *
 * <p>{@code -Dpaddock.redlock.seed=N} replays one run. {@code -Dpaddock.redlock.worlds=N} sets the
 * number of runs, and {@code -Dpaddock.redlock.first=N} sets the first seed.
 */
final class RedlockSimulationTest {
  private static final long SEED = Long.getLong("paddock.redlock.seed", -1);
  private static final int WORLDS = Integer.getInteger("paddock.redlock.worlds", 60);
  private static final Duration LONGEST = Duration.ofSeconds(2);
  private static final String NAME = "job";
  private static final int FIXED = 12;
  private static final int ROUNDS = 40;

  @Test
  @Tag("ci")
  void randomFaults_withFixedSeeds_invariantsHoldAndTheLockRecovers() {
    if (SEED >= 0) {
      run(SEED);
      return;
    }
    runAll(1, FIXED);
  }

  @Tag("full")
  @Test
  void randomFaults_withMoreSeeds_invariantsHoldAndTheLockRecovers() {
    runAll(Long.getLong("paddock.redlock.first", 1 + FIXED), WORLDS);
  }

  private static void runAll(long first, int count) {
    long grants = 0;
    for (int i = 0; i < count; i++) {
      grants += run(first + i);
    }
    // Runs that grant no leases would prove nothing.
    assertThat(grants).isGreaterThan(count * 10L);
  }

  private static int run(long seed) {
    try {
      return new World(seed).run();
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("replay with -Dpaddock.redlock.seed=" + seed, e);
    }
  }

  private static final class World {
    private final SplittableRandom random;
    private final VirtualEnvironment env;
    private final InMemoryRedlock redlock;
    private final int size;
    private final List<LeaseLock> locks = new ArrayList<>();
    private final List<Lease> held = new ArrayList<>();
    private final Set<Long> tokens = new HashSet<>();
    private final InMemoryRedis.Saved[] saved;
    private long greatestReturned;
    private int grants;
    private boolean faults;
    private final boolean[] cut;
    private double lossy;
    private double slow;
    private int contending;

    World(long seed) {
      random = new SplittableRandom(seed);
      env = new VirtualEnvironment(seed);
      size = random.nextBoolean() ? 3 : 5;
      redlock = new InMemoryRedlock(env, size, LONGEST);
      saved = new InMemoryRedis.Saved[size];
      cut = new boolean[size];
      lossy = random.nextInt(3) * 0.04;
      slow = random.nextInt(3) * 0.05;
    }

    int run() {
      redlock.bootstrap(RedlockBootstrap.NEW_SERVERS);
      for (int i = 0; i < size; i++) {
        saved[i] = redlock.server(i).save();
        int index = i;
        redlock.server(i).setInterceptor(request -> fate(index));
      }
      int clients = 2 + random.nextInt(3);
      for (int i = 0; i < clients; i++) {
        RedlockLeaseStore store = redlock.open();
        locks.add(
            LeaseLock.newBuilder()
                .environment(env)
                .commandTimeout(InMemoryRedlock.COMMAND_TIMEOUT)
                .store((environment, options) -> store)
                .build());
      }
      faults = true;
      for (LeaseLock lock : locks) {
        contend(lock, ROUNDS);
      }
      nemesis();
      env.runUntil(() -> contending == 0, Duration.ofHours(1));
      heal();
      return grants;
    }

    private RequestFate fate(int server) {
      if (!faults) {
        return RequestFate.DELIVERED.delayed(micros(200), micros(200));
      }
      if (cut[server]) {
        return RequestFate.LOST_REQUEST;
      }
      RequestFate fate = RequestFate.DELIVERED;
      if (random.nextDouble() < lossy) {
        fate =
            switch (random.nextInt(4)) {
              case 0 -> RequestFate.LOST_REQUEST;
              case 1 -> RequestFate.LOST_REPLY;
              case 2 -> RequestFate.BROKEN_AFTER;
              default -> RequestFate.NOT_SENT;
            };
      } else if (random.nextDouble() < lossy) {
        fate = fate.repeated(micros(500_000));
      }
      return fate.delayed(latency(), latency());
    }

    private Duration latency() {
      return random.nextDouble() < slow ? micros(900_000) : micros(2_000);
    }

    private Duration micros(int below) {
      return Duration.ofNanos(1_000L * random.nextInt(1, below));
    }

    private Duration millis(int below) {
      return Duration.ofMillis(random.nextInt(1, below));
    }

    private void contend(LeaseLock lock, int rounds) {
      if (rounds == ROUNDS) {
        contending++;
      }
      if (rounds == 0) {
        contending--;
        return;
      }
      LeaseOptions options =
          LeaseOptions.defaults()
              .leaseTime(Duration.ofMillis(200 + random.nextInt(1_800)))
              .waitTime(random.nextBoolean() ? Duration.ZERO : millis(2_000));
      if (random.nextInt(3) == 0) {
        options = options.renewFor(Duration.ofSeconds(5));
      }
      long before = greatestReturned;
      CompletionStage<Optional<Lease>> asked = lock.tryAcquireAsync(NAME, options);
      asked.whenComplete((lease, error) -> {
        if (lease != null && lease.isPresent()) {
          onGrant(lease.get(), before);
        }
        later(() -> contend(lock, rounds - 1), 400);
      });
    }

    private void onGrant(Lease lease, long before) {
      grants++;
      for (Lease other : held) {
        if (other.isValid() && lease.isValid()) {
          fail("two holders at once: " + other.fencingToken() + " and " + lease.fencingToken());
        }
      }
      if (!tokens.add(lease.fencingToken())) {
        fail("token " + lease.fencingToken() + " was granted twice");
      }
      if (lease.fencingToken() <= before) {
        fail("token " + lease.fencingToken() + " after " + before + " had been returned");
      }
      greatestReturned = Math.max(greatestReturned, lease.fencingToken());
      held.removeIf(other -> !other.isValid());
      held.add(lease);
      if (random.nextInt(4) > 0) {
        later(
            () -> {
              held.remove(lease);
              var _ = lease.releaseAsync();
            },
            1_500);
      }
    }

    // Throws from a timer, so that no handler of callback exceptions can swallow the failure.
    private void fail(String what) {
      env.schedule(
          () -> {
            throw new AssertionError(what);
          },
          0);
    }

    private void later(Runnable task, int millisBelow) {
      env.schedule(task, millis(millisBelow).toNanos());
    }

    private boolean allVote() {
      for (InMemoryRedis server : redlock.servers()) {
        KeyState epoch = server.snapshot().get(StoreKey.of("pdk:{redlock}:e"));
        if (epoch == null
            || !epoch.fields().containsKey("f")
            || !server.text("INFO", "server").contains(epoch.fields().get("r"))) {
          return false;
        }
      }
      return true;
    }

    private void nemesis() {
      if (!faults) {
        return;
      }
      int server = random.nextInt(size);
      InMemoryRedis redis = redlock.server(server);
      switch (random.nextInt(6)) {
        case 0 -> cut[server] = !cut[server];
        case 1 -> cut[server] = false;
        case 2 -> saved[server] = redis.save();
        case 3 -> redis.scriptFlush();
        default -> {
          // Restart or flush a server only while all servers vote. If several lost their data, the
          // group might have to be initialized again, and Redlock's guarantees would not hold.
          if (allVote()) {
            switch (random.nextInt(4)) {
              case 0 -> redis.restart();
              case 1 -> redis.restartEmpty();
              case 2 -> redis.restart(saved[server]);
              default -> redis.flushAll();
            }
          }
        }
      }
      later(this::nemesis, 1_500);
    }

    private void heal() {
      faults = false;
      env.runUntil(this::allVote, Duration.ofMinutes(2));
      CompletionStage<Optional<Lease>> asked =
          locks
              .get(0)
              .tryAcquireAsync(
                  NAME,
                  LeaseOptions.defaults()
                      .leaseTime(Duration.ofSeconds(1))
                      .waitTime(Duration.ofSeconds(10)));
      Optional<Lease> lease = env.await(asked, Duration.ofSeconds(15));
      assertThat(lease).isPresent();
      assertThat(lease.orElseThrow().fencingToken()).isGreaterThan(greatestReturned);
      env.await(lease.orElseThrow().releaseAsync(), Duration.ofSeconds(5));
      env.advance(LONGEST.multipliedBy(2));
      for (InMemoryRedis server : redlock.servers()) {
        assertThat(server.snapshot().keySet())
            .allMatch(key -> !key.toString().contains("pdk:{redlock}:l:"));
      }
      locks.forEach(LeaseLock::close);
      env.advance(Duration.ofSeconds(30));
      assertThat(env.pendingTimers()).isZero();
    }
  }
}
