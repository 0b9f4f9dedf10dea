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
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.FillOutcome;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the writes that revoke a lease: put, invalidate and expire. */
interface WriteTck extends FillStoreSteps {
  @Test
  default void put_value_isStoredWithItsTtl() {
    StoredEntry entry = freshEntry();
    assertThat(put(entry)).isEqualTo(PutOutcome.STORED);
    assertEqualEntries(readEntry(), entry);
    assertThat(ttl(KEY)).isBetween(1L, LONG_MILLIS);
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void put_loadInFlight_isBeaten() {
    AcquireReply lease = acquireLease("a");
    StoredEntry entry = freshEntry();
    put(entry);
    assertThat(leaseKey()).isNull();
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.INVALIDATED);
    assertEqualEntries(readEntry(), entry);
  }

  @Test
  default void put_holdOff_stays() {
    await(store().invalidate(KEY, LONG_MILLIS));
    StoredEntry entry = freshEntry();
    put(entry);
    assertEqualEntries(readEntry(), entry);
    AcquireReply reply = acquire(requestBy("a").mode(Mode.FORCED, null));
    assertThat(reply.status()).isEqualTo(Status.HOLDOFF);
    assertThat(reply.leftMillis()).isBetween(LONG_MILLIS / 2, LONG_MILLIS);
  }

  @Test
  default void put_afterItsTime_doesNothing() {
    StoredEntry entry = freshEntry();
    put(entry);
    harness().console().command("CLIENT", "PAUSE", CLIENT_PAUSE_MILLIS);
    assertThat(await(store().put(KEY, freshEntry(randomBytes(30)), LONG_MILLIS, 20)))
        .isEqualTo(PutOutcome.TOO_LATE);
    assertEqualEntries(readEntry(), entry);
  }

  @Test
  default void invalidate_value_isGoneAndOnlyAMarkIsLeft() {
    put(freshEntry());
    await(store().invalidate(KEY, 0));
    assertOnlyMarksAreLeft("E");
    await(store().invalidate(KEY, 0));
    assertOnlyMarksAreLeft("E");
  }

  @Test
  default void invalidate_lease_isNobodysAndTheNextEpochBegins() {
    assertNewEpoch(acquire(requestBy("a").epoch(1)));
    await(store().invalidate(KEY, 0));
    AcquireReply next = acquire(requestBy("b").epoch(2));
    assertThat(next.status()).isEqualTo(Status.GRANTED);
    assertNewEpoch(next);
    assertThat(next.seq()).isEqualTo(1);
  }

  @Test
  default void invalidate_withHoldOff_nobodyMayStoreUntilItIsOver() {
    put(freshEntry());
    await(store().invalidate(KEY, LONG_MILLIS));
    AcquireReply reply = acquire(requestBy("a"));
    assertThat(reply.status()).isEqualTo(Status.HOLDOFF);
    assertThat(reply.granted()).isFalse();
    assertThat(reply.leftMillis()).isBetween(1L, LONG_MILLIS);
    assertThat(reply.entry()).isNull();
    assertThat(acquire(requestBy("b").degraded()).status()).isEqualTo(Status.HOLDOFF);
    assertThat(readLeaseTtl()).isBetween(1L, LONG_MILLIS);
  }

