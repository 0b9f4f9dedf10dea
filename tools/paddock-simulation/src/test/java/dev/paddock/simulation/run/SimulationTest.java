/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.RandomChoices;
import dev.paddock.simulation.plan.WorldType;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs fixed seeds of every world. A failure names the command that replays it. */
final class SimulationTest {
  private static final int QUICK = 30;
  private static final int FIXED = 400;
  private static final int LONG_RUN = 6_000;

  /** The worlds that may set any option. The others set only those that they list. */
  private static final Set<WorldType> DRAW_ANY_OPTION =
      Set.of(
          WorldType.MIXED,
          WorldType.ADOPTED,
          WorldType.CLAIMS,
          WorldType.EVICTION,
          WorldType.REPLAY,
          WorldType.OUTBOX,
          WorldType.LIMIT);

  /** Returns the relative cost of one run. Slower worlds get fewer seeds. */
  private static int cost(WorldType kind) {
    return switch (kind) {
      case PERMITS -> 7;
      case LIMIT, DELETES, UPDATES, STALENESS, CRON -> 5;
      case TRAFFIC -> 3;
      case EVICTION, REPLAY, OUTBOX, CHANGES -> 2;
      default -> 1;
    };
  }

  private static void run(List<WorldType> kinds, long first, long count, long seconds) {
    Simulator simulator = new Simulator(kinds);
    long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    simulator.run(
        first,
        count,
        Runtime.getRuntime().availableProcessors(),
        () -> System.nanoTime() - end > 0);
    for (FailedRun each : simulator.failures()) {
      assertThat(each.violation()).as(each.replayCommand()).isNull();
    }
    assertThat(simulator.runCount()).isPositive();
  }

  @Tag("ci")
  @ParameterizedTest
  @EnumSource(WorldType.class)
  void simulation_fixedSeeds_keepsTheInvariants(WorldType kind) {
    run(List.of(kind), 1, QUICK / cost(kind), 100_000);
  }

  @Tag("full")
  @ParameterizedTest
  @EnumSource(WorldType.class)
  void simulation_moreFixedSeeds_keepsTheInvariants(WorldType kind) {
    run(List.of(kind), 1 + QUICK, FIXED / cost(kind), 100_000);
  }

  @Tag("full")
  @Test
  void simulation_longRun_keepsTheInvariants() {
    Long seconds = Long.getLong("paddock.simulation.seconds");
    run(
        List.of(WorldType.values()),
        1_000_000,
        seconds == null ? LONG_RUN : Long.MAX_VALUE / 2,
        seconds == null ? 100_000 : seconds);
  }

  @ParameterizedTest(name = "{0}, seed {1}: {3}")
  @CsvSource({
    "OUTBOX, 995577111550, 32c7c56a, a clear whose generation times out protects its own process",
    "OUTBOX, 390407368843, d4efeaa2, a process that waits for the database is not closed",
    "MIXED, 1003626, 536360bb, an unshared load that Redis has refused reports no lease",
    "DELETES, 36, 65f045eb, a discard ends the epoch just before a load that has borrowed it",
    "DELETES, 1000980, cb3a20e4, a waiter sees three cancelled loads, one of which is not counted",
    "LEASE, 1000641, d517defb, the wall clock jumps forward during an extension",
    "LIMIT, 708627781237, fe4a81b3, a subscription that failed during a partition is retried",
    "LIMIT, 606394916438, 2dcc73a5, a permit is reserved while others are held idle",
    "CLAIMS, 988702615043, eef4edd5, the replay of a put whose revocation fails is retried",
    "TRAFFIC, 306731371814, 1bf140f9, a waiter with a connection runs its own load under overload",
    "TRAFFIC, 333099880364, de41fe38, a transaction that stops waiting for a commit is no hedge",
    "UPDATES, 52615638772, 5f6216a9, a transaction rejects a value that is stored after its miss",
    "UPDATES, 316, 382fc48b, a load that shares a confirming lease stores its value first",
    "UPDATES, 56, 6e84c196, a transaction beside another load does not get that load's timeout",
  })
  void simulation_regressionSeed_keepsTheInvariants(
      WorldType kind, long seed, String fingerprint, String situation) {
    runUnchanged(kind, seed, fingerprint, situation);
  }

