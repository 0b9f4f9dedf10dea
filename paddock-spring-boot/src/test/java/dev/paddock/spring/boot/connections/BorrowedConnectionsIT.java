/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.redis.KeyLister;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import dev.paddock.testkit.internal.Ports;
import dev.paddock.testkit.internal.SelfSignedCertificate;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Paddock either returns a borrowed connection unchanged, exactly once, or destroys it. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class BorrowedConnectionsIT {
  private static final String JEDIS = "spring.data.redis.client-type=jedis";

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private Instance start(PooledClient client) {
    ServerFault.addUser(redis);
    return client.start(redis.port(), false, Duration.ofMinutes(1));
  }

  @ParameterizedTest(name = "{0}, wrapped: {1}")
  @CsvSource({"JEDIS, false", "JEDIS, true", "LETTUCE, false", "LETTUCE, true"})
  void scan_whoseLaterPageIsRefused_leavesThePoolIntact(PooledClient client, boolean wrapped) {
    try (Instance app = start(client)) {
      var values = Templates.plain(app).opsForValue();
      IntStream.range(0, 50).forEach(i -> values.set("order:" + i, "paid"));
      RedisConnectionFactory factory = app.context.getBean(RedisConnectionFactory.class);

      // Repeat more often than the pool has connections, so that a leak would exhaust it.
      for (int i = 0; i < 10; i++) {
        ServerFault.addUser(redis);
        RedisConnection borrowed = factory.getConnection();
        try (RedisConnection connection = wrapped ? wrap(borrowed, false) : borrowed) {
          Iterator<byte[]> keys =
              new KeyLister(1, false).list(factory, !wrapped, connection, "*".getBytes(UTF_8));
          ServerFault.send(redis, "ACL SETUSER shop -scan");
          assertThatThrownBy(() -> keys.forEachRemaining(key -> {}))
              .hasStackTraceContaining("NOPERM");
        }
        assertThat(values.get("order:1")).isEqualTo("paid");
      }
    }
  }

  @ParameterizedTest(name = "{0}, wrapped: {1}")
  @CsvSource({"JEDIS, false", "JEDIS, true", "LETTUCE, false", "LETTUCE, true"})
  void deleteMatching_withScanDenied_usesKeysOnAnOpenConnection(
      PooledClient client, boolean wrapped) {
    try (Instance app = start(client)) {
      ServerFault.send(redis, "ACL SETUSER shop -scan");
      RedisConnectionFactory factory = app.context.getBean(RedisConnectionFactory.class);
      var template = new StringRedisTemplate(wrapped ? wrap(factory, false) : factory);
      var aside = Templates.aside(app, template);

      for (int i = 0; i < 10; i++) {
        template.opsForValue().set("books::1", "old");
        aside.deleteMatching("books::*");
        assertThat(template.hasKey("books::1")).isFalse();
      }
    }
  }

  @Test
  void scan_throughALettuceWrapperWithItsOwnNativeConnection_listsKeys() {
    try (Instance app = start(PooledClient.LETTUCE)) {
      Templates.plain(app).opsForValue().set("order:1", "paid");
      RedisConnectionFactory factory = app.context.getBean(RedisConnectionFactory.class);
      ProxyFactory wrapper = new ProxyFactory(factory.getConnection());
      wrapper.addAdvice(
          (MethodInterceptor)
              call ->
                  call.getMethod().getName().equals("getNativeConnection")
                      ? call.getThis()
                      : call.proceed());

      try (RedisConnection connection = (RedisConnection) wrapper.getProxy()) {
        assertThat(KeyLister.SCAN.list(factory, false, connection, "order:*".getBytes(UTF_8)))
            .toIterable()
            .containsExactly("order:1".getBytes(UTF_8));
      }
    }
  }

  @Tag("full")
  @ParameterizedTest
  @CsvSource({"JEDIS", "LETTUCE"})
  void subscription_whoseUnsubscribeIsRefused_closesItsConnection(PooledClient client) {
    try (Instance app = start(client);
        Instance other = start(client)) {
      ServerFault.send(redis, "ACL SETUSER shop -unsubscribe");
      assertSubscribes(redis, other, app);

      eventually(() -> redis.console().text("CLIENT", "LIST", "TYPE", "pubsub").isBlank());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"max-active=1", "enabled=false"})
  void jedis_withNoPooledConnectionToSpare_subscribes(String pool) {
    try (Instance other = new Instance(redis.port(), Instance.ADOPTED, JEDIS);
        Instance app =
            new Instance(
                redis.port(), Instance.ADOPTED, JEDIS, "spring.data.redis.jedis.pool." + pool)) {
      assertSubscribes(redis, other, app);
    }
    eventually(() -> redis.console().text("CLIENT", "LIST").lines().count() == 1);
  }

  @Test
  void jedis_behindAWrapper_subscribesOutsideThePool() {
    try (Instance other = startWrapped(false);
        Instance app = startWrapped(false)) {
      assertSubscribes(redis, other, app);
    }
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void jedis_behindAWrapperThatHidesIt_pollsAndSaysWhy(CapturedOutput output) {
    try (Instance other = startWrapped(true);
        Instance app = startWrapped(true)) {
      shareLoad(
          other, app, () -> eventually(() -> output.getAll().contains("hides the Jedis pool")));

      assertThat(redis.console().text("INFO", "commandstats")).doesNotContain("subscribe");
    }
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"jedis", "lettuce"})
  void subscription_withTlsAndAPassword_connects(String client, @TempDir Path folder)
      throws IOException {
    assumeTrue(
        catchThrowable(RedisServerProcess::installed) == null, "the bundled Redis has no TLS");
    SelfSignedCertificate certificate = SelfSignedCertificate.in(folder);
    int port = Ports.reserve();
    try (RedisServerProcess server =
        RedisServerProcess.start(
            RedisServerProcess.installed(),
            "--tls-port",
            Integer.toString(port),
            "--tls-cert-file",
            certificate.certificate().toString(),
            "--tls-key-file",
            certificate.key().toString(),
            "--tls-auth-clients",
            "no")) {
      ServerFault.addUser(server);
      try (Instance other = new Instance(server.port(), Instance.ADOPTED);
          Instance app =
              new Instance(
                  port,
                  context -> context.register(SslAutoConfiguration.class),
                  Instance.ADOPTED,
                  "spring.data.redis.client-type=" + client,
                  "spring.data.redis.username=shop",
                  "spring.data.redis.password=secret",
                  "spring.ssl.bundle.pem.redis.truststore.certificate=file:"
                      + certificate.certificate(),
                  "spring.data.redis.ssl.bundle=redis")) {
        shareLoad(
            other,
            app,
            () ->
                eventually(() ->
                    server
                        .console()
                        .text("CLIENT", "LIST", "TYPE", "pubsub")
                        .contains("user=shop")));
      }
    }
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"jedis", "lettuce"})
  void subscription_afterASentinelFailover_movesToTheNewPrimary(String client) {
    try (SentinelGroup group = SentinelGroup.start();
        Instance app =
            new Instance(
                redis.port(),
                Instance.ADOPTED,
                "spring.data.redis.client-type=" + client,
                "spring.data.redis.sentinel.master=" + SentinelGroup.NAME,
                "spring.data.redis.sentinel.nodes=" + group.addresses())) {
      RedisServerProcess old = group.primary();
      try (Instance other = new Instance(old.port(), Instance.ADOPTED)) {
        assertSubscribes(old, other, app);
      }
      old.kill();
      RedisServerProcess primary = group.awaitNewPrimary(old);
      eventually(() -> catchThrowable(() -> Templates.plain(app).delete("probe")) == null);

      try (Instance other = new Instance(primary.port(), Instance.ADOPTED)) {
        assertSubscribes(primary, other, app);
      }
    }
  }

  private static void assertSubscribes(
      RedisServerProcess server, Instance loading, Instance waiting) {
    shareLoad(
        loading,
        waiting,
        () ->
            eventually(() ->
                !((List<?>) server.console().command("PUBSUB", "CHANNELS", "*pdk*")).isEmpty()));
  }

  private static void shareLoad(Instance loading, Instance waiting, Runnable duringWait) {
    String id = UUID.randomUUID().toString();
    HeldQuery query = new HeldQuery(() -> "Tides");
    var load = Library.later(() -> loading.library.find(id, query));
    query.awaitRuns(1);
    var wait = Library.later(() -> waiting.allowHedges().library.find(id, query));
    try {
      duringWait.run();
    } finally {
      query.release();
    }
    assertThat(List.of(load.join(), wait.join())).containsOnly("Tides");
  }

  private Instance startWrapped(boolean hidesClient) {
    return new Instance(
        redis.port(),
        Instance.manager(factory -> RedisCacheManager.create(wrap(factory, hidesClient))),
        JEDIS,
        "spring.data.redis.jedis.pool.max-active=1");
  }

  /** Wraps a connection, or a factory and its connections, as a tracing library would. */
  @SuppressWarnings("unchecked") // The proxy has all interfaces of its target.
  private static <T> T wrap(T target, boolean hidesClient) {
    ProxyFactory proxy = new ProxyFactory(target);
    proxy.addAdvice(
        (MethodInterceptor)
            call ->
                switch (call.getMethod().getName()) {
                  case "getConnection" -> wrap(call.proceed(), hidesClient);
                  case "getNativeConnection" -> hidesClient ? null : call.proceed();
                  default -> call.proceed();
                });
    return (T) proxy.getProxy();
  }
}
