/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static dev.paddock.compatibility.Format.LEASE_NOTES;
import static dev.paddock.compatibility.Format.TALLIES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.FillTimeoutException;
import dev.paddock.testkit.RedisServerProcess;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that this version honors the notes and tallies that recorded loads left. */
final class LoadGoldenFilesIT {
  /** Longer than the recorded leases, which last five minutes. */
  private static final Duration PAST_THE_LEASE = Duration.ofMinutes(10);

  /** The ways a load can end without a value to store. Each name also serves as the cache key. */
  enum Outcome {
    UNCACHED,
    FAILURE,
    TIMED_OUT;

    /** Returns the lease that was recorded after this many loads had ended this way. */
    RedisSnapshot after(int loads) {
      return TALLIES.snapshot(Format.fileName(this) + "-" + loads + ".json");
    }
  }

  @AutoClose private static RedisServerProcess redis;

  /** A new application for each test, because a process remembers how a key's loads ended. */
  @AutoClose private final AdoptedApplication application = Front.ADOPTED.start(redis.uri());

  private final AdoptedKeys keys = new AdoptedKeys(redis.console());

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
  }

  @BeforeEach
  void flush() {
    redis.console().command("FLUSHALL");
  }

  @Test
  void olderReleasesLeaseWithTwoOverdueLoads_letsACallerStartAThirdInParallel() {
    LEASE_NOTES.snapshot("hedges.json").olderBy(Duration.ofMinutes(1)).restore(redis.console());
    String epoch = keys.epoch("hedged::key");

    application.startLoad("withHedging", "key");
    try {
      assertThat(keys.leaseRecord("hedged::key")).contains(" " + epoch + " 0000000003 ");
      assertThat(keys.hedgesAndPhase("hedged::key")).isEqualTo("022");
    } finally {
      application.finishLoad("new");
    }
    keys.awaitValue("hedged::key", "new");
  }

  @Test
  void olderReleasesLoadQueuedForAPermit_callerTimesOutWithoutStartingAParallelLoad() {
    LEASE_NOTES.snapshot("hedges.json").olderBy(Duration.ofMinutes(1)).restore(redis.console());
    assertThatThrownBy(() -> application.get("withHedgingAndLoadLimit", "key", "new"))
        .cause()
        .isInstanceOf(FillTimeoutException.class);
  }

  @Test
  void olderReleasesRefresh_valueDeletedBeforeItsExpiry_callerDoesNotWait() {
    LEASE_NOTES.snapshot("early-refresh.json").restore(redis.console());
    assertThat(application.get("withEarlyRefresh", "key", "new")).isEqualTo("old");

    redis.console().command("DEL", "refreshed::key");
    assertThat(application.get("withEarlyRefresh", "key", "new")).isEqualTo("new");
    keys.awaitValue("refreshed::key", "new");
  }

  @Test
  void olderReleasesRefresh_valueExpired_callerWaitsForIt() {
    // Age the snapshot by the value's two-minute TTL. The five-minute lease stays valid.
    LEASE_NOTES
        .snapshot("early-refresh.json")
        .olderBy(Duration.ofMinutes(2))
        .restore(redis.console());
    redis.console().command("DEL", "refreshed::key");

    var call = application.getAsync("withEarlyRefresh", "key", "new");
    await().atMost(TIMEOUT).until(() -> call.isDone() || keys.isAwaited("refreshed::key"));
    assertThat(call).isNotDone();

    redis.console().command("FLUSHALL");
    assertThat(call).succeedsWithin(TIMEOUT).isEqualTo("new");
  }

  /**
   * Compares the stored counters directly, because waiters usually behave the same after a timeout
   * as after a failure.
   */
  @ParameterizedTest
  @EnumSource
  void loadThatStoresNothing_continuesTheTallyAsAnOlderReleaseDid(Outcome outcome) {
    String redisKey = "products::" + outcome;
    outcome.after(2).restore(redis.console());
    String expected = keys.tally(redisKey);
    assertThat(expected).isNotEmpty();
    outcome.after(1).olderBy(PAST_THE_LEASE).restore(redis.console());

    application.startLoad("unlessNull", outcome.name());
    switch (outcome) {
      case UNCACHED -> application.finishLoad(null);
      case FAILURE -> application.failLoad();
      case TIMED_OUT -> application.failLoad(new SocketTimeoutException("the source is slow"));
    }

    await().atMost(TIMEOUT).until(() -> keys.leaseRecord(redisKey).startsWith("-"));
    assertThat(keys.tally(redisKey)).isEqualTo(expected);
  }

  @Test
  void expiredExclusiveLeaseOfAnOlderRelease_nextLoadStartsANewLeaseGeneration() {
    TALLIES.snapshot("exclusive.json").olderBy(PAST_THE_LEASE).restore(redis.console());
    String epoch = keys.epoch("products::key");

    application.startLoad("blocking", "key");
    try {
      assertThat(keys.epoch("products::key")).isNotEqualTo(epoch);
    } finally {
      application.finishLoad("new");
    }
    keys.awaitValue("products::key", "new");
  }
}