  @Tag("full")
  @ParameterizedTest(name = "{0}, seed {1}: {3}")
  @CsvSource({
    "TRAFFIC, 175145818199, 5f9c6f9c, an evicted load waits for its commit",
    "TRAFFIC, 1073241830744, 8f655ee7, a load follows two interrupted ones",
    "TRAFFIC, 722674064174, 01d8fe2c, a newcomer has seen one lost load",
    "TRAFFIC, 144224702208, f20b0716, the caller of a load without the lease leaves",
    "TRAFFIC, 27420720239, e2359c5e, another tenant signals between two failures",
    "TRAFFIC, 207345705539, 27137186, another tenant signals without loading",
    "TRAFFIC, 363433296479, 80a4a4b3, a load fails as it is hedged",
    "TRAFFIC, 420575289524, 2db7a981, an invalidated load commits between two failures",
    "TRAFFIC, 1012501982219, 8464b7cd, a transaction stops waiting for commits under overload",
    "TRAFFIC, 1067776223729, e48e3520, two commits are overdue under overload",
    "TRAFFIC, 834393300839, 9b3019c4, a lease is granted as an evicted load ends",
    "TRAFFIC, 107946275789, e00eda35, a signal from another process ends a bypass",
    "DELETES, 77, 284d1cf9, a plain delete removes a put during a load",
    "DELETES, 1001791, 95b93e86, plain deletes follow a put during a confirming load",
    "DELETES, 654, 9b1a18ec, two loads share the seq of an unconfirmed value",
    "DELETES, 7300066, 2a0517a6, a load that deletes its own key has queued at the source",
    "DELETES, 7300801, 9802ab86, a load fails as its unconfirmed hedge ends",
    "DELETES, 1000401, a7cd6eab, an overdue load ends while its hedge is being confirmed",
    "DELETES, 1019729830245, 48b3e5a6, a null arrives just as its waiter starts to watch Redis",
    "DELETES, 1019729841585, f8db48a7, a waiter gives up just as a transaction loads alone",
    "UPDATES, 180, 80cc5ae0, a put lands between an evicting transaction's miss and its claim",
    "UPDATES, 8102806, 087b68b4, a commit's revocation removes the mark of an unconfirmed value",
    "UPDATES, 859765545596, 020e1c14, an unshared load times out under overload",
    "PERMITS, 1005461, 51615af3, a caller that left during its read is in a full queue",
    "PERMITS, 1609131356315, d044d3ad, a load stays queued while an invalidated one runs",
    "PERMITS, 249711844823, 0788d7db, calls queue twice under a limit that twelve caches share",
    "PERMITS, 337636538333, 0201d710, a process runs no load for the first half of an outage",
    "PERMITS, 768354231044, b791ad81, the first load that succeeds after timeouts awaits a commit",
    "PERMITS, 768354238445, 5a762658, a call is rejected at the instant that a load succeeds",
    "REDLOCK, 646525956947, ead680b5, a hold is restored on a server that cannot vote",
    "REDLOCK, 892218641237, 874ae0ea, one of two copies of a hold is lost",
    "REDLOCK, 1019729828054, 7083ad0b, three attempts in a row collide and use all their time",
    "ADOPTED, 883178590927, e859c574, the replay queue overflows",
    "ADOPTED, 890442818482, 6edae472, a value is newer than an overflow",
    "CLAIMS, 2018, ea65e390, a clear is still backing off five seconds after the faults end",
    "CHANGES, 260624264217, a61fde57, clocks drift apart while a snapshot ages",
    "TAGS, 8012, 093bb698, the holder of a lease that a rollback restored ends its epoch",
    "CRON, 877193069309, cd0bc789, a tick is missed beside a run that has lost its lock",
  })
  void simulation_seedsThatReproduceRareRaces_violateNoInvariant(
      WorldType kind, long seed, String fingerprint, String situation) {
    runUnchanged(kind, seed, fingerprint, situation);
  }

  private static void runUnchanged(
      WorldType kind, long seed, String fingerprint, String situation) {
    assertThat(Worlds.fingerprint(kind, seed))
        .as(
            "the seed for '%s' now draws another run. Draw a new option with maybeSetNewOption or"
                + " shouldUseNew; otherwise see docs/internals/verification.md",
            situation)
        .isEqualTo(fingerprint);
    if (DRAW_ANY_OPTION.contains(kind)) {
      RandomChoices choices = new RandomChoices(kind, seed, new SplittableRandom(seed).split());
      assertThat(IntStream.range(0, 200).filter(i -> choices.shouldUseNew("Future.option" + i)))
          .as("add the seed %s to RandomChoices.NEW_OPTIONS_BY_REGRESSION_SEED", seed)
          .isEmpty();
    }
    run(List.of(kind), seed, 1, 100_000);
  }

  @Tag("ci")
  @ParameterizedTest
  @EnumSource(WorldType.class)
  void simulation_sameSeed_producesTheSameTrace(WorldType kind) {
    for (long seed = 1; seed <= (kind == WorldType.PERMITS ? 2 : 3); seed++) {
      List<String> once = Simulator.run(kind, seed, null, true).trace.lines();
      List<String> again = Simulator.run(kind, seed, null, true).trace.lines();
      assertThat(once).hasSizeGreaterThan(20);
      assertThat(again).as("seed %s", seed).isEqualTo(once);
    }
  }

  /** The excluded worlds have their own lists of faults. */
  @Tag("full")
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"TRAFFIC", "DELETES", "UPDATES", "PERMITS", "JOBS", "STALENESS", "CRON"})
  void simulation_hundredSeeds_injectEveryKindOfFault(WorldType kind) {
    Simulator simulator = new Simulator(List.of(kind));

    simulator.run(1, 100, 2, () -> false);

    assertThat(simulator.faultCounts().keySet())
        .containsAll(
            Stream.of(Kind.values())
                .filter(fault -> fault.isFault() && isCountedIn(kind, fault))
                .toList());
  }

  private static boolean isCountedIn(WorldType kind, Kind fault) {
    boolean locks = kind == WorldType.LEASE || kind == WorldType.REDLOCK;
    return switch (fault) {
      // Reordered messages are not counted, and only the traffic worlds have stalls.
      case REORDER, DATABASE_STALL, SERVER_STALL -> false;
      case FAILING_LOAD, LONG_LOAD -> !locks;
      case EVICTION -> kind != WorldType.REDLOCK;
      case SLOW_LINK -> kind == WorldType.REDLOCK;
      case CRASH_AFTER_COMMIT, DATABASE_DOWN ->
          kind == WorldType.OUTBOX || kind == WorldType.CHANGES;
      case SERVER_STEP ->
          switch (kind) {
            case CACHE, BULK, OPTIONS, MIXED, ADOPTED, LEASE, REDLOCK -> true;
            default -> false;
          };
      default -> true;
    };
  }
}
