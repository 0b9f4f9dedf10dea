/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.LivePlan;
import org.junit.jupiter.api.Test;

final class RunTest {
  @Test
  void cancelledRun_endsImmediatelyAndIgnoresLaterResults() {
    Run run =
        new Run(
            "1",
            new LivePlan(
                "paddock-wait", "standalone", 2, 5, 200, 150, null, null, null, null, null));
    run.cancel();
    run.publish("{\"t\":\"row\"}");
    assertThat(run.lines()).containsExactly("{\"t\":\"stopped\"}", "{\"t\":\"end\"}");
  }
}
