/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.spi.ExtendOutcome;
import org.junit.jupiter.api.Test;

/** Tests the renewal of a lease. */
interface ExtendTck extends FillStoreSteps {
  @Test
  default void extend_ownLease_lastsItsFullLengthFromNow() {
    AcquireReply lease = acquire(requestBy("a").lease(SHORT_MILLIS, 2 * LONG_MILLIS));
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.EXTENDED);
    harness().passTime(EXPIRY_WAIT);
    AcquireReply other = acquire(requestBy("b"));
    assertThat(other.status()).isEqualTo(Status.WAIT);
    assertThat(other.leftMillis()).isBetween(LONG_MILLIS / 2, LONG_MILLIS);
    assertThat(acquire(requestBy("a")).status()).isEqualTo(Status.MINE);
  }

  @Test
  default void extend_ownLeaseThatRanOut_isLiveAgain() {
    AcquireReply lease = acquire(requestBy("a").lease(SHORT_MILLIS, GRACE_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.EXTENDED);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.WAIT);
  }

  @Test
  default void extend_shorter_shortensNeitherLeaseNorRecord() {
    AcquireReply lease = acquireLease("a");
    assertThat(extend("a", lease, SHORT_MILLIS, 2 * SHORT_MILLIS))
        .isEqualTo(ExtendOutcome.EXTENDED);
    assertThat(readLeaseTtl()).isGreaterThan(GRACE_MILLIS - LONG_MILLIS);
    harness().passTime(EXPIRY_WAIT);
    assertThat(acquire(requestBy("b")).leftMillis()).isGreaterThan(SHORT_MILLIS);
  }

  @Test
  default void extend_leaseOfANewerOwner_isLost() {
    AcquireReply lease = acquire(requestBy("a").lease(SHORT_MILLIS, GRACE_MILLIS));
    harness().passTime(EXPIRY_WAIT);
    acquireLease("b");
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.LOST);
    assertThat(readLeaseOwner()).isEqualTo(ownerId("b"));
  }

  @Test
  default void extend_releasedLease_isLost() {
    AcquireReply lease = acquireLease("a");
    await(store().releaseEarly(KEY, ownerId("a"), GRACE_MILLIS));
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.LOST);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.GRANTED);
  }

  @Test
  default void extend_leaseThatIsGone_isInvalidatedAndNeverRecreated() {
    AcquireReply lease = acquireLease("a");
    await(store().invalidate(KEY, 0));
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.INVALIDATED);
    assertOnlyMarksAreLeft("E");

    AcquireReply second = acquireLease("b");
    fill("b", entry(second, randomBytes(9)));
    assertThat(extend("b", second, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.INVALIDATED);
    assertThat(leaseKey()).isNull();
  }

  @Test
  default void extend_afterAnInvalidateWithHoldOff_isInvalidated() {
    AcquireReply lease = acquireLease("a");
    await(store().invalidate(KEY, LONG_MILLIS));
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.INVALIDATED);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.HOLDOFF);
  }

  @Test
  default void extend_otherEpoch_isInvalidated() {
    AcquireReply lease = acquire(requestBy("a").epoch(1));
    await(store().invalidate(KEY, 0));
    acquire(requestBy("b").epoch(2));
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.INVALIDATED);
    assertThat(readLeaseOwner()).isEqualTo(ownerId("b"));
  }
}
