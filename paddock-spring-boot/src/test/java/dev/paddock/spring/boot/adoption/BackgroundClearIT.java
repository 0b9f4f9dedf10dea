/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.event.command.CommandListener;
import io.lettuce.core.event.command.CommandStartedEvent;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Tests that a clear in the background needs two round trips, and still stops running loads. */
@Tag("ci")
@Timeout(120)
final class BackgroundClearIT {
  /** A clear's mark is a write, so pausing writes would also hold up the listings behind it. */
  private static final String NO_MARKS = "paddock.defaults.confirm-loads=never";

  /** An expired lease would stop a load too. */
  private static final String LONG_LEASE = "paddock.defaults.lease-time=1m";

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();
  private final List<String> sent = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void assumeBackgroundClears() {
    Instance.assumeBackgroundPuts();
  }

  /** Starts an instance with one cached value, and records its commands from then on. */
  private Instance startRecording() {
    return startRecording(Duration.ofMinutes(1));
  }

  private Instance startRecording(Duration timeout) {
    var factory =
        new LettuceConnectionFactory(
            new RedisStandaloneConfiguration("127.0.0.1", redis.port()),
            LettuceClientConfiguration.builder().commandTimeout(timeout).build());
    factory.start();
    factory
        .getRequiredNativeClient()
        .addListener(
            new CommandListener() {
              @Override
              public void commandStarted(CommandStartedEvent event) {
                sent.add(event.getCommand().getType().toString());
              }
            });
    Instance app =
        new Instance(
            redis.port(),
            context -> context.registerBean(LettuceConnectionFactory.class, () -> factory),
            ADOPTED,
            NO_MARKS);
    app.library.find("1", () -> "Tides");
    app.awaitIdle();
    sent.clear();
    return app;
  }

  private long count(String command) {
    return sent.stream().filter(command::equals).count();
  }

  private List<?> keys(String pattern) {
    return (List<?>) redis.console().command("KEYS", pattern);
  }

  @Test
  void clear_listsTheValuesWithoutAwaitingTheLeases() {
    try (Instance app = startRecording()) {
      redis.pause();
      try {
        app.cache("books").clear();
        eventually(() -> count("KEYS") == 2);
      } finally {
        redis.resume();
      }
      app.awaitIdle();

      assertThat(keys("*")).isEmpty();
    }
  }

  @Test
  void clear_deletesLeasesAndValuesTogether_includingAValueStoredAfterTheListing() {
    try (Instance clearing = startRecording();
        Instance loading = new Instance(redis.port(), ADOPTED)) {
      // Let Redis learn the script that stores a value.
      loading.library.find("2", () -> "Tides");
      loading.awaitIdle();
      HeldQuery old = new HeldQuery(() -> "old");
      var load = later(() -> loading.library.find("3", old));
      old.awaitRuns(1);
      redis.console().command("CLIENT", "PAUSE", "60000", "WRITE");
      try {
        old.release();
        awaitBlockedClients(1);
        clearing.cache("books").clear();
        awaitBlockedClients(2);
        eventually(() -> count("UNLINK") == 2);
      } finally {
        redis.console().command("CLIENT", "UNPAUSE");
      }
      load.join();
      loading.awaitIdle();
      clearing.awaitIdle();

      assertThat(keys("*")).isEmpty();
      assertThat(sent).containsExactly("KEYS", "KEYS", "UNLINK", "UNLINK");
    }
  }

  @Test
  void clear_leavesTheValuesAndLeasesOfAnotherTenant() {
    try (Instance app = startRecording()) {
      redis.console().command("MSET", "b:books::1", "Tides", "pdk:adopted:{1}:b:books::1", "0");

      app.cache("books").clear();
      app.awaitIdle();

      assertThat(keys("*")).hasSize(2).hasSameSizeAs(keys("*b:books::1"));
    }
  }

  @Test
  void clear_aclDeniesPaddocksKeys_stillDeletesTheValues() {
    try (Instance app = startRecording()) {
      redis.console().command("SET", "pdk:adopted:{1}:books::1", "0");
      redis.console().command("ACL", "SETUSER", "default", "resetkeys", "~books::*");

      app.cache("books").clear();
      app.awaitIdle();

      assertThat(keys("books::*")).isEmpty();
    }
  }

  @Test
  void clear_keysIsDenied_scansAndStopsARunningLoad() {
    assertClearScansAndStopsLoad(clear -> {
      redis.console().command("ACL", "SETUSER", "default", "-keys");
      // Hold the first refusal back, because it would otherwise race with the second listing.
      redis.pause();
      try {
        clear.run();
        eventually(() -> count("KEYS") == 2);
      } finally {
        redis.resume();
      }
    });
  }

  @Test
  void clear_listingsTimeOut_isRepeatedWithoutKeysAndStopsARunningLoad() {
    assertClearScansAndStopsLoad(clear -> {
      redis.pause();
      try {
        clear.run();
        eventually(() -> sent.contains("UNLINK")); // The check before a repetition.
      } finally {
        redis.resume();
      }
    });
  }

  private void assertClearScansAndStopsLoad(Consumer<Runnable> clearDuringFault) {
    try (Instance clearing = startRecording(Duration.ofSeconds(1));
        Instance loading = new Instance(redis.port(), ADOPTED, LONG_LEASE)) {
      HeldQuery old = new HeldQuery(() -> "old");
      var load = later(() -> loading.library.find("2", old));
      old.awaitRuns(1);
      try {
        clearDuringFault.accept(clearing.cache("books")::clear);
        eventually(() -> count("SCAN") >= 2 && redis.console().command("GET", "books::1") == null);
      } finally {
        old.release();
      }
      load.join();
      loading.awaitIdle();

      assertThat(redis.console().command("GET", "books::2")).isNull();
      assertThat(count("KEYS")).isEqualTo(2);
    }
  }

  private void awaitBlockedClients(int count) {
    eventually(() -> redis.console().text("INFO", "clients").contains("blocked_clients:" + count));
  }
}
