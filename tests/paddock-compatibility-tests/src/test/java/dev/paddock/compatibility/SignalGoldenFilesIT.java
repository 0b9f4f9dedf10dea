/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.testkit.RedisServerProcess;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that this version honors the recorded signals, which say that a load has finished. */
final class SignalGoldenFilesIT {
  @ParameterizedTest
  @EnumSource(names = {"CUSTOM_WRITER", "COORDINATED"})
  void loadFinishedByAnOlderRelease_givesWaitersItsValue(Front front) {
    String suffix = "-" + Format.fileName(front) + ".json";
    try (RedisServerProcess redis = RedisServerProcess.start();
        AdoptedApplication application = front.start(redis.uri())) {
      AdoptedKeys keys = new AdoptedKeys(redis.console());
      Format.SIGNALS.snapshot("lease" + suffix).restore(redis.console());
      var call = application.getAsync("blocking", "key", "new");
      await().atMost(TIMEOUT).until(() -> call.isDone() || keys.isAnyAwaited());
      assertThat(call).isNotDone();

      // Leave the lease in place, so that only the signal can end the wait.
      Format.SIGNALS.snapshot("signal" + suffix).restore(redis.console());

      assertThat(call).succeedsWithin(TIMEOUT).isEqualTo("old");
    }
  }
}
