/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.testkit.RedisServerProcess;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the last release and this version with outboxes on one Redis. */
@ParameterizedClass(name = "ACL permission {0}")
@ValueSource(strings = {"+info", "-info"})
final class OutboxRollingUpgradeIT {
  private static RedisServerProcess redis;
  private static ReleasedProcess<OutboxOperations> released;
  private static OutboxApplication current;

  @Parameter String permission;

  @BeforeParameterizedClassInvocation
  static void start(String permission) throws Exception {
    redis = RedisServerProcess.start();
    redis.console().command("ACL", "SETUSER", "default", permission);
    released = new ReleasedProcess<>(OutboxOperations.class, redis.uri());
    current = new OutboxApplication(redis.uri());
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    released.close();
    current.close();
    redis.close();
  }

  @ParameterizedTest(name = "release evicts: {0}")
  @ValueSource(booleans = {true, false})
  void evictionByTheOtherVersion_keepsAnEarlierTransactionFromCachingOnlyThatKey(
      boolean releaseEvicts) {
    OutboxOperations evictor = releaseEvicts ? released.operations() : current;
    OutboxOperations reader = releaseEvicts ? current : released.operations();

    // Repeat the round, because every key counts as changed while the change log is new.
    await("a round that caches the untouched key")
        .atMost(TIMEOUT)
        .until(() -> {
          String evicted = UUID.randomUUID().toString();
          String untouched = UUID.randomUUID().toString();
          reader.begin();
          evictor.evictThroughOutbox(evicted);
          reader.get(evicted, "snapshot");
          reader.get(untouched, "snapshot");
          reader.commit();

          assertThat(reader.get(evicted, "later")).isEqualTo("later");
          return reader.get(untouched, "later").equals("snapshot");
        });
  }

  /**
   * The ID identifies one run of a Redis server. If the two versions computed different IDs, each
   * would keep redelivering the rows that the other had delivered.
   */
  @Test
  void deliveredRows_getTheSameGenerationIdFromBothVersions() {
    assertThat(current.evictThroughOutbox("key"))
        .matches("\\[\\d+]")
        .isEqualTo(released.operations().evictThroughOutbox("key"));
  }
}
