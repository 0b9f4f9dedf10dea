/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.cache.Cache;

/** Tests methods that put a placeholder under their own key with {@code putIfAbsent}. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class PlaceholdersIT {
  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();

  /** Loads a new key with a method that begins with a step, and returns the next call's answer. */
  private static String nextAnswer(Instance app, Consumer<String> step) {
    String id = UUID.randomUUID().toString();
    String answer =
        app.library.find(
            id,
            () -> {
              step.accept(id);
              return "loaded";
            });
    assertThat(answer).isEqualTo("loaded");
    app.awaitIdle();
    return app.library.find(id, () -> "uncached");
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "JEDIS", "CUSTOM_WRITER", "COORDINATED"})
  void result_replacesItsOwnPlaceholder_unlessAnotherCallerHasEvictedTheKey(CacheKind kind) {
    try (Instance app = kind.start(redis.port(), context -> {})) {
      Cache books = app.cache("books");
      Consumer<String> reserve = id -> assertThat(books.putIfAbsent(id, "pending")).isNull();
      Consumer<String> evict = id -> later(() -> books.evictIfPresent(id)).join();

      assertThat(nextAnswer(app, reserve)).isEqualTo("loaded");
      assertThat(nextAnswer(app, evict.andThen(reserve))).isIn("pending", "uncached");
      assertThat(nextAnswer(app, reserve.andThen(evict))).isEqualTo("uncached");
    }
  }
}
