/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the application and schedule of a seed with and without Paddock, and checks both runs. */
@Tag("any-jdk")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class SchedulesIT {
  /** A change to what is drawn gives the seeds other meanings. Then choose new ones. */
  @Tag("ci")
  @ParameterizedTest(name = "seed {0}: {1}")
  @CsvSource({
    "167, a load that runs across the commit of an eviction",
    "1747, a reactive put after a clear",
    "840, a subscription on Jedis when the application stops",
    "4491, open-in-view with a small pool and a load limit",
    "17059, a put and a read while Redis stalls",
    "1078, a put after a refused clear",
    "44, Redis restarts and then is full",
    "192, the connection factory moves to another server",
    "58, connection factories are rebuilt",
  })
  void schedule_fixedSeed_isNoWorseWithPaddock(long seed) {
    new Comparison(seed, Setup.PLAIN, false, null).verify();
  }

  @Tag("ci")
  @ParameterizedTest(name = "seed {0}, {1}: {2}")
  @CsvSource({
    "25, CACHE_ASIDE, Redis stalls",
    "6, CUSTOM_WRITER, another instance evicts during a load",
    "6, COORDINATED, another instance evicts during a load",
    "33, ROUTING_FACTORY, tenants miss one key together",
    "46, ADVISED_FACTORY, a tenant clears during a load",
    "1, CACHE_ASIDE+ADVISED_FACTORY, tenants miss one key together",
    "14, LOST_REPLY, a put that gets no reply",
    "4, OUTBOX, a put after a clear in one transaction and commits that fail",
    "32, OUTBOX, a deferred put and a fill of its key",
    "5, OUTBOX+SWITCH, an observed sync load is rolled back",
    "33, SWITCH, callers are waiting when protection goes off",
    "4, CACHE_ASIDE+POLICIES+SWITCH, rejected values and bulk deletes on Lettuce",
    "6, CACHE_ASIDE+ROUTING_FACTORY+POLICIES, a tenant deletes a pattern on Jedis",
  })
  void schedule_fixedSeedWithAnotherSetup_isNoWorseWithPaddock(long seed, String setup) {
    new Comparison(seed, Setup.parse(setup), false, null).verify();
  }

  @Tag("ci")
  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {4, 167, 7557})
  void schedule_fixedSeedWithEarlyRefresh_isNoWorseWithPaddock(long seed) {
    Comparison comparison = new Comparison(seed, Setup.PLAIN, true, null);
    comparison.verify();
    assertThat(comparison.refreshed()).as("a call refreshed a value").isTrue();
  }

  @Tag("ci")
  @ParameterizedTest(name = "seed {0}: {1}")
  @CsvSource("6, two instances on Jedis")
  void schedule_fixedSeedWithAHungLoad_boundsEveryWait(long seed) {
    BoundedWait bound = new BoundedWait();
    new Comparison(seed, Setup.PLAIN, false, bound).verify();
    assertThat(bound.wasChecked()).as("a call waited for a hung load").isTrue();
  }

  @Tag("full")
  @ParameterizedTest(name = "seed {0}, {1}: {2}")
  @CsvSource({
    "4, PLAIN, absent rows and a method that evicts its own key",
    "7557, PLAIN, failing and cancelled futures with a failure backoff",
    "2791, PLAIN, an eviction on Jedis while Redis stalls",
    "511, PLAIN, a cancelled load with a failure backoff",
    "3732, PLAIN, concurrent reads while Redis stalls",
    "274, PLAIN, the connection factory moves with background writes",
    "206, PLAIN, Sentinel fails over",
    "6, CACHE_ASIDE, a delete during a load",
    "63, ROUTING_FACTORY, a tenant's load fails with a failure backoff",
    "1, CACHE_ASIDE+ROUTING_FACTORY, tenants miss one key together",
    "57, COORDINATED+ROUTING_FACTORY, Redis restarts and then stalls",
    "5569592647100732674, ROUTING_FACTORY, a tenant's put is deferred to the commit",
    "2, LOST_REPLY, a put after one that got no reply",
    "13, OUTBOX, connection factories are rebuilt",
    "6, OUTBOX+CUSTOM_WRITER, two instances on Jedis",
    "2325164908760609218, OUTBOX+CUSTOM_WRITER, puts while Redis stalls",
    "8269166655291511123, COORDINATED+ADVISED_FACTORY, a clear and a sync read while Redis stalls",
    "8002081699925317529, COORDINATED+ADVISED_FACTORY, a sync read is the first to meet a stall",
    "346039687090890334, COORDINATED+SWITCH, observed reads stall and their errors are swallowed",
    "7489468824230547426, OUTBOX+CUSTOM_WRITER, a deferred fill whose commit comes late",
    "7177164352032601584, SWITCH, a put without protection follows a failed eviction",
    "4096579700455682034, ROLLBACKS+SWITCH, a switch follows a failed sync read",
    "6989589106205571045, OUTBOX, the check of a put stalls",
    "1909898853448881217, CACHE_ASIDE+ADVISED_FACTORY+POLICIES, a pattern delete stalls",
    "9202640202465032572, ROUTING_FACTORY, a load limit refuses a sync call after a failed read",
    "8480159515791716144, ROUTING_FACTORY, a load needs a permit while Redis stalls",
  })
  void schedule_furtherFixedSeed_isNoWorseWithPaddock(long seed, String setup) {
    new Comparison(seed, Setup.parse(setup), false, null).verify();
  }

  @Tag("full")
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("freshSeeds")
  void schedule_freshSeed_isNoWorseWithPaddock(long seed) {
    new Comparison(seed, setupOf(seed), false, new BoundedWait()).verify();
  }

  @Tag("full")
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("freshSeeds")
  void schedule_freshSeedWithEarlyRefresh_isNoWorseWithPaddock(long seed) {
    new Comparison(seed, setupOf(seed), true, null).verify();
  }

  private static Setup setupOf(long seed) {
    String only = System.getProperty("paddock.schedule.setup");
    return only != null ? Setup.parse(only) : Setup.draw(new SplittableRandom(~seed));
  }

  static LongStream freshSeeds() {
    Long only = Long.getLong("paddock.schedule.seed");
    return only != null
        ? LongStream.of(only)
        : new SplittableRandom()
            .longs(Integer.getInteger("paddock.schedule.count", 30), 0, Long.MAX_VALUE);
  }
}
