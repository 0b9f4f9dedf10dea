/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.StoreException;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.internal.cache.protocol.AcquireRequest.Mode;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.Environment;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.internal.SkewedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * Tests all operations on a server that is full, read-only or without scripts, and with wrong
 * clocks.
 */
interface FaultTck extends FillStoreSteps {
  @Test
  default void outOfMemory_fill_isRefusedAndTheLeaseCanBeReleased() {
    AcquireReply lease = acquireLease("a");
    setOutOfMemory(true);
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.REFUSED);
    assertThat(read()).isEqualTo(ReadReply.MISSING);
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.EXTENDED);
    assertThat(release("a", LONG_MILLIS)).isTrue();
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.COOLDOWN);
  }

  @Test
  default void outOfMemory_acquire_isNoLeaseWithTheStaleValue() {
    put(staleEntry());
    setOutOfMemory(true);
    AcquireReply reply = acquire(requestBy("a"));
    assertThat(reply.status()).isEqualTo(Status.NO_LEASE);
    assertThat(reply.granted()).isFalse();
    assertEqualEntries(requireNonNull(reply.entry()), readEntry());
    assertThat(leaseKey()).isNull();
    setOutOfMemory(false);
    assertThat(acquire(requestBy("a")).status()).isEqualTo(Status.STALE_GRANTED);
  }

  @Test
  default void outOfMemory_knownStates_areStillTold() {
    acquireLease("a");
    StoreKey other = StoreKey.of("tck:cache:other");
    await(store().put(other, freshEntry(), LONG_MILLIS, LONG_MILLIS));
    setOutOfMemory(true);
    assertThat(acquire(requestBy("a")).status()).isEqualTo(Status.MINE);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.WAIT);
    assertThat(acquire(requestBy("c").degraded()).status()).isIn(Status.WAIT, Status.DEGRADED);
    assertThat(await(store().acquire(requestBy("d").forKey(other).build())).status())
        .isEqualTo(Status.HIT);
    assertThat(await(store().read(other))).isInstanceOf(ReadReply.Found.class);
  }

  @Test
  default void outOfMemory_put_isRefusedAndChangesNothing() {
    StoredEntry entry = freshEntry();
    put(entry);
    AcquireReply lease = acquire(requestBy("a").mode(Mode.FORCED, null));
    setOutOfMemory(true);
    assertThat(await(store().put(KEY, freshEntry(randomBytes(30)), LONG_MILLIS, LONG_MILLIS)))
        .isEqualTo(PutOutcome.REFUSED);
    assertEqualEntries(readEntry(), entry);
    setOutOfMemory(false);
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.STORED);
  }

  @Test
  default void outOfMemory_invalidateAndExpire_areNeverRefused() {
    StoreKey other = StoreKey.of("tck:cache:other");
    put(freshEntry());
    await(store().put(other, freshEntry(), LONG_MILLIS, LONG_MILLIS));
    AcquireReply lease = acquire(requestBy("a").mode(Mode.FORCED, null));
    setOutOfMemory(true);
    await(store().invalidate(KEY, LONG_MILLIS));
    await(store().expire(other, LONG_MILLIS));
    assertThat(read()).isEqualTo(ReadReply.MISSING);
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.HOLDOFF);
    assertThat(await(store().acquire(requestBy("b").forKey(other).build())).status())
        .isEqualTo(Status.HOLDOFF);
    assertThat(((ReadReply.Found) await(store().read(other))).entry().softExpiryMillis())
        .isLessThan(farFutureMillis());
    setOutOfMemory(false);
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.INVALIDATED);
  }

  @Test
  default void readOnlyReplica_writes_failAsNotHappenedAndReadsGoOn() {
    assumeTrue(harness().hasReplicaOf(), "no server here can be made a replica");
    StoredEntry entry = freshEntry();
    put(entry);
    AcquireReply lease = acquire(requestBy("a").mode(Mode.FORCED, null));
    harness().console().command("REPLICAOF", "127.0.0.1", "1");
    try {
      assertEqualEntries(readEntry(), entry);
      assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.HIT);
      assertRejectedAsReadOnly(() ->
          store()
              .fill(new FillRequest(KEY, ownerId("a"), entry(lease, randomBytes(9)), LONG_MILLIS)));
      assertRejectedAsReadOnly(() -> store().put(KEY, freshEntry(), LONG_MILLIS, LONG_MILLIS));
      assertRejectedAsReadOnly(() -> store().invalidate(KEY, 0));
      assertRejectedAsReadOnly(() -> store().expire(KEY, 0));
      assertRejectedAsReadOnly(
          () -> store().extend(KEY, ownerId("a"), lease.epoch(), LONG_MILLIS, GRACE_MILLIS));
      assertRejectedAsReadOnly(() -> store().release(KEY, ownerId("a"), 0, GRACE_MILLIS));
      assertRejectedAsReadOnly(
          () -> store().acquire(requestBy("c").forKey(StoreKey.of("tck:none")).build()));
      assertEqualEntries(readEntry(), entry);
    } finally {
      harness().console().command("REPLICAOF", "NO", "ONE");
    }
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.STORED);
  }

  @Test
  default void scriptFlush_beforeEachOperation_goesUnnoticed() {
    Runnable flush = () -> harness().console().command("SCRIPT", "FLUSH");
    flush.run();
    AcquireReply lease = acquireLease("a");
    flush.run();
    assertThat(extend("a", lease, LONG_MILLIS, GRACE_MILLIS)).isEqualTo(ExtendOutcome.EXTENDED);
    flush.run();
    assertThat(fill("a", entry(lease, randomBytes(9)))).isEqualTo(FillOutcome.STORED);
    flush.run();
    assertThat(put(freshEntry())).isEqualTo(PutOutcome.STORED);
    flush.run();
    await(store().expire(KEY, 0));
    assertThat(readEntry().softExpiryMillis()).isLessThan(farFutureMillis());
    flush.run();
    await(store().invalidate(KEY, 0));
    assertThat(read()).isEqualTo(ReadReply.MISSING);
    AcquireReply second = acquireLease("b");
    flush.run();
    assertThat(release("b", 0)).isTrue();
    assertThat(second.granted()).isTrue();
  }

  @Test
  default void clients_withWrongClocks_agreeByTheServersClock() {
    Environment base = harness().environment();
    FillStore ahead = open(new SkewedEnvironment(base, Duration.ofDays(1)));
    FillStore behind = open(new SkewedEnvironment(base, Duration.ofDays(-400)));
    for (FillStore each : List.of(ahead, behind)) {
      long before = readServerMillis();
      long estimate = each.nowMillis(KEY);
      assertThat(estimate).isBetween(before - 60_000, readServerMillis() + 60_000);
    }

    AcquireReply lease = await(ahead.acquire(requestBy("a").build()));
    assertThat(lease.status()).isEqualTo(Status.GRANTED);
    assertThat(await(behind.acquire(requestBy("b").build())).status()).isEqualTo(Status.WAIT);
    long soft = ahead.nowMillis(KEY) + LONG_MILLIS;
    StoredEntry entry =
        new StoredEntry(
            false,
            false,
            soft,
            ahead.nowMillis(KEY),
            1,
            lease.epoch(),
            lease.seq(),
            1,
            randomBytes(9));
    assertThat(await(ahead.fill(new FillRequest(KEY, ownerId("a"), entry, 2 * LONG_MILLIS))))
        .isEqualTo(FillOutcome.STORED);
    assertThat(await(behind.acquire(requestBy("b").build())).status()).isEqualTo(Status.HIT);
    assertThat(await(ahead.acquire(requestBy("c").build())).status()).isEqualTo(Status.HIT);
    await(behind.expire(KEY, 0));
    assertThat(await(ahead.acquire(requestBy("c").build())).status())
        .isEqualTo(Status.STALE_GRANTED);
  }

  @Test
  default void clients_clockThatSteps_changesNothing() {
    SkewedEnvironment stepping = new SkewedEnvironment(harness().environment(), Duration.ZERO);
    FillStore other = open(stepping);
    stepping.stepWall(Duration.ofDays(-1000));
    assertThat(other.nowMillis(KEY))
        .isBetween(readServerMillis() - 60_000, readServerMillis() + 60_000);
    assertThat(await(other.acquire(requestBy("a").build())).status()).isEqualTo(Status.GRANTED);
  }

  private void assertRejectedAsReadOnly(Supplier<CompletionStage<?>> operation) {
    assertThatThrownBy(() -> await(operation.get()))
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOfSatisfying(
            StoreException.class, e -> assertThat(e.mayHaveHappened()).isFalse())
        .hasMessageContaining("READONLY");
  }
}
