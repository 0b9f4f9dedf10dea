/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.testkit.fillstore.FillStoreHarness;
import dev.paddock.testkit.fillstore.RedisServerHarness;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

final class AdoptedFormIT extends AdoptedFormContract {
  private static RedisServerProcess redis;

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    redis.close();
  }

  @Override
  FillStoreHarness newHarness() {
    return new RedisServerHarness(
        redis,
        environment ->
            RedisFillStore.open(new SocketRedisTransport(redis.port()), environment, OPTIONS));
  }

  /**
   * The check must not use STRLEN or GETRANGE, because an adopted cache's Redis user may lack
   * permission for them.
   */
  @Test
  void earlyRefresh_notDueOrAlreadyRunning_readsOnlyTheTtlAndTheLease() {
    RedisConsole console = redis.console();
    console.command("SET", NAME, "old", "PX", HOUR);
    earlyRefresh(HOUR);
    console.command("CONFIG", "RESETSTAT");

    assertThat(earlyRefresh(1).reply().status()).isEqualTo(Status.HIT);
    assertThat(earlyRefresh(HOUR).reply().status()).isEqualTo(Status.FRESH);

    assertThat(console.text("INFO", "commandstats"))
        .contains("cmdstat_pttl:calls=2,", "cmdstat_get:calls=2,")
        .doesNotContain("strlen", "getrange");
  }
}
