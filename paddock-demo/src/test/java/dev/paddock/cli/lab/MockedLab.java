/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import dev.paddock.cli.process.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Replaces the server's runs in an open page, so that a test decides which events it gets. */
final class MockedLab {
  static final Map<String, ?> BEGUN = Map.of("t", "begun", "at", 1);
  static final Map<String, ?> END = Map.of("t", "end");

  private final Chromium browser;

  MockedLab(Chromium browser) throws IOException, InterruptedException {
    this.browser = browser;
    browser.evaluate(
        """
        window.mock = { answer: [{ id: 'mock' }], stream: null, fetch };
        window.fetch = async (url, options) =>
          url.startsWith('api/runs') ? Response.json(...mock.answer) : mock.fetch.call(window, url, options);
        window.EventSource = class {
          static OPEN = 1;
          static CLOSED = 2;
          constructor() { mock.stream = this; }
          close() { mock.stream = null; }
        };
        true
        """);
  }

  void refuseRuns(String reason) throws IOException, InterruptedException {
    browser.evaluate(
        "mock.answer = " + Json.write(List.of(Map.of("error", reason), Map.of("status", 429))));
  }

  /** Waits until the page follows a run, and sends it these events. */
  void send(List<Map<String, ?>> events) throws IOException, InterruptedException {
    browser.awaitTrue("!!mock.stream", Duration.ofMinutes(1));
    browser.evaluate("mock.stream.onmessage({data: " + Json.write(Json.write(events)) + "})");
  }

  /** Breaks the stream of the current run for good. */
  void loseConnection() throws IOException, InterruptedException {
    browser.evaluate("mock.stream.readyState = EventSource.CLOSED; mock.stream.onerror()");
  }

  /** Sends a whole run, in which one caller waits for one load. */
  void sendRun(Map<String, ?> row) throws IOException, InterruptedException {
    send(
        List.of(
            BEGUN,
            mark(0, "Asked", 100),
            mark(0, "LoadBegan", 110),
            mark(0, "LoadEnded", 410),
            mark(0, "Answered", 420),
            Map.of("t", "row", "row", row),
            END));
  }

  static Map<String, ?> progress(String text) {
    return Map.of("t", "progress", "text", text);
  }

  static Map<String, ?> mark(int process, String kind, long atMillis) {
    return Map.of(
        "t",
        "mark",
        "p",
        process,
        "c",
        "cache",
        "k",
        kind,
        "at",
        atMillis * 1000,
        "since",
        100_000,
        "v",
        1);
  }

  /** Returns the result of a run with one load, in which every caller waited equally long. */
  static Map<String, Object> row(String experiment, long waitMillis) {
    return new HashMap<>(
        Map.of(
            "name",
            experiment,
            "loads",
            1,
            "mostLoadsAtOnce",
            1,
            "staleAnswers",
            0,
            "waitMillis",
            Map.of("p50", waitMillis, "p99", waitMillis, "max", waitMillis),
            "redisCommands",
            123_456,
            "expected",
            "1 load, although the lease is shorter: it is renewed",
            "observed",
            "1 load, lease renewed 3 times; 200 of 200 callers answered",
            "met",
            true));
  }
}
