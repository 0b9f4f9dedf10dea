/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.cli.demo.experiments.CustomExperiment;
import dev.paddock.cli.demo.experiments.Experiment;
import dev.paddock.cli.demo.experiments.Experiments;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a run in the lab. {@link #validate} defines the valid ranges. Strategy,
 * release, waiting and fault apply only to the custom experiment, {@code free}.
 *
 * @param experiment an experiment's name, or {@code free}
 * @param callers the number of callers in each process
 * @param strategy unprotected, in-process, check-then-set, recipe, lock or paddock
 * @param release how a lock is released: del or token
 * @param waiting what Paddock's callers do during a load: wait, stale or give-up
 * @param fault none, kill, pause, invalidate, failover or clock-jump
 * @param sourceConnections the size of each process's connection pool; 0 or null for no limit
 */
public record LivePlan(
    String experiment,
    String topology,
    int processes,
    int callers,
    long loadMillis,
    long leaseMillis,
    @Nullable String strategy,
    @Nullable String release,
    @Nullable String waiting,
    @Nullable String fault,
    @Nullable Integer sourceConnections) {

  /** Throws an {@link IllegalArgumentException} if the plan is invalid. */
  public void validate() {
    checkRange("processes", processes, 2, 8);
    checkRange("callers", callers, 5, 200);
    checkRange("load time in ms", loadMillis, 100, 5000);
    checkRange("source connections", connections(), 0, Settings.SOURCE_CONNECTIONS_MAX);
    if (isCustom()) {
      checkRange("lease in ms", leaseMillis, 50, 10_000);
    } else {
      checkRange("lease in ms", leaseMillis, (loadMillis + 3) / 4, loadMillis * 3 / 4);
    }
    Experiment chosen = toExperiment();
    if (!chosen.topologies().contains(toTopology())) {
      throw new IllegalArgumentException(
          "topology: this needs one of "
              + chosen.topologies().stream().sorted().map(Topology::option).toList()
              + ", is \""
              + topology
              + "\"");
    }
  }

  private static void checkRange(String what, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          what + ": must be from " + min + " to " + max + ", is " + value);
    }
  }

  private int connections() {
    return sourceConnections == null ? 0 : sourceConnections;
  }

  private boolean isCustom() {
    return CustomExperiment.NAME.equals(experiment);
  }

  Experiment toExperiment() {
    if (isCustom()) {
      CustomExperiment run = new CustomExperiment(toStrategy(), toFault());
      if (run.fault() == CustomExperiment.Fault.FAILOVER && !run.strategy().isPaddock()) {
        throw new IllegalArgumentException(
            "fault: failover needs the Paddock strategy, because the recipes' clients"
                + " wait for the dead server; the strategy is \""
                + strategy
                + "\"");
      }
      return run;
    }
    return Experiments.all().stream()
        .filter(each -> each.name().equals(experiment))
        .findFirst()
        .orElseThrow(() ->
            unknownValue(
                "experiment", experiment, String.join(", ", Experiments.names()) + ", free"));
  }

  private Strategy toStrategy() {
    return switch (String.valueOf(strategy)) {
      case "unprotected" -> Strategy.UNPROTECTED;
      case "in-process" -> Strategy.IN_PROCESS;
      case "check-then-set" -> Strategy.CHECK_THEN_SET;
      case "recipe" -> comparesToken() ? Strategy.RECIPE : Strategy.RECIPE_PLAIN_DEL;
      case "lock" -> comparesToken() ? Strategy.TOKEN_RELEASE : Strategy.PLAIN_DEL;
      case "paddock" ->
          switch (String.valueOf(waiting)) {
            case "wait" -> Strategy.PADDOCK_FRESH;
            case "stale" -> Strategy.PADDOCK_STALE;
            case "give-up" -> Strategy.PADDOCK_SHORT_WAIT;
            default -> throw unknownValue("waiting", waiting, "wait, stale, give-up");
          };
      default ->
          throw unknownValue(
              "strategy",
              strategy,
              "unprotected, in-process, check-then-set, recipe, lock, paddock");
    };
  }

  private boolean comparesToken() {
    return switch (String.valueOf(release)) {
      case "del" -> false;
      case "token" -> true;
      default -> throw unknownValue("release", release, "del, token");
    };
  }

  private CustomExperiment.Fault toFault() {
    return Arrays.stream(CustomExperiment.Fault.values())
        .filter(each -> each.option().equals(fault))
        .findFirst()
        .orElseThrow(() ->
            unknownValue(
                "fault",
                fault,
                String.join(
                    ", ",
                    Arrays.stream(CustomExperiment.Fault.values())
                        .map(CustomExperiment.Fault::option)
                        .toList())));
  }

  Topology toTopology() {
    Topology found = Topology.of(String.valueOf(topology).toLowerCase(Locale.ROOT));
    if (found == null) {
      throw unknownValue("topology", topology, String.join(", ", Topology.options()));
    }
    return found;
  }

  boolean movesClock() {
    return isCustom() && toFault() == CustomExperiment.Fault.CLOCK_JUMP;
  }

  Settings toSettings() {
    return new Settings(
        processes, callers, loadMillis, leaseMillis, 1, null, toTopology(), connections());
  }

  private static IllegalArgumentException unknownValue(
      String what, @Nullable String value, String possible) {
    return new IllegalArgumentException(
        what + ": must be one of " + possible + ", is \"" + value + "\"");
  }
}
