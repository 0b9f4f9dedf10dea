/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheAside;
import dev.paddock.Codec;
import dev.paddock.Codecs;
import dev.paddock.ValuePolicy;
import dev.paddock.testkit.InMemoryPaddock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

/** Tests value policies, and the cache-aside on the in-memory store. */
final class ValuePolicyTest {
  private static final ValuePolicy<String> TEXT = ValuePolicy.of(String.class);

  @Test
  void policyWithAPrimitiveTypeOrAZeroOrNullTtl_isRejected() {
    assertThatThrownBy(() -> ValuePolicy.of(long.class)).hasMessageContaining("use its wrapper");
    assertThatThrownBy(() -> TEXT.timeToLive(Duration.ZERO)).hasMessageContaining("at least 1 ms");
    assertThatThrownBy(() -> TEXT.timeToLiveFrom(value -> null).timeToLiveOf("v"))
        .hasMessageContaining("timeToLiveFrom returned null");
  }

  @Test
  void unserializableResults_areReturned_withFewWarnings() {
    record Label(int number) {}
    Codec<Label> failing =
        new Codec<>() {
          @Override
          public byte[] encode(Label label) {
            throw new IllegalArgumentException("no serializer");
          }

          @Override
          public Label decode(byte[] bytes) {
            throw new IllegalArgumentException("no serializer");
          }
        };
    List<String> logged = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger("dev.paddock");
    logger.setFilter(line -> logged.add(line.getMessage()));
    try (InMemoryPaddock fleet = InMemoryPaddock.create()) {
      CacheAside<String, Label> aside = fleet.paddock().cacheAside("a", failing).build();
      for (int i = 0; i < 25; i++) {
        Label label = new Label(i);
        assertThat(aside.get("k", () -> label)).isSameAs(label);
      }
    } finally {
      logger.setFilter(null);
    }

    assertThat(logged).filteredOn(line -> line.contains(Label.class.getName())).hasSize(2);
  }

  @Test
  void deleteMatching_onTheInMemoryStore_deletesOnlyKeysMatchingTheGlobPattern() {
    try (InMemoryPaddock fleet = InMemoryPaddock.create()) {
      CacheAside<String, String> aside = fleet.paddock().cacheAside("a", Codecs.string()).build();
      List<String> keys = List.of("a1*", "b2*", "c3*", "a1x");
      keys.forEach(key -> aside.put(key, "old"));

      aside.deleteMatching("[a-b]?\\*");

      assertThat(keys)
          .map(key -> aside.get(key, () -> "new"))
          .containsExactly("new", "new", "old", "old");
    }
  }
}
