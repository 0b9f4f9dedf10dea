/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** Gives each test class a fresh lab and a real browser, and the steps that operate the page. */
abstract class LabInBrowser {
  static final Duration LIMIT = Duration.ofMinutes(3);
  static final String SMALL = "&pa=2&ca=5&la=300&ea=200";

  static final String RUN_A = "#side-a button.run";

  static LabServer server;
  static Chromium browser;

  @BeforeAll
  static void start() throws Exception {
    Path program = Chromium.find();
    assumeTrue(
        program != null,
        "LEFT OUT: no chromium on the PATH, and PADDOCK_CHROMIUM names none: install chromium");
    server = new LabServer(0);
    browser = new Chromium(program);
  }

  @AfterAll
  static void stop() throws Exception {
    try {
      if (browser != null) {
        browser.close();
      }
    } finally {
      if (server != null) {
        server.close();
      }
    }
  }

  static void open(String settings) throws Exception {
    browser.setViewport(1280, 900, 1, false);
    browser.open(server.uri() + "#" + settings);
    awaitState("ready");
  }

  static void awaitState(String state) throws Exception {
    browser.awaitTrue("document.documentElement?.dataset.state === '" + state + "'", LIMIT);
  }

  static String element(String selector) {
    return "document.querySelector('" + selector + "')";
  }

  static void click(String selector) throws Exception {
    browser.evaluate(element(selector) + ".click()");
  }

  /** Sets a field of side A. */
  static void choose(String field, String value) throws Exception {
    String control = element("#" + field + "-a");
    browser.evaluate(control + ".value = '" + value + "'");
    browser.evaluate(control + ".dispatchEvent(new Event('change'))");
  }

  static void pressEnterOn(String selector) throws Exception {
    browser.evaluate(element(selector) + ".focus()");
    for (String type : List.of("keyDown", "keyUp")) {
      browser.command(
          "Input.dispatchKeyEvent",
          Map.of("type", type, "key", "Enter", "windowsVirtualKeyCode", 13, "text", "\r"));
    }
  }

  static void assertFocusOn(String selector) throws Exception {
    // The browser takes the focus from a disabled control when it next renders the page.
    browser.evaluate("new Promise(r => requestAnimationFrame(() => requestAnimationFrame(r)))");
    assertThat(browser.evaluate("document.activeElement === " + element(selector)))
        .as("the focus is on " + selector)
        .isEqualTo(true);
  }

  static void assertInView(String selector) throws Exception {
    assertThat(
            browser.evaluate(
                "(box => box.top > -1 && box.bottom < innerHeight + 1 && box.right <= innerWidth)("
                    + element(selector)
                    + ".getBoundingClientRect())"))
        .as(selector + " is in view")
        .isEqualTo(true);
  }

  static Run runA(String settings) throws Exception {
    open(settings);
    return runA();
  }

  static Run runA() throws Exception {
    Run run = startA();
    awaitState("done");
    return run;
  }

  /** Presses Run A, and returns the run as soon as the server has accepted it. */
  static Run startA() throws Exception {
    browser.evaluate("paddockLab.sides.a.runId = null");
    click(RUN_A);
    browser.awaitTrue(
        "!!paddockLab.sides.a.runId || document.documentElement.dataset.state !== 'busy'", LIMIT);
    String id = (String) browser.evaluate("paddockLab.sides.a.runId");
    assertThat(id).describedAs(text("#side-a .status")).isNotNull();
    return Objects.requireNonNull(server.findRun(Objects.requireNonNull(id)));
  }

  /** Presses Run A on a page whose runs are mocked. */
  static MockedLab startMockedA(String settings) throws Exception {
    open(settings);
    MockedLab lab = new MockedLab(browser);
    click(RUN_A);
    return lab;
  }

  static String text(String selector) throws IOException, InterruptedException {
    return String.valueOf(
        browser.evaluate("document.querySelector('" + selector + "')?.textContent"));
  }

  /** Collects the text that is drawn from now on in the page's variable {@code written}. */
  static void recordCanvasText() throws IOException, InterruptedException {
    browser.evaluate(
        "window.written = []; const write = CanvasRenderingContext2D.prototype.fillText;"
            + " CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {"
            + " written.push(text); write.call(this, text, x, y); }; 1");
  }

  /** Collects the names of downloads in the page's variable {@code saved}, and saves no file. */
  static void recordDownloads() throws IOException, InterruptedException {
    browser.evaluate(
        "window.saved = []; HTMLAnchorElement.prototype.click = function () {"
            + " saved.push(this.download); }; true");
  }
}
