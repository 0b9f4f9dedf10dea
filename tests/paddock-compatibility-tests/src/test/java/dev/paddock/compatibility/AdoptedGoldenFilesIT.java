/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.LoadFailedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.testkit.RedisServerProcess;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that adopted caches honor the recorded values, leases and permits. */
final class AdoptedGoldenFilesIT {
  private static RedisServerProcess redis;
  private static AdoptedApplication application;

  private final AdoptedKeys keys = new AdoptedKeys(redis.console());

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
    Format.ADOPTED_LEASES.snapshot("redis.json").restore(redis.console());
    application = Front.ADOPTED.start(redis.uri());
  }

  @AfterAll
  static void stop() {
    application.close();
    redis.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"blocking", "sync", "future", "syncFuture"})
  void valuesStoredByAnOlderRelease_areHits(String method) {
    assertThat(application.get(method, "loaded", "new")).isEqualTo("old");
    assertThat(application.get(method, "absent", "new")).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "blocking, loading-blocking",
    "sync, loading-sync",
    "future, loading-future",
    "syncFuture, loading-syncFuture",
    "blocking, repairing"
  })
  void leaseOfAnOlderRelease_makesCallersWaitUntilAnEviction(String method, String key) {
    String redisKey = "products::" + key;
    var call = CompletableFuture.supplyAsync(() -> application.get(method, key, "new"));
    await().atMost(TIMEOUT).until(() -> call.isDone() || keys.isAwaited(redisKey));
    assertThat(call).isNotDone();

    application.evict(key);
    assertThat(call).succeedsWithin(TIMEOUT).isEqualTo("new");
  }

  @Test
  void leaseFreedByAnOlderRelease_canBeAcquiredAgain() {
    assertThat(application.get("blocking", "failed", "new")).isEqualTo("new");
    keys.awaitValue("products::failed", "new");
  }

  @Test
  void failureBackoffStartedByAnOlderRelease_stillApplies() {
    assertThatThrownBy(() -> application.get("withCoolDown", "failed", "new"))
        .cause()
        .isInstanceOf(LoadFailedException.class);
  }

  @Test
  void loadPermitHeldByAnOlderRelease_countsTowardTheLimit() {
    // Use a separate application, because the shared one may still hold an earlier test's permits.
    try (RedisServerProcess own = RedisServerProcess.start();
        AdoptedApplication joining = Front.ADOPTED.start(own.uri())) {
      // Restore the permit only after startup, because it expires within a minute.
      Format.PERMITS.snapshot("redis.json").restore(own.console());
      joining.startLoad("withLoadLimit", "second");
      try {
        assertThatThrownBy(() -> joining.get("withLoadLimitAndShortWait", "third", "new"))
            .cause()
            .isInstanceOf(TooManyLoadsException.class);
      } finally {
        joining.finishLoad("new");
      }
    }
  }
}
