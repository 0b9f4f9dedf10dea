/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static org.awaitility.Awaitility.await;

import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.Aftermath;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.BatchStrategies;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A Spring application whose server has a fault for four seconds. It runs in real time, because the
 * timeouts and reconnects of real clients are part of what it counts.
 *
 * <p>All operations start together, and each uses its own name in its keys. If a slow machine
 * stretches the incident, the counts are scaled back to its nominal length. The fault is then
 * repeated briefly, to check the application's {@link Recovery}.
 */
final class RealIncident {
  enum Setup {
    /** Spring's defaults: Lettuce, and clears that use KEYS. */
    LETTUCE,
    /** Jedis, and clears that are set to use SCAN. */
    JEDIS,
    /** Spring's defaults, with writes in transactions that have an outbox. */
    OUTBOX,
    ETCD,
    ZOOKEEPER
  }

  private static final Duration FAULT_TIME = Duration.ofSeconds(4);

  /** Just longer than a command's timeout. */
  private static final Duration REPEAT_TIME = Duration.ofMillis(1_200);

  /** Longer than any pause between two attempts of an operation that has begun to fail. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(3);

  private static final Duration NOMINAL_TIME = Duration.ofSeconds(12);
  private static final String CONNECTIONS = "connections";
  private static final String KEYS = "KEYS";
  private static final String SCANS = "SCAN";

  private final Application application = new Application();
  private final AnnotationConfigApplicationContext context = application.context;
  private final Setup setup;
  private final List<String> rows;
  private final List<String> operations;
  private final Server server;
  private final CountingProxy proxy;
  private long lastTraffic;
  private long lastTrafficNanos;

  private RealIncident(Setup setup, List<String> rows, Server server, CountingProxy proxy) {
    this.setup = setup;
    this.rows = rows;
    this.operations =
        rows.stream().filter(row -> !List.of(CONNECTIONS, KEYS, SCANS).contains(row)).toList();
    this.server = server;
    this.proxy = proxy;
  }

  static Map<String, Traffic> run(Setup setup, Fault fault, List<String> rows) throws Exception {
    Server server =
        switch (setup) {
          case ETCD -> new Server.Etcd();
          case ZOOKEEPER -> new Server.ZooKeeper();
          default -> new Server.Redis(RedisServerProcess.start());
        };
    try (CountingProxy proxy = new CountingProxy(server.protocol(), server.port());
        NameServer names = new NameServer()) {
      RealIncident incident = new RealIncident(setup, rows, server, proxy);
      try (Application application = incident.application) {
        incident.configure(names);
        application.start().keepIoThreads();
        incident.warmUp();
        Map<String, Traffic> traffic = new HashMap<>();
        Recovery.check(
            () -> Aftermath.ofThreadGroup(proxy::openConnections),
            () -> traffic.putAll(incident.measure(fault)),
            () -> incident.repeat(fault),
            incident::reconnect);
        return traffic;
      }
    } finally {
      server.stop();
    }
  }

  private void configure(NameServer names) throws Exception {
    if (server instanceof Server.Redis redis) {
      redis
          .process()
          .console()
          .command("ACL", "SETUSER", "shop", "on", ">secret", "allkeys", "allchannels", "+@all");
      // Jedis uses the JDK's resolver, which cannot be pointed at the test's name server.
      String host = setup == Setup.JEDIS ? "localhost" : NameServer.HOST;
      application.withRedis("redis://shop:secret@" + host + ":" + proxy.port(), names);
    } else {
      application.with("spring.cache.type", "none");
      String scheme = setup == Setup.ETCD ? "etcd" : "zookeeper";
      application.with("paddock.leases.uri", scheme + "://127.0.0.1:" + proxy.port());
    }
    if (setup == Setup.JEDIS) {
      application.with("spring.data.redis.client-type", "jedis");
      context.registerBean(CacheManager.class, this::scanningManager);
    } else if (setup == Setup.OUTBOX) {
      application.with("paddock.outbox.enabled", "true");
      // Shorten the retention, because the outbox polls Redis for a restart while it retains a row.
      application.with("paddock.outbox.retention", "1s");
      DataSource database =
          new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
      Outbox.createTable(database);
      context.registerBean(DataSource.class, () -> database);
      context.registerBean(
          DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(database));
    }
  }

  private CacheManager scanningManager() {
    RedisConnectionFactory factory = context.getBean(RedisConnectionFactory.class);
    return RedisCacheManager.builder(
            RedisCacheWriter.nonLockingRedisCacheWriter(factory, BatchStrategies.scan(1_000)))
        .build();
  }

  private void warmUp() {
    for (String operation : operations) {
      eventually(
          "the warm-up succeeds",
          () -> {
            call(operation, "warm");
            return true;
          });
    }
  }

  private Map<String, Traffic> measure(Fault fault) throws Exception {
    if (server instanceof Server.Redis redis) {
      operations.forEach(
          each -> redis.process().console().command("SET", nameOf(each) + "::1", "old"));
    }

    inject(fault);
    long start = System.nanoTime();
    List<CompletableFuture<?>> calls = startOperations();
    eventually("the fault has lasted", () -> stretch(start, FAULT_TIME) > 1);
    Map<String, Long> during = count(stretch(start, FAULT_TIME));

    server.set(fault, false);
    proxy.heal();
    eventually("the calls return", () -> calls.stream().allMatch(CompletableFuture::isDone));
    if (server instanceof Server.Redis redis) {
      eventually(
          "the eviction and the clear are replayed",
          () ->
              Stream.of("eviction", "clear")
                  .map(each -> nameOf(each) + "::1")
                  .allMatch(key -> redis.process().console().command("EXISTS", key).equals(0L)));
    }
    awaitQuiet();
    Map<String, Traffic> traffic = new HashMap<>();
    count(stretch(start, NOMINAL_TIME))
        .forEach((row, total) -> traffic.put(row, new Traffic(during.get(row), total)));
    return traffic;
  }

  private void inject(Fault fault) throws Exception {
    server.set(fault, true);
    proxy.inject(fault);
    lastTraffic = -1;
  }

  private void repeat(Fault fault) throws Exception {
    inject(fault);
    long start = System.nanoTime();
    List<CompletableFuture<?>> calls = startOperations();
    eventually(
        "the calls return or time out",
        () ->
            calls.stream().allMatch(CompletableFuture::isDone) || stretch(start, REPEAT_TIME) > 1);
    server.set(fault, false);
    proxy.heal();
    eventually("the calls return", () -> calls.stream().allMatch(CompletableFuture::isDone));
  }

  /**
   * Waits for the replays first. They would open a varying number of pooled connections, which stay
   * open and would count as a leak.
   */
  private void reconnect() {
    awaitQuiet();
    proxy.dropConnections();
    if (server instanceof Server.Redis) {
      application.awaitTemplate();
    }
    application.awaitLock();
  }

