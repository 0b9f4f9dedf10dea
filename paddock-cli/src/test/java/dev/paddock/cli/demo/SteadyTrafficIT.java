/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.RedisServerProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the demo's steady-traffic experiments, each of which takes 11 seconds of real time. */
@Tag("full")
final class SteadyTrafficIT {
  @TempDir private Path folder;

  @Test
  void demo_earlyRefreshLeavesNoReadWaiting_andTheOverloadedDatabaseRecoversUnlikeTheControl()
      throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      DemoJar.Run run =
          new DemoJar(folder, List.of())
              .run("--only=early-refresh,overload", "--redis=" + server.uri(), "--json");

      assertThat(run.exitCode()).describedAs(run.err() + run.out()).isZero();
      List<Row> rows = run.json().experiments();
      assertThat(rows)
          .extracting(Row::name)
          .containsExactly(
              "early-refresh-control", "early-refresh", "overload-control", "overload");
      assertThat(rows.get(1).observed()).contains("550 reads, and none had to wait");
      assertThat(rows.get(2).observed()).startsWith("still down");
      assertThat(rows.get(3).observed()).startsWith("recovered");
      assertThat(rows.get(3).loads()).isLessThan(rows.get(2).loads());
      assertThat(server.console().snapshot()).isEmpty();
    }
  }
}
