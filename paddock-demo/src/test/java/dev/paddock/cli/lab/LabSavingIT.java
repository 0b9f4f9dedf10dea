/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that a saved run says how it ended, and that a failure to save is reported. */
@Tag("ci")
final class LabSavingIT extends LabInBrowser {

  private static final List<Map<String, ?>> FIRST_EVENTS =
      List.of(MockedLab.BEGUN, MockedLab.mark(0, "Asked", 100), MockedLab.mark(0, "Miss", 150));

  @ParameterizedTest
  @CsvSource({
    "stopped, Stopped.",
    "closed, 'The lab has ended, and this run with it.'",
    "error, Failed: Redis is gone",
    "cut, Done in 50 ms. The event limit was reached; later events are not shown."
  })
  void savedRun_thatIsIncomplete_saysSo(String ending, String status, @TempDir Path folder)
      throws Exception {
    MockedLab lab = startMockedA("a=paddock-wait");
    lab.send(FIRST_EVENTS);

    lab.send(List.of(Map.of("t", ending, "text", "Redis is gone"), MockedLab.END));

    assertBothFilesSay(status, folder);
  }

  @Test
  void savedRun_whoseConnectionWasLost_saysSo(@TempDir Path folder) throws Exception {
    MockedLab lab = startMockedA("a=paddock-wait");
    lab.send(FIRST_EVENTS);

    lab.loseConnection();

    assertBothFilesSay(
        "The connection to the lab is lost. Is ./paddock lab still running?", folder);
  }

  private static void assertBothFilesSay(String status, Path folder) throws Exception {
    awaitState("done");
    browser.awaitTrue("!" + element("#side-a .charts") + ".hidden", LIMIT);
    recordCanvasText();
    browser.evaluate("paddockLab.exportPngData()");
    assertThat((String) browser.evaluate("written.join(' ')")).contains(status);

    String html = (String) browser.evaluate("paddockLab.exportHtml()");
    browser.open(Files.writeString(folder.resolve("run.html"), html).toUri().toString());
    awaitState("done");
    assertThat(text("#side-a .status")).isEqualTo(status);
  }

  @Test
  void saveAsHtml_afterTheLabHasEnded_saysWhyNotAndAPictureStillSaves() throws Exception {
    try (LabServer ending = new LabServer(0)) {
      browser.open(ending.uri() + "#a=paddock-wait");
      awaitState("ready");
      MockedLab lab = new MockedLab(browser);
      click(RUN_A);
      lab.sendRun(MockedLab.row("paddock-wait", 20));
      awaitState("done");
    }
    recordDownloads();

    click("#html");

    browser.awaitTrue(element("#note") + ".textContent !== ''", LIMIT);
    assertThat(text("#note"))
        .isEqualTo(
            "Not saved. An HTML file needs the lab, which does not answer. You can still save as PNG.");
    click("#png");
    browser.awaitTrue("saved.length > 0", LIMIT);
    assertThat(browser.evaluate("saved.map(name => name.split('.').pop())"))
        .isEqualTo(List.of("png"));
    assertThat(text("#note")).isEmpty();
  }
}
