/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Takes the documentation's screenshots from real runs. */
final class Screenshots {
  private static final Duration RUN_TIMEOUT = Duration.ofMinutes(4);
  private static final int TERMINAL_WIDTH = 960;
  private static final String IS_DONE_SCRIPT =
      "document.documentElement.dataset.state === 'done' && !!window.paddockLab";

  /**
   * A screenshot's file name, the URL fragment that configures its runs, and its size in pixels.
   */
  private record Shot(String name, String settings, int width, int height) {}

  private static final List<Shot> SHOTS =
      List.of(new Shot("lab", "a=unprotected&b=paddock-wait&na=5&nb=5", 1280, 1110));

  private Screenshots() {}

  static void take(String uri, Path folder, PrintStream out)
      throws IOException, InterruptedException {
    Path program = Chromium.find();
    if (program == null) {
      throw new IOException(
          "screenshots need Chromium: install the chromium package, or set "
              + Chromium.PATH_VARIABLE);
    }
    Files.createDirectories(folder);
    try (Chromium browser = new Chromium(program)) {
      for (Shot shot : SHOTS) {
        browser.setViewport(shot.width(), shot.height(), 1, false);
        browser.open(uri + "#" + shot.settings() + "&run=1");
        browser.awaitTrue(IS_DONE_SCRIPT, RUN_TIMEOUT);
        for (boolean dark : List.of(false, true)) {
          browser.setViewport(shot.width(), shot.height(), 1, dark);
          browser.evaluate("window.paddockLab.redraw()");
          Path file = folder.resolve(shot.name() + (dark ? "-dark.png" : "-light.png"));
          Files.write(file, browser.screenshot(shot.width(), shot.height()));
          out.println("Saved " + file);
        }
      }
      browser.setViewport(TERMINAL_WIDTH, 1200, 1, true);
      browser.open(TerminalScreenshot.page());
      Number height = (Number) requireNonNull(browser.evaluate("document.body.offsetHeight"));
      Path file = folder.resolve("tools.png");
      Files.write(file, browser.screenshot(TERMINAL_WIDTH, height.intValue()));
      out.println("Saved " + file);
    }
  }
}
