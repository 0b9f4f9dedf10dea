/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.near;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.HotKeys;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Redisson;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.internal.actuator.ReportListeners;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import dev.paddock.testkit.internal.Ports;
import dev.paddock.testkit.internal.SelfSignedCertificate;
import dev.paddock.testkit.internal.ServerRelease;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.protocol.ProtocolVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.HotSwappableTargetSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.util.ClassUtils;

/**
 * Tests the servers, clients and settings that a near cache supports, and its warnings for others.
 */
@Tag("ci")
@ExtendWith(OutputCaptureExtension.class)
final class NearCacheSetupIT {
  private static final String UNTRACKED = "paddock.caches.books.near-tracking=false";

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private static Instance start(
      int port, Consumer<AnnotationConfigApplicationContext> beans, String... properties) {
    return new Instance(
        port,
        beans,
        Stream.concat(Stream.of(ADOPTED, NearHits.ON), Stream.of(properties))
            .toArray(String[]::new));
  }

  private static void assertCopiesFollowRedis(Instance app, RedisServerProcess server) {
    NearHits.await(server, () -> app.library.find("1", () -> "old"));
    server.console().command("FLUSHALL");
    eventually(() -> app.library.find("1", () -> "new").equals("new"));
    NearHits.await(server, () -> app.library.find("1", () -> "new"));
  }

  private void assertWarnsAndReadsRedis(Instance started, CapturedOutput log, String reason) {
    try (Instance app = started) {
      for (int i = 0; i < 50; i++) {
        assertThat(app.library.find("1", () -> "old")).isEqualTo("old");
      }
      app.awaitIdle();
      assertThat(log).containsOnlyOnce("near-max-entries has no effect: " + reason);
      if (app.context.getEnvironment().containsProperty("paddock.caches.books.near-max-entries")) {
        assertThat(report(app)).contains("nearCacheNote=the near cache is off: " + reason);
      } else {
        assertThat(report(app)).doesNotContain("nearCacheNote");
      }
      assertThat(redis.console().text("INFO", "clients")).contains("tracking_clients:0");
    }
  }

  private static String report(Instance app) {
    return new PaddockEndpoint(app.context.getBeanFactory(), HotKeys.create(), List::of)
            .one("books")
        + "";
  }

  private void assertWorksWithoutTracking(
      Consumer<AnnotationConfigApplicationContext> beans, String... properties) {
    String[] all =
        Stream.concat(Stream.of(UNTRACKED, NearHits.LONG_LIVED), Stream.of(properties))
            .toArray(String[]::new);
    try (Instance app = start(redis.port(), beans, all)) {
      Cache cache = app.cache("books");
      List<Runnable> writes =
          List.of(() -> cache.put("1", "new"), () -> cache.evict("1"), cache::clear);
      for (Runnable write : writes) {
        cache.put("1", "old");
        app.awaitIdle();
        assertThat(app.library.find("1", () -> "new")).isEqualTo("old");
        // Use a script, because Paddock would see any other delete and drop the copy.
        var delete = RedisScript.of("return redis.call('DEL', KEYS[1])", Long.class);
        assertThat(Templates.plain(app).execute(delete, List.of("books::1"))).isEqualTo(1L);
        assertThat(app.library.find("1", () -> "new")).as("the copy").isEqualTo("old");

        write.run();

        assertThat(app.library.find("1", () -> "new")).isEqualTo("new");
      }
      assertThat(redis.console().text("INFO", "clients")).contains("tracking_clients:0");
    }
  }

  @Test
  void readThatSkipsTheCopyAndFindsAChange_invalidatesTheCopy() {
    try (Instance app = start(redis.port(), context -> {}, UNTRACKED, NearHits.LONG_LIVED)) {
      Library library = app.library;
      NearHits.await(redis, () -> library.find("1", () -> "old"));
      library.find("same", () -> library.find("1", () -> "missed"));
      library.save("2", "new");
      app.awaitIdle();
      redis.console().command("RENAME", "books::2", "books::1");
      assertThat(library.find("1", () -> "missed")).as("the copy").isEqualTo("old");

      assertThat(library.find("put", () -> library.find("1", () -> "missed"))).isEqualTo("new");
      assertThat(library.find("1", () -> "missed")).isEqualTo("new");

      redis.console().command("DEL", "books::1");
      library.find("evicted", () -> library.unless("1", () -> "draft"));
      assertThat(library.find("1", () -> "missed")).isEqualTo("missed");
    }
  }

  @Test
  void redisson_warnsAtStartup_andWorksWithoutTracking(CapturedOutput log) {
    assumeTrue(
        ClassUtils.isPresent("org.redisson.Redisson", null), "Redisson is tested on Spring Boot 4");
    Consumer<AnnotationConfigApplicationContext> redisson =
        context ->
            context.registerBean(
                RedisConnectionFactory.class, () -> Redisson.factory(redis.port()));
    assertWarnsAndReadsRedis(
        start(redis.port(), redisson),
        log,
        "client tracking needs Lettuce. To get it, add lettuce-core and declare a"
            + " LettuceConnectionFactory bean");
    assertWorksWithoutTracking(redisson);
  }

