/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests {@code eachKey} with two instances on each lock store. Only this module has them all. */
@Tag("ci")
@Timeout(240)
final class EachKeyStoresIT {
  private static final int ROUNDS = 10;

  private final Deque<AutoCloseable> running = new ArrayDeque<>();

  enum Store {
    REDIS,
    CLUSTER,
    REDLOCK,
    ETCD,
    ZOOKEEPER
  }

  @ImportAutoConfiguration({DataRedisAutoConfiguration.class, PaddockAutoConfiguration.class})
  static class Accounts {
    @Leased(value = "account", eachKey = "#ids", waitTime = "2m")
    public void lockAll(List<Integer> ids, Runnable work) {
      work.run();
    }

    @Leased(value = "account", eachKey = "#ids", waitTime = "1ms")
    public void lockAllBriefly(List<Integer> ids) {}

    @Leased(value = "account", key = "#id", whenHeld = Leased.WhenHeld.SKIP)
    public <T> T lockOne(int id, Supplier<T> work) {
      return work.get();
    }
  }

  @AfterEach
  void stop() throws Exception {
    while (!running.isEmpty()) {
      running.pop().close();
    }
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    running.push(resource);
    return resource;
  }

  /** Starts a store and the application's Redis, and returns the properties that select them. */
  private String[] start(Store store) throws Exception {
    return switch (store) {
      case REDIS -> new String[] {startRedis()};
      case CLUSTER -> {
        String nodes = closeLater(RedisClusterProcess.start()).uri().replace("redis://", "");
        yield new String[] {"spring.data.redis.cluster.nodes=" + nodes};
      }
      case REDLOCK -> besideRedis(closeLater(new RelayedStore(RelayedStore.Kind.REDLOCK)).uri());
      case ETCD -> {
        assumeTrue(Server.Etcd.isInstalled(), "etcd is not installed");
        yield besideRedis("etcd", new Server.Etcd());
      }
      case ZOOKEEPER -> besideRedis("zookeeper", new Server.ZooKeeper());
    };
  }

  private String startRedis() {
    return "spring.data.redis.url=" + closeLater(RedisServerProcess.start()).uri();
  }

  private String[] besideRedis(String scheme, Server server) {
    running.push(server::stop);
    return besideRedis(scheme + "://127.0.0.1:" + server.port());
  }

  private String[] besideRedis(String storeUri) {
    return new String[] {startRedis(), "paddock.leases.uri=" + storeUri};
  }

  private ConfigurableApplicationContext startInstance(String[] servers) {
    return closeLater(
        new SpringApplicationBuilder(Accounts.class)
            .bannerMode(Banner.Mode.OFF)
            .logStartupInfo(false)
            .registerShutdownHook(false)
            .properties(servers)
            .properties(
                "spring.cache.type=none",
                "paddock.command-timeout=30s",
                "paddock.connect-timeout=30s")
            .run());
  }

  @ParameterizedTest
  @EnumSource
  void callsWithSeveralKeys_excludeEachOther_andKeepAllLocksOrNone(Store store) throws Exception {
    String[] servers = start(store);
    ConfigurableApplicationContext first = startInstance(servers);
    ConfigurableApplicationContext second = startInstance(servers);
    Accounts here = first.getBean(Accounts.class);
    Accounts there = second.getBean(Accounts.class);

    assertAllOrNone(here, there);
    assertNoUpdateIsLost(List.of(here, there));

    assertThat(first.getBean(LeaseLock.class).held()).isEmpty();
    assertThat(second.getBean(LeaseLock.class).held()).isEmpty();
  }

  private static void assertAllOrNone(Accounts here, Accounts there) {
    here.lockAll(
        List.of(3, 1),
        () -> {
          assertThat(lockedFor(there)).containsExactly(1, 3);
          assertThat(here.lockOne(3, () -> CurrentLease.get().orElseThrow().name()))
              .isEqualTo("account:3");
        });
    assertThat(lockedFor(there)).isEmpty();

    List<Integer> lockedAfterFailure =
        there.lockOne(
            3,
            () -> {
              assertThatThrownBy(() -> here.lockAllBriefly(List.of(1, 2, 3, 4)))
                  .isInstanceOf(LeaseTimeoutException.class)
                  .hasMessageContaining("account:3");
              return lockedFor(here);
            });
    assertThat(lockedAfterFailure).containsExactly(3);
  }

  private static List<Integer> lockedFor(Accounts instance) {
    return IntStream.rangeClosed(1, 4)
        .filter(id -> instance.lockOne(id, () -> true) == null)
        .boxed()
        .toList();
  }

  /** Opposite transfers would deadlock, and overlapping groups would lose an increment. */
  private static void assertNoUpdateIsLost(List<Accounts> instances) throws Exception {
    AtomicIntegerArray counts = new AtomicIntegerArray(5);
    List<Callable<Object>> calls = new ArrayList<>();
    for (Accounts instance : instances) {
      for (var ids : List.of(List.of(0, 1), List.of(1, 0), List.of(3, 2, 1), List.of(2, 4, 3))) {
        Runnable call = () -> instance.lockAll(ids, () -> increment(counts, ids, instance));
        calls.addAll(Collections.nCopies(ROUNDS, Executors.callable(call)));
      }
    }
    Collections.shuffle(calls, new Random(1));
    try (ExecutorService threads = Executors.newFixedThreadPool(8)) {
      for (Future<Object> call : threads.invokeAll(calls)) {
        call.get();
      }
    }

    int each = ROUNDS * instances.size();
    assertThat(IntStream.range(0, 5).map(counts::get))
        .containsExactly(2 * each, 3 * each, 2 * each, 2 * each, each);
  }

  private static void increment(AtomicIntegerArray counts, List<Integer> ids, Accounts instance) {
    for (int id : ids) {
      int read = counts.get(id);
      // A round trip to the store gives an overlapping call the time to read the same value.
      instance.lockOne(id, () -> CurrentLease.get().orElseThrow().extend());
      counts.set(id, read + 1);
    }
  }
}
