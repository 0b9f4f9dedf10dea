/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.redis.RedlockBootstrap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "bootstrap",
    description = {
      "Prepares a Redlock group to grant leases. Does nothing if a majority already votes.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock lease bootstrap --redlock redis://a:6379 redis://b:6379 redis://c:6379",
      "",
      "Exit code: 0 if all servers vote, 1 if only a majority does, 3 if it failed, 64 for an",
      "invalid argument.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class RedlockBootstrapCommand implements Callable<Integer> {
  @Mixin private LeaseOptionsMixin options = new LeaseOptionsMixin();

  @Option(
      names = "--new-servers",
      description =
          "the servers never granted a lease, so do not wait out the longest lease. Without this,"
              + " the command recovers from data loss or a changed server list: stop clients that"
              + " use an old list first")
  private boolean newServers;

  @Option(names = "--json", description = "print one JSON object instead of text")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    RedlockBootstrap occasion =
        newServers ? RedlockBootstrap.NEW_SERVERS : RedlockBootstrap.MEMORY_LOST;
    return options.runOnRedlock(
        group -> group.bootstrap(occasion),
        (inspector, terminal) -> RedlockStatusCommand.report(inspector, terminal, json));
  }
}
