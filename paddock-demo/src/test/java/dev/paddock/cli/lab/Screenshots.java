/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Retakes the manual's screenshots of the lab from a real run. CONTRIBUTING.md has the command,
 * which must run in the root of the checkout.
 */
final class Screenshots {
  private static final Path FOLDER = Path.of("docs", "images");
  private static final String SETTINGS = "a=unprotected&b=paddock-wait&na=5&nb=5";
  private static final int WIDTH = 1280;
  private static final int HEIGHT = 1126;
  private static final Duration RUN_TIMEOUT = Duration.ofMinutes(4);
  private static final String IS_DONE_SCRIPT =
      "document.documentElement.dataset.state === 'done' && !!window.paddockLab";

  private Screenshots() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    Path program = Chromium.find();
    if (program == null) {
      throw new IOException(
          "screenshots need Chromium: install the chromium package, or set "
              + Chromium.PATH_VARIABLE);
    }
    try (LabServer server = new LabServer(0);
        Chromium browser = new Chromium(program)) {
      browser.setViewport(WIDTH, HEIGHT, 1, false);
      browser.open(server.uri() + "#" + SETTINGS + "&run=1");
      browser.awaitTrue(IS_DONE_SCRIPT, RUN_TIMEOUT);
      for (boolean dark : List.of(false, true)) {
        browser.setViewport(WIDTH, HEIGHT, 1, dark);
        browser.evaluate("window.paddockLab.redraw()");
        Path file = FOLDER.resolve(dark ? "lab-dark.png" : "lab-light.png");
        Files.write(file, browser.screenshot(WIDTH, HEIGHT));
        System.out.println("Saved " + file);
      }
    }
  }
}
