/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Paddock;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("ci")
final class SentinelPasswordIT {
  @ParameterizedTest
  @EnumSource
  void passwordProtectedSentinel_errorExplainsHowToSetTheSentinelPassword(
      Client client, @TempDir Path folder) throws IOException {
    Path config = Files.writeString(folder.resolve("sentinel.conf"), "requirepass s3cret\n");
    List<String> command =
        List.of(RedisServerProcess.installed().toString(), config.toString(), "--sentinel");
    try (RedisServerProcess sentinel = RedisServerProcess.start(command)) {
      String uri = "redis-sentinel://:s3cret@127.0.0.1:" + sentinel.port() + "#main";

      assertThatThrownBy(() -> Paddock.newBuilder().store(client.store(uri)).build())
          .hasMessageContainingAll(
              "authentication with a Sentinel failed",
              "NOAUTH",
              "spring.data.redis.sentinel.password",
              "LettuceRedis.connect(RedisURI)",
              "JedisRedis.connectSentinels")
          .hasMessageNotContainingAny("s3cret", "reachable");
    }
  }
}
