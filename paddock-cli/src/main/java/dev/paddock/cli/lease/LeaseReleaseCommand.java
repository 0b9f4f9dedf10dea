/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import dev.paddock.LeaseInspection;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "release",
    description = {
      "Releases a lease if the given owner still holds it, and notifies waiters. If the holder is"
          + " still running, only the fencing token protects the resource.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock lease release nightly-report --owner 6f1ed002ab5595859014ebf0951522d9",
      "  ./paddock lease release nightly-report --force         # asks, at a terminal",
      "  ./paddock lease release nightly-report --force --yes   # in a script",
      "",
      "Exit code: 0 if released, 1 if not (free, held by another owner, or you declined),",
      "3 if Redis is unreachable or timed out, 64 for invalid arguments.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class LeaseReleaseCommand implements Callable<Integer> {
  private static final Pattern OWNER_PATTERN = Pattern.compile("[0-9a-f]{32}");

  @Parameters(paramLabel = "NAME", description = "the lease")
  private String name = "";

  @Mixin private LeaseOptionsMixin options = new LeaseOptionsMixin();

  @Option(
      names = "--owner",
      paramLabel = "ID",
      description = "release only if this owner, as printed by lease show, holds it")
  private @Nullable String owner;

  @Option(
      names = "--force",
      description =
          "release the current holder's lease, unless it changes hands first; asks for confirmation")
  private boolean force;

  @Option(names = "--yes", description = "skip the confirmation; required without a terminal")
  private boolean assumeYes;

  @Option(names = "--json", description = "print one JSON object instead of text")
  private boolean json;

  /**
   * The JSON output.
   *
   * @param released the owners whose lease was released; empty if there were none
   * @param text the message that is printed without {@code --json}
   */
  record Report(String name, List<String> released, String text) {}

  @Override
  public Integer call() throws InterruptedException {
    String lease = options.validateName(name);
    if ((owner == null) == !force) {
      throw options.usageError(
          "specify either --owner ID, or --force to release it from any owner");
    }
    if (owner != null && !OWNER_PATTERN.matcher(owner).matches()) {
      throw options.usageError(
          "--owner: must be 32 hexadecimal digits, as printed by lease show, is \"" + owner + "\"");
    }
    if (assumeYes && !force) {
      throw options.usageError("--yes applies only to --force: --owner needs no confirmation");
    }
    return options.run((inspector, terminal) -> release(inspector, terminal, lease));
  }

  private int release(LeaseInspector inspector, Terminal terminal, String lease)
      throws InterruptedException {
    if (owner != null) {
      return releaseOwners(inspector, terminal, lease, List.of(owner));
    }
    LeaseView view = inspector.inspect(lease);
    List<String> owners = view.owners();
    if (owners.isEmpty()) {
      report(terminal, lease, List.of(), lease + ": " + view.summary());
      return view.inspection().verdict() == LeaseInspection.Verdict.UNKNOWN
          ? ExitCodes.UNREACHABLE
          : ExitCodes.NEGATIVE_RESULT;
    }
    if (!assumeYes) {
      if (!json) {
        view.print(terminal);
      }
      Boolean answer =
          terminal.confirm("Release it? A running holder will lose its lease but keep running.");
      if (answer == null) {
        throw options.usageError("--force asks before it releases: without a terminal add --yes");
      }
      if (!answer) {
        report(terminal, lease, List.of(), "not released");
        return ExitCodes.NEGATIVE_RESULT;
      }
    }
    return releaseOwners(inspector, terminal, lease, owners);
  }

  private int releaseOwners(
      LeaseInspector inspector, Terminal terminal, String lease, List<String> owners)
      throws InterruptedException {
    List<String> released = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    for (String each : owners) {
      boolean done = inspector.release(lease, each);
      if (done) {
        released.add(each);
      }
      text.append(text.isEmpty() ? "" : System.lineSeparator())
          .append(lease)
          .append(done ? ": released; it was held by " : ": not released, it is not held by ")
          .append(each);
    }
    report(terminal, lease, released, text.toString());
    return released.size() == owners.size() ? ExitCodes.OK : ExitCodes.NEGATIVE_RESULT;
  }

  private void report(Terminal terminal, String lease, List<String> released, String text) {
    if (json) {
      terminal.println(Json.write(new Report(lease, released, text)));
    } else {
      text.lines().forEach(terminal::println);
    }
  }
}