  @Test
  default void invalidate_holdOffThatIsOver_letsTheNextOneLoad() {
    await(store().invalidate(KEY, SHORT_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    assertThat(acquire(requestBy("a")).status()).isEqualTo(Status.GRANTED);
  }

  @Test
  default void invalidate_twoHoldOffs_theLaterOneStays() {
    await(store().invalidate(KEY, LONG_MILLIS));
    await(store().invalidate(KEY, SHORT_MILLIS));
    await(store().invalidate(KEY, 0));
    await(store().expire(KEY, SHORT_MILLIS));
    assertThat(acquire(requestBy("a")).leftMillis()).isBetween(LONG_MILLIS / 2, LONG_MILLIS);
    await(store().invalidate(KEY, 2 * LONG_MILLIS));
    assertThat(acquire(requestBy("a")).leftMillis())
        .isBetween(LONG_MILLIS + LONG_MILLIS / 2, 2 * LONG_MILLIS);
  }

  @Test
  default void invalidateUnlessPut_freshOrStalePut_keepsIt() {
    for (StoredEntry entry : List.of(freshEntry(), staleEntry())) {
      put(entry);
      await(store().invalidateUnlessPut(KEY));
      assertThat(readEntry()).usingRecursiveComparison().isEqualTo(entry);
    }
  }

  @Test
  default void invalidateUnlessPut_put_keepsAnEarlierHoldOff() {
    await(store().invalidate(KEY, LONG_MILLIS));
    put(staleEntry());
    await(store().invalidateUnlessPut(KEY));
    assertThat(acquire(requestBy("a")).status()).isEqualTo(Status.HOLDOFF);
  }

  @Test
  default void invalidateUnlessPut_loadedValue_deletesIt() {
    fill("a", entry(acquireLease("a"), randomBytes(9)));
    await(store().invalidateUnlessPut(KEY));
    assertThat(read()).isEqualTo(ReadReply.MISSING);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.GRANTED);
  }

  @Test
  default void invalidateUnlessPut_nothingStored_endsTheLease() {
    AcquireReply lease = acquireLease("a");
    await(store().invalidateUnlessPut(KEY));
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.INVALIDATED);
  }

  @Test
  default void expire_value_isStaleWithItsPayloadAndItsTtl() {
    StoredEntry before =
        new StoredEntry(
            false, true, farFutureMillis(), 123, 45, StoredEntry.NO_EPOCH, 0, 7, randomBytes(900));
    put(before);
    long ttl = ttl(KEY);
    await(store().expire(KEY, 0));
    StoredEntry after = readEntry();
    assertThat(after.payload()).isEqualTo(before.payload());
    assertThat(after.compressed()).isTrue();
    assertThat(after.loadStartMillis()).isEqualTo(123);
    assertThat(after.loadMillis()).isEqualTo(45);
    assertThat(after.schemaVersion()).isEqualTo(7);
    assertThat(after.epoch()).isEqualTo(StoredEntry.NO_EPOCH);
    assertThat(ttl(KEY)).isBetween(ttl - LONG_MILLIS / 2, ttl);
    AcquireReply reply = acquire(requestBy("a"));
    assertThat(reply.status()).isEqualTo(Status.STALE_GRANTED);
    assertThat(requireNonNull(reply.entry()).payload()).isEqualTo(before.payload());
  }

  @Test
  default void expire_filledValue_losesItsEpoch() {
    AcquireReply lease = acquireLease("a");
    StoredEntry entry = entry(lease, randomBytes(9));
    fill("a", entry);
    await(store().expire(KEY, 0));
    assertThat(readEntry().epoch()).isEqualTo(StoredEntry.NO_EPOCH);
    assertThat(readEntry().seq()).isZero();
    assertThat(fill("a", entry)).isEqualTo(FillOutcome.INVALIDATED);
    assertThat(readEntry().softExpiryMillis()).isLessThan(farFutureMillis());
  }

  @Test
  default void expire_staleValue_isNotMadeFresher() {
    put(staleEntry());
    await(store().expire(KEY, 0));
    assertThat(readEntry().softExpiryMillis()).isEqualTo(staleEntry().softExpiryMillis());
  }

  @Test
  default void expire_nothingStored_endsTheLeaseAllTheSame() {
    AcquireReply lease = acquireLease("a");
    await(store().expire(KEY, 0));
    assertThat(read()).isEqualTo(ReadReply.MISSING);
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.INVALIDATED);
    assertOnlyMarksAreLeft("E");
  }

  @Test
  default void expire_withHoldOff_servesTheStaleValue() {
    put(freshEntry());
    await(store().expire(KEY, LONG_MILLIS));
    AcquireReply reply = acquire(requestBy("a"));
    assertThat(reply.status()).isEqualTo(Status.HOLDOFF);
    assertThat(requireNonNull(reply.entry()).payload()).hasSize(3);
  }
}
