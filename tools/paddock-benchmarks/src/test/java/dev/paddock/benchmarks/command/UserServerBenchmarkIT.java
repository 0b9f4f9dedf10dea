/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests that benchmarking a user's own server leaves its data unchanged. */
@Tag("full")
final class UserServerBenchmarkIT {
  private static final String PASSWORD = "geheim-7f3a";

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream progress = new ByteArrayOutputStream();

  @TempDir private Path folder = Path.of("");

  private int measure(String uri, boolean json, @Nullable Path plot) {
    return measure(uri, null, json, plot);
  }

  private int measure(String uri, @Nullable String password, boolean json, @Nullable Path plot) {
    return BenchmarkCommand.runOnUserServer(
        uri,
        password,
        20,
        json,
        plot,
        new PrintStream(out, true, UTF_8),
        new PrintStream(progress, true, UTF_8));
  }

  /** Returns the serialized value and the expiry of every key. */
  private static Map<String, String> contents(RedisCommands<String, String> redis) {
    Map<String, String> all = new TreeMap<>();
    for (String key : redis.keys("*")) {
      all.put(key, new String(redis.dump(key), ISO_8859_1));
    }
    return all;
  }

  @Test
  void server_thatHoldsData_isMeasuredAndLeftAsItWas() throws IOException {
    try (RedisServerProcess server = RedisServerProcess.start("--requirepass", PASSWORD)) {
      String uri = "redis://:" + PASSWORD + "@127.0.0.1:" + server.port();
      RedisClient client = RedisClient.create(uri);
      try (StatefulRedisConnection<String, String> connection = client.connect();
          LeaseLock others = LeaseLock.newBuilder().store(LettuceRedis.leases(uri)).build()) {
        RedisCommands<String, String> redis = connection.sync();
        redis.set("theirs", "value");
        redis.hset("their-hash", "field", "value");
        redis.rpush("their-list", "a", "b");
        // Create other locks' fencing counters, which the benchmark must not delete.
        for (int i = 0; i < 20; i++) {
          others.tryAcquire("job" + i, LeaseOptions.defaults()).orElseThrow().release();
        }
        Map<String, String> before = contents(redis);
        assertThat(before).hasSizeGreaterThan(10);

        Path plot = folder.resolve("plot.txt");
        String bare = "redis://127.0.0.1:" + server.port();
        assertThat(measure(bare, PASSWORD, true, plot)).as("%s", progress).isZero();

        assertThat(contents(redis)).isEqualTo(before);
        JsonNode report = JsonMapper.shared().readTree(out.toString(UTF_8));
        assertThat(report.get("server").asString()).isEqualTo("127.0.0.1:" + server.port());
        assertThat(report.get("measured")).hasSize(5);
        for (JsonNode each : report.get("measured")) {
          assertThat(each.get("bare").get("p50").asDouble()).isPositive();
          assertThat(each.get("bare").get("p99").asDouble())
              .isGreaterThanOrEqualTo(each.get("bare").get("p50").asDouble());
        }
        assertThat(report.get("measured").get(3).get("note").asString())
            .contains("1.0 loads each time with Paddock");
        assertThat(Files.readString(plot)).contains("round trip", "hand-over", "Paddock |#");
        assertThat(out.toString(UTF_8) + progress.toString(UTF_8)).doesNotContain(PASSWORD);
        String stats = redis.info("commandstats");
        assertThat(stats).doesNotContain("cmdstat_flush", "cmdstat_monitor", "cmdstat_scan");
        // Expect only the two KEYS calls that this test made.
        assertThat(stats).contains("cmdstat_keys:calls=2,");

        // A second run must refuse to overwrite the file before it measures anything.
        progress.reset();
        assertThat(measure(uri, false, plot)).isEqualTo(1);
        assertThat(progress.toString(UTF_8))
            .contains("already exists")
            .doesNotContain("round trip");
        assertThat(measure(uri, false, plot.resolve("x"))).isEqualTo(1);
        assertThat(measure(uri, false, null)).isZero();
        assertThat(out.toString(UTF_8)).contains("Paddock p50", "GET, SET NX PX, SET PX");
        assertThat(contents(redis)).isEqualTo(before);
      } finally {
        client.shutdown();
      }
    }
  }

  @Test
  void wrongPassword_isReportedWithoutPrintingIt() {
    try (RedisServerProcess server = RedisServerProcess.start("--requirepass", PASSWORD)) {
      int port = server.port();
      assertThat(measure("redis://:wrong-9c@127.0.0.1:" + port, false, null)).isEqualTo(1);
      assertThat(progress.toString(UTF_8))
          .contains("it refuses the user or the password", "PADDOCK_REDIS_PASSWORD")
          .doesNotContain("wrong-9c");
      assertThat(out.toString(UTF_8)).isEmpty();
    }
  }

  @Test
  void replica_isRejectedWithAdviceToUseThePrimary() {
    try (RedisServerProcess server = RedisServerProcess.start("--replicaof", "127.0.0.1 1")) {
      assertThat(measure(server.uri(), false, null)).isEqualTo(1);
      assertThat(progress.toString(UTF_8))
          .contains("it is a replica: name its primary")
          .doesNotContain("PADDOCK_REDIS_PASSWORD");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "redis://:geheim@127.0.0.1:1,127.0.0.1:2",
        "redis-sentinel://:geheim@127.0.0.1:1#primary",
        "http://:geheim@127.0.0.1"
      })
  void unsupportedUri_isRejectedWithoutPrintingThePassword(String uri) {
    assertThat(measure(uri, false, null)).isEqualTo(2);
    assertThat(progress.toString(UTF_8)).startsWith("--redis: ").doesNotContain("geheim");
  }

  @Test
  void missingAclPermissions_areNamed_andFinishedResultsAreKept() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      server.console().command("ACL", "SETUSER", "default", "-exists", "-unlink");
      assertThat(measure(server.uri(), true, null)).isEqualTo(1);
      assertThat(progress.toString(UTF_8)).contains("NOPERM", "'exists'", "'unlink'");
      JsonNode report = JsonMapper.shared().readTree(out.toString(UTF_8));
      assertThat(report.get("measured")).hasSize(4);
      assertThat(report.get("unmeasured").toString()).contains("lease hand-over");
    }
  }
}
