/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.internal.cache.protocol.AcquireRequest.Mode;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.FillOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests requests for a lease, and for a degraded load beside its holder. */
interface AcquireTck extends FillStoreSteps {
  int LEASE_DEADLINE_OFFSET = 61;

  @Test
  default void acquire_nothingStored_isGrantedWithANewEpoch() {
    AcquireReply reply = acquire(requestBy("a").epoch(77));
    assertThat(reply.status()).isEqualTo(Status.GRANTED);
    assertThat(reply.granted()).isTrue();
    assertNewEpoch(reply);
    assertThat(reply.seq()).isEqualTo(1);
    assertThat(reply.entry()).isNull();
    assertThat(reply.unreadable()).isFalse();
    assertThat(readLeaseTtl()).isBetween(GRACE_MILLIS - LONG_MILLIS, GRACE_MILLIS);
  }

  @Test
  default void acquire_randomBitsOfAllKinds_makeNewEpochs() {
    for (long epoch :
        new long[] {1, -1, Long.MIN_VALUE | 1, Long.MAX_VALUE, 1L << 53 | 7, 0x8000_0001L}) {
      AcquireReply reply = acquire(requestBy("a").epoch(epoch));
      assertNewEpoch(reply);
      assertThat(fill("a", entry(reply, randomBytes(4)))).isEqualTo(FillOutcome.STORED);
      assertThat(readEntry().epoch()).isEqualTo(reply.epoch());
      await(store().invalidate(KEY, 0));
    }
  }

