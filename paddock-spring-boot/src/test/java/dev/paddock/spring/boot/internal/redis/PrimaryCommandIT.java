/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.protocol.CommandType;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

@Tag("ci")
final class PrimaryCommandIT {
  @Test
  void clientThatCountsEvalAsARead_stillWritesOnThePrimary() {
    byte[] script = "return redis.call('SET', KEYS[1], ARGV[1]).ok".getBytes(UTF_8);
    byte[][] keys = {{'k'}};
    byte[][] args = {{'v'}};
    try (RedisServerProcess primary = RedisServerProcess.start();
        RedisServerProcess replica = RedisServerProcess.start()) {
      primary.console().command("CONFIG", "SET", "repl-diskless-sync-delay", "0");
      replica.console().command("REPLICAOF", "127.0.0.1", primary.port());
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> replica.console().text("INFO").contains("master_link_status:up"));
      var servers = new RedisStaticMasterReplicaConfiguration("127.0.0.1", primary.port());
      servers.addNode("127.0.0.1", replica.port());
      ClientOptions old =
          ClientOptions.builder().readOnlyCommands(it -> it.getType() == CommandType.EVAL).build();
      var factory =
          new LettuceConnectionFactory(
              servers,
              LettuceClientConfiguration.builder()
                  .readFrom(ReadFrom.REPLICA)
                  .clientOptions(old)
                  .build());
      factory.afterPropertiesSet();
      try (RedisConnection redis = factory.getConnection()) {
        assertThatThrownBy(
                () -> redis.scriptingCommands().eval(script, ReturnType.VALUE, 1, keys[0], args[0]))
            .hasStackTraceContaining("READONLY");

        PrimaryCommand.EVAL.runScript(factory, redis, null, script, keys, args);

        assertThat(primary.console().text("GET", "k")).isEqualTo("v");
      } finally {
        factory.destroy();
      }
    }
  }
}