  @Test
  void withoutTracking_theReportShowsTheModeAndATtlOfOneSecond(CapturedOutput log) {
    try (Instance app =
        start(redis.port(), context -> {}, UNTRACKED, "spring.data.redis.client-type=jedis")) {
      NearHits.await(redis, () -> app.library.find("1", () -> "old"));

      assertThat(report(app))
          .contains("near-tracking=false", "near-time-to-live=PT1S")
          .doesNotContain("nearCacheNote");
      assertThat(log).doesNotContain("has no effect");
    }
  }

  @Test
  void trustedFactoryProxyWithAChangingTarget_isNamedAsTheObstacle(CapturedOutput log) {
    ProxyFactory proxy = new ProxyFactory();
    proxy.setTargetSource(
        new HotSwappableTargetSource(new LettuceConnectionFactory("127.0.0.1", redis.port())));
    proxy.setProxyTargetClass(true);
    assertWarnsAndReadsRedis(
        start(
            redis.port(),
            context ->
                context.registerBean(
                    LettuceConnectionFactory.class,
                    () -> (LettuceConnectionFactory) proxy.getProxy()),
            "paddock.trusted-advice=" + HotSwappableTargetSource.class.getName()),
        log,
        "client tracking does not work through a proxy");
  }

  @ParameterizedTest
  @EnumSource(names = {"REDIS_8_8", "VALKEY_9_1"})
  void nearCache_onANewerServerInANonDefaultDatabase_isInvalidatedByFlushall(
      ServerRelease release) {
    try (RedisServerProcess server = release.start();
        Instance app = start(server.port(), context -> {}, "spring.data.redis.database=3")) {
      assertCopiesFollowRedis(app, server);
    }
  }

  @Test
  void nearCache_withSentinel_servesHitsAndIsInvalidatedByFlushall() {
    try (SentinelGroup sentinels = SentinelGroup.start();
        Instance app =
            start(
                redis.port(),
                context -> {},
                "spring.data.redis.sentinel.master=" + SentinelGroup.NAME,
                "spring.data.redis.sentinel.nodes=" + sentinels.addresses())) {
      assertCopiesFollowRedis(app, sentinels.primary());
    }
  }

  @Test
  void nearCache_overTls_servesHitsAndIsInvalidatedByFlushall(@TempDir Path folder)
      throws IOException {
    Path program;
    try {
      program = RedisServerProcess.installed();
    } catch (IllegalStateException e) {
      program = abort("no redis-server is installed, and the bundled one has no TLS");
    }
    SelfSignedCertificate certificate = SelfSignedCertificate.in(folder);
    int port = Ports.reserve();
    Class<?> bundles =
        ClassUtils.resolveClassName(
            "org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration", null);
    try (RedisServerProcess server =
            RedisServerProcess.start(
                program,
                "--tls-port",
                Integer.toString(port),
                "--tls-cert-file",
                certificate.certificate().toString(),
                "--tls-key-file",
                certificate.key().toString(),
                "--tls-auth-clients",
                "no");
        Instance app =
            start(
                port,
                context -> context.register(bundles),
                "spring.ssl.bundle.pem.redis.truststore.certificate=file:"
                    + certificate.certificate(),
                "spring.data.redis.ssl.bundle=redis")) {
      assertCopiesFollowRedis(app, server);
    }
  }

  @Test
  void serverThatRefusesTracking_getsOneWarningUntilItIsAllowed(CapturedOutput log) {
    redis
        .console()
        .command("ACL", "SETUSER", "app", "on", ">s3cret", "~*", "&*", "+@all", "-client");
    try (Instance app =
        start(
            redis.port(),
            context -> context.register(ReportListeners.class),
            "spring.data.redis.username=app",
            "spring.data.redis.password=s3cret")) {
      Runnable read = () -> app.library.find("1", () -> "old");
      eventually(() -> {
        assertThat(NearHits.sendsGet(redis, read)).isTrue();
        return redis
            .console()
            .text("INFO", "commandstats")
            .matches("(?s).*client\\|tracking:[^\n]*rejected_calls=[2-9].*");
      });
      assertThat(report(app)).contains("nearCacheNote=the near cache is paused");
      redis.console().command("ACL", "SETUSER", "app", "+client");

      NearHits.await(redis, read);

      assertThat(log)
          .containsOnlyOnce("Near caches are paused")
          .contains("Redis refused CLIENT TRACKING (NOPERM", "near-tracking=false", "lose updates")
          .doesNotContain("s3cret");
    }
  }

  @Test
  void stoppedApplication_closesTheTrackingConnectionAndReopensIt(CapturedOutput log) {
    try (Instance app = start(redis.port(), context -> {})) {
      assertCopiesFollowRedis(app, redis);

      app.context.stop();
      eventually(() -> redis.console().text("INFO", "clients").contains("tracking_clients:0"));
      app.context.start();

      assertCopiesFollowRedis(app, redis);
    }
    assertThat(log).doesNotContain("Near caches are paused", "already closed");
  }

