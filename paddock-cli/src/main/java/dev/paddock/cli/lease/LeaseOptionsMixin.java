/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import static java.util.Objects.requireNonNull;

import dev.paddock.PaddockException;
import dev.paddock.cli.tool.Address;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Screen;
import dev.paddock.cli.tool.Spans;
import dev.paddock.redis.lettuce.LettuceRedlock;
import io.lettuce.core.RedisException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options and error handling shared by the lease commands. */
final class LeaseOptionsMixin {
  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec spec;

  @Mixin private AddressOptions where = new AddressOptions();

  @Option(
      names = "--longest-lease",
      paramLabel = "TIME",
      defaultValue = "1m",
      converter = Spans.class,
      description = "must match the Redlock's longestLease (default: ${DEFAULT-VALUE})")
  private Duration longestLease = Duration.ofMinutes(1);

  @FunctionalInterface
  interface Work {
    int with(Leases leases, Screen screen) throws InterruptedException;
  }

  /**
   * Connects, runs the action and returns its exit code. Prints Redis errors instead of throwing.
   */
  int run(Work work) throws InterruptedException {
    return run(where.address(), work);
  }

  /**
   * Like {@link #run(Work)}, but requires a Redlock address and first passes the group to {@code
   * first}.
   */
  int runOnRedlock(Consumer<LettuceRedlock> first, Work work) throws InterruptedException {
    Address group = where.address();
    if (!group.isRedlock()) {
      throw refused("this command needs --redlock with all servers of the group");
    }
    try {
      first.accept(group.group(longestLease));
    } catch (IllegalArgumentException e) {
      throw refused(String.valueOf(e.getMessage()));
    } catch (PaddockException e) {
      Screen.of(requireNonNull(spec).commandLine())
          .complain(AddressOptions.advised(e.getMessage()));
      return ExitCodes.UNREACHABLE;
    }
    return run(group, work);
  }

  private int run(Address address, Work work) throws InterruptedException {
    if (spec == null) {
      throw new IllegalStateException("no command line");
    }
    Screen screen = Screen.of(spec.commandLine());

    try (Leases leases = open(address)) {
      leases.warnOfReplica(screen);
      return work.with(leases, screen);
    } catch (PaddockException e) {
      screen.complain(AddressOptions.advised(e.getMessage()));
      return ExitCodes.UNREACHABLE;
    } catch (RedisException e) {
      screen.complain(address + ": " + e.getMessage());
      return ExitCodes.UNREACHABLE;
    }
  }

  private Leases open(Address address) {
    try {
      return Leases.open(address, where.timeout(), longestLease);
    } catch (IllegalArgumentException e) {
      throw refused(String.valueOf(e.getMessage()));
    }
  }

  /** Connects to the former primary given by {@code --old-primary}. */
  Leases openOld(String uri) {
    Address old = where.other("--old-primary", uri);
    if (old.isRedlock()) {
      throw refused("--old-primary: must be a single server, redis://host:port");
    }
    return open(old);
  }

  String checked(String name) {
    if (name.isEmpty() || name.length() > 200) {
      throw refused("NAME: must have 1 to 200 characters, has " + name.length());
    }
    return name;
  }

  ParameterException refused(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }
}
