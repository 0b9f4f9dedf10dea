/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import dev.paddock.PaddockException;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "show",
    description = {
      "Shows a lease's holder, token, remaining time, waiters and Redis key, per server on"
          + " Redlock. Changes nothing.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock lease show nightly-report --redis redis://localhost:6379",
      "  ./paddock lease show reindex --redlock redis://a:6379 redis://b:6379 redis://c:6379",
      "  ./paddock lease show flush --redis redis-sentinel://s1:26379/0#mymaster \\",
      "      --old-primary redis://10.0.0.7:6379",
      "",
      "Exit code: 0 if one owner holds it, 1 if it is free, 2 if two owners hold it or parts of it,",
      "3 if Redis or a Redlock's majority is unreachable, 64 for invalid arguments.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class LeaseShowCommand implements Callable<Integer> {
  @Parameters(paramLabel = "NAME", description = "the lease")
  private String name = "";

  @Mixin private LeaseOptionsMixin options = new LeaseOptionsMixin();

  @Option(
      names = "--old-primary",
      paramLabel = "URI",
      description = "also query this former primary, to detect two holders after a failover")
  private @Nullable String oldPrimary;

  @Option(names = "--json", description = "print one JSON object instead of text")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    String lease = options.validateName(name);
    return options.run((inspector, terminal) -> {
      LeaseView view = inspector.inspect(lease);
      boolean whole = true;
      if (oldPrimary != null) {
        try (LeaseInspector old = options.openOldPrimary(oldPrimary)) {
          view = LeaseInspector.merge(view, old.inspect(lease));
        } catch (PaddockException e) {
          whole = false;
          terminal.printError(
              "--old-primary is unreachable, so a second holder is not ruled out: "
                  + e.getMessage());
        }
      }
      if (json) {
        terminal.println(Json.write(view.report()));
      } else {
        view.print(terminal);
      }
      return whole ? view.exitCode() : ExitCodes.UNREACHABLE;
    });
  }
}
