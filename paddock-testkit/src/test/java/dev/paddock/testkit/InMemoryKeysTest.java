/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class InMemoryKeysTest {
  @Test
  @Timeout(value = 30, threadMode = SEPARATE_THREAD)
  void keysCommand_patternWithManyStars_terminates() {
    RedisConsole redis = new InMemoryRedis(new VirtualEnvironment(1));
    redis.command("SET", "a".repeat(500), "v");
    redis.command("SET", "a".repeat(500) + "b", "v");

    assertThat((List<?>) redis.command("KEYS", "*a".repeat(50) + "*b")).hasSize(1);
  }
}
