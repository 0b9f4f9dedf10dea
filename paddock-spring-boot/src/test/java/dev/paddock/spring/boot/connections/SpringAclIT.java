/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.near.NearHits;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs every Spring feature as a Redis user with the ACL from docs/operations/redis.md. */
@Tag("ci")
final class SpringAclIT {
  /** The manual's page. Its relative path depends on which module runs this test. */
  private static final Path PAGE =
      Stream.of("..", "../..")
          .map(root -> Path.of(root, "docs/operations/redis.md"))
          .filter(Files::exists)
          .findFirst()
          .orElseThrow();

  @Test
  void documentedAcl_onAStandaloneServer_sufficesForSpringsAndPaddocksCacheManagers()
      throws IOException {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      grant(server, "cache|tags|spring");
      useBothManagers(List.of(server), "spring.data.redis.database=0");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void documentedAcl_allowsCustomCachesOutboxAndCacheAside(String client) throws Exception {
    DataSource database =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    Outbox.createTable(database);
    var transactions = new DataSourceTransactionManager(database);
    Consumer<AnnotationConfigApplicationContext> outbox =
        context -> {
          context.registerBean(DataSource.class, () -> database);
          context.registerBean(DataSourceTransactionManager.class, () -> transactions);
        };
    RedisCacheConfiguration shop =
        RedisCacheConfiguration.defaultCacheConfig().prefixCacheNameWith("shop:");
    List<Consumer<AnnotationConfigApplicationContext>> fronts =
        List.of(
            outbox,
            Instance.manager(factory -> new RedisCacheManager(new TemplateWriter(factory), shop)),
            Instance.manager(factory ->
                new HomeMade.Manager(name -> new HomeMade.InHash("shop:" + name, factory))));
    try (RedisServerProcess server = RedisServerProcess.start()) {
      grant(server, "cache|tags|spring|outbox|leases");
      for (var front : fronts) {
        String[] properties = {
          Instance.ADOPTED,
          "spring.cache.redis.key-prefix=shop:",
          "spring.data.redis.client-type=" + client,
          "spring.data.redis.username=app",
          "spring.data.redis.password=pw",
          "paddock.defaults.coordinate=true",
          "paddock.outbox.enabled=" + front.equals(outbox)
        };
        try (Instance first = new Instance(server.port(), front, properties);
            Instance second = new Instance(server.port(), front, properties)) {
          Instance.assertHerdLoadsOnce(Library.Shape.PLAIN, first, second);
          String id = UUID.randomUUID().toString();
          first.library.find(id, () -> "old");
          new TransactionTemplate(transactions).executeWithoutResult(tx -> first.library.evict(id));
          Instance.eventually(() -> second.library.find(id, () -> "new").equals("new"));
          first.library.evictAll();
          if (front.equals(outbox)) {
            useCacheAsideAndLocks(first);
          }
        } finally {
          assertNothingRefused(server);
        }
      }
    }
  }

  @Test
  void nearCache_withTheDocumentedAcl_servesHitsAndHasNoCommandDenied() throws IOException {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      grant(server, "cache|tags|spring|spring,near-cache");
      try (Instance app = asUser(server, "lettuce", "paddock.caches.books.near-max-entries=10")) {
        NearHits.await(server, () -> app.library.find("1", () -> "Tides"));
      }
      assertNothingRefused(server);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void documentedAclForLocksOnly_allowsLocks(String client) throws IOException {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      grant(server, "leases");
      try (Instance app = asUser(server, client, "paddock.defaults.protection=off")) {
        useLock(app);
      }
      assertNothingRefused(server);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void aclLimitedToValueAndLeaseKeys_cachesAndLocksWork(String client) throws IOException {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      grant(server, "cache|spring|leases");
      server
          .console()
          .command(
              "ACL",
              "SETUSER",
              "app",
              "resetkeys",
              "~shop:*",
              "~pdk:adopted:{*}:shop:*",
              "~pdk:lease:*");
      try (Instance first = asUser(server, client, "paddock.require-redis=true");
          Instance second = asUser(server, client, "paddock.require-redis=false")) {
        Instance.assertHerdLoadsOnce(Library.Shape.PLAIN, first, second);
        useLock(first);
      }
    }
  }

  private static Instance asUser(RedisServerProcess server, String client, String property) {
    return new Instance(
        server.port(),
        Instance.ADOPTED,
        "spring.cache.redis.key-prefix=shop:",
        "spring.data.redis.client-type=" + client,
        "spring.data.redis.username=app",
        "spring.data.redis.password=pw",
        property);
  }

  private static void useCacheAsideAndLocks(Instance app) {
    StringRedisTemplate intercepted =
        new StringRedisTemplate(app.context.getBean(RedisConnectionFactory.class)) {
          @Override
          public Boolean delete(String key) {
            return Boolean.TRUE.equals(super.delete(key));
          }
        };
    for (var template : List.of(app.context.getBean(StringRedisTemplate.class), intercepted)) {
      var aside = app.context.getBean(CacheAsideFactory.class).create("users", template);
      aside.put("shop:user", "put", Duration.ofMillis(60_500));
      aside.put("shop:user", "put", Duration.ofMinutes(1));
      aside.delete("shop:user");
      assertThat(aside.get("shop:user", Duration.ofMinutes(1), () -> "loaded")).isEqualTo("loaded");
      assertThat(template.opsForValue().get("shop:user")).isEqualTo("loaded");
    }
    useLock(app);
  }

  private static void useLock(Instance app) {
    app.context
        .getBean(LeaseLock.class)
        .tryAcquire("report", LeaseOptions.defaults())
        .orElseThrow()
        .close();
  }

  @Test
  void documentedAcl_onACluster_sufficesForSpringsAndPaddocksCacheManagers() throws IOException {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      for (RedisServerProcess node : cluster.nodes()) {
        grant(node, "cache|tags|spring|cluster");
      }
      useBothManagers(
          cluster.nodes(),
          "spring.data.redis.cluster.nodes=127.0.0.1:" + cluster.nodes().get(0).port());
      checkHealthWithReplicaReads(cluster.nodes());
    }
  }

  private static void checkHealthWithReplicaReads(List<RedisServerProcess> nodes) {
    int port = nodes.get(0).port();
    try (Instance app =
            new Instance(
                port,
                Instance.ADOPTED,
                "spring.cache.redis.key-prefix=shop:",
                "spring.data.redis.cluster.nodes=127.0.0.1:" + port,
                "spring.data.redis.lettuce.read-from=replica-preferred",
                "spring.data.redis.username=app",
                "spring.data.redis.password=pw");
        var connection = app.context.getBean(RedisConnectionFactory.class).getClusterConnection()) {
      assertThat(app.library.find("replica", () -> "loaded")).isEqualTo("loaded");
      // The call that Boot's Redis health indicator makes. Its class differs between Boot versions.
      assertThat(connection.clusterGetClusterInfo().getState()).isEqualTo("ok");
    } finally {
      nodes.forEach(SpringAclIT::assertNothingRefused);
    }
  }

  private static void useBothManagers(List<RedisServerProcess> nodes, String topology) {
    use(
        nodes,
        topology,
        Instance.ADOPTED,
        "spring.cache.redis.key-prefix=shop:",
        "spring.cache.redis.time-to-live=1h");
    use(
        nodes,
        topology,
        "paddock.defaults.key-prefix=shop:",
        "paddock.defaults.near-max-entries=10");
  }

  private static void use(List<RedisServerProcess> nodes, String... settings) {
    String[] properties =
        Stream.concat(
                Stream.of(settings),
                Stream.of("spring.data.redis.username=app", "spring.data.redis.password=pw"))
            .toArray(String[]::new);
    try (Instance first = new Instance(nodes.get(0).port(), properties);
        Instance second = new Instance(nodes.get(0).port(), properties)) {
      for (Library.Shape shape : List.of(Library.Shape.PLAIN, Library.Shape.FUTURE)) {
        Instance.assertHerdLoadsOnce(shape, first, second);
      }
      Cache books = first.cache("books");
      books.put("a", "put");
      first.awaitIdle();
      assertThat(second.cache("books").get("a")).isNotNull();
      books.evict("a");
      // The other instance's near cache sees the eviction only after a delay.
      Instance.eventually(() -> second.library.find("a", () -> "evicted").equals("evicted"));
      books.putIfAbsent("b", "put");
      books.clear();
      Instance.eventually(() -> second.library.find("a", () -> "cleared").equals("cleared"));
    } finally {
      nodes.forEach(SpringAclIT::assertNothingRefused);
    }
  }

  /** Creates a user with the rules that the page lists for some features. */
  private static void grant(RedisServerProcess server, String features) throws IOException {
    String line =
        Files.readAllLines(PAGE).stream()
            .filter(row -> row.matches("\\| (common|" + features + ") .*"))
            .map(row ->
                row.replaceFirst(".*`(.+)` \\|", "$1")
                    .replace("\\|", "|")
                    .replace("PREFIX", "shop:"))
            .collect(Collectors.joining(" ", "ACL SETUSER app reset on >pw resetchannels ", ""));
    server.console().command((Object[]) line.split(" ", -1));
  }

  private static void assertNothingRefused(RedisServerProcess server) {
    assertThat((List<?>) server.console().command("ACL", "LOG", 100))
        .map(entry -> new String((byte[]) ((List<?>) entry).get(7), UTF_8))
        .filteredOn(refused -> !refused.equals("client|setinfo"))
        .isEmpty();
  }
}
