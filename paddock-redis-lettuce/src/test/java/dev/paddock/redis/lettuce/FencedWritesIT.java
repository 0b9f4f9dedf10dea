/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.FenceOutcome;
import dev.paddock.FenceOutcome.Accepted;
import dev.paddock.FenceOutcome.Rejected;
import dev.paddock.Lease;
import dev.paddock.redis.FencedWrite;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class FencedWritesIT {
  private static final byte[] KEY = "board:{x}".getBytes(UTF_8);
  private static final String A = "a".repeat(32);
  private static final String B = "b".repeat(32);

  private static RedisServerProcess server;
  private static RedisClient client;
  private static StatefulRedisConnection<byte[], byte[]> connection;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    client = RedisClient.create(server.uri());
    connection = client.connect(ByteArrayCodec.INSTANCE);
  }

  @AfterAll
  static void stop() {
    connection.close();
    client.shutdown();
    server.close();
  }

  @BeforeEach
  void empty() {
    server.console().command("CONFIG", "SET", "maxmemory", "0");
    server.console().command("FLUSHALL");
  }

  private static FenceOutcome send(FencedWrite write) {
    return FencedWrites.send(connection.async(), write).toCompletableFuture().join();
  }

  private static FenceOutcome set(long token, String id, String value) {
    return send(FencedWrite.set(KEY, value.getBytes(UTF_8), null, token, id));
  }

  private static String value() {
    byte[] value = connection.sync().get(KEY);
    return value == null ? "(none)" : new String(value, UTF_8);
  }

  private static FenceOutcome claim(long token, String id) {
    Lease lease =
        (Lease)
            Proxy.newProxyInstance(
                Lease.class.getClassLoader(),
                new Class<?>[] {Lease.class},
                (proxy, method, args) -> method.getName().equals("fencingToken") ? token : id);
    return send(FencedWrite.claim(KEY, lease));
  }

  @Test
  void recordingATokenWithoutWriting_onAnExistingKey_keepsValueAndTtlAndRejectsOlderTokens() {
    send(FencedWrite.set(KEY, "old".getBytes(UTF_8), Duration.ofHours(1), 33, A));
    assertThat(claim(34, B)).isEqualTo(new Accepted(34));
    assertThat(claim(33, A)).isEqualTo(new Rejected(33, 34));
    assertThat(set(33, A, "stale")).isEqualTo(new Rejected(33, 34));
    assertThat(value()).isEqualTo("old");
    assertThat(connection.sync().pttl(KEY)).isBetween(1L, 3_600_000L);
    assertThat(set(34, B, "new")).isEqualTo(new Accepted(34));
  }

  @Test
  void recordingATokenWithoutWriting_onAMissingKey_createsNoValueAndRejectsOlderTokens() {
    assertThat(claim(34, B)).isEqualTo(new Accepted(34));
    assertThat(set(33, A, "stale")).isEqualTo(new Rejected(33, 34));
    assertThat(value()).isEqualTo("(none)");
  }

  @Test
  void set_olderToken_isRejectedReportingBothTokens() {
    assertThat(set(34, B, "new")).isEqualTo(new Accepted(34));
    assertThat(set(33, A, "stale")).isEqualTo(new Rejected(33, 34));
    assertThat(value()).isEqualTo("new");
  }

  @Test
  void set_sameToken_isAcceptedOnlyFromTheSameLease() {
    set(34, B, "one");
    assertThat(set(34, B, "two")).isEqualTo(new Accepted(34));
    assertThat(set(34, A, "three")).isEqualTo(new Rejected(34, 34));
    assertThat(value()).isEqualTo("two");
  }

  @Test
  void set_tokensBeyondLuasDoublePrecision_areComparedExactly() {
    assertThat(set(9_007_199_254_740_993L, A, "one").accepted()).isTrue();
    assertThat(set(9_007_199_254_740_992L, B, "two"))
        .isEqualTo(new Rejected(9_007_199_254_740_992L, 9_007_199_254_740_993L));
    assertThat(set(Long.MAX_VALUE, B, "three").accepted()).isTrue();
    assertThat(set(10, A, "four").accepted()).as("compared by value, not by text").isFalse();
  }

  @Test
  void set_withTtl_stillRejectsOlderTokensAfterTheValueIsGone() {
    send(FencedWrite.set(KEY, "x".getBytes(UTF_8), Duration.ofHours(1), 34, B));
    assertThat(connection.sync().pttl(KEY)).isBetween(1L, 3_600_000L);
    assertThat(
            send(FencedWrite.set(KEY, "x".getBytes(UTF_8), Duration.ofHours(1), 33, A)).accepted())
        .isFalse();
    connection.sync().del(KEY);
    assertThat(set(33, A, "stale").accepted()).isFalse();
  }

  @Test
  void set_withoutTtl_neverExpires() {
    set(34, B, "x");
    assertThat(connection.sync().pttl(KEY)).isEqualTo(-1);
  }

  @Test
  void raiseFloor_rejectsTokensUpToTheFloor_andCannotLowerIt() {
    assertThat(send(FencedWrite.raiseFloor(KEY, 50)).accepted()).isTrue();
    assertThat(send(FencedWrite.raiseFloor(KEY, 40)).accepted()).isFalse();
    assertThat(set(50, A, "x")).isEqualTo(new Rejected(50, 50));
    assertThat(set(51, A, "x").accepted()).isTrue();
  }

  @Test
  void raiseFloor_toTheLastAcceptedToken_rejectsFurtherWritesWithThatToken() {
    assertThat(set(50, A, "x").accepted()).isTrue();
    assertThat(send(FencedWrite.raiseFloor(KEY, 50)).accepted()).isTrue();
    assertThat(set(50, A, "y")).isEqualTo(new Rejected(50, 50));
  }

  @Test
  void uncachedScript_insideMulti_runsInThatTransaction() throws Exception {
    server.console().command("SCRIPT", "FLUSH");
    var commands = connection.async();
    var _ = commands.multi();
    var outcome =
        FencedWrites.send(commands, FencedWrite.set(KEY, "draft".getBytes(UTF_8), null, 34, B));
    var deleted = commands.del(KEY);
    assertThat(commands.exec().get().size()).isEqualTo(2);
    assertThat(outcome.toCompletableFuture().join()).isEqualTo(new Accepted(34));
    assertThat(deleted.get()).isEqualTo(1);
    assertThat(value()).isEqualTo("(none)");
  }

  @Test
  void uncachedScript_inAPipeline_runsInOrder() throws Exception {
    server.console().command("SCRIPT", "FLUSH");
    server.pause();
    var outcome =
        FencedWrites.send(
            connection.async(), FencedWrite.set(KEY, "draft".getBytes(UTF_8), null, 34, B));
    var deleted = connection.async().del(KEY);
    server.resume();
    assertThat(outcome.toCompletableFuture().join()).isEqualTo(new Accepted(34));
    assertThat(deleted.get()).isEqualTo(1);
  }

  @Test
  void scriptFlush_betweenWrites_failsNoWrite() {
    set(33, A, "x");
    server.console().command("SCRIPT", "FLUSH");
    assertThat(set(34, B, "y").accepted()).isTrue();
  }

  @Test
  void set_whenRedisIsOutOfMemory_throwsAndChangesNeitherValueNorToken() {
    set(33, A, "x");
    server.console().command("CONFIG", "SET", "maxmemory", "1");
    assertThatThrownBy(() -> set(34, B, "y")).hasMessageContaining("OOM");
    server.console().command("CONFIG", "SET", "maxmemory", "0");
    assertThat(value()).isEqualTo("x");
    assertThat(set(33, A, "z").accepted()).isTrue();
  }

  @Test
  @Tag("ci")
  void cluster_fencingTokenKeyIsInTheSameSlotAsAnyKey() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      RedisClusterClient clients =
          RedisClusterClient.create(
              cluster.nodes().stream().map(node -> RedisURI.create(node.uri())).toList());
      try (StatefulRedisClusterConnection<byte[], byte[]> connected =
          clients.connect(ByteArrayCodec.INSTANCE)) {
        for (String key : List.of("a", "}a", "{a}b", "a}b{c", "", "{}")) {
          FencedWrite write =
              FencedWrite.set(key.getBytes(UTF_8), "x".getBytes(UTF_8), null, 33, A);
          assertThat(
                  FencedWrites.send(connected.async(), write)
                      .toCompletableFuture()
                      .join()
                      .accepted())
              .as(key)
              .isTrue();
        }
      } finally {
        clients.shutdown();
      }
    }
  }

  @Test
  void set_withTokenZeroOrASubMillisecondTtl_throwsIllegalArgumentException() {
    assertThatThrownBy(() -> set(0, A, "x"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("is 0");
    assertThatThrownBy(() -> FencedWrite.set(KEY, new byte[0], Duration.ofNanos(1), 1, A))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("timeToLive");
  }
}
