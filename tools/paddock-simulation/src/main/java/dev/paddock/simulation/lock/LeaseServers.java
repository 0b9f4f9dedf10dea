/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.redis.internal.store.RedlockLeaseStore;
import dev.paddock.redis.internal.store.RedlockNode;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.ProcessConnection;
import dev.paddock.simulation.world.Scheduler;
import dev.paddock.simulation.world.World;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The servers that keep the simulated lock: one Redis, or a Redlock group. {@link LeaseRules}
 * checks each of them.
 */
final class LeaseServers {
  static final int REDLOCK_NODES = 3;

  static final String LOCK_NAME = "job";

  static final Duration MAX_LEASE_TIME = Duration.ofSeconds(2);

  private static final StoreKey VOTING_STATE_KEY = StoreKey.of("pdk:{redlock}:e");
  static final StoreKey TOKEN_COUNTERS_KEY = StoreKey.of("pdk:{redlock}:c");

  /** The simulated subset of Redlock's 1,024 fencing token counters. The lock uses number 858. */
  static final Set<String> SIMULATED_COUNTERS = Set.of("858", "0", "1", "2", "500", "1023");

  final boolean redlock;
  final int nodes;
  private final World world;
  private final List<InMemoryRedis> servers;

  /** The checks for each server. An element is null until the lock's key is known. */
  private final List<@Nullable LeaseRules> rules = new ArrayList<>();

  private final Map<String, Long> releaseDelays = new HashMap<>();

  LeaseServers(World world, boolean redlock, int nodes) {
    this.world = world;
    this.redlock = redlock;
    this.nodes = nodes;
    servers = world.servers.subList(0, nodes);
    for (int i = 0; i < nodes; i++) {
      // On a single server, create the rules later, when the first request reveals the lock's key.
      rules.add(redlock ? newRules(i, StoreKey.of("pdk:{redlock}:l:" + LOCK_NAME)) : null);
    }
  }

  private LeaseRules newRules(int index, StoreKey key) {
    return new LeaseRules(world, servers.get(index), key, this::ttlMaxMillis, !redlock);
  }

  private long ttlMaxMillis(String owner) {
    return Math.max(MAX_LEASE_TIME.toMillis(), releaseDelays.getOrDefault(owner, 0L));
  }

  /** Allows an owner's key to last until its delayed release, even beyond the longest lease. */
  void allowReleaseDelay(String owner, Duration delay) {
    releaseDelays.put(owner, delay.toMillis());
  }

  /** Puts a Redlock group into the state that its bootstrap leaves. */
  void start() {
    if (redlock) {
      if (Bootstrapped.SERVERS.isEmpty()) {
        throw new IllegalStateException("the bootstrap did not succeed");
      }
      for (int i = 0; i < nodes; i++) {
        servers.get(i).resume(Bootstrapped.SERVERS.get(i));
      }
    }
  }

