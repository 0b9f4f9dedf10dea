/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.paddock.StoreException;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class AdminCommandsIT {
  @Test
  void command_afterTheConnectionWasKilled_reconnects() {
    try (RedisServerProcess server = RedisServerProcess.start();
        RedisCommands other = server.connect()) {
      assertThat(AdminCommands.commandAsText(server, "PING")).isEqualTo("PONG");
      other.command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
      assertThat(AdminCommands.command(server, "SET", "k", "v")).isEqualTo("OK");
      other.command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
      assertThat(AdminCommands.commandAsText(server, "GET", "k")).isEqualTo("v");
    }
  }

  @Test
  void command_toAServerThatIsGone_fails() {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      server.kill();
      assertThatExceptionOfType(StoreException.class)
          .isThrownBy(() -> AdminCommands.command(server, "PING"));
    }
  }
}
