/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.internal.redis.dispatch.CallerThreadScope;
import dev.paddock.spring.boot.internal.redis.dispatch.CommandPools;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import reactor.core.publisher.Mono;

/** Tests commands that are sent to an unresponsive shard. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class FactoryRouteTest {
  private final CompletableFuture<RedisConnection> connected = new CompletableFuture<>();
  private final FactoryRoute route =
      FactoryRoute.newAddressFollowingRoute(
          new LettuceConnectionFactory() {
            @Override
            public RedisConnection getConnection() {
              return connected.join();
            }
          },
          true);

  @AfterEach
  void close() {
    connected.complete(null);
    route.close();
  }

  private CompletableFuture<String> sendOffShard() {
    return route.sendUnordered(true, redis -> "reply", () -> redis -> Mono.empty());
  }

  @Test
  void scans_thatHoldTheirThreads_delayNoOtherCommand() {
    for (int i = 0; i < 100; i++) {
      assertThat(route.<String>sendScan(redis -> "reply", () -> redis -> Mono.empty())).isNotDone();
    }

    assertThat(route.submitTask(() -> {})).succeedsWithin(Duration.ofSeconds(30));
  }

  @Test
  void pendingCommandsForOtherShards_failBeyondTheLimit_andBlockNeitherCallerNorThreadPool() {
    try (CallerThreadScope caller = route.openCallerThreadScope()) {
      for (int i = 0; i < CommandPools.MAX_OFF_SHARD_COMMANDS; i++) {
        assertThat(sendOffShard()).isNotDone();
      }
      caller.sendUntil(() -> false);
    }

    assertThat(sendOffShard()).isCompletedExceptionally();
    route.submitTask(() -> {}).join();

    connected.complete(null);
    route.whenCommandsFinish().join();
    assertThat(sendOffShard().join()).isEqualTo("reply");
  }
}
