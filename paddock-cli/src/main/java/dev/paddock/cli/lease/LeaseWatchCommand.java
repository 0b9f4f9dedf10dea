/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import dev.paddock.PaddockException;
import dev.paddock.cli.common.Durations;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.PollTimer;
import dev.paddock.cli.tool.Terminal;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "watch",
    description = {
      "Polls a lease and prints a line when it is extended or its holder, token, state or"
          + " waiters change. Changes between two polls can be missed.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock lease watch nightly-report --redis redis://localhost:6379",
      "  ./paddock lease watch nightly-report --every 100ms --for 10m --json",
      "",
      "Exit code: 0 when --for elapses, 130 after Ctrl-C, 3 if Redis is unreachable"
          + " at the start,",
      "64 for invalid arguments.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class LeaseWatchCommand implements Callable<Integer> {
  private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(10);
  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneId.systemDefault());

  @Parameters(paramLabel = "NAME", description = "the lease")
  private String name = "";

  @Mixin private LeaseOptionsMixin options = new LeaseOptionsMixin();

  @Option(
      names = "--every",
      paramLabel = "TIME",
      defaultValue = "500ms",
      converter = Durations.class,
      description = "polling interval, at least 10ms (default: ${DEFAULT-VALUE})")
  private Duration pollInterval = Duration.ofMillis(500);

  @Option(
      names = "--for",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "how long to watch (default: until Ctrl-C)")
  private @Nullable Duration duration;

  @Option(names = "--json", description = "print a JSON object on each line")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    String lease = options.validateName(name);
    if (pollInterval.compareTo(MIN_POLL_INTERVAL) < 0) {
      throw options.usageError("--every: must be at least 10ms");
    }
    return options.run((inspector, terminal) -> {
      PollTimer timer = new PollTimer(duration);
      String state = "";
      Duration remaining = Duration.ZERO;
      do {
        try {
          LeaseView view = inspector.inspect(lease);
          boolean changed = !view.fingerprint().equals(state);
          boolean extended = !changed && view.remaining().compareTo(remaining) > 0;
          if (changed || extended) {
            print(terminal, view, extended);
          }
          state = view.fingerprint();
          remaining = view.remaining();
        } catch (PaddockException e) {
          if (!state.equals(e.getMessage())) {
            terminal.printError(TIME_FORMAT.format(Instant.now()) + "  " + e.getMessage());
          }
          state = String.valueOf(e.getMessage());
        }
      } while (timer.pause(pollInterval));
      return ExitCodes.OK;
    });
  }

  private void print(Terminal terminal, LeaseView view, boolean extended) {
    if (json) {
      terminal.println(Json.write(view.report()));
      return;
    }
    StringBuilder tokens = new StringBuilder();
    view.inspection().nodes().stream()
        .filter(node -> node.owner() != null)
        .map(node -> Long.toString(node.token()))
        .distinct()
        .forEach(token -> tokens.append(tokens.isEmpty() ? ", token " : " and ").append(token));
    terminal.println(
        TIME_FORMAT.format(Instant.ofEpochMilli(view.atMillis()))
            + "  "
            + (extended ? "extended: " : "")
            + view.summary()
            + tokens
            + ", "
            + view.waitersAndHolders());
  }
}
