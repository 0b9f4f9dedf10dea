/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.tool.ExitCodes;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "cache",
    description = {"Inspects, invalidates and watches values in Paddock's own caches.", ""},
    footer = {
      "",
      "Examples:",
      "  ./paddock cache show posts 42 --redis redis://localhost:6379 --prefix shop:",
      "  ./paddock cache invalidate posts 42",
      "  ./paddock cache invalidate posts --tag news",
      "  ./paddock cache watch posts 42 --for 10m",
      "",
      "See ./paddock cache COMMAND --help for options, and docs/reference/cli.md for examples."
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    subcommands = {CacheShowCommand.class, CacheInvalidateCommand.class, CacheWatchCommand.class})
public final class CacheCommand implements Runnable {
  @Spec private @Nullable CommandSpec spec;

  @Override
  public void run() {
    if (spec != null) {
      throw new ParameterException(
          spec.commandLine(), "missing command: show, invalidate or watch");
    }
  }
}
