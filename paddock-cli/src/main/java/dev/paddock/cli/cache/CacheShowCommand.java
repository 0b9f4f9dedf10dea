/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "show",
    description = {
      "Shows a key's freshness, load time, tag invalidations and current fill lease."
          + " For a key that Spring has cached, shows its size, TTL and running load."
          + " Read-only; the value itself is not printed.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock cache show posts 42 --redis redis://localhost:6379",
      "  ./paddock cache show posts 42 --prefix shop: --json",
      "",
      "Exit code: 0 if a fresh or stale value is stored, 1 if none is, 2 if it is"
          + " not a Paddock value,",
      "3 if Redis is unreachable, 64 for invalid arguments.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class CacheShowCommand implements Callable<Integer> {

  @Parameters(index = "0", paramLabel = "CACHE", description = "the name of the cache")
  private String cache = "";

  @Parameters(index = "1", paramLabel = "KEY", description = "the key, as its KeyFormat writes it")
  private String key = "";

  @Mixin private CacheOptionsMixin options = new CacheOptionsMixin();

  @Option(
      names = "--json",
      description =
          "print JSON; outdatedBy lists invalidated tags, and cleared reports a cleared cache")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    return options.run((inspector, terminal) -> {
      byte[] namespace = CacheInspector.namespace(options.prefix(), cache);
      ValueView view = inspector.inspect(namespace, CacheInspector.key(namespace, key));
      ValueView adopted = view.isUnknown() ? inspector.inspectAdopted(namespace, key) : view;
      String hint = null;
      if (adopted.isUnknown()) {
        CacheScanner.Sample sample =
            inspector
                .scanner(options.prefix(), cache)
                .sample(null, CacheScanner.QUICK_SCAN_KEYS, terminal);
        if (sample.hasOnlySpringValues()) {
          view = adopted;
        } else if (!sample.hasValues() && sample.complete()) {
          hint = sample.notFoundHint(cache);
        }
      } else if (adopted.entry() == null) {
        view = adopted;
      }
      if (json) {
        terminal.println(Json.write(view.report()));
      } else {
        view.print(terminal);
        if (hint != null) {
          terminal.println("  " + hint);
        }
      }
      return view.exitCode();
    });
  }
}
