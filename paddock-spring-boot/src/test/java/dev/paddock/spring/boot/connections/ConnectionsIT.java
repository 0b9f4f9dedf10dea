/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import dev.paddock.testkit.internal.Ports;
import dev.paddock.testkit.internal.SelfSignedCertificate;
import io.lettuce.core.RedisClient;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DefaultClientResources;
import io.lettuce.core.resource.Delay;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.ClassUtils;

/** Tests that Paddock finds its Redis servers through Spring Boot's own properties. */
@Tag("ci")
final class ConnectionsIT {
  private static void works(AssertableApplicationContext context) {
    assertThat(context).hasNotFailed();
    Cache cache = requireNonNull(context.getBean(CacheManager.class).getCache("posts"));
    assertThat(cache.<String>get("k", () -> "loaded")).isEqualTo("loaded");
    assertThat(cache.get("k", String.class)).isEqualTo("loaded");
    try (var lease =
        context.getBean(LeaseLock.class).tryAcquire("job", LeaseOptions.defaults()).orElseThrow()) {
      assertThat(lease.isValid()).isTrue();
    }
  }

  /** Retries a put until it succeeds. Gives up before Lettuce's default one-minute timeout. */
  private static void awaitPut(AssertableApplicationContext context) {
    Cache cache = requireNonNull(context.getBean(CacheManager.class).getCache("posts"));
    await()
        .atMost(Duration.ofSeconds(55))
        .ignoreException(StoreException.class)
        .untilAsserted(() -> cache.put("k", "back"));
  }

