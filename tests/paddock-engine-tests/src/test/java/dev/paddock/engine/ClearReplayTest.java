/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.RedisDeleter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how often a failed clear retries listing the keys, in virtual time. */
final class ClearReplayTest {
  private static final KeyRange ALL = new KeyRange("c::*", true);
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration TEN_MINUTES = Duration.ofMinutes(10);

  /** The retry delay doubles six times up to a minute, and is at least 30 seconds after that. */
  private static final int MAX_LISTINGS_IN_TEN_MINUTES = 27;

  private final Fleet fleet = new Fleet();
  private final AdoptedNode node = new AdoptedNode(fleet, "a", builder -> builder);
  private final Connection redis = new Connection();

  private static final class Connection extends RedisDeleter {
    Exception deleteFailure;
    Exception listingFailure;
    int listings;

    Connection() {
      super(new ServerState(false));
    }

    @Override
    protected CompletionStage<?> del(byte[]... keys) {
      return deleteFailure == null ? completedFuture(0) : failedFuture(deleteFailure);
    }

    @Override
    protected CompletionStage<?> eval(byte[] script, byte[][] keys, byte[]... args) {
      return del(keys);
    }

    @Override
    protected CompletionStage<?> scanAndDeleteMatching(byte[] pattern, ClearGuard guard) {
      listings++;
      return listingFailure == null ? completedFuture(0) : failedFuture(listingFailure);
    }

    @Override
    protected boolean isOutage(Throwable failure) {
      return !(FutureErrors.unwrap(failure) instanceof RedisReplyException);
    }

    @Override
    public CachePattern cachePatternOf(KeyRange range) {
      return new CachePattern(ALL, true);
    }
  }

  private void failOneClear() {
    redis.listingFailure = new TimeoutException();
    node.writes.evictInBackground(new WriteSequencer.Change(ALL, null, redis, List.of()));
    redis.listings = 0;
  }

  @Test
  void clear_thatKeepsTimingOut_backsOffAndStillFinishes() {
    failOneClear();
    fleet.advance(TEN_MINUTES);
    assertThat(redis.listings).isBetween(10, MAX_LISTINGS_IN_TEN_MINUTES);

    redis.listingFailure = null;
    fleet.advance(Duration.ofSeconds(61));
    assertThat(node.writes.isIdle()).isTrue();
    fleet.assertAtRest();
  }

  @Test
  void failingClear_retriedByBothTheOutboxAndTheRetryQueue_scansRedisOnOneBackoffSchedule() {
    failOneClear();
    for (int second = 0; second < TEN_MINUTES.toSeconds(); second++) {
      assertThat(catchThrowable(() -> node.writes.repeatClear(ALL, redis))).isNotNull();
      fleet.advance(SECOND);
    }
    assertThat(redis.listings).isBetween(10, MAX_LISTINGS_IN_TEN_MINUTES);

    redis.listingFailure = null;
    fleet.advance(Duration.ofSeconds(61));
    node.writes.repeatClear(ALL, redis);
    assertThat(node.writes.isIdle()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"no reply", "READONLY replica", "NOREPLICAS too few", "LOADING data"})
  void queuedClear_scansNoKeysWhileRedisRejectsWrites_andFinishesASecondAfterRecovery(
      String reply) {
    failOneClear();
    redis.deleteFailure =
        reply.equals("no reply") ? new TimeoutException() : new RedisReplyException(reply);
    fleet.advance(TEN_MINUTES);
    assertThat(redis.listings).isZero();

    redis.deleteFailure = null;
    redis.listingFailure = null;
    fleet.advance(SECOND);
    assertThat(node.writes.isIdle()).isTrue();
  }

  @Test
  void clear_whenTheAclForbidsLeaseKeys_isStillReplayed() {
    failOneClear();
    redis.listingFailure = null;
    redis.deleteFailure = new RedisReplyException("NOPERM No permissions to access a key");
    fleet.advance(SECOND);
    assertThat(node.writes.isIdle()).isTrue();
  }

  @Test
  void clear_thatIsBackingOff_isSentAtShutdown() {
    failOneClear();
    fleet.advance(TEN_MINUTES);
    redis.listingFailure = null;
    node.await(node.node.paddock.closeAsync());
    assertThat(node.writes.isIdle()).isTrue();
  }
}