  @Test
  void cacheAsideWriteInAPipeline_suspendsTheNearCache(CapturedOutput log) throws IOException {
    try (ReportProxy proxy = new ReportProxy(redis.port());
        Instance app = start(proxy.port(), context -> {})) {
      proxy.losesReports = true;
      StringRedisTemplate template = Templates.plain(app);
      NearHits.await(redis, () -> app.library.find("1", () -> "old"));

      Templates.inPipeline(template, () -> Templates.aside(app, template).delete("books::1"));

      assertThat(app.library.find("1", () -> "new")).isEqualTo("new");
      assertThat(log).containsOnlyOnce("pauses for a minute");
    }
  }

  @Test
  void earlyRefresh_replacesTheCopyWithoutAReport() throws IOException {
    try (ReportProxy proxy = new ReportProxy(redis.port());
        Instance app =
            start(
                proxy.port(),
                context -> {},
                "paddock.caches.books.time-to-live=4s",
                "paddock.caches.books.early-refresh-at=0.5")) {
      proxy.losesReports = true;
      NearHits.await(redis, () -> app.library.sync("1", () -> "old"));

      eventually(() -> app.library.sync("1", () -> "new").equals("new"));

      assertThat(app.library.sync("1", () -> "new")).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "spring.data.redis.client-type=jedis, client tracking needs Lettuce. To get it",
    "paddock.caches.books.near-max-entries=0, a near cache needs paddock.caches.books.near-max-entries of 1",
    "paddock.caches.books.near-time-to-live=2d, near-time-to-live must be from 1 ms to 1 day",
  })
  void jedisOrAnOutOfRangeNearCacheProperty_warnsAtStartupAndDisablesTheNearCache(
      String property, String reason, CapturedOutput log) {
    assertWarnsAndReadsRedis(start(redis.port(), context -> {}, property), log, reason);
  }

  @Test
  void nearMaxEntriesUnderPaddockDefaults_warnsAtStartupThatItHasNoEffect(CapturedOutput log) {
    assertWarnsAndReadsRedis(
        new Instance(redis.port(), ADOPTED, "paddock.defaults.near-max-entries=10"),
        log,
        "an adopted cache takes it only from paddock.caches.<name>");
  }

  @Test
  void cluster_warnsAtStartup_andWorksWithoutTracking(CapturedOutput log) {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      int port = cluster.masters().get(0).port();
      assertWarnsAndReadsRedis(
          start(port, context -> {}, "spring.data.redis.cluster.nodes=127.0.0.1:" + port),
          log,
          "client tracking does not work on Redis Cluster. For a near cache without tracking, set "
              + UNTRACKED
              + ", which lets reads be stale");
      for (String client : List.of("lettuce", "jedis")) {
        assertWorksWithoutTracking(
            context -> {},
            "spring.data.redis.client-type=" + client,
            "spring.data.redis.cluster.nodes=127.0.0.1:" + port);
      }
    }
  }

  @Test
  void timeToIdle_warnsAtStartup(CapturedOutput log) {
    var idle =
        RedisCacheConfiguration.defaultCacheConfig()
            .entryTtl(Duration.ofHours(1))
            .enableTimeToIdle();
    assertWarnsAndReadsRedis(
        start(
            redis.port(),
            Instance.manager(
                factory -> RedisCacheManager.builder(factory).cacheDefaults(idle).build())),
        log,
        "the cache has time-to-idle");
  }

  @Test
  void customWriter_warnsAtStartup(CapturedOutput log) {
    assertWarnsAndReadsRedis(
        start(
            redis.port(),
            Instance.manager(factory ->
                new RedisCacheManager(
                    new TemplateWriter(factory), RedisCacheConfiguration.defaultCacheConfig()))),
        log,
        "its values pass through a custom cache writer");
  }

  @Test
  void replicaReads_warnAtStartup(CapturedOutput log) {
    var client = LettuceClientConfiguration.builder().readFrom(ReadFrom.REPLICA_PREFERRED).build();
    assertWarnsAndReadsRedis(
        startWith(client), log, "client tracking does not work with reads from");
  }

  @Test
  void resp2_warnsAtStartup(CapturedOutput log) {
    ClientOptions resp2 = ClientOptions.builder().protocolVersion(ProtocolVersion.RESP2).build();
    var client = LettuceClientConfiguration.builder().clientOptions(resp2).build();
    assertWarnsAndReadsRedis(startWith(client), log, "client tracking needs RESP3");
  }

  private Instance startWith(LettuceClientConfiguration client) {
    var server = new RedisStandaloneConfiguration("127.0.0.1", redis.port());
    return start(
        redis.port(),
        context ->
            context.registerBean(
                LettuceConnectionFactory.class,
                () -> new LettuceConnectionFactory(server, client)));
  }
}
