/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import org.junit.jupiter.api.Test;

/** Tests the release of a lease, and the cool-down after it. */
interface ReleaseTck extends FillStoreSteps {
  @Test
  default void release_ownLease_isFreeAtOnceWithEpochAndSeqKept() {
    AcquireReply first = acquireLease("a");
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.WAIT);
    assertThat(release("a", 0)).isTrue();
    assertThat(readLeaseTtl()).isBetween(GRACE_MILLIS - LONG_MILLIS, GRACE_MILLIS);
    AcquireReply second = acquire(requestBy("b").epoch(99));
    assertThat(second.status()).isEqualTo(Status.GRANTED);
    assertThat(second.epoch()).isEqualTo(first.epoch());
    assertThat(second.seq()).isEqualTo(first.seq() + 1);
  }

  @Test
  default void release_firstGrantWithoutAWaiter_isFreeAtOnce() {
    AcquireReply lease = acquireLease("a");
    assertThat(release("a", 0)).isTrue();
    // A store may keep the released lease's record (LOST) or delete it (INVALIDATED).
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS))
        .isIn(ExtendOutcome.LOST, ExtendOutcome.INVALIDATED);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.GRANTED);
  }

  @Test
  default void release_secondGrant_letsTheFirstLoadFill() {
    AcquireReply first = acquireLease("a", SHORT_MILLIS, GRACE_MILLIS);
    harness().passTime(EXPIRY_WAIT);
    acquireLease("b");
    assertThat(release("b", 0)).isTrue();
    assertThat(fill("a", entry(first, randomBytes(9)))).isEqualTo(FillOutcome.STORED_LATE);
  }

  @Test
  default void release_besideADegradedLoad_letsThatLoadFill() {
    acquireLease("a");
    AcquireReply degraded = acquire(requestBy("b").degraded());
    assertThat(release("a", 0)).isTrue();
    assertThat(fill("b", entry(degraded, randomBytes(9)))).isEqualTo(FillOutcome.STORED_LATE);
  }

  @Test
  default void releaseEarly_leaseOfAnother_isLeftAlone() {
    acquireLease("a");
    assertThat(await(store().releaseEarly(KEY, ownerId("b"), GRACE_MILLIS))).isFalse();
    assertThat(readLeaseOwner()).isEqualTo(ownerId("a"));
  }

  @Test
  default void release_again_isNotTheOwnersAnyMore() {
    acquireLease("a");
    release("a", 0);
    assertThat(release("a", 0)).isFalse();
    acquireLease("b");
    assertThat(release("a", 0)).isFalse();
    assertThat(readLeaseOwner()).isEqualTo(ownerId("b"));
  }

  @Test
  default void release_leaseOfAnother_isLeftAlone() {
    acquireLease("a");
    assertThat(release("b", LONG_MILLIS)).isFalse();
    assertThat(readLeaseOwner()).isEqualTo(ownerId("a"));
    assertThat(acquire(requestBy("c")).status()).isEqualTo(Status.WAIT);
  }

  @Test
  default void release_nothingHeld_leavesNothing() {
    assertThat(release("a", LONG_MILLIS)).isFalse();
    assertThat(harness().console().snapshot()).isEmpty();
  }

  @Test
  default void release_withCoolDown_holdsBackTheNextOne() {
    acquireLease("a");
    assertThat(release("a", LONG_MILLIS)).isTrue();
    AcquireReply reply = acquire(requestBy("b"));
    assertThat(reply.status()).isEqualTo(Status.COOLDOWN);
    assertThat(reply.leftMillis()).isBetween(1L, LONG_MILLIS);
    assertThat(acquire(requestBy("a")).status()).isEqualTo(Status.COOLDOWN);
  }

  @Test
  default void release_withCoolDownAndStaleValue_holdsBackAndTellsTheValue() {
    put(staleEntry());
    acquire(requestBy("a"));
    release("a", LONG_MILLIS);
    AcquireReply reply = acquire(requestBy("b"));
    assertThat(reply.status()).isEqualTo(Status.COOLDOWN);
    assertThat(reply.leftMillis()).isBetween(1L, LONG_MILLIS);
    assertEqualEntries(requireNonNull(reply.entry()), readEntry());
  }

  @Test
  default void release_coolDownThatIsOver_grantsInTheSameEpochWithTheNextSeq() {
    AcquireReply first = acquireLease("a");
    release("a", SHORT_MILLIS);
    harness().passTime(EXPIRY_WAIT);
    AcquireReply second = acquire(requestBy("b").epoch(99));
    assertThat(second.status()).isEqualTo(Status.GRANTED);
    assertThat(second.epoch()).isEqualTo(first.epoch());
    assertThat(second.seq()).isEqualTo(2);
  }

  @Test
  default void release_coolDownLongerThanTheGrace_keepsTheRecordAsLong() {
    acquireLease("a", SHORT_MILLIS, LONG_MILLIS);
    assertThat(await(store().release(KEY, ownerId("a"), 4 * LONG_MILLIS, LONG_MILLIS))).isTrue();
    assertThat(readLeaseTtl()).isBetween(3 * LONG_MILLIS, 4 * LONG_MILLIS);
  }
}