  private static String nameOf(String operation) {
    return "counted-" + operation;
  }

  private List<CompletableFuture<?>> startOperations() {
    return operations.stream()
        .<CompletableFuture<?>>map(each -> Application.inBackground(() -> call(each, nameOf(each))))
        .toList();
  }

  private void call(String operation, String name) {
    if (setup == Setup.OUTBOX) {
      new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
          .executeWithoutResult(transaction -> send(operation, name));
    } else {
      send(operation, name);
    }
  }

  private void send(String operation, String name) {
    switch (operation) {
      case "miss" -> application.shop().find(name);
      case "put" -> cache(name).put("1", "new");
      case "eviction" -> cache(name).evict("1");
      case "clear" -> cache(name).clear();
      case "pattern" ->
          context
              .getBean(CacheAsideFactory.class)
              .create(name + "-aside", context.getBean(StringRedisTemplate.class))
              .deleteMatching(name + "::*");
      case "lock" -> application.shop().lock(name);
      default -> throw new IllegalArgumentException(operation);
    }
  }

  private Cache cache(String name) {
    return context.getBean(CacheManager.class).getCache(name);
  }

  private Map<String, Long> count(double stretch) {
    Map<String, Long> counts = new HashMap<>();
    for (String row : rows) {
      // Don't scale the count of KEYS commands, because their budget does not depend on the
      // duration.
      counts.put(row, row.equals(KEYS) ? count(row) : (long) Math.ceil(count(row) / stretch));
    }
    return counts;
  }

  private long count(String row) {
    return switch (row) {
      case CONNECTIONS -> proxy.connections();
      case KEYS, SCANS ->
          proxy.commands(each -> Protocol.isRedis(row, each) && each.contains(nameOf("")));
      // Count every etcd call: its headers name no operation, but only one operation runs on etcd.
      default ->
          proxy.commands(each -> server.protocol() == Protocol.GRPC || each.contains(nameOf(row)));
    };
  }

  private void awaitQuiet() {
    eventually(
        "the traffic ends",
        () -> {
          long sum = rows.stream().mapToLong(this::count).sum();
          if (sum != lastTraffic) {
            lastTraffic = sum;
            lastTrafficNanos = System.nanoTime();
          }
          return stretch(lastTrafficNanos, QUIET_TIME) > 1;
        });
  }

  /** Returns how many times {@code nominal} has passed since {@code startNanos}, but at least 1. */
  private static double stretch(long startNanos, Duration nominal) {
    return Math.max(1, (System.nanoTime() - startNanos) / (double) nominal.toNanos());
  }

  static void eventually(String what, Callable<Boolean> condition) {
    await(what)
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .ignoreExceptions()
        .pollInterval(Duration.ofMillis(50))
        .atMost(Duration.ofMinutes(2))
        .until(condition);
  }
}
