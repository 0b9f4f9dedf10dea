/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.cli.PaddockCommand;
import dev.paddock.cli.process.ChildProcesses;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Renders real output of the doctor, lease and cache commands as an HTML terminal, for a
 * screenshot.
 */
final class TerminalScreenshot {
  private static final List<String> COMMANDS =
      List.of(
          "doctor",
          "lease show nightly-report",
          "cache invalidate posts --tag news",
          "cache show posts 42");
  private static final String HTML_HEAD =
      """
      <!doctype html><meta charset="utf-8"><style>
      body { margin: 0; background: #15201f; color: #dde5e3 }
      pre { margin: 0; padding: 20px; font: 14px/1.4 monospace; white-space: pre-wrap }
      .code31 { color: #ff8a70 } .code32 { color: #5fd3a5 } .code33 { color: #f0c050 }
      </style><pre>""";

  private TerminalScreenshot() {}

  /** Runs the commands and returns a data URI of the page with their output. */
  static String page() throws IOException, InterruptedException {
    List<String> runs = new ArrayList<>();
    try (RedisServerProcess server =
            RedisServerProcess.start("--maxmemory", "100mb", "--maxmemory-policy", "volatile-lru");
        Paddock paddock = Paddock.connect(server.uri());
        LeaseLock lock = LeaseLock.connect(server.uri())) {
      Duration life = Duration.ofMinutes(10);
      var unused = lock.tryAcquire("nightly-report", LeaseOptions.defaults().leaseTime(life));
      Cache<String, String> posts =
          paddock.cache("posts", Codecs.string()).timeToLive(life).tagLag(Duration.ZERO).build();
      posts.get(
          "42",
          (key, context) -> {
            context.tags("news");
            return "a post";
          });
      for (String command : COMMANDS) {
        runs.add("<b>$ ./paddock " + command + "</b>\n" + html(run(command, server.uri())));
      }
    }
    return "data:text/html;base64,"
        + Base64.getEncoder().encodeToString((HTML_HEAD + String.join("\n", runs)).getBytes(UTF_8));
  }

  private static String run(String command, String uri) throws IOException, InterruptedException {
    ProcessBuilder builder =
        ChildProcesses.builder(PaddockCommand.class, (command + " --timeout 1m").split(" ", -1));
    builder.environment().keySet().removeAll(List.of("NO_COLOR", "PADDOCK_REDIS_PASSWORD"));
    builder.environment().put("CLICOLOR_FORCE", "1");
    builder.environment().put("PADDOCK_REDIS_URI", uri);
    Process process = builder.redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
    process.waitFor();
    return printed;
  }

  /** Converts ANSI colors to HTML and removes other styles. */
  private static String html(String printed) {
    return printed
        .replace("&", "&amp;")
        .replace("<", "&lt;")
        .replaceAll("\\e\\[(3[0-7])m(.*?)\\e\\[0m", "<span class=code$1>$2</span>")
        .replaceAll("\\e\\[\\d+m", "");
  }
}