  @Test
  default void acquire_freshValue_isAHitWithoutALease() {
    put(freshEntry());
    AcquireReply reply = acquire(requestBy("a"));
    assertThat(reply.status()).isEqualTo(Status.HIT);
    assertEqualEntries(requireNonNull(reply.entry()), readEntry());
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void acquire_staleValue_isGrantedAndTheValueComesAlong() {
    put(staleEntry());
    AcquireReply reply = acquire(requestBy("a"));
    assertThat(reply.status()).isEqualTo(Status.STALE_GRANTED);
    assertThat(reply.granted()).isTrue();
    assertThat(reply.seq()).isEqualTo(1);
    assertEqualEntries(requireNonNull(reply.entry()), readEntry());
  }

  @Test
  default void acquire_valueThatBecomesStale_isGrantedByTheServersClock() {
    put(
        new StoredEntry(
            false,
            false,
            store().nowMillis(KEY) + SHORT_MILLIS,
            1,
            1,
            StoredEntry.NO_EPOCH,
            0,
            1,
            randomBytes(3)));
    Status status = Status.HIT;
    for (int i = 0; i < 1000 && status == Status.HIT; i++) {
      harness().passTime(EXPIRY_WAIT);
      status = acquire(requestBy("a")).status();
    }
    assertThat(status).isEqualTo(Status.STALE_GRANTED);
  }

  @Test
  default void acquire_leaseOfAnother_isToldToWaitNoLongerThanItLasts() {
    acquireLease("a");
    AcquireReply reply = acquire(requestBy("b"));
    assertThat(reply.status()).isEqualTo(Status.WAIT);
    assertThat(reply.granted()).isFalse();
    assertThat(reply.leftMillis()).isBetween(1L, LONG_MILLIS);
    assertThat(reply.entry()).isNull();
  }

  @Test
  default void acquire_leaseOfAnotherAndStaleValue_getsTheStaleValue() {
    put(staleEntry());
    acquire(requestBy("a"));
    AcquireReply reply = acquire(requestBy("b"));
    assertThat(reply.status()).isEqualTo(Status.STALE);
    assertThat(reply.leftMillis()).isBetween(1L, LONG_MILLIS);
    assertEqualEntries(requireNonNull(reply.entry()), readEntry());
  }

  @Test
  default void acquire_whoeverIsHeldBack_isToldTheEpochOfTheLease() {
    AcquireReply lease = acquire(requestBy("a").epoch(7));
    assertThat(acquire(requestBy("b").epoch(8)).epoch()).isEqualTo(lease.epoch());
    release("a", LONG_MILLIS);
    assertThat(acquire(requestBy("b").epoch(8)).status()).isEqualTo(Status.COOLDOWN);
    assertThat(acquire(requestBy("b").epoch(8)).epoch()).isEqualTo(lease.epoch());
    await(store().invalidate(KEY, 0));
    put(staleEntry());
    AcquireReply staleGranted = acquire(requestBy("c").epoch(9));
    AcquireReply withStale = acquire(requestBy("d").epoch(8));
    assertThat(withStale.status()).isEqualTo(Status.STALE);
    assertThat(withStale.epoch()).isEqualTo(staleGranted.epoch());
  }

  @Test
  default void acquire_valueSeenThatIsToBeReplaced_isGrantedOnceAndFreshForTheOthers() {
    put(freshEntry());
    StoredEntry seen = readEntry();
    AcquireReply first = acquire(requestBy("a").mode(Mode.REPLACE_STALE, seen));
    assertThat(first.status()).isEqualTo(Status.STALE_GRANTED);
    assertEqualEntries(requireNonNull(first.entry()), seen);
    AcquireReply second = acquire(requestBy("b").mode(Mode.REPLACE_STALE, seen));
    assertThat(second.status()).isEqualTo(Status.FRESH);
    assertThat(second.leftMillis()).isBetween(1L, LONG_MILLIS);
    assertEqualEntries(requireNonNull(second.entry()), seen);
    assertThat(acquire(requestBy("c")).status()).isEqualTo(Status.HIT);
  }

  @Test
  default void acquire_valueSeenThatWasReplacedMeanwhile_isAHit() {
    put(freshEntry());
    StoredEntry seen = readEntry();
    put(
        new StoredEntry(
            false, false, farFutureMillis() + 1, 2, 2, StoredEntry.NO_EPOCH, 0, 1, randomBytes(5)));
    assertThat(acquire(requestBy("a").mode(Mode.REPLACE_STALE, seen)).status())
        .isEqualTo(Status.HIT);
    assertThat(acquire(requestBy("a").mode(Mode.REPLACE_BROKEN, seen)).status())
        .isEqualTo(Status.HIT);
  }

  @Test
  default void acquire_valueSeenThatIsBroken_countsAsMissing() {
    put(freshEntry());
    StoredEntry seen = readEntry();
    AcquireReply first = acquire(requestBy("a").mode(Mode.REPLACE_BROKEN, seen));
    assertThat(first.status()).isEqualTo(Status.GRANTED);
    assertThat(first.entry()).isNull();
    AcquireReply second = acquire(requestBy("b").mode(Mode.REPLACE_BROKEN, seen));
    assertThat(second.status()).isEqualTo(Status.WAIT);
    assertThat(second.entry()).isNull();
    assertThat(fill("a", entry(first, randomBytes(5)))).isEqualTo(FillOutcome.STORED);
    assertThat(acquire(requestBy("b").mode(Mode.REPLACE_BROKEN, seen)).status())
        .isEqualTo(Status.HIT);
  }

  @Test
  default void acquire_forced_isGrantedWhateverIsFresh() {
    put(freshEntry());
    AcquireReply reply = acquire(requestBy("a").mode(Mode.FORCED, null));
    assertThat(reply.status()).isEqualTo(Status.STALE_GRANTED);
    assertThat(requireNonNull(reply.entry()).payload()).isNotEmpty();
    assertThat(acquire(requestBy("b").mode(Mode.FORCED, null)).status()).isEqualTo(Status.FRESH);
  }

  @Test
  default void acquire_hitForTheHolder_freesItsLease() {
    put(freshEntry());
    acquire(requestBy("a").mode(Mode.FORCED, null));
    assertThat(leaseKey()).isNotNull();
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.HIT);
    assertThat(leaseKey()).isNotNull();
    assertThat(acquire(requestBy("a")).status()).isEqualTo(Status.HIT);
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void acquire_sameOwnerAgain_isRecognisedAsAReplay() {
    AcquireReply first = acquireLease("a");
    AcquireReply again = acquire(requestBy("a").epoch(99));
    assertThat(again.status()).isEqualTo(Status.MINE);
    assertThat(again.granted()).isTrue();
    assertThat(again.epoch()).isEqualTo(first.epoch());
    assertThat(again.seq()).isEqualTo(first.seq());
    assertThat(again.leftMillis()).isBetween(1L, LONG_MILLIS);
    assertThat(fill("a", entry(again, randomBytes(3)))).isEqualTo(FillOutcome.STORED);
  }

  /** Tests that an acquire resent after an invalidation does not let the old load be stored. */
  @Test
  default void acquire_replayedAfterAnInvalidate_bringsNoEndedEpochBack() {
    AcquireBuilder asked = requestBy("a");
    AcquireReply lease = acquire(asked);
    StoredEntry entry = entry(lease, randomBytes(9));
    await(store().invalidate(KEY, 0));
    AcquireReply again = acquire(asked);
    assertThat(again.status()).isEqualTo(Status.GRANTED);
    assertThat(again.epoch()).isNotEqualTo(lease.epoch());
    assertThat(fill("a", entry)).isEqualTo(FillOutcome.INVALIDATED);
    assertThat(read()).isEqualTo(ReadReply.MISSING);
  }

  @Test
  default void acquire_replayedAfterAPut_bringsNoEndedEpochBack() {
    AcquireBuilder asked = requestBy("a").mode(Mode.FORCED, null);
    AcquireReply lease = acquire(asked);
    StoredEntry entry = entry(lease, randomBytes(9));
    StoredEntry newer = freshEntry();
    put(newer);
    assertThat(acquire(asked).status()).isEqualTo(Status.STALE_GRANTED);
    assertThat(fill("a", entry)).isEqualTo(FillOutcome.INVALIDATED);
    assertEqualEntries(readEntry(), newer);
  }

  @Test
  default void acquire_replayAfterTheDegradedLoad_keepsItsOwnSeq() {
    AcquireReply first = acquireLease("a");
    assertThat(acquire(requestBy("b").degraded()).seq()).isEqualTo(2);
    assertThat(acquire(requestBy("a")).seq()).isEqualTo(first.seq());
  }

  @Test
  default void acquire_replayWithShorterLease_shortensNothing() {
    acquireLease("a");
    acquire(requestBy("a").lease(SHORT_MILLIS, 2 * SHORT_MILLIS));
    assertThat(acquire(requestBy("b")).leftMillis()).isGreaterThan(SHORT_MILLIS);
    assertThat(readLeaseTtl()).isGreaterThan(GRACE_MILLIS - LONG_MILLIS);
  }

  @Test
  default void acquire_leaseRanOut_isGrantedInTheSameEpochWithTheNextSeq() {
    AcquireReply first = acquire(requestBy("a").lease(SHORT_MILLIS, GRACE_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    AcquireReply second = acquire(requestBy("b").lease(SHORT_MILLIS, GRACE_MILLIS).epoch(99));
    assertThat(second.status()).isEqualTo(Status.GRANTED);
    assertThat(second.epoch()).isEqualTo(first.epoch());
    assertThat(second.seq()).isEqualTo(2);
    harness().passTime(EXPIRY_WAIT);
    assertThat(acquireLease("c").seq()).isEqualTo(3);
  }

  @Test
  default void acquire_graceRanOut_beginsANewEpoch() {
    assertNewEpoch(acquire(requestBy("a").epoch(1).lease(SHORT_MILLIS, SHORT_MILLIS + 10)));
    harness().passTime(EXPIRY_WAIT);
    AcquireReply second = acquire(requestBy("b").epoch(2));
    assertNewEpoch(second);
    assertThat(second.seq()).isEqualTo(1);
  }

  @Test
  default void acquire_graceOfANewGrant_shortensNothing() {
    acquire(requestBy("a").lease(SHORT_MILLIS, GRACE_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    acquire(requestBy("b").lease(SHORT_MILLIS, 2 * SHORT_MILLIS));
    assertThat(readLeaseTtl()).isGreaterThan(GRACE_MILLIS - LONG_MILLIS);
  }

  @Test
  default void acquire_manyAtOnce_grantsExactlyOne() {
    FillStore other = open(harness().environment());
    List<CompletionStage<AcquireReply>> all = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      all.add((i % 2 == 0 ? store() : other).acquire(requestBy("many-" + i).build()));
    }
    List<Status> statuses = all.stream().map(stage -> await(stage).status()).toList();
    assertThat(statuses.stream().filter(status -> status == Status.GRANTED)).hasSize(1);
    assertThat(statuses.stream().filter(status -> status == Status.WAIT)).hasSize(39);
  }

  @Test
  default void acquire_clockThatSteppedBack_endsTheLease() {
    AcquireReply first = acquireLease("a");
    // Simulate a backward clock jump: the deadline is more than one lease time away.
    long now = store().nowMillis(KEY);
    harness()
        .console()
        .command(
            "SETRANGE",
            requireLeaseKey(),
            LEASE_DEADLINE_OFFSET,
            zeroPadded(now + 3 * LONG_MILLIS, 16));
    AcquireReply second = acquire(requestBy("b"));
    assertThat(second.status()).isEqualTo(Status.GRANTED);
    assertThat(second.epoch()).isEqualTo(first.epoch());
    assertThat(second.seq()).isEqualTo(2);
  }

  @Test
  default void acquire_leaseLongerThanTheAskers_isLiveAllTheSame() {
    acquireLease("a");
    assertThat(acquire(requestBy("b").lease(SHORT_MILLIS, GRACE_MILLIS)).status())
        .isEqualTo(Status.WAIT);
  }

  @Test
  default void acquire_afterItsTime_doesNothing() {
    acquireLease("warm-up");
    assertThat(release("warm-up", 0)).isTrue();
    harness().console().command("CLIENT", "PAUSE", CLIENT_PAUSE_MILLIS);
    AcquireReply reply = acquire(requestBy("a").validFor(20));
    assertThat(reply.status()).isEqualTo(Status.TOO_LATE);
    assertThat(reply.granted()).isFalse();
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void degraded_oncePerLease_othersGoOnWaiting() {
    AcquireReply holder = acquireLease("a");
    AcquireReply degraded = acquire(requestBy("b").degraded());
    assertThat(degraded.status()).isEqualTo(Status.DEGRADED);
    assertThat(degraded.granted()).isFalse();
    assertThat(degraded.epoch()).isEqualTo(holder.epoch());
    assertThat(degraded.seq()).isEqualTo(2);
    assertThat(acquire(requestBy("c").degraded()).status()).isEqualTo(Status.WAIT);
    AcquireReply replay = acquire(requestBy("b").degraded());
    assertThat(replay.status()).isEqualTo(Status.DEGRADED);
    assertThat(replay.seq()).isEqualTo(2);
  }

  @Test
  default void degraded_nextLease_allowsTheNextOne() {
    acquireLease("a");
    assertThat(acquire(requestBy("b").degraded()).status()).isEqualTo(Status.DEGRADED);
    long past = store().nowMillis(KEY) - LONG_MILLIS;
    harness()
        .console()
        .command("SETRANGE", requireLeaseKey(), LEASE_DEADLINE_OFFSET, zeroPadded(past, 16));
    AcquireReply next = acquireLease("c");
    AcquireReply degraded = acquire(requestBy("d").degraded());
    assertThat(degraded.status()).isEqualTo(Status.DEGRADED);
    assertThat(degraded.seq()).isEqualTo(next.seq() + 1);
  }

  @Test
  default void degraded_nobodyHoldsTheLease_isGrantedAsUsual() {
    assertThat(acquire(requestBy("a").degraded()).status()).isEqualTo(Status.GRANTED);
  }

  @Test
  default void degraded_duringTheCoolDown_isNoWayAroundIt() {
    acquireLease("a");
    assertThat(release("a", LONG_MILLIS)).isTrue();
    assertThat(acquire(requestBy("b").degraded()).status()).isEqualTo(Status.COOLDOWN);
  }

  @Test
  default void degraded_fill_isStoredAndLeavesTheHolderAlone() {
    AcquireReply holder = acquireLease("a");
    AcquireReply degraded = acquire(requestBy("b").degraded());
    assertThat(fill("b", entry(degraded, randomBytes(6)))).isEqualTo(FillOutcome.STORED_LATE);
    assertThat(readEntry().payload()).hasSize(6);
    assertThat(readLeaseOwner()).isEqualTo(ownerId("a"));
    assertThat(fill("a", entry(holder, randomBytes(7)))).isEqualTo(FillOutcome.SUPERSEDED);
    assertThat(readEntry().payload()).hasSize(6);
    assertThat(leaseKey()).isNull();
  }
}
