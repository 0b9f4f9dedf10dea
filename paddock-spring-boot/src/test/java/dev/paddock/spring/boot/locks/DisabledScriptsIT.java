/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.StoreException;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A Redis that runs no scripts for Paddock. No retry can change its answer. */
@Tag("ci")
@Timeout(20)
final class DisabledScriptsIT {
  static class Orders {
    @Leased(value = "order", waitTime = "1h")
    public void confirm() {}
  }

  @ParameterizedTest
  @CsvSource({
    "lettuce, EVAL, does not support EVAL",
    "lettuce, EVALSHA, unknown command .EVALSHA",
    "jedis, EVAL, unknown command .EVAL",
    "jedis, EVALSHA, unknown command .EVALSHA"
  })
  void disabledCommand_failsTheCallAndIsNamed(String client, String command, String cause) {
    try (RedisServerProcess server = RedisServerProcess.start("--rename-command", command, "")) {
      assertFails(server, client, cause);
    }
  }

  @ParameterizedTest
  @CsvSource({"lettuce", "jedis"})
  void aclWithoutScripts_failsTheCallAndIsNamed(String client) {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      server.console().command("ACL", "SETUSER", "default", "-@scripting");
      assertFails(server, client, "NOPERM .* 'eval");
    }
  }

  private static void assertFails(RedisServerProcess server, String client, String cause) {
    Contexts.runner(server.port())
        .withPropertyValues(
            "spring.data.redis.client-type=" + client, "paddock.command-timeout=10s")
        .withBean(Orders.class)
        .run(context ->
            assertThatThrownBy(context.getBean(Orders.class)::confirm)
                .isInstanceOf(StoreException.class)
                .hasMessageFindingMatch("(?i)" + cause));
  }
}
