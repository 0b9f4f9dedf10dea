/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that an overloaded client is not mistaken for a server outage. */
@Tag("ci")
final class OverloadIT extends ClientSuite {
  private static RedisServerProcess server;
  private CloudRedisProxy endpoint;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void reset() throws IOException {
    server.console().command("FLUSHALL");
    endpoint = closing(new CloudRedisProxy(server.port()));
  }

  @Test
  void burstOfReads_whileRedisIsPaused_isQueuedWithoutReloadingCachedKeys() {
    int keys = 20_000;
    Cache<String, String> cache = cache(server.uri()).build();
    cache.put("seed", "cached");
    server
        .console()
        .command(
            "EVAL",
            "for i = 0, ARGV[1] do redis.call('COPY', KEYS[1], 'c:' .. i) end",
            1,
            "c:seed",
            keys);
    List<CompletableFuture<String>> warm;
    CompletableFuture<String> cold;
    server.pause();
    try {
      warm =
          IntStream.range(0, keys).mapToObj(i -> cache.getAsync("" + i, key -> "loaded")).toList();
      cold = cache.getAsync("cold", key -> "loaded");
    } finally {
      server.resume();
    }

    assertThat(warm.stream().map(CompletableFuture::join).distinct()).containsExactly("cached");
    assertThat(cold.join()).isEqualTo("loaded");
    assertThat(server.console().text("GET", "c:cold")).endsWith("loaded");
  }

  @Test
  void timeSinceRedisLastResponded_isResetByAPartialReply_butNotBySendingACommand() {
    StoreKey key = StoreKey.of(bytes("large"));
    server.console().command("SET", "large", new byte[1 << 20]);
    ManualClock clock = closing(new ManualClock());
    FillStore store = client.store(endpoint.uri()).open(clock, new StoreOptions(LIMIT, LIMIT));
    closing(store::close);
    Semaphore chunks = new Semaphore(0);
    closing(() -> chunks.release(1 << 20));
    endpoint.replyRewriter =
        chunk -> {
          chunks.acquireUninterruptibly();
          return chunk;
        };
    clock.advance(Duration.ofSeconds(1));

    CompletableFuture<ReadReply> read = store.read(key).toCompletableFuture();

    until(chunks::hasQueuedThreads);
    assertThat(store.silentNanos(key)).isEqualTo(1_000_000_000);
    for (int i = 0; i < 3; i++) {
      clock.advance(Duration.ofSeconds(1));
      chunks.release();
      until(() -> store.silentNanos(key) == 0);
    }
    assertThat(read).isNotDone();
    chunks.release(1 << 20);
    assertThat(read).succeedsWithin(LIMIT);
  }

  @ParameterizedTest
  @CsvSource({"true, 100, 1, 0", "true, 500, 1, 3", "false, 130, 1, 0", "false, 130, 1048576, 1"})
  void timeout_whenLargeRepliesAreExpected_isExtended(
      boolean bulk, int count, int lastValueBytes, int extra) {
    server.console().command("SET", "last", new byte[lastValueBytes]);
    ManualClock clock = closing(new ManualClock());
    FillStore store = client.store(endpoint.uri()).open(clock, new StoreOptions(LIMIT, LIMIT));
    closing(store::close);
    assertThat(store.read(StoreKey.of(bytes("last")))).succeedsWithin(LIMIT);
    // Drop all commands, including the handshakes of Jedis's new connections, whose replies would
    // count as progress.
    endpoint.commandRewriter = words -> List.of();
    closing(endpoint); // Close before the store, or it waits for the handshakes.
    List<StoreKey> keys =
        IntStream.range(0, count).mapToObj(i -> StoreKey.of(bytes("k" + i))).toList();

    if (bulk) {
      store.readAll(keys);
    } else {
      keys.forEach(store::read);
    }
    clock.advance(LIMIT.multipliedBy(4));

    assertThat(store.silentNanos(keys.get(0))).isEqualTo((4 - extra) * LIMIT.toNanos());
  }
}