  @Test
  void credentials_databaseAndClientName_areThoseOfTheApplication() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      redis.console().command("ACL", "SETUSER", "app", "on", ">p@ss word", "~*", "&*", "+@all");
      Contexts.runner(redis.port())
          .withPropertyValues(
              "spring.data.redis.username=app",
              "spring.data.redis.password=p@ss word",
              "spring.data.redis.database=3",
              "spring.data.redis.client-name=shop")
          .run(context -> {
            works(context);
            assertThat(redis.console().text("CLIENT", "LIST").lines())
                .anyMatch(line -> line.matches(".* name=shop .* db=3 .*user=app.*"));
            redis.console().command("SELECT", "3");
            assertThat(redis.console().command("EXISTS", "posts:k")).isEqualTo(1L);
          });
    }
  }

  @Test
  void applicationsClientResources_areUsed_andClosingLeavesNoConnection() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      String before = redis.console().text("CLIENT", "LIST");
      Contexts.runner(redis.port())
          .run(context -> {
            works(context);
            assertThat(context).hasSingleBean(ClientResources.class);
            assertThat(
                    context
                        .getBean(LettuceConnectionFactory.class)
                        .getClientConfiguration()
                        .getClientResources())
                .contains(context.getBean(ClientResources.class));
          });
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() ->
              assertThat(redis.console().text("CLIENT", "LIST").lines())
                  .hasSameSizeAs(before.lines().toList()));
    }
  }

  @Test
  void applicationsClientResources_theirLongReconnectDelayIsIgnored_andTheyAreNotShutDown() {
    List<Channel> channels = new CopyOnWriteArrayList<>();
    DefaultClientResources slow =
        DefaultClientResources.builder()
            .nettyCustomizer(
                new NettyCustomizer() {
                  @Override
                  public void afterChannelInitialized(Channel channel) {
                    channels.add(channel);
                  }
                })
            .reconnectDelay(Delay.constant(Duration.ofHours(1)))
            .build();
    try (RedisServerProcess redis = RedisServerProcess.start();
        RedisServerProcess another = RedisServerProcess.start();
        RedisClient client = RedisClient.create(slow, another.uri());
        var theirs = client.connect()) {
      Contexts.runner(redis.port())
          .withBean(ClientResources.class, () -> slow)
          .run(context -> {
            works(context);
            redis.restart();
            awaitPut(context);
            assertThat(redis.console().command("EXISTS", "posts:k")).isEqualTo(1L);
          });
      assertThat(slow.eventExecutorGroup().isShuttingDown()).isFalse();
      assertThat(theirs.sync().ping()).isEqualTo("PONG");
    } finally {
      var _ = slow.shutdown();
    }
    assertThat(channels)
        .as("theirs, and those of the cache and the lock")
        .hasSizeGreaterThan(2)
        .allMatch(channel -> channel.eventLoop().isShuttingDown());
  }

  @Test
  void sentinels_areAskedForThePrimary_andAgainWhenItHangs() {
    try (SentinelGroup group = SentinelGroup.start()) {
      Contexts.runner()
          .withPropertyValues(
              "spring.data.redis.sentinel.master=" + SentinelGroup.NAME,
              "spring.data.redis.sentinel.nodes=" + group.addresses())
          .run(context -> {
            works(context);
            assertThat(group.primary().console().command("EXISTS", "posts:k")).isEqualTo(1L);
            group.awaitSync();
            RedisServerProcess hanging = group.primary();
            hanging.pause();
            RedisServerProcess next = group.awaitNewPrimary(hanging);
            awaitPut(context);
            assertThat(next.console().text("GET", "posts:k")).contains("back");
          });
    }
  }

  @Test
  void cluster_connectsFromItsNodeList_andFailsOverFromAHangingMaster() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      String nodes =
          cluster.nodes().stream()
              .map(node -> "127.0.0.1:" + node.port())
              .collect(Collectors.joining(","));
      Contexts.runner()
          .withPropertyValues("spring.data.redis.cluster.nodes=" + nodes)
          .run(context -> {
            works(context);
            byte[] key = "posts:k".getBytes(StandardCharsets.UTF_8);
            RedisServerProcess hanging = cluster.masterOf(key);
            hanging.pause();
            awaitPut(context);
            hanging.kill();
            assertThat(cluster.awaitMaster(key).console().text("GET", "posts:k")).contains("back");
          });
    }
  }

  @Test
  void sslBundle_ofTheApplication_isTrusted(@TempDir Path folder) throws IOException {
    Path program;
    try {
      program = RedisServerProcess.installed();
    } catch (IllegalStateException e) {
      abort("no redis-server is installed, and the bundled one has no TLS");
      return;
    }
    SelfSignedCertificate certificate = SelfSignedCertificate.in(folder);
    int port = Ports.reserve();
    try (RedisServerProcess redis =
        RedisServerProcess.start(
            program,
            "--tls-port",
            Integer.toString(port),
            "--tls-cert-file",
            certificate.certificate().toString(),
            "--tls-key-file",
            certificate.key().toString(),
            "--tls-auth-clients",
            "no")) {
      assertThat(redis.isRunning()).isTrue();
      Contexts.runner(port)
          .withConfiguration(
              AutoConfigurations.of(
                  ClassUtils.resolveClassName(
                      "org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration", null)))
          .withPropertyValues(
              "spring.ssl.bundle.pem.redis.truststore.certificate=file:"
                  + certificate.certificate(),
              "spring.data.redis.ssl.bundle=redis")
          .run(ConnectionsIT::works);
    }
  }

  @Test
  void staticListOfPrimaryAndReplicas_isRefusedWithAdvice() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Contexts.runner(redis.port())
          .withBean(
              RedisConnectionFactory.class,
              () ->
                  new LettuceConnectionFactory(
                      new RedisStaticMasterReplicaConfiguration("127.0.0.1", redis.port())))
          .run(context ->
              assertThat(context.getStartupFailure())
                  .hasStackTraceContaining("static list")
                  .hasStackTraceContaining("dev.paddock.spi.StoreFactory"));
    }
  }

  @Test
  void redisDownAtStartup_isUsedOnceItIsUp() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      redis.stop();
      Contexts.runner(redis.port())
          .run(context -> {
            assertThat(context).hasNotFailed();
            Paddock paddock = context.getBean(Paddock.class);
            Cache cache = requireNonNull(context.getBean(CacheManager.class).getCache("posts"));
            assertThat(paddock.state().connected()).isFalse();
            assertThat(cache.<String>get("early", () -> "alone")).isEqualTo("alone");
            assertThatThrownBy(() -> cache.put("k", "v")).isInstanceOf(StoreException.class);
            LeaseLock lock = context.getBean(LeaseLock.class);
            assertThatThrownBy(() -> lock.tryAcquire("job", LeaseOptions.defaults()))
                .isInstanceOf(StoreException.class);
            redis.restart();
            await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> lock.inspect("job").handle((seen, failed) -> failed == null).join());
            await().atMost(Duration.ofSeconds(60)).until(() -> paddock.state().connected());
            works(context);
            assertThat(redis.console().command("EXISTS", "posts:k")).isEqualTo(1L);
          });
    }
  }

  @Test
  void severalConnectionFactories_useThePrimaryBeanOrFailStartup() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Contexts.runner()
          .withBean(
              "first",
              LettuceConnectionFactory.class,
              () -> new LettuceConnectionFactory("127.0.0.1", redis.port()),
              bean -> bean.setPrimary(true))
          .withBean(
              "second",
              LettuceConnectionFactory.class,
              () -> new LettuceConnectionFactory("127.0.0.1", 1))
          .run(ConnectionsIT::works);
      Contexts.runner()
          .withBean(
              "first",
              LettuceConnectionFactory.class,
              () -> new LettuceConnectionFactory("127.0.0.1", redis.port()))
          .withBean(
              "second",
              LettuceConnectionFactory.class,
              () -> new LettuceConnectionFactory("127.0.0.1", 1))
          .run(context ->
              assertThat(context.getStartupFailure())
                  .hasStackTraceContaining("or several")
                  .hasStackTraceContaining("@Primary"));
    }
  }

  @Test
  void requireRedis_whileRedisIsDown_failsStartup() {
    int port;
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      port = redis.port();
    }
    Contexts.runner(port)
        .withPropertyValues("paddock.connect-timeout=2s", "paddock.require-redis=true")
        .run(context ->
            assertThat(context.getStartupFailure())
                .hasStackTraceContaining("dev.paddock.StoreException"));
  }
}
