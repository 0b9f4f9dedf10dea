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
@Tag("ci")
final class SteadyTrafficIT {
  @TempDir private Path folder;

  /** Returns the rows of an experiment's control and of the experiment itself. */
  private List<Row> run(String experiment) throws Exception {
    try (RedisServerProcess server = RedisServerProcess.start()) {
      DemoJar.Run run =
          new DemoJar(folder, List.of())
              .run("--only=" + experiment, "--redis=" + server.uri(), "--json");

      assertThat(run.exitCode()).describedAs(run.err() + run.out()).isZero();
      List<Row> rows = run.json().experiments();
      assertThat(rows).extracting(Row::name).containsExactly(experiment + "-control", experiment);
      assertThat(server.console().snapshot()).isEmpty();
      return rows;
    }
  }

  @Test
  @Tag("full")
  void earlyRefresh_leavesNoReadWaiting() throws Exception {
    assertThat(run("early-refresh").getLast().observed())
        .contains("550 reads, and none had to wait");
  }

  @Test
  void overloadedDatabase_recoversUnlikeTheControl() throws Exception {
    List<Row> rows = run("overload");

    assertThat(rows.getFirst().observed()).startsWith("still down");
    assertThat(rows.getLast().observed()).startsWith("recovered");
    assertThat(rows.getLast().loads()).isLessThan(rows.getFirst().loads());
  }
}
