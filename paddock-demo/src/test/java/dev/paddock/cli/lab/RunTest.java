/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.LiveEvent;
import dev.paddock.cli.demo.LivePlan;
import org.junit.jupiter.api.Test;

final class RunTest {
  private final Run run =
      new Run(
          "1",
          new LivePlan("paddock-wait", "standalone", 2, 5, 200, 150, null, null, null, null, null));

  private record Result(int row, String t) implements LiveEvent {}

  @Test
  void cancelledRun_endsImmediatelyAndIgnoresLaterResults() {
    run.cancel();
    run.publish(new Result(7, "row"));
    assertThat(run.lines()).containsExactly("{\"t\":\"stopped\"}", "{\"t\":\"end\"}");
  }

  @Test
  void cancel_afterAResultWhoseTypeComesLast_doesNotReportAStop() {
    run.publish(new Result(7, "row"));
    run.cancel();
    assertThat(run.lines()).containsExactly("{\"row\":7,\"t\":\"row\"}", "{\"t\":\"end\"}");
  }
}
