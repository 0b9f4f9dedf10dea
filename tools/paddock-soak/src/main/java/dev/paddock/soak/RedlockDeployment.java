/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.LeaseLock;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.redis.lettuce.LettuceRedlock;
import dev.paddock.testkit.RedisServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Five independent Redlock servers. The workers share one fault proxy per server, because all
 * clients of a Redlock must use the same server addresses.
 */
final class RedlockDeployment implements Deployment {
  private static final int SERVER_COUNT = 5;

  private final List<RedisServerProcess> servers = new ArrayList<>();
  private final List<ProxyGroup> proxies = new ArrayList<>();
  private @Nullable LeaseLock inspector;

  private RedlockDeployment() {}

  static Deployment start(@Nullable Path program) {
    RedlockDeployment deployment = new RedlockDeployment();
    try {
      for (int i = 0; i < SERVER_COUNT; i++) {
        deployment.servers.add(
            program == null ? RedisServerProcess.start() : RedisServerProcess.start(program));
      }
      deployment.servers.forEach(server -> deployment.proxies.add(new ProxyGroup(List.of(server))));
      deployment.redlock().bootstrap(RedlockBootstrap.NEW_SERVERS);
      deployment.inspector =
          LeaseLock.newBuilder()
              .store(deployment.redlock())
              .connectTimeout(Duration.ofSeconds(30))
              .build();
      return deployment;
    } catch (RuntimeException e) {
      deployment.close();
      throw e;
    }
  }

  private LettuceRedlock redlock() {
    return LettuceRedis.redlock(uris()).longestLease(Parameters.LONGEST_LEASE);
  }

  @Override
  public List<String> uris() {
    return proxies.stream()
        .flatMap(each -> each.ports().values().stream())
        .map(port -> "redis://127.0.0.1:" + port)
        .toList();
  }

  @Override
  public List<ProxyGroup> sharedProxies() {
    return List.copyOf(proxies);
  }

  @Override
  public List<RedisServerProcess> servers() {
    return List.copyOf(servers);
  }

  @Override
  public List<RedisServerProcess> processes() {
    return servers();
  }

  @Override
  public Map<Fault, String> unsupportedFaults() {
    return Map.of(
        Fault.FAILOVER,
        "no replicas, which Redlock must not have",
        Fault.SPLIT_BRAIN,
        "the servers are independent",
        Fault.SLOT_MOVE,
        "no slots");
  }

  @Override
  public RedisServerProcess randomPrimary(SplittableRandom random) {
    return servers.get(random.nextInt(SERVER_COUNT));
  }

  @Override
  public String describePrimaries() {
    return "all";
  }

  /** Waits until all servers grant locks. After a restart, that takes the maximum lease time. */
  @Override
  public void awaitStable() {
    LeaseLock lock = inspector;
    if (lock == null) {
      return;
    }
    try {
      Deployment.await(
          "all servers to vote",
          () ->
              lock.inspect("soak").join().nodes().stream().allMatch(node -> node.error() == null));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SoakException("interrupted", e);
    }
  }

  @Override
  public void killPrimary(SplittableRandom random) {
    RedisServerProcess one = randomPrimary(random);
    one.kill();
    Deployment.pause(random.nextInt(200, 1500));
    one.restart();
    awaitStable();
  }

  @Override
  public void failOver(SplittableRandom random) {
    throw new SoakException("no replicas");
  }

  @Override
  public void moveSlot(SplittableRandom random) {
    throw new SoakException("no slots");
  }

  @Override
  public void close() {
    if (inspector != null) {
      inspector.close();
    }
    proxies.forEach(ProxyGroup::close);
    servers.forEach(RedisServerProcess::close);
  }
}
