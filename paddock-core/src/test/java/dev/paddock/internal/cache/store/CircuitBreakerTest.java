/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent;
import dev.paddock.PaddockListener;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.SystemEnvironment;
import dev.paddock.spi.StoreKey;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CircuitBreakerTest {
  @Test
  void timeoutsRacingWithReplies_emitBalancedOpenAndCloseEvents() {
    AtomicInteger open = new AtomicInteger();
    PaddockListener gauge =
        event -> open.addAndGet(((CacheEvent.BreakerChanged) event).open() ? 1 : -1);
    var shard = new CircuitBreaker.AppShardId(0);
    StoreKey key = StoreKey.of(new byte[] {'k'});
    Throwable timeout = new IllegalStateException();
    SystemEnvironment env = SystemEnvironment.create();
    CircuitBreaker breaker =
        new CircuitBreaker(env, EventDispatcher.ofCaches(List.of(gauge)), null, null);
    // Without probes, only the calls below change the state.
    breaker.stopProbing();
    Runnable reads =
        () -> {
          for (int read = 1; read <= 40_000; read++) {
            breaker.recordAppTimeout(shard, "posts", key, timeout, CompletableFuture::new);
            if (read % CircuitBreaker.TIMEOUTS_TO_OPEN == 0) {
              breaker.closeCircuit(shard, "posts", key);
            }
          }
        };

    Stream.generate(() -> CompletableFuture.runAsync(reads, task -> new Thread(task).start()))
        .limit(4)
        .toList()
        .forEach(CompletableFuture::join);
    breaker.closeCircuit(shard, "posts", key);
    env.close();

    assertThat(open).hasValue(0);
  }
}
