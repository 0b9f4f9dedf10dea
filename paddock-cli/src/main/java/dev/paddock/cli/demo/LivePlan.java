/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What a watched run is to be.
 *
 * @param experiment name of an experiment of the catalogue, or {@code free}
 * @param topology how the servers are arranged: standalone, replicas, sentinel or cluster
 * @param processes worker processes, 2 to 8
 * @param callers callers in each, 5 to 200
 * @param loadMillis how long a load takes, 100 to 5000
 * @param leaseMillis length of leases and locks: a quarter to three quarters of the load time, or
 *     in a free run 50 to 10000
 * @param strategy of a free run: unprotected, in-process, check-then-set, recipe, lock or paddock;
 *     null elsewhere, as are those that follow
 * @param release how a lock of a free run is released: del or token
 * @param waiting what callers of Paddock do in a free run: wait, stale or give-up
 * @param fault of a free run: none, kill, pause, invalidate, failover or clock-jump
 * @param sourceConnections size of each process's connection pool to the source, up to 200; 0 or
 *     null for no limit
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

  /**
   * Checks the plan.
   *
   * @throws IllegalArgumentException if something in it can't be, and what can
   */
  public void check() {
    between("processes", processes, 2, 8);
    between("callers", callers, 5, 200);
    between("load time in ms", loadMillis, 100, 5000);
    between("source connections", connections(), 0, Settings.SOURCE_CONNECTIONS_MAX);
    if (isFree()) {
      between("lease in ms", leaseMillis, 50, 10_000);
    } else {
      between("lease in ms", leaseMillis, (loadMillis + 3) / 4, loadMillis * 3 / 4);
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

  private static void between(String what, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          what + ": must be from " + min + " to " + max + ", is " + value);
    }
  }

  private int connections() {
    return sourceConnections == null ? 0 : sourceConnections;
  }

  private boolean isFree() {
    return FreeRun.NAME.equals(experiment);
  }

  Experiment toExperiment() {
    if (isFree()) {
      FreeRun run = new FreeRun(toStrategy(), toFault());
      if (run.fault() == FreeRun.Fault.FAILOVER && !run.strategy().isPaddock()) {
        throw new IllegalArgumentException(
            "fault: failover needs the Paddock strategy, because the recipes' clients"
                + " wait for the dead server; the strategy is \""
                + strategy
                + "\"");
      }
      return run;
    }
    return Catalogue.all().stream()
        .filter(each -> each.name().equals(experiment))
        .findFirst()
        .orElseThrow(
            () ->
                unknown("experiment", experiment, String.join(", ", Catalogue.names()) + ", free"));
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
            case "give-up" -> Strategy.PADDOCK_IMPATIENT;
            default -> throw unknown("waiting", waiting, "wait, stale, give-up");
          };
      default ->
          throw unknown(
              "strategy",
              strategy,
              "unprotected, in-process, check-then-set, recipe, lock, paddock");
    };
  }

  private boolean comparesToken() {
    return switch (String.valueOf(release)) {
      case "del" -> false;
      case "token" -> true;
      default -> throw unknown("release", release, "del, token");
    };
  }

  private FreeRun.Fault toFault() {
    return Arrays.stream(FreeRun.Fault.values())
        .filter(each -> each.option().equals(fault))
        .findFirst()
        .orElseThrow(
            () ->
                unknown(
                    "fault",
                    fault,
                    String.join(
                        ", ",
                        Arrays.stream(FreeRun.Fault.values())
                            .map(FreeRun.Fault::option)
                            .toList())));
  }

  Topology toTopology() {
    Topology found = Topology.of(String.valueOf(topology).toLowerCase(Locale.ROOT));
    if (found == null) {
      throw unknown("topology", topology, String.join(", ", Topology.options()));
    }
    return found;
  }

  boolean movesClock() {
    return isFree() && toFault() == FreeRun.Fault.CLOCK_JUMP;
  }

  Settings toSettings() {
    return new Settings(
        processes, callers, loadMillis, leaseMillis, 1, null, toTopology(), connections());
  }

  private static IllegalArgumentException unknown(
      String what, @Nullable String value, String possible) {
    return new IllegalArgumentException(
        what + ": must be one of " + possible + ", is \"" + value + "\"");
  }
}