  CompletionStage<? extends LeaseStore> openStore(
      Function<InMemoryRedis, ProcessConnection> connect, Machine machine, StoreOptions options) {
    if (!redlock) {
      return RedisLeaseStore.openAsync(connect.apply(servers.get(0)), machine, options);
    }
    List<RedlockNode> all = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      all.add(new RedlockNode(address(i), connect.apply(servers.get(i))));
    }
    return RedlockLeaseStore.openAsync(all, MAX_LEASE_TIME, machine, options);
  }

  private static String address(int server) {
    return "server" + server + ":6379";
  }

  /** Returns the rules for a request to a server, or null while the lock's key is unknown. */
  @Nullable LeaseRules rulesFor(int server, RedisRequest request) {
    LeaseRules checker = rules.get(server);
    if (checker == null && request.keys().size() == 2) {
      checker = newRules(server, StoreKey.of(request.keys().get(0)));
      rules.set(server, checker);
    }
    return checker;
  }

  /** Counts the servers that would refuse the lock to anyone but this owner. */
  int votesFor(String owner) {
    int votes = 0;
    for (int i = 0; i < nodes; i++) {
      LeaseRules checker = rules.get(i);
      // Also count a Redlock server that lost its data: it must grant nothing until the lease ends.
      if ((checker != null && checker.storedOwner().equals(owner)) || (redlock && !isVoting(i))) {
        votes++;
      }
    }
    return votes;
  }

  boolean isFree() {
    return rules.stream().allMatch(checker -> checker == null || checker.storedOwner().isEmpty());
  }

  boolean areAllVoting() {
    for (int i = 0; i < nodes; i++) {
      if (!isVoting(i)) {
        return false;
      }
    }
    return true;
  }

  private boolean isVoting(int index) {
    InMemoryRedis server = servers.get(index);
    KeyState epoch = server.state(VOTING_STATE_KEY);
    return epoch != null
        && epoch.fields().containsKey("f")
        && server.text("INFO", "server").contains(epoch.fields().get("r"));
  }

  void onDataLost(int server) {
    LeaseRules checker = rules.get(server);
    if (checker != null) {
      checker.onDataLost();
    }
  }

  void beforeClockJump(int server) {
    LeaseRules checker = rules.get(server);
    if (checker != null) {
      checker.beforeClockJump();
    }
  }

  /** Evicts the lock's key from the single server. Returns false if the server is read-only. */
  boolean evict() {
    if (servers.get(0).isReadOnly()) {
      return false;
    }
    servers.get(0).snapshot().keySet().stream()
        .filter(key -> key.toString().endsWith(":" + LOCK_NAME))
        .findFirst()
        .ifPresent(key -> servers.get(0).command("DEL", key.bytes()));
    return true;
  }

  void checkNoLeaks() {
    for (int i = 0; i < nodes; i++) {
      if (servers.get(i).subscriptionCount() > 0) {
        world.reportViolation(Invariant.I12, "subscriptions left on server " + i);
      }
      LeaseRules checker = rules.get(i);
      if (checker != null && !checker.storedOwner().isEmpty()) {
        world.reportViolation(Invariant.I12, "a lease is left on server " + i);
      }
    }
  }

  /** Snapshots of a bootstrapped Redlock group. Runs share them, because a bootstrap is slow. */
  private static final class Bootstrapped {
    /** One snapshot per server, or none if the bootstrap failed, as it may under a mutation. */
    static final List<InMemoryRedis.Saved> SERVERS = bootstrap();

    private static List<InMemoryRedis.Saved> bootstrap() {
      Scheduler scheduler = new Scheduler();
      Machine machine = new Machine(scheduler, new SplittableRandom(1), 1, 0);
      List<InMemoryRedis> servers = new ArrayList<>();
      List<RedlockNode> group = new ArrayList<>();
      for (int i = 0; i < REDLOCK_NODES; i++) {
        InMemoryRedis server = new InMemoryRedis(machine);
        servers.add(server);
        group.add(new RedlockNode(address(i), server.connect("founder", machine)));
      }
      boolean[] done = {false};
      RedlockLeaseStore.bootstrapAsync(
              group,
              MAX_LEASE_TIME,
              RedlockBootstrap.NEW_SERVERS,
              machine,
              new StoreOptions(Duration.ofSeconds(10), Duration.ofSeconds(1)))
          .whenComplete((number, error) -> done[0] = error == null);
      scheduler.runUntil(() -> done[0], Duration.ofSeconds(60).toNanos());
      servers.forEach(Bootstrapped::deleteUnusedCounters);
      return done[0] ? servers.stream().map(InMemoryRedis::save).toList() : List.of();
    }

    private static void deleteUnusedCounters(InMemoryRedis server) {
      KeyState counters = server.state(TOKEN_COUNTERS_KEY);
      for (String bucket : counters == null ? List.<String>of() : counters.fields().keySet()) {
        if (!SIMULATED_COUNTERS.contains(bucket)) {
          server.command("HDEL", TOKEN_COUNTERS_KEY.bytes(), bucket);
        }
      }
    }
  }
}
