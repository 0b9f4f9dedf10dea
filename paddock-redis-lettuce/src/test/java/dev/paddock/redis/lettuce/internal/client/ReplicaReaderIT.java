/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.redis.lettuce.internal.client.LettuceTransports.open;
import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.text;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.PrimaryWithReplicas;
import dev.paddock.testkit.internal.TransportTesting;
import io.lettuce.core.ReadFrom;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class ReplicaReaderIT {
  private static final byte[] K = bytes("k");

  private static PrimaryWithReplicas group;
  private final RealTimeEnvironment environment = RealTimeEnvironment.create();

  @BeforeAll
  static void start() {
    group = PrimaryWithReplicas.start(1);
  }

  @AfterAll
  static void stop() {
    group.close();
  }

  @BeforeEach
  void fill() {
    primary().console().command("FLUSHALL");
    primary().console().command("SET", K, "v");
    group.awaitSync();
  }

  @AfterEach
  void close() {
    environment.close();
  }

  private static RedisServerProcess primary() {
    return group.primary();
  }

  private static RedisServerProcess replica() {
    return group.replicas().get(0);
  }

  /** Disconnects the replica from its primary. The replica keeps serving its old data. */
  private static void detach() {
    replica().console().command("REPLICAOF", "127.0.0.1", "1");
  }

  private static void attach() {
    replica().console().command("REPLICAOF", "127.0.0.1", primary().port());
    group.awaitSync();
  }

  private LettuceTransport transport() {
    return open(
        LettuceRedis.connect(primary().uri(), ReadFrom.REPLICA),
        environment,
        TransportTesting.SHORT_TIMEOUT_OPTIONS);
  }

  @Test
  void readsByDefault_comeFromThePrimary() throws Exception {
    LettuceTransport transport = open(primary().uri(), environment);
    detach();
    try {
      primary().console().command("SET", K, "new");
      assertThat(text(get(transport.get(K)))).isEqualTo("new");
    } finally {
      attach();
      transport.close();
    }
  }

  @Test
  void readsFromAReplica_mayBeOld_alsoAfterAnInvalidate() {
    // The manual documents that a read from a replica can return an invalidated value.
    try (Paddock paddock =
        Paddock.newBuilder()
            .store(LettuceRedis.connect(primary().uri(), ReadFrom.REPLICA))
            .build()) {
      Cache<String, String> cache = paddock.<String, String>cache("c", Codecs.string()).build();
      cache.put("x", "old");
      group.awaitSync();
      detach();
      try {
        cache.invalidate("x");
        assertThat(cache.get("x", key -> "new")).isEqualTo("old");
      } finally {
        attach();
      }
      assertThat(cache.get("x", key -> "new")).isEqualTo("new");
    }
  }

  @Test
  void missOnAReplica_isRecheckedOnThePrimary() {
    try (Paddock paddock =
        Paddock.newBuilder()
            .store(LettuceRedis.connect(primary().uri(), ReadFrom.REPLICA))
            .build()) {
      Cache<String, String> cache = paddock.<String, String>cache("c", Codecs.string()).build();
      detach();
      try {
        cache.put("x", "there");
        // The loader must not run, because GET_OR_ACQUIRE finds the value on the primary.
        assertThat(cache.get("x", key -> "loaded for nothing")).isEqualTo("there");
      } finally {
        attach();
      }
    }
  }

  @Test
  void deadReplica_readsFallBackToThePrimary() throws Exception {
    LettuceTransport transport = transport();
    assertThat(text(get(transport.get(K)))).isEqualTo("v");
    replica().kill();
    try {
      for (int i = 0; i < 20; i++) {
        assertThat(text(get(transport.get(K)))).isEqualTo("v");
      }
    } finally {
      replica().restart();
      group.awaitSync();
    }
    primary().console().command("SET", K, "w");
    group.awaitSync();
    waitUntil(() -> "w".equals(text(get(transport.get(K)))));
    transport.close();
  }

  @Test
  void replicaHangingAtStartup_doesNotBlockUseOfThePrimary() {
    replica().pause();
    try (Paddock paddock =
        Paddock.newBuilder()
            .store(LettuceRedis.connect(primary().uri(), ReadFrom.REPLICA))
            .build()) {
      Cache<String, String> cache = paddock.<String, String>cache("c", Codecs.string()).build();
      cache.put("x", "there");
      assertThat(cache.getIfPresent("x")).isEqualTo("there");
    } finally {
      replica().resume();
    }
  }

  @Test
  void hangingReplica_readsFallBackToThePrimary_andPendingReadsAreBounded() throws Exception {
    LettuceTransport transport = transport();
    replica().pause();
    // Block the timer thread until all reads are sent, because the first timeout diverts later
    // reads to the primary.
    CompletableFuture<Boolean> sent = new CompletableFuture<>();
    environment.schedule(sent::join, 0);
    try {
      List<CompletableFuture<byte[]>> reads = new ArrayList<>();
      for (int i = 0; i < ReplicaReader.MAX_PENDING_READS + 500; i++) {
        reads.add(transport.get(K).toCompletableFuture());
      }
      sent.complete(true);
      assertThat(transport.pendingReplicaReads()).isEqualTo(ReplicaReader.MAX_PENDING_READS);
      for (CompletableFuture<byte[]> read : reads) {
        assertThat(text(get(read))).isEqualTo("v");
      }
    } finally {
      replica().resume();
    }
    waitUntil(() -> transport.pendingReplicaReads() == 0);
    transport.close();
  }

  @Test
  void replicaReplyingWithAnError_readsFallBackToThePrimary() throws Exception {
    LettuceTransport transport = transport();
    // With this setting, a replica that has lost its primary replies MASTERDOWN.
    replica().console().command("CONFIG", "SET", "replica-serve-stale-data", "no");
    detach();
    try {
      assertThat(text(get(transport.get(K)))).isEqualTo("v");
    } finally {
      replica().console().command("CONFIG", "SET", "replica-serve-stale-data", "yes");
      attach();
      transport.close();
    }
  }
}
