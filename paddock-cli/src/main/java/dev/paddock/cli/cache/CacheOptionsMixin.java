/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.PaddockException;
import dev.paddock.cli.tool.Address;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
import io.lettuce.core.RedisException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

final class CacheOptionsMixin {
  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec spec;

  @Mixin private AddressOptions addressOptions = new AddressOptions();

  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "keyPrefix of the cache (default: none)")
  private String prefix = "";

  @FunctionalInterface
  interface Action {
    int run(CacheInspector inspector, Terminal terminal) throws InterruptedException;
  }

  /** Connects, runs the action and returns its exit code. Catches and prints Redis errors. */
  int run(Action work) throws InterruptedException {
    if (spec == null) {
      throw new IllegalStateException("no command line");
    }
    Terminal terminal = Terminal.of(spec.commandLine());
    Address address = addressOptions.address();
    try (CacheInspector inspector = open(address)) {
      inspector.warnOfReplica(terminal);
      return work.run(inspector, terminal);
    } catch (PaddockException e) {
      terminal.printError(AddressOptions.withLoginAdvice(e.getMessage()));
      return ExitCodes.UNREACHABLE;
    } catch (RedisException e) {
      terminal.printError(address + ": " + e.getMessage());
      return ExitCodes.UNREACHABLE;
    }
  }

  private CacheInspector open(Address address) {
    try {
      return CacheInspector.open(address, addressOptions.timeout());
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    }
  }

  String prefix() {
    return prefix;
  }

  ParameterException usageError(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }
}
