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
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = {"Shows which servers of a Redlock group vote. Changes nothing.", ""},
    footer = {
      "",
      "Examples:",
      "  ./paddock lease status --redlock redis://a:6379 redis://b:6379 redis://c:6379",
      "",
      "Exit code: 0 if all vote, 1 if only a majority does, 2 without a majority, 3 if none is",
      "reachable, 64 for an invalid argument.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class RedlockStatusCommand implements Callable<Integer> {
  @Mixin private LeaseOptionsMixin options = new LeaseOptionsMixin();

  @Option(names = "--json", description = "print one JSON object instead of text")
  private boolean json;

  record Server(String node, boolean voting, @Nullable String error) {}

  record Report(int voting, int majority, List<Server> nodes) {}

  @Override
  public Integer call() throws InterruptedException {
    return options.runOnRedlock(
        group -> {}, (inspector, terminal) -> report(inspector, terminal, json));
  }

  static int report(LeaseInspector inspector, Terminal terminal, boolean json) {
    // Inspect an arbitrary lock name, because the result includes the state of every server.
    List<LeaseInspection.Node> nodes = inspector.inspect("status").inspection().nodes();
    List<Server> servers =
        nodes.stream()
            .map(node -> new Server(node.node(), node.error() == null, node.error()))
            .toList();
    int voting = (int) servers.stream().filter(Server::voting).count();
    int majority = servers.size() / 2 + 1;
    if (json) {
      terminal.println(Json.write(new Report(voting, majority, servers)));
    } else {
      terminal.println(voting + " of " + servers.size() + " servers vote; leases need " + majority);
      for (Server server : servers) {
        terminal.println(
            "  " + server.node() + "  " + (server.voting() ? "votes" : server.error()));
      }
      if (voting < majority) {
        terminal.println(
            "If the servers are new or lost their data, see ./paddock lease bootstrap --help.");
      } else if (voting < servers.size()) {
        terminal.println(
            "Do not restart another server yet. Running clients readmit restarted servers.");
      }
    }
    if (nodes.stream().allMatch(node -> node.clockOffset() == null)) {
      return ExitCodes.UNREACHABLE;
    }
    return voting == servers.size()
        ? ExitCodes.OK
        : voting >= majority ? ExitCodes.NEGATIVE_RESULT : ExitCodes.FAULT;
  }
}
