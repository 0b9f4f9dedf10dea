/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Paddock;
import dev.paddock.jdbc.Outbox;
import dev.paddock.testkit.RedisServerProcess;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that this version delivers the recorded outbox rows. */
final class OutboxGoldenFilesIT {
  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private OutboxDatabase restore(String files) throws Exception {
    Format.OUTBOX_ROWS.snapshot(files + ".json").restore(redis.console());
    return OutboxDatabase.restore(Format.OUTBOX_ROWS.file(files + ".sql"));
  }

  @Test
  void rowsOfAnOlderRelease_areDelivered_andRedeliveredAfterARedisServerChange() throws Exception {
    Set<String> handled = ConcurrentHashMap.newKeySet();
    try (OutboxDatabase database = restore("plain");
        Application application = new Application(redis.uri())) {
      Set<String> invalidated = Set.of("key", "tagged", "delivered");
      assertThat(invalidated).allMatch(key -> "old".equals(application.getIfPresent(key)));
      assertThat(application.cleared.getIfPresent("key")).isEqualTo("old");

      Paddock paddock = application.context.getBean(Paddock.class);
      try (Outbox outbox =
          Outbox.newBuilder("shop", database.dataSource, paddock)
              .customHandler((cache, row) -> handled.add(cache + " " + new String(row, UTF_8)))
              .build()) {
        await()
            .atMost(TIMEOUT)
            .untilAsserted(() -> {
              assertThat(invalidated).allMatch(key -> application.getIfPresent(key) == null);
              assertThat(application.cleared.getIfPresent("key")).isNull();
              assertThat(handled).containsExactlyInAnyOrder("texts new", "texts claimed");
              assertThat(database.isDelivered()).isTrue();
            });
        assertThat(outbox.state().failures()).isZero();
        assertThat(application.getIfPresent("untouched")).isEqualTo("old");
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void springOutboxRowsOfAnOlderRelease_areDelivered(OutboxManager manager) throws Exception {
    try (OutboxDatabase database = restore(Format.fileName(manager));
        AdoptedApplication application = manager.start(redis.uri(), database.dataSource)) {
      await().atMost(TIMEOUT).until(database::isDelivered);

      assertThat(application.get("blocking", "evicted", "new")).isEqualTo("new");
      assertThat(application.get("blocking", "overwritten", "new")).isEqualTo("new");
      assertThat(application.products.offer("cleared", "new")).isEqualTo("new");
      assertThat(application.get("blocking", "untouched", "new")).isEqualTo("old");
      // Only an adopted cache keeps the put value, because its outbox row says which value not to
      // evict.
      assertThat(application.get("blocking", "put", "new"))
          .isEqualTo(manager == OutboxManager.OWN_MANAGER ? "new" : "put");
    }
  }
}
