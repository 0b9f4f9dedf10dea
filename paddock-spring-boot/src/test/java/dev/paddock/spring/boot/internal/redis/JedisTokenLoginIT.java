/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.internal.SystemEnvironment;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import redis.clients.authentication.core.SimpleToken;
import redis.clients.authentication.core.Token;
import redis.clients.authentication.core.TokenAuthConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.authentication.AuthXManager;

/**
 * Tests subscriptions on a Jedis factory that logs in with short-lived tokens. Each token belongs
 * to a different user, so deleting the user closes its connections as token expiry would.
 */
@Tag("ci")
@Timeout(120)
final class JedisTokenLoginIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final byte[] CHANNEL = "news".getBytes(UTF_8);

  private final RedisServerProcess server =
      RedisServerProcess.start("--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1");
  private final AtomicBoolean firstToken = new AtomicBoolean(true);
  private final CompletableFuture<Token> nextToken = new CompletableFuture<>();

  /** Issues tokens. The first is due for renewal immediately; the next waits for {@link #renew}. */
  private final AuthXManager tokens =
      new AuthXManager(
          TokenAuthConfig.builder()
              .expirationRefreshRatio(0.9f)
              .tokenRequestExecTimeoutInMs(180_000)
              .identityProviderConfig(
                  () -> () -> firstToken.getAndSet(false) ? token("old", 100) : nextToken.join())
              .build());

  private JedisConnectionFactory factory;

  private static Token token(String user, long lifeMillis) {
    long now = System.currentTimeMillis();
    return new SimpleToken(user, "token-" + user, now + lifeMillis, now, Map.of());
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(10)).atMost(LIMIT).until(condition);
  }

  @BeforeEach
  void formCluster() {
    for (String user : List.of("old", "new")) {
      server.console().command("ACL", "SETUSER", user, "on", ">token-" + user, "~*", "&*", "+@all");
    }
    Stream<Integer> slots = IntStream.range(0, RedisClusterProcess.SLOTS).boxed();
    server.console().command(Stream.concat(Stream.of("CLUSTER", "ADDSLOTS"), slots).toArray());
    until(() -> server.console().text("CLUSTER", "INFO").contains("cluster_state:ok"));
  }

  @SuppressWarnings("deprecation") // Spring Boot 3.5 has no alternative to customize().
  private void connect(RedisProtocol protocol) {
    factory =
        new JedisConnectionFactory(
            new RedisClusterConfiguration(List.of("127.0.0.1:" + server.port())),
            JedisClientConfiguration.builder()
                .readTimeout(LIMIT)
                .customize(client -> client.authXManager(tokens).protocol(protocol))
                .build());
    factory.afterPropertiesSet();
  }

  @AfterEach
  void stop() {
    try (server) {
      nextToken.complete(token("new", 3_600_000));
      factory.destroy();
      tokens.stop();
    }
  }

  /** Renews the token, and returns once Jedis has passed it to all registered connections. */
  private void renew() {
    AtomicBoolean renewed = new AtomicBoolean();
    tokens.addPostAuthenticationHook(token -> renewed.set(true));
    nextToken.complete(token("new", 3_600_000));
    until(renewed::get);
  }

  private long clientCount(String text) {
    return server.console().text("CLIENT", "LIST").lines().filter(c -> c.contains(text)).count();
  }

  /** Subscribes, disconnects, and returns a weak reference to the subscription's connection. */
  private WeakReference<Object> subscribeAndDisconnect() {
    SubscriberConnection subscriber = SubscriberConnection.open(factory, true);
    CompletableFuture<?> reader =
        CompletableFuture.runAsync(
            () -> subscriber.redis().subscribe((message, pattern) -> {}, CHANNEL),
            task -> new Thread(task).start());
    until(() -> clientCount("sub=1") == 1);
    subscriber.disconnect().run();
    until(() -> reader.isDone() && clientCount("sub=1") == 0);
    return new WeakReference<>(((Jedis) subscriber.redis().getNativeConnection()).getConnection());
  }

  @Test
  void renewal_reopensNoEndedSubscription() {
    connect(RedisProtocol.RESP3);
    for (int i = 0; i < 5; i++) {
      subscribeAndDisconnect();
    }
    long before = clientCount("user=");

    renew();

    assertThat(clientCount("user=")).isEqualTo(before);
  }

  /** Jedis aborts a token renewal if it finds a connection that has been garbage collected. */
  @Test
  void renewal_afterEndedSubscriptionsWereCollected_reachesTheApplicationsConnections() {
    connect(RedisProtocol.RESP3);
    List<WeakReference<Object>> ended =
        Stream.generate(this::subscribeAndDisconnect).limit(3).toList();
    until(() -> {
      System.gc();
      return ended.stream().allMatch(connection -> connection.refersTo(null));
    });

    renew();

    try (RedisConnection application = factory.getConnection()) {
      application.stringCommands().get(CHANNEL);
    }
    assertThat(clientCount("user=old")).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void subscription_whoseTokenExpires_resumesWithTheNewToken(RedisProtocol protocol) {
    connect(protocol);
    AtomicBoolean received = new AtomicBoolean();
    Environment environment = SystemEnvironment.create();
    FactorySubscriptions subscriptions = new FactorySubscriptions(factory, true, environment);
    try {
      subscriptions.subscribe(CHANNEL, message -> received.set(true));
      until(() -> clientCount("sub=1") == 1);
      renew();

      server.console().command("ACL", "DELUSER", "old");

      until(() -> server.console().text("CLIENT", "LIST", "TYPE", "pubsub").contains("user=new"));
      server.console().command("PUBLISH", "news", "hello");
      until(received::get);
      assertThat(clientCount("sub=1")).isOne();
    } finally {
      subscriptions.close();
      environment.close();
    }
  }
}
