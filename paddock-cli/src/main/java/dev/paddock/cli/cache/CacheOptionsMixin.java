/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.PaddockException;
import dev.paddock.cli.tool.Address;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Screen;
import io.lettuce.core.RedisException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options and error handling shared by the cache commands. */
final class CacheOptionsMixin {
  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec spec;

  @Mixin private AddressOptions where = new AddressOptions();

  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "keyPrefix of the cache (default: none)")
  private String prefix = "";

  @FunctionalInterface
  interface Work {
    int with(Values values, Screen screen) throws InterruptedException;
  }

  /**
   * Connects, runs the action and returns its exit code. Prints Redis errors instead of throwing.
   */
  int run(Work work) throws InterruptedException {
    if (spec == null) {
      throw new IllegalStateException("no command line");
    }
    Screen screen = Screen.of(spec.commandLine());
    Address address = where.address();
    try (Values values = open(address)) {
      values.warnOfReplica(screen);
      return work.with(values, screen);
    } catch (PaddockException e) {
      screen.complain(AddressOptions.advised(e.getMessage()));
      return ExitCodes.UNREACHABLE;
    } catch (RedisException e) {
      screen.complain(address + ": " + e.getMessage());
      return ExitCodes.UNREACHABLE;
    }
  }

  private Values open(Address address) {
    try {
      return Values.open(address, where.timeout());
    } catch (IllegalArgumentException e) {
      throw refused(String.valueOf(e.getMessage()));
    }
  }

  String prefix() {
    return prefix;
  }

  ParameterException refused(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }
}
