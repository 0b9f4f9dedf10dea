/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the two runs that the page compares start on equal terms. */
@Tag("ci")
final class LabWarmUpIT extends LabInBrowser {

  @Test
  void runAThenB_onAFreshLab_warmsUpBeforeEachRun() throws Exception {
    open("a=unprotected&b=paddock-wait&pb=2&cb=5" + SMALL);

    click("#both");
    awaitState("done");

    for (String side : List.of("a", "b")) {
      Object id = browser.evaluate("paddockLab.sides." + side + ".runId");
      Run run = Objects.requireNonNull(server.findRun(String.valueOf(id)));
      assertThat(run.lines().stream().takeWhile(line -> !line.contains("\"begun\"")))
          .as("the steps before run " + side)
          .anyMatch(line -> line.contains("Warming up the processes."));
      assertThat(text("#side-" + side + " .status")).startsWith("Done in");
    }
  }
}
