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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "list",
    description = {"Lists leases and their holders, using SCAN. Changes nothing.", ""},
    footer = {
      "",
      "Examples:",
      "  ./paddock lease list --redis redis://localhost:6379",
      "  ./paddock lease list --redis redis://node1:6379,node2:6379 --json",
      "",
      "Exit code: 0 if there are leases, 1 if there are none, 3 if Redis is unreachable,",
      "64 for invalid arguments.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class LeaseListCommand implements Callable<Integer> {
  @Mixin private LeaseOptionsMixin options = new LeaseOptionsMixin();

  @Mixin private ScanLimitMixin scanLimit = new ScanLimitMixin();

  @Option(names = "--json", description = "print one JSON array instead of text")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    long scanKeys = scanLimit.validate(options);
    return options.run((inspector, terminal) -> {
      LeaseInspector.ScanResult<String> found = inspector.scanNames(scanKeys, terminal);
      List<LeaseView.Report> reports = new ArrayList<>();
      for (String name : found.items()) {
        LeaseView view = inspector.inspect(name);
        // The key of a free lock remains for as long as Redis remembers its last holder.
        if (!view.redlock() && view.inspection().verdict() == LeaseInspection.Verdict.FREE) {
          continue;
        }
        reports.add(view.report());
        if (!json) {
          terminal.println(name + ": " + view.summary() + ", " + view.waitersAndHolders());
        }
      }
      if (json) {
        terminal.println(Json.write(reports));
      } else if (reports.isEmpty()) {
        terminal.println("no leases");
      }
      scanLimit.warnIfReached(found, terminal);
      return reports.isEmpty() ? ExitCodes.NEGATIVE_RESULT : ExitCodes.OK;
    });
  }
}
