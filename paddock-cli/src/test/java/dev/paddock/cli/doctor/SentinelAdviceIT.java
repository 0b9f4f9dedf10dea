/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.lease.LeaseCommand;
import dev.paddock.cli.tool.Ran;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class SentinelAdviceIT {
  @Test
  void sentinelRequiringAPassword_advisesUsingThePrimarysAddress() {
    // The handshake already fails, so a plain server can stand in for the Sentinel.
    try (RedisServerProcess sentinel = RedisServerProcess.start("--requirepass", "s3cret")) {
      String uri = "redis-sentinel://:s3cret@127.0.0.1:" + sentinel.port() + "#main";

      for (Ran ran :
          List.of(
              Ran.run(new DoctorCommand(), "--redis", uri),
              Ran.run(new LeaseCommand(), "show", "x", "--redis", uri))) {
        assertThat(ran.all().replaceAll("\\s+", " "))
            .contains(
                "authentication with a Sentinel failed", "pass the primary's address to --redis")
            .doesNotContain("s3cret", "set PADDOCK_REDIS_PASSWORD", "start it");
      }
    }
  }
}
