/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what stays in view when one side is below the other. */
@Tag("ci")
final class LabNarrowWindowIT extends LabInBrowser {

  private static MockedLab openNarrow() throws Exception {
    open("a=unprotected&b=paddock-wait");
    browser.setViewport(360, 640, 1, false);
    return new MockedLab(browser);
  }

  @Test
  void verdictOfA_whileBRunsAndAfterwards_staysInView() throws Exception {
    MockedLab lab = openNarrow();
    Map<String, Object> stampede = MockedLab.row("unprotected", 20);
    stampede.put("loads", 200);
    click("#both");

    lab.sendRun(stampede);
    lab.send(List.of(MockedLab.progress("Warming up the processes.")));

    assertThat(textInView()).contains("200 loads: a stampede", "Warming up the processes.");
    lab.sendRun(MockedLab.row("paddock-wait", 20));
    awaitState("done");
    assertThat(textInView()).contains("200 loads: a stampede", "1 load: no stampede");

    choose("callers", "7");
    browser.awaitTrue("!" + element("#runs") + ".innerText.includes('200 loads')", LIMIT);
  }

  @ParameterizedTest
  @ValueSource(strings = {"#both", RUN_A, "#side-b button.run", "#processes-a"})
  void focus_afterStartingAndAfterStopping_isInView(String control) throws Exception {
    MockedLab lab = openNarrow();

    pressEnterOn(control);
    lab.send(List.of(MockedLab.BEGUN, MockedLab.mark(0, "Asked", 100)));
    assertInView(":focus");

    pressEnterOn("#stop");
    lab.send(List.of(Map.of("t", "stopped"), MockedLab.END));
    awaitState("done");
    assertInView(":focus");
    assertThat(textInView()).contains("Stopped.");
  }

  @Test
  void focus_afterBothRunsHaveEnded_isInView() throws Exception {
    MockedLab lab = openNarrow();

    pressEnterOn("#both");
    lab.sendRun(MockedLab.row("unprotected", 20));
    lab.sendRun(MockedLab.row("paddock-wait", 20));
    awaitState("done");

    assertInView(":focus");
    assertInView("#side-b .verdict");
  }

  private static String textInView() throws Exception {
    return String.valueOf(
        browser.evaluate(
            """
            [...document.querySelectorAll('#runs p')]
              .filter(p => (box => box.height > 0 && box.top >= 0 && box.bottom <= innerHeight)(p.getBoundingClientRect()))
              .map(p => p.textContent)
              .join(' ')
            """));
  }
}
