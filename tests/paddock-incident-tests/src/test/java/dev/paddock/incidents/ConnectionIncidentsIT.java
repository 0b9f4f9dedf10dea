/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static dev.paddock.incidents.Application.inBackground;
import static dev.paddock.incidents.RealIncident.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.Aftermath;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.EpollProvider;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.data.redis.autoconfigure.ClientResourcesBuilderCustomizer;

/**
 * The incidents in which Paddock starts and ends I/O threads. They run one at a time, so that every
 * descriptor of the JVM counts. The build runs them on NIO and on epoll.
 */
@ExtendWith(Aftermath.OfClass.class)
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ConnectionIncidentsIT implements NettyCustomizer {
  private final RedisServerProcess redis = RedisServerProcess.start();
  private final NameServer names = new NameServer();
  private final List<Application> applications = new ArrayList<>();
  private final AtomicInteger connectionAttempts = new AtomicInteger();

  ConnectionIncidentsIT() throws IOException {}

  @AfterEach
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void stop() {
    try (redis;
        names) {
      applications.forEach(Application::close);
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, architectures = "amd64")
  void transport_isTheOneThatTheBuildAsksFor() {
    assertThat(EpollProvider.isAvailable())
        .isEqualTo(Boolean.parseBoolean(System.getProperty("io.lettuce.core.epoll", "true")));
  }

  @Test
  void dnsOutage_duringWaits_leavesRedisReachable_andWaitersSubscribeAgain() throws Exception {
    Application loader = warm(application("127.0.0.1"));
    Application waiter = warm(application(NameServer.HOST));

    Recovery.check(
        Aftermath::ofJvm,
        () -> {
          names.startOutage();
          // The second attempt joins the lookup that the first has left running.
          for (int i = 0; i < 2; i++) {
            int before = connectionAttempts.get();
            waitForLoadsUntil(
                "the waiter tries to subscribe",
                loader,
                waiter,
                key -> connectionAttempts.get() > before);
            names.awaitHeldQuery();
            eventually("the subscription gives up", () -> !anyThreadRuns("connectAndSubscribe"));
          }
          names.endOutage();
          waitForLoadsUntil("the waiter subscribes again", loader, waiter, this::hasSubscriber);
        },
        () -> {
          names.startOutage();
          dropConnections();
          names.awaitHeldQuery();
          names.endOutage();
          waiter.awaitTemplate();
        },
        this::reconnect);
  }

  @Test
  void dnsOutage_atStartup_leavesRedisReachable() throws Exception {
    warm(application(NameServer.HOST));

    checkRecovery(() -> {
      names.startOutage();
      int before = connectionAttempts.get();
      try (Application app = application(NameServer.HOST)) {
        app.with("paddock.connect-timeout", "500ms").start();
        eventually("the lock store tries again", () -> connectionAttempts.get() > before + 1);
        names.endOutage();
        app.awaitTemplate();
        app.awaitLock();
      }
    });
  }

  /** The outage ends only after the close has returned, so the close cannot wait for a lookup. */
  @Test
  void dnsOutage_atAClose_leavesRedisReachableForOtherContexts() throws Exception {
    Application loader = warm(application("127.0.0.1"));
    warm(application(NameServer.HOST));

    Recovery.check(
        Aftermath::ofJvm,
        () -> {
          try (Application waiter = warm(application(NameServer.HOST))) {
            names.startOutage();
            waitForLoadsUntil(
                "the waiter looks up its host", loader, waiter, key -> names.holdsQuery());
          }
          names.endOutage();
        },
        () -> {
          try (Application app = warm(withNearCache(application(NameServer.HOST)))) {
            String tracker = awaitTracker(app);
            names.startOutage();
            redis.console().command("CLIENT", "KILL", "ID", tracker);
            readUntilConnectionAttempt(app);
            names.awaitHeldQuery();
          }
          names.endOutage();
        },
        this::reconnect);
  }

  @Test
  void trackingConnection_dropped_leavesNoSocket() throws Exception {
    Application app = warm(withNearCache(application("127.0.0.1")));
    Recovery.Step drop = () -> redis.console().command("CLIENT", "KILL", "ID", awaitTracker(app));

    checkRecovery(drop);
  }

  @Test
  void trackingConnection_refused_makesNettyLogNoError() throws Exception {
    Application app = warm(withNearCache(application(NameServer.HOST)));

    checkRecovery(() -> {
      awaitTracker(app);
      redis.kill();
      readUntilConnectionAttempt(app);
      eventually("the attempt fails", () -> !anyThreadRuns("LettuceKeyTracker.connect"));
      redis.restart();
    });
    awaitHandshakeTimeouts(app);
  }

  @Test
  void lockStore_whileRedisIsDownAtStartup_leavesNoSocket() throws Exception {
    redis.kill();
    Application app = application("127.0.0.1").start();
    // The caches would otherwise start these in the background, before or after the count below.
    app.startIoThreads();
    int before = connectionAttempts.get();

    try (Aftermath retries = Aftermath.ofJvm()) {
      eventually("the lock store keeps trying", () -> connectionAttempts.get() > before + 4);
      retries.check(2);
    }
    redis.restart();
    reconnect();
    awaitHandshakeTimeouts(app);
  }

  private void checkRecovery(Recovery.Step fault) throws Exception {
    Recovery.check(Aftermath::ofJvm, fault, fault, this::reconnect);
  }

  private Application application(String host) {
    Application app = new Application().withRedis("redis://" + host + ":" + redis.port(), names);
    app.context.registerBean(
        "attemptCounter",
        ClientResourcesBuilderCustomizer.class,
        () -> builder -> builder.nettyCustomizer(this));
    applications.add(app);
    return app;
  }

  /** Counts new connections. Lettuce's own reconnects do not pass here. */
  @Override
  public void afterBootstrapInitialized(Bootstrap bootstrap) {
    connectionAttempts.incrementAndGet();
  }

  private static Application withNearCache(Application app) {
    return app.with("paddock.caches.books.near-max-entries", "10");
  }

  /** Starts an application, and opens all its connections except for the subscription. */
  private Application warm(Application app) {
    app.start().awaitTemplate();
    app.awaitLock();
    eventually(
        "a miss is stored",
        () -> {
          String key = UUID.randomUUID().toString();
          app.shop().find(key);
          return app.shop().load(key, () -> "missed").equals("new");
        });
    return app;
  }

  /** Makes the waiter wait for one load after another, until a condition on the key holds. */
  private static void waitForLoadsUntil(
      String what, Application loader, Application waiter, Predicate<String> condition) {
    eventually(
        what,
        () -> {
          String key = UUID.randomUUID().toString();
          CompletableFuture<Boolean> loading = new CompletableFuture<>();
          CompletableFuture<String> result = new CompletableFuture<>();
          var load =
              inBackground(
                  () -> loader.shop().load(key, () -> loading.complete(true) ? result.join() : ""));
          loading.join();
          var wait = inBackground(() -> waiter.shop().find(key));
          eventually(what, () -> condition.test(key) || wait.isDone());
          boolean held = condition.test(key);
          result.complete("new");
          CompletableFuture.allOf(load, wait).get();
          return held;
        });
  }

  private boolean hasSubscriber(String key) {
    return redis.console().command("PUBSUB", "CHANNELS", "*" + key + "*")
            instanceof List<?> channels
        && !channels.isEmpty();
  }

  /** Reads until the near cache has a tracking connection, and returns that connection's ID. */
  private String awaitTracker(Application app) {
    List<String> ids = new ArrayList<>();
    eventually(
        "the near cache connects",
        () -> {
          app.shop().find("popular");
          redis
              .console()
              .text("CLIENT", "LIST")
              .lines()
              .filter(client -> client.contains(" flags=t ") && client.contains("cmd=pttl"))
              .forEach(client -> ids.add(client.substring("id=".length(), client.indexOf(' '))));
          return !ids.isEmpty();
        });
    return ids.get(0);
  }

  private void readUntilConnectionAttempt(Application app) {
    int before = connectionAttempts.get();
    eventually(
        "the near cache tries to connect",
        () -> {
          var _ = inBackground(() -> app.shop().find("popular"));
          return connectionAttempts.get() > before;
        });
  }

  private void dropConnections() {
    redis.console().command("CLIENT", "KILL", "TYPE", "normal");
  }

  private void reconnect() {
    dropConnections();
    for (Application app : applications) {
      if (app.context.isActive()) {
        app.awaitTemplate();
        app.awaitLock();
      }
    }
  }

  /**
   * Lets the handshakes of refused connections time out while the application still runs. During
   * its close, those of its own connections would make Netty log an error, without Paddock too.
   */
  private static void awaitHandshakeTimeouts(Application app) {
    CompletableFuture<Boolean> passed = new CompletableFuture<>();
    app.context
        .getBean(ClientResources.class)
        .timer()
        .newTimeout(timeout -> passed.complete(true), 1_200, TimeUnit.MILLISECONDS);
    passed.join();
  }

  private static boolean anyThreadRuns(String method) {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Stream::of)
        .anyMatch(frame -> frame.toString().contains(method + "("));
  }
}
