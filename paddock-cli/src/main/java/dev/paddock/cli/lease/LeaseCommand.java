/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.tool.ExitCodes;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "lease",
    description = {
      "Inspects and releases distributed locks, shows cron jobs, and manages Redlock groups.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock lease list --redis redis://localhost:6379",
      "  ./paddock lease show nightly-report --redis redis://localhost:6379",
      "  ./paddock lease jobs --redis redis://localhost:6379",
      "  ./paddock lease watch nightly-report --for 10m",
      "  ./paddock lease release nightly-report --owner 6f1ed002ab5595859014ebf0951522d9",
      "",
      "See ./paddock lease COMMAND --help for options, and docs/reference/cli.md" + " for examples."
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    subcommands = {
      LeaseShowCommand.class,
      LeaseWatchCommand.class,
      LeaseListCommand.class,
      LeaseReleaseCommand.class,
      LeaseJobsCommand.class,
      RedlockStatusCommand.class,
      RedlockBootstrapCommand.class
    })
public final class LeaseCommand implements Runnable {
  @Spec private @Nullable CommandSpec spec;

  @Override
  public void run() {
    if (spec != null) {
      throw new ParameterException(
          spec.commandLine(),
          "missing command: show, watch, list, release, jobs, status or bootstrap");
    }
  }
}
