/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests reads. */
interface ReadTck extends FillStoreSteps {
  @Test
  default void read_nothingStored_isMissing() {
    assertThat(read()).isEqualTo(ReadReply.MISSING);
  }

  @Test
  default void read_entry_comesBackAsItWasStored() {
    for (int i = 0; i < 50; i++) {
      boolean negative = random().nextInt(4) == 0;
      StoredEntry entry =
          new StoredEntry(
              negative,
              random().nextBoolean(),
              random().nextLong(10_000_000_000_000_000L),
              random().nextLong(10_000_000_000_000_000L),
              random().nextLong(10_000_000_000L),
              StoredEntry.NO_EPOCH,
              random().nextLong(10_000_000_000L),
              random().nextInt(Integer.MAX_VALUE),
              negative ? new byte[0] : randomBytes(random().nextInt(300)));
      assertThat(put(entry)).isEqualTo(PutOutcome.STORED);
      assertEqualEntries(readEntry(), entry);
    }
  }

  @Test
  default void read_emptyPayloadAndNegativeAndMissing_areThreeThings() {
    put(freshEntry(new byte[0]));
    assertThat(readEntry().negative()).isFalse();
    assertThat(readEntry().payload()).isEmpty();
    put(new StoredEntry(true, false, farFutureMillis(), 1, 1, 0, 0, 1, new byte[0]));
    assertThat(readEntry().negative()).isTrue();
    await(store().invalidate(KEY, 0));
    assertThat(read()).isEqualTo(ReadReply.MISSING);
  }

  @Test
  default void read_aMegabyteOfAllBytes_comesBack() {
    byte[] payload = new byte[1 << 20];
    for (int i = 0; i < payload.length; i++) {
      payload[i] = (byte) (i ^ (i >> 8));
    }
    AcquireReply lease = acquireLease("a");
    assertThat(fill("a", entry(lease, payload))).isEqualTo(FillOutcome.STORED);
    assertThat(readEntry().payload()).isEqualTo(payload);
    assertThat(requireNonNull(acquire(requestBy("b")).entry()).payload()).isEqualTo(payload);
  }

  @Test
  default void read_tenYearsToLive_keepsItsTtl() {
    long tenYears = Duration.ofDays(3650).toMillis();
    assertThat(await(store().put(KEY, freshEntry(), tenYears, LONG_MILLIS)))
        .isEqualTo(PutOutcome.STORED);
    assertThat(ttl(KEY)).isBetween(tenYears - LONG_MILLIS, tenYears);
    await(store().invalidate(KEY, 0));
    AcquireReply lease = acquireLease("a");
    await(store().fill(new FillRequest(KEY, ownerId("a"), entry(lease, randomBytes(3)), tenYears)));
    assertThat(ttl(KEY)).isBetween(tenYears - LONG_MILLIS, tenYears);
  }

  @Test
  default void readAll_eachKeyHasItsOwnAnswer_inTheOrderAsked() {
    List<StoreKey> keys = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      // Give half of the keys the same hash tag, so that they share a slot on a cluster.
      keys.add(StoreKey.of(i % 2 == 0 ? "tck:{all}:" + i : "tck:all:" + i));
    }
    List<StoredEntry> entries = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      StoredEntry entry = freshEntry(randomBytes(i));
      entries.add(entry);
      if (i % 3 != 0) {
        await(store().put(keys.get(i), entry, LONG_MILLIS, LONG_MILLIS));
      }
    }
    harness().console().command("SET", keys.get(1).bytes(), "foreign");
    List<CompletionStage<ReadReply>> replies = store().readAll(keys);
    assertThat(replies).hasSameSizeAs(keys);
    for (int i = 0; i < keys.size(); i++) {
      ReadReply reply = await(replies.get(i));
      if (i == 1) {
        assertThat(reply).isInstanceOf(ReadReply.Unreadable.class);
      } else if (i % 3 == 0) {
        assertThat(reply).as("key %s", i).isEqualTo(ReadReply.MISSING);
      } else {
        assertEqualEntries(((ReadReply.Found) reply).entry(), entries.get(i));
      }
    }
  }

  @Test
  default void readAll_keyOfAnotherType_isNoValueAndNoErrorForTheOthers() {
    StoreKey other = StoreKey.of("tck:cache:{key}:other");
    put(freshEntry(randomBytes(3)));
    harness().console().command("RPUSH", other.bytes(), "a list");
    List<CompletionStage<ReadReply>> replies = store().readAll(List.of(other, KEY));
    assertThat(await(replies.get(0))).isNotInstanceOf(ReadReply.Found.class);
    assertThat(await(replies.get(1))).isInstanceOf(ReadReply.Found.class);
  }

  @Test
  default void readAll_oneKeyOrNone_isAsGood() {
    put(freshEntry(randomBytes(3)));
    assertThat(store().readAll(List.of())).isEmpty();
    assertThat(await(store().readAll(List.of(KEY)).get(0))).isInstanceOf(ReadReply.Found.class);
  }
}
