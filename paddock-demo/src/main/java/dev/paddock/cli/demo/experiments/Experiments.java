/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.measurement.Statistics;
import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** All experiments, in the order in which they are run. */
public final class Experiments {
  private static final List<Experiment> ALL =
      List.of(
          new StampedeExperiment(
              "unprotected",
              Strategy.UNPROTECTED,
              "cache-aside without protection",
              settings ->
                  "about as many loads as callers: "
                      + Verdicts.minUnprotectedLoads(settings.totalCallers())
                      + " or more",
              (settings, loads, stale, result) ->
                  Verdicts.unprotected(settings.totalCallers(), loads.size())),
          new StampedeExperiment(
              "in-process",
              Strategy.IN_PROCESS,
              "cache-aside with one load at a time in each process",
              settings -> "one load in each process: " + settings.processes(),
              (settings, loads, stale, result) ->
                  Verdicts.inProcess(
                      settings.processes(), loads.size(), Statistics.maxLoadsPerProcess(loads))),
          new StampedeExperiment(
              "check-then-set",
              Strategy.CHECK_THEN_SET,
              "lock by EXISTS, then SET",
              settings -> "more than 1 load",
              (settings, loads, stale, result) -> Verdicts.checkThenSet(loads.size())),
          new KilledBeforeExpire(),
          new StampedeExperiment(
              "recipe",
              Strategy.RECIPE,
              "cache-aside under a "
                  + CacheSpec.LONG_LOCK_MILLIS / 1000
                  + " s SET NX PX lock, with re-check, compare-and-delete and polling",
              settings -> "1 load: the lock outlasts it",
              (settings, loads, stale, result) ->
                  Verdicts.recipe(
                      settings.totalCallers(),
                      loads.size(),
                      Statistics.countWithValue(result.readResults()))),
          new StampedeExperiment(
              "recipe-short-lock",
              Strategy.RECIPE_PLAIN_DEL,
              "the recipe with a lock shorter than the load, released by plain DEL",
              settings -> "more than 1 load: the lock expires during the first",
              (settings, loads, stale, result) ->
                  Verdicts.recipeShortLock(
                      settings.totalCallers(),
                      loads.size(),
                      Statistics.countWithValue(result.readResults()))),
          new LockContention(
              "plain-del",
              Strategy.PLAIN_DEL,
              "lock by SET NX PX, shorter than the load, released by DEL",
              settings -> "more than one load per lease: each late DEL frees another holder's lock",
              Verdicts::plainDel),
          new LockContention(
              "token-release",
              Strategy.TOKEN_RELEASE,
              "lock by SET NX PX, shorter than the load, released by compare-and-delete",
              settings ->
                  "at most one load per lease; concurrency at most the longest load divided by"
                      + " the lease, plus 1",
              Verdicts::tokenRelease),
          new StampedeExperiment(
              "paddock-wait",
              Strategy.PADDOCK_FRESH,
              "a lease that is shorter than the load, and callers that wait",
              settings -> "1 load, although the lease is shorter: it is renewed",
              (settings, loads, stale, result) ->
                  Verdicts.paddockWait(
                      settings.totalCallers(),
                      loads.size(),
                      result.readResults(),
                      result.eventCounts().getOrDefault("LeaseRenewed", 0L))),
          new StampedeExperiment(
              "paddock-stale",
              Strategy.PADDOCK_STALE,
              "a lease that is shorter than the load, and callers that take a stale value",
              settings ->
                  "1 load and no waiting: callers get the stale value immediately, or the refreshed one",
              (settings, loads, stale, result) ->
                  Verdicts.paddockStale(
                      settings.totalCallers(),
                      loads.size(),
                      stale,
                      result.readResults(),
                      result.eventCounts().getOrDefault("WaitEnded", 0L))),
          new KilledHolder(),
          new PausedHolder(),
          new InvalidatedInMidLoad(),
          new RepeatedInvalidation(),
          new FailingSource(),
          new SlotMigration(),
          new KilledMaster(),
          new TwoHolders(),
          new RedlockServerLoss(),
          new EarlyRefresh(true),
          new EarlyRefresh(false),
          new Overload(true),
          new Overload(false),
          new ColdStart(ColdStart.Variant.CONTROL, null),
          new ColdStart(ColdStart.Variant.LIMITED, null),
          new ColdStart(ColdStart.Variant.KILLED, null));

  private Experiments() {}

  public static List<Experiment> all() {
    return ALL;
  }

  /** Returns the experiments that support a topology. Null stands for a user-supplied Redis. */
  public static List<Experiment> supportedOn(@Nullable Topology topology) {
    Set<Topology> needed = topology == null ? EnumSet.allOf(Topology.class) : EnumSet.of(topology);
    return ALL.stream().filter(each -> each.topologies().containsAll(needed)).toList();
  }

  public static List<String> names() {
    return ALL.stream().map(Experiment::name).toList();
  }

  /** Returns the read strategies that the experiments use. */
  public static List<Strategy> strategiesOf(List<Experiment> experiments) {
    return experiments.stream().flatMap(experiment -> experiment.strategies().stream()).toList();
  }
}
