/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerModeTest {
  private static ServerCheck check(String info, String probe) {
    StoreOptions options = new StoreOptions(Duration.ofSeconds(1), Duration.ofSeconds(1));
    return ServerCheck.run(
        words -> List.of((words[0].equals("INFO") ? info : probe).getBytes(UTF_8)),
        new ConnectErrors("Redis", 0, false, Redactor.noOp(), options, error -> false));
  }

  @ParameterizedTest
  @CsvSource({
    "redis_mode:standalone, false",
    "redis_mode:cluster, true",
    "server_mode:standalone, false",
    "server_mode:cluster, true"
  })
  void clusterOrStandaloneMode_isReadFromInfo(String mode, boolean cluster) {
    assertThat(check("redis_version:7.2.4\r\n" + mode, "OK").isCluster()).isEqualTo(cluster);
  }

  @Test
  void serverThatReplicatesScriptsVerbatim_isRejected() {
    assertThatThrownBy(() -> check("redis_version:4.0.14", "VERBATIM"))
        .hasMessageContaining("lua-replicate-commands");
  }
}
