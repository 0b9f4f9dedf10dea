/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spring.boot.fixture.EngineLog;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that warnings do not blame Redis when Redis is healthy. */
@Tag("ci")
final class WarningCausesIT {
  private static final String BLAMES_REDIS = "Check that Redis is reachable";

  @AutoClose private final EngineLog log = new EngineLog();

  /** Reads a key and ignores any exception, which only an adopted cache would throw. */
  private static void read(Instance app) {
    var _ = catchThrowable(() -> app.library.find("1", () -> "book"));
  }

  /**
   * A stopped context stops its connection factory, so reads fail although Redis is healthy.
   * Adopted caches use that factory, and so does Paddock's own manager with Jedis.
   */
  @ParameterizedTest
  @ValueSource(strings = {ADOPTED, "spring.data.redis.client-type=jedis"})
  void failedRead_blamesRedisOnlyWhileTheApplicationRuns(String mode) {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app = new Instance(redis.port(), mode)) {
      read(app);
      app.awaitIdle();

      app.context.stop();
      read(app);
      assertThat(log.lines()).noneMatch(line -> line.contains(BLAMES_REDIS));

      app.context.start();
      redis.console().command("ACL", "SETUSER", "default", "-get");
      log.repeatUntilLine(BLAMES_REDIS, () -> read(app));
    }
  }

  @Test
  void paddockThatOutlivesItsContext_stillReportsRedisFailures() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Paddock shared = Paddock.newBuilder().store(LettuceRedis.connect(redis.uri())).build()) {
      Cache<String, String> posts = shared.<String, String>cache("posts", Codecs.string()).build();
      new Instance(
              redis.port(),
              context -> context.getBeanFactory().registerSingleton("paddock", shared),
              ADOPTED)
          .close();

      redis.console().command("ACL", "SETUSER", "default", "-get");

      log.repeatUntilLine(BLAMES_REDIS, () -> posts.getIfPresent("1"));
    }
  }

  @Test
  void clear_withStandaloneSettingsOnACluster_asksForClusterSettings() {
    try (RedisServerProcess node = RedisServerProcess.start("--cluster-enabled", "yes")) {
      node.console()
          .command(
              Stream.concat(Stream.of("CLUSTER", "ADDSLOTS"), IntStream.range(0, 16_384).boxed())
                  .toArray());
      eventually(() -> node.console().text("CLUSTER", "INFO").contains("cluster_state:ok"));
      try (Instance app =
          new Instance(node.port(), ADOPTED, "spring.cache.redis.time-to-live=1h")) {
        // Each load leaves a receipt key in the same hash slot as its value.
        app.library.find("1", () -> "book");
        app.library.find("2", () -> "book");
        app.awaitIdle();

        // Spring's own delete of the values fails too, as it does without Paddock.
        assertThatThrownBy(app.cache("books")::invalidate).hasStackTraceContaining("CROSSSLOT");

        assertThat(log.awaitLine("refused to revoke a lease"))
            .contains("spring.data.redis.cluster.nodes")
            .doesNotContain("accepts writes");
      }
    }
  }
}
