/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireReply.Reason;
import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.internal.cache.protocol.AcquireRequest.Mode;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillRequest.IfOutdated;
import dev.paddock.internal.cache.protocol.FillRequest.RecentClear;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spi.FillOutcome;
import org.junit.jupiter.api.Test;

/** Tests which loads may store their value. */
interface FillTck extends FillStoreSteps {
  @Test
  default void fill_underItsLease_storesAndFreesIt() {
    AcquireReply lease = acquireLease("a");
    StoredEntry entry = entry(lease, randomBytes(9));
    assertThat(fill("a", entry)).isEqualTo(FillOutcome.STORED);
    assertEqualEntries(readEntry(), entry);
    assertThat(ttl(KEY)).isBetween(1L, LONG_MILLIS);
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void fill_replayed_isStoredOnce() {
    AcquireReply lease = acquireLease("a");
    StoredEntry entry = entry(lease, randomBytes(9));
    fill("a", entry);
    assertThat(fill("a", entry)).isEqualTo(FillOutcome.STORED);
    assertEqualEntries(readEntry(), entry);
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void fill_replayedAfterAnInvalidate_storesNothing() {
    AcquireReply lease = acquireLease("a");
    StoredEntry entry = entry(lease, randomBytes(9));
    fill("a", entry);
    await(store().invalidate(KEY, 0));
    assertThat(fill("a", entry)).isEqualTo(FillOutcome.INVALIDATED);
    assertThat(read()).isEqualTo(ReadReply.MISSING);
  }

  @Test
  default void fill_replayedAfterTheNextFill_changesNothing() {
    StoredEntry first = entry(acquireLease("a"), randomBytes(9));
    fill("a", first);
    AcquireReply lease = acquire(requestBy("b").mode(Mode.FORCED, null).epoch(5));
    StoredEntry second = entry(lease, randomBytes(8));
    assertThat(fill("a", first)).isEqualTo(FillOutcome.STORED);
    assertEqualEntries(readEntry(), first);
    assertThat(readLeaseOwner()).isEqualTo(ownerId("b"));
    assertThat(fill("b", second)).isEqualTo(FillOutcome.STORED);
    assertThat(fill("a", first)).isEqualTo(FillOutcome.INVALIDATED);
    assertEqualEntries(readEntry(), second);
  }

  @Test
  default void fill_laterThanItsLease_isStored() {
    AcquireReply lease = acquire(requestBy("a").lease(SHORT_MILLIS, GRACE_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    StoredEntry entry = entry(lease, randomBytes(9));
    assertThat(fill("a", entry)).isEqualTo(FillOutcome.STORED);
    assertEqualEntries(readEntry(), entry);
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void fill_lateWithANewerOwner_isStoredAndLeavesThatAlone() {
    AcquireReply first = acquire(requestBy("a").lease(SHORT_MILLIS, GRACE_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    AcquireReply second = acquireLease("b");
    assertThat(fill("a", entry(first, randomBytes(9)))).isEqualTo(FillOutcome.STORED_LATE);
    assertThat(readEntry().payload()).hasSize(9);
    assertThat(readLeaseOwner()).isEqualTo(ownerId("b"));
    StoredEntry newer = entry(second, randomBytes(8));
    assertThat(fill("b", newer)).isEqualTo(FillOutcome.STORED);
    assertEqualEntries(readEntry(), newer);
  }

  @Test
  default void fill_lateReplayed_isRecognised() {
    AcquireReply first = acquire(requestBy("a").lease(SHORT_MILLIS, GRACE_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    acquireLease("b");
    StoredEntry late = entry(first, randomBytes(9));
    fill("a", late);
    assertThat(fill("a", late)).isEqualTo(FillOutcome.STORED);
    assertThat(readLeaseOwner()).isEqualTo(ownerId("b"));
  }

  @Test
  default void fill_afterItsRelease_isStoredLateWithoutANewerOwner() {
    AcquireReply lease = acquireLease("a");
    assertThat(await(store().releaseEarly(KEY, ownerId("a"), GRACE_MILLIS))).isTrue();
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.STORED_LATE);
    assertThat(readEntry().payload()).hasSize(9);
  }

  @Test
  default void fill_lowerSeqThanStored_isSuperseded() {
    AcquireReply first = acquire(requestBy("a").lease(SHORT_MILLIS, GRACE_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    AcquireReply second = acquireLease("b");
    StoredEntry newer = entry(second, randomBytes(8));
    fill("b", newer);
    assertThat(fill("a", entry(first, randomBytes(9)))).isEqualTo(FillOutcome.SUPERSEDED);
    assertEqualEntries(readEntry(), newer);
  }

  @Test
  default void fill_afterAnInvalidate_storesNothing() {
    AcquireReply lease = acquireLease("a");
    await(store().invalidate(KEY, 0));
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.INVALIDATED);
    assertOnlyMarksAreLeft("E");
  }

  @Test
  default void fill_afterAnInvalidateAndANewLease_storesNothingAndLeavesThatAlone() {
    AcquireReply first = acquire(requestBy("a").epoch(1));
    await(store().invalidate(KEY, 0));
    AcquireReply second = acquire(requestBy("b").epoch(2));
    assertThat(second.status()).isEqualTo(Status.GRANTED);
    assertThat(fill("a", entry(first, randomBytes(9)))).isEqualTo(FillOutcome.INVALIDATED);
    assertThat(read()).isEqualTo(ReadReply.MISSING);
    assertThat(readLeaseOwner()).isEqualTo(ownerId("b"));
    assertThat(fill("b", entry(second, randomBytes(8)))).isEqualTo(FillOutcome.STORED);
  }

  @Test
  default void fill_afterAnExpire_storesNothing() {
    put(freshEntry());
    AcquireReply lease = acquire(requestBy("a").mode(Mode.FORCED, null));
    await(store().expire(KEY, 0));
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.INVALIDATED);
    assertThat(readEntry().payload()).hasSize(3);
  }

  @Test
  default void fill_afterTheGrace_storesNothing() {
    AcquireReply lease = acquire(requestBy("a").lease(SHORT_MILLIS, SHORT_MILLIS + 10));
    harness().passTime(EXPIRY_WAIT);
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.INVALIDATED);
    assertThat(read()).isEqualTo(ReadReply.MISSING);
  }

  @Test
  default void fill_underAForeignOwner_neverFreesTheLease() {
    AcquireReply lease = acquireLease("a");
    fill("somebody else", entry(lease, randomBytes(9)));
    assertThat(readLeaseOwner()).isEqualTo(ownerId("a"));
  }

  @Test
  default void firstLoadAfterAnEviction_withoutLateCallers_isStored() {
    AcquireReply first = acquireAfterMark("E");
    assertThat(first.reason()).isEqualTo(Reason.RECENT_EVICTION);
    assertThat(await(store().fill(discardable(first, false)))).isEqualTo(FillOutcome.STORED);
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void firstLoadAfterAnEviction_withALateCaller_isDiscarded() {
    FillRequest local = discardable(acquireAfterMark("E"), true);
    assertThat(await(store().fill(local))).isEqualTo(FillOutcome.DISCARDED);
    assertThat(await(store().fill(local))).as("sent again").isEqualTo(FillOutcome.INVALIDATED);
    assertOnlyMarksAreLeft("S");

    FillRequest remote = discardable(acquireAfterMark("E"), false);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.WAIT);
    assertThat(await(store().fill(remote))).isEqualTo(FillOutcome.DISCARDED);
    assertOnlyMarksAreLeft("S");
  }

  @Test
  default void secondLoadAfterAnEviction_withLateCallers_isStored() {
    AcquireReply second = acquireAfterMark("S");
    assertThat(second.reason()).isEqualTo(Reason.SECOND_LOAD);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.WAIT);
    assertThat(await(store().fill(discardable(second, true)))).isEqualTo(FillOutcome.STORED);
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void loadWithLateCallers_withoutAMark_isDiscardedOnlyAfterAClear() {
    FillRequest usual = discardable(acquireLease("a"), true);
    assertThat(await(store().fill(usual))).isEqualTo(FillOutcome.STORED);
    harness().console().command("DEL", KEY.bytes());

    FillRequest afterClear =
        discardable(acquireLease("a"), true)
            .withIfOutdated(IfOutdated.DISCARD, RecentClear.YES, true);
    assertThat(await(store().fill(afterClear))).isEqualTo(FillOutcome.DISCARDED);
    assertOnlyMarksAreLeft("S");
  }

  @Test
  default void outdatedLoad_withoutTimeForASecond_isStoredButSoonStale() {
    FillRequest request =
        discardable(acquireAfterMark("E"), true)
            .withIfOutdated(IfOutdated.EXPIRE_SOON, RecentClear.NO, true);
    long before = readServerMillis();
    assertThat(await(store().fill(request))).isEqualTo(FillOutcome.STORED);
    assertThat(await(store().fill(request))).as("sent again").isEqualTo(FillOutcome.STORED);
    assertThat(readEntry().payload()).isEqualTo(request.entry().payload());
    assertThat(readEntry().softExpiryMillis())
        .isBetween(before + 2_000, readServerMillis() + 2_000);
  }

  @Test
  default void outdatedLoad_outOfMemory_isStillDiscarded() {
    FillRequest request = discardable(acquireAfterMark("E"), true);
    setOutOfMemory(true);
    FillOutcome outcome = await(store().fill(request));
    setOutOfMemory(false);
    assertThat(outcome).isEqualTo(FillOutcome.DISCARDED);
    assertOnlyMarksAreLeft("S");
  }

  @Test
  default void unshared_withoutAHolder_makesNobodyWait_andYieldsToALaterLoad() {
    AcquireReply own = acquire(requestBy("a").unshared());
    assertThat(own.status()).isEqualTo(Status.DEGRADED);
    AcquireReply later = acquireLease("b");
    assertThat(fillUnshared("a", own, 1)).isEqualTo(FillOutcome.STORED_LATE);
    assertThat(fill("b", entry(later, randomBytes(2)))).isEqualTo(FillOutcome.STORED);
    assertThat(readEntry().payload()).hasSize(2);
  }

  @Test
  default void unshared_besideAHolder_eachReplacesTheEarlierValue() {
    AcquireReply holder = acquireLease("a");
    AcquireReply first = acquire(requestBy("b").unshared());
    AcquireReply second = acquire(requestBy("c").unshared());
    assertThat(fill("a", entry(holder, randomBytes(1)))).isEqualTo(FillOutcome.STORED);
    assertThat(fillUnshared("b", first, 2)).isEqualTo(FillOutcome.STORED_LATE);
    assertThat(fillUnshared("c", second, 3)).isEqualTo(FillOutcome.STORED_LATE);
    assertThat(readEntry().payload()).hasSize(3);
  }

  @Test
  default void unshared_besideAHolder_isSoonStale() {
    acquireLease("a");
    AcquireReply own = acquire(requestBy("b").unshared());
    long before = readServerMillis();
    assertThat(fillUnshared("b", own, 1)).isEqualTo(FillOutcome.STORED_LATE);
    assertThat(readEntry().softExpiryMillis())
        .isBetween(before + 2_000, readServerMillis() + 2_000);
  }

  @Test
  default void unshared_alone_staysFresh() {
    AcquireReply own = acquire(requestBy("a").unshared());
    assertThat(fillUnshared("a", own, 1)).isEqualTo(FillOutcome.STORED);
    assertThat(readEntry().softExpiryMillis()).isGreaterThan(readServerMillis() + 2_000);
  }

  @Test
  default void unshared_whileOthersWaitForTheHolder_storesNothing() {
    acquireLease("a");
    AcquireReply own = acquire(requestBy("b").unshared());
    assertThat(acquire(requestBy("c")).status()).isEqualTo(Status.WAIT);
    assertThat(fillUnshared("b", own, 1)).isEqualTo(FillOutcome.SUPERSEDED);
    assertThat(read()).isEqualTo(ReadReply.MISSING);
  }

  @Test
  default void unshared_afterAnInvalidateOrPut_storesNothing() {
    AcquireReply beforeInvalidate = acquire(requestBy("a").unshared());
    await(store().invalidate(KEY, 0));
    assertThat(fillUnshared("a", beforeInvalidate, 1)).isEqualTo(FillOutcome.INVALIDATED);
    AcquireReply beforePut = acquire(requestBy("b").unshared());
    put(freshEntry(randomBytes(5)));
    assertThat(fillUnshared("b", beforePut, 1)).isEqualTo(FillOutcome.INVALIDATED);
    assertThat(readEntry().payload()).hasSize(5);
  }

  private FillOutcome fillUnshared(String ownerName, AcquireReply lease, int size) {
    FillRequest request =
        new FillRequest(KEY, ownerId(ownerName), entry(lease, randomBytes(size)), LONG_MILLIS);
    return await(store().fill(request.withReceipt(FillRequest.Receipt.UNCONFIRMED, 1)));
  }

  /** Gives "a" the lease of a marked key. The test writes the mark, so that it cannot expire. */
  private AcquireReply acquireAfterMark(String mark) {
    harness().console().command("SET", StoredForm.fillLeaseKey(KEY), mark, "PX", LONG_MILLIS);
    return acquireLease("a");
  }

  private FillRequest discardable(AcquireReply lease, boolean hasLateCallers) {
    return new FillRequest(KEY, ownerId("a"), entry(lease, randomBytes(9)), LONG_MILLIS)
        .withIfOutdated(IfOutdated.DISCARD, RecentClear.NO, hasLateCallers);
  }
}
