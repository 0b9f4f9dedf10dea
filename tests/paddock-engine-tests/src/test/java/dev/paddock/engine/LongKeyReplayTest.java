/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheEvent;
import dev.paddock.KeyFormat;
import dev.paddock.KeyFormats;
import dev.paddock.StoreException;
import dev.paddock.testkit.RequestFate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The replay queue is bounded in bytes, as well as by the number of its keys. */
@Tag("ci")
final class LongKeyReplayTest {
  private static final String TEN_MEGABYTES = "k".repeat(10 << 20);

  private static final class UnlimitedKeys implements KeyFormat<String> {
    @Override
    public byte[] format(String key) {
      return KeyFormats.utf8(key);
    }

    @Override
    public int maxBytes() {
      return Integer.MAX_VALUE;
    }
  }

  private final Fleet fleet = new Fleet();
  private final Fleet.Node node =
      fleet.node("a", builder -> builder.keyFormat(new UnlimitedKeys()));

  private void invalidateDuringAnOutage(String key) {
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);
    assertThatThrownBy(() -> fleet.env.await(node.cache.invalidateAsync(key), ofSeconds(5)))
        .hasCauseInstanceOf(StoreException.class);
  }

  @Test
  void retryQueue_hugeKeysExceedItsByteLimit_overflowsButStillAcceptsAShortKey() {
    for (int i = 0; i < 4; i++) {
      invalidateDuringAnOutage(i + TEN_MEGABYTES);
    }
    invalidateDuringAnOutage("short");

    assertThat(node.cache.queuedInvalidations()).isEqualTo(4);
    assertThat(node.events(CacheEvent.InvalidationOverflow.class)).hasSize(1);
  }
}
