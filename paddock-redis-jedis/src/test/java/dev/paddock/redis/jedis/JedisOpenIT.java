/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.ExtensionOutcome;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.redis.internal.ConnectionPolicy;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;

/** Tests connecting with Jedis, including the ways in which it can fail. */
@Timeout(120)
final class JedisOpenIT {
  private static RedisServerProcess server;
  private static RedisServerProcess secured;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    secured = RedisServerProcess.start();
    secured.console().command("ACL", "SETUSER", "app", "on", ">hun/ter22", "~*", "&*", "+@all");
    secured.console().command("ACL", "SETUSER", "default", "resetpass", ">other");
  }

  @AfterAll
  static void stop() {
    server.close();
    secured.close();
  }

  private static String everything(Throwable thrown) {
    StringWriter text = new StringWriter();
    thrown.printStackTrace(new PrintWriter(text));
    return text.toString();
  }

  private static void works(Paddock paddock) {
    try (paddock) {
      Cache<String, String> cache = paddock.<String, String>cache("c", Codecs.string()).build();
      cache.put("k", "v");
      assertThat(cache.getIfPresent("k")).isEqualTo("v");
    }
  }

  @Test
  void connect_byUri_findsTheJedisProvider() {
    works(Paddock.connect(server.uri()));
  }

  @Test
  void connect_withUserAndPasswordInTheUriOrClientConfig_canPutAndGet() {
    works(Paddock.connect("redis://app:hun%2Fter22@127.0.0.1:" + secured.port()));
    HostAndPort address = new HostAndPort("127.0.0.1", secured.port());
    DefaultJedisClientConfig config =
        DefaultJedisClientConfig.builder().user("app").password("hun/ter22").build();
    works(Paddock.newBuilder().store(JedisRedis.connect(address, config)).build());
  }

  @Test
  void wrongOrMissingPassword_isReportedWithoutPrintingIt() {
    Throwable thrown =
        catchThrowable(() -> Paddock.connect("redis://app:wr%2Fong@127.0.0.1:" + secured.port()));

    assertThat(thrown)
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("refuses the user or the password");
    assertThat(everything(thrown)).doesNotContain("wr/ong").doesNotContain("wr%2Fong");
    assertThatThrownBy(() -> Paddock.connect("redis://127.0.0.1:" + secured.port()))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("wants a password");
  }

  @Test
  void wrongDatabaseAndRefusedConnection_areReported() {
    assertThatThrownBy(() -> Paddock.connect(server.uri() + "/99"))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("no database 99");
    FaultProxy gone = FaultProxy.to(server.port());
    String uri = gone.uri();
    gone.close();
    assertThatThrownBy(() -> Paddock.connect(uri))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("refused");
  }

  @Test
  void unresponsiveServer_failsAfterTheConnectTimeout() {
    try (FaultProxy proxy = FaultProxy.to(server.port())) {
      proxy.blackHoleDown(true);
      assertThatThrownBy(() ->
              Paddock.newBuilder()
                  .store(proxy.uri())
                  .connectTimeout(Duration.ofMillis(300))
                  .build())
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("connectTimeout of 300 ms");
    }
  }

  @Test
  void connect_onAnInterruptedThread_throwsAndKeepsTheInterrupt() {
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(() -> Paddock.connect(server.uri()))
          .isInstanceOf(PaddockInterruptedException.class);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @Test
  void applicationSuppliedJedisClient_withAPoolOfDeadConnections_renewsALock() throws Exception {
    try (RedisClient client = RedisClient.create("127.0.0.1", server.port());
        LeaseLock lock =
            LeaseLock.newBuilder()
                .commandTimeout(Duration.ofMinutes(1))
                .store(JedisRedis.using(client).leases())
                .build();
        var lease =
            lock.tryAcquire("job", LeaseOptions.defaults().leaseTime(Duration.ofHours(1)))
                .orElseThrow()) {
      client.getPool().setMaxTotal(200);
      client.getPool().setMaxIdle(200);
      client.getPool().addObjects(200);
      assertThat(client.getPool().getNumIdle()).isGreaterThan(190);
      server.console().command("CLIENT", "KILL", "TYPE", "normal");

      assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
    }
  }

  @Test
  void applicationSuppliedJedisClient_withNoFreeConnection_renewsALock_andLeavesNoConnection() {
    try (RedisClient client = RedisClient.create("127.0.0.1", server.port())) {
      try (LeaseLock lock =
              LeaseLock.newBuilder()
                  .commandTimeout(Duration.ofSeconds(10))
                  .store(JedisRedis.using(client).leases())
                  .build();
          var lease = lock.tryAcquire("fan-out", LeaseOptions.defaults()).orElseThrow()) {
        client.getPool().setMaxTotal(0);
        client.getPool().clear();

        assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
      }
      await().until(() -> !server.console().text("CLIENT", "LIST").contains("cmd=eval"));
    }
  }

  @Test
  void applicationSuppliedJedisClient_lendsNoConnectionToASubscription() {
    try (RedisClient client = RedisClient.create("127.0.0.1", server.port());
        LeaseLock holder =
            LeaseLock.newBuilder().store(JedisRedis.connect(server.uri()).leases()).build();
        LeaseLock waiter =
            LeaseLock.newBuilder().store(JedisRedis.using(client).leases()).build()) {
      Duration minute = Duration.ofMinutes(1);
      LeaseOptions options = LeaseOptions.defaults().leaseTime(minute).waitTime(minute);
      var held = holder.tryAcquire("order", options).orElseThrow();
      var waiting =
          CompletableFuture.runAsync(
              () -> waiter.tryAcquire("order", options).orElseThrow().close());

      await()
          .atMost(minute)
          .until(() -> !server.console().text("CLIENT", "LIST", "TYPE", "pubsub").isBlank());
      await().until(() -> client.getPool().getNumActive() == 0);
      held.close();
      waiting.join();
    }
  }

  @Test
  void applicationSuppliedJedisClient_getsNoConnectionBackThatTheWatchdogAborted() {
    Duration timeout = Duration.ofMinutes(1);
    RealTimeEnvironment real = RealTimeEnvironment.create();
    AtomicBoolean fired = new AtomicBoolean();
    InvocationHandler firesWatchdogEarly =
        (proxy, method, arguments) -> {
          if (method.getName().equals("schedule")
              && arguments[1].equals(ConnectionPolicy.silenceLimitNanos(timeout.toNanos()))
              && !fired.getAndSet(true)) {
            ((Runnable) arguments[0]).run();
          }
          try {
            return method.invoke(real, arguments);
          } catch (InvocationTargetException e) {
            // The engine expects a RejectedExecutionException once its timer has closed.
            throw e.getCause();
          }
        };
    var environment =
        (Environment)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Environment.class},
                firesWatchdogEarly);
    try (RedisClient client =
            RedisClient.create(URI.create("redis://127.0.0.1:" + server.port() + "/3"));
        Paddock paddock =
            Paddock.newBuilder()
                .store(JedisRedis.using(client))
                .environment(environment)
                .commandTimeout(timeout)
                .build()) {
      client.set("order", "paid");
      paddock.<String, String>cache("large", Codecs.string()).build().put("k", "v".repeat(20_000));

      assertThat(fired).isTrue();
      assertThat(client.get("order")).isEqualTo("paid");
    } finally {
      real.close();
    }
  }

  @Test
  void applicationSuppliedJedisClient_staysOpenAndKeepsItsSocketTimeoutAfterPaddockCloses() {
    try (RedisClient client =
        RedisClient.builder()
            .hostAndPort(new HostAndPort("127.0.0.1", server.port()))
            .clientConfig(DefaultJedisClientConfig.builder().socketTimeoutMillis(4321).build())
            .build()) {
      works(Paddock.newBuilder().store(JedisRedis.using(client)).build());

      assertThat(client.get("c:k")).endsWith("v");
      try (redis.clients.jedis.Connection connection = client.getPool().getResource()) {
        assertThat(connection.getSoTimeout()).isEqualTo(4321);
      }
      assertThat(client.getPool().getNumActive()).isZero();
    }
  }

  @Test
  void asynchronousCall_returnsImmediately_whileTheServerHangs() {
    try (Paddock paddock = Paddock.connect(server.uri())) {
      Cache<String, String> cache = paddock.<String, String>cache("t", Codecs.string()).build();
      cache.put("k", "v");
      CompletableFuture<String> answer;
      server.pause();
      try {
        // This call would block if it read the reply on the calling thread.
        answer = cache.getIfPresentAsync("k");
        assertThat(answer).isNotDone();
      } finally {
        server.resume();
      }
      assertThat(answer.join()).isEqualTo("v");
    }
  }
}
