/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import static java.util.Objects.requireNonNull;

import dev.paddock.PaddockException;
import dev.paddock.cli.common.Durations;
import dev.paddock.cli.tool.Address;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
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

final class LeaseOptionsMixin {
  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec spec;

  @Mixin private AddressOptions addressOptions = new AddressOptions();

  @Option(
      names = "--longest-lease",
      paramLabel = "TIME",
      defaultValue = "1m",
      converter = Durations.class,
      description = "must match the Redlock's longestLease (default: ${DEFAULT-VALUE})")
  private Duration longestLease = Duration.ofMinutes(1);

  @FunctionalInterface
  interface Action {
    int run(LeaseInspector inspector, Terminal terminal) throws InterruptedException;
  }

  /**
   * Connects, runs the action and returns its exit code. Prints Redis errors instead of throwing.
   */
  int run(Action work) throws InterruptedException {
    return run(addressOptions.address(), work);
  }

  /**
   * Like {@link #run(Action)}, but requires a Redlock address. Calls {@code first} with the Redlock
   * group before it runs the action.
   */
  int runOnRedlock(Consumer<LettuceRedlock> first, Action work) throws InterruptedException {
    Address group = addressOptions.address();
    if (!group.isRedlock()) {
      throw usageError("this command needs --redlock with all servers of the group");
    }
    try {
      first.accept(group.redlockGroup(longestLease));
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    } catch (PaddockException e) {
      Terminal.of(requireNonNull(spec).commandLine())
          .printError(AddressOptions.withLoginAdvice(e.getMessage()));
      return ExitCodes.UNREACHABLE;
    }
    return run(group, work);
  }

  private int run(Address address, Action work) throws InterruptedException {
    if (spec == null) {
      throw new IllegalStateException("no command line");
    }
    Terminal terminal = Terminal.of(spec.commandLine());

    try (LeaseInspector inspector = open(address)) {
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

  private LeaseInspector open(Address address) {
    try {
      return LeaseInspector.open(address, addressOptions.timeout(), longestLease);
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    }
  }

  LeaseInspector openOldPrimary(String uri) {
    Address old = addressOptions.parseAddress("--old-primary", uri);
    if (old.isRedlock()) {
      throw usageError("--old-primary: must be a single server, redis://host:port");
    }
    return open(old);
  }

  /** Refuses the address of any other lock store, before the command connects. */
  void requireRedis(String reason) {
    if (addressOptions.namesOtherLockStore()) {
      throw usageError("this command needs a Redis server, Sentinels or a Cluster: " + reason);
    }
  }

  String validateName(String name) {
    String problem = LeaseInspector.problemWithName(name);
    if (problem != null) {
      throw usageError("NAME: " + problem);
    }
    return name;
  }

  ParameterException usageError(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }
}
