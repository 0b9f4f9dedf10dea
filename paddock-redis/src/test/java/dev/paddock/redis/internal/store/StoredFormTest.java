/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.redis.internal.store.StoredForm.Role;
import dev.paddock.redis.internal.store.StoredForm.StoredKey;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class StoredFormTest {
  /** The example of docs/internals/protocol.md. */
  private static final String RECORD =
      "6f1ed002ab5595859014ebf0951522d9 fedcba9876543210 0000000001 0001795966634165"
          + " 0000000000010000 0000000000000000 0 --------------------------------";

  private static StoredKey key(String text) {
    return StoredForm.key(text.getBytes(UTF_8));
  }

  @Test
  void parsingARedisKey_returnsItsKindSuchAsLeaseOrCounter_andTheNameInIt() {
    assertThat(StoredForm.key(StoredForm.fillLeaseKey(StoreKey.of("posts:42"))))
        .isEqualTo(new StoredKey(Role.FILL_LEASE, "posts:42"));
    assertThat(StoredForm.key(StoredForm.leaseKey("nightly")))
        .isEqualTo(new StoredKey(Role.LEASE, "nightly"));
    assertThat(StoredForm.key(StoredForm.leaseKey("")))
        .as("a lease has a name, even an empty one, a counter has none")
        .isEqualTo(new StoredKey(Role.LEASE, ""));
    assertThat(StoredForm.key(LeaseKeys.leaseAndCounterKeys("nightly")[1]))
        .isEqualTo(new StoredKey(Role.LEASE_COUNTER, ""));
    assertThat(StoredForm.key(SlotTags.fenceKey("board".getBytes(UTF_8))))
        .isEqualTo(new StoredKey(Role.FENCE, "board"));
    assertThat(StoredForm.key(StoredForm.redlockLeaseKey("nightly")))
        .isEqualTo(new StoredKey(Role.REDLOCK_LEASE, "nightly"));
    assertThat(StoredForm.key(RedlockKeys.forLock("x")[1]).role()).isEqualTo(Role.REDLOCK_COUNTERS);
    assertThat(StoredForm.key(RedlockKeys.forLock("x")[2]).role()).isEqualTo(Role.REDLOCK_EPOCH);
    assertThat(key("pdk:tag:posts:news")).isEqualTo(new StoredKey(Role.BARRIER, "posts:news"));
    assertThat(key("pdk:all:posts:")).isEqualTo(new StoredKey(Role.BARRIER, "posts:"));
    assertThat(key("posts:42")).isEqualTo(new StoredKey(Role.OTHER, "posts:42"));
    assertThat(key("pdk:something")).isEqualTo(new StoredKey(Role.OTHER, "pdk:something"));
  }

  @Test
  void keyRoles_countersAndFencesHaveNoTtl_butLeasesDo() {
    assertThat(Role.LEASE.hasTimeToLive()).isTrue();
    assertThat(Role.FILL_LEASE.hasTimeToLive()).isTrue();
    assertThat(Role.BARRIER.hasTimeToLive()).isTrue();
    assertThat(Role.REDLOCK_LEASE.hasTimeToLive()).isTrue();
    assertThat(Role.LEASE_COUNTER.hasTimeToLive()).isFalse();
    assertThat(Role.FENCE.hasTimeToLive()).isFalse();
    assertThat(Role.REDLOCK_COUNTERS.hasTimeToLive()).isFalse();
    assertThat(Role.REDLOCK_EPOCH.hasTimeToLive()).isFalse();
  }

  @Test
  void loadLeaseRecord_documentedExample_isParsedAsTheScriptsParseIt() {
    StoredForm.FillLease lease = StoredForm.fillLease(RECORD.getBytes(UTF_8));
    assertThat(lease)
        .isEqualTo(
            new StoredForm.FillLease(
                "6f1ed002ab5595859014ebf0951522d9",
                "fedcba9876543210",
                1,
                1_795_966_634_165L,
                Duration.ofSeconds(10),
                0,
                false,
                null));
    if (lease != null) {
      assertThat(lease.isLive(1_795_966_634_164L)).isTrue();
      assertThat(lease.isLive(1_795_966_634_165L)).as("over").isFalse();
      assertThat(lease.isLive(1_795_966_624_165L)).as("as granted").isTrue();
      assertThat(lease.isLive(1_795_966_624_164L)).as("the clock stepped back").isFalse();
    }
  }

  @Test
  void loadLeaseRecord_extraFieldsAreAccepted_andMalformedRecordsGiveNull() {
    assertThat(StoredForm.fillLease((RECORD + " more").getBytes(UTF_8))).isNotNull();
    assertThat(StoredForm.fillLease((RECORD + "more").getBytes(UTF_8))).isNull();
    assertThat(StoredForm.fillLease(RECORD.substring(1).getBytes(UTF_8))).isNull();
    assertThat(StoredForm.fillLease("hello".getBytes(UTF_8))).isNull();
  }

  @Test
  void evictionMark_isToldFromRecordsAndReceipts() {
    assertThat(List.of("E", "S", "0", "", "ES", RECORD))
        .filteredOn(text -> StoredForm.isEvictionMark(text.getBytes(UTF_8)))
        .containsExactly("E", "S");
  }

  @Test
  void valueHeader_reportsWhetherItHasTagsAndWhenItsLoadStarted() {
    StoredEntry plain =
        new StoredEntry(false, false, 9, 1_795_966_624_165L, 5, 1, 1, 0, List.of(), new byte[7]);
    StoredEntry tagged =
        new StoredEntry(false, false, 9, 77, 5, 1, 1, 0, List.of("news"), new byte[0]);
    assertThat(head(EntryFormat.encode(plain)))
        .isEqualTo(new StoredForm.ValueHead(false, 1_795_966_624_165L));
    assertThat(head(EntryFormat.encode(tagged))).isEqualTo(new StoredForm.ValueHead(true, 77));

    byte[] later = EntryFormat.encode(tagged);
    later[3] = '2';
    assertThat(head(later))
        .as("of a later version: Paddock's, and no more is known")
        .isEqualTo(new StoredForm.ValueHead(false, 0));
    assertThat(StoredForm.valueHead("somebody's counter".repeat(9).getBytes(UTF_8))).isNull();
    assertThat(StoredForm.valueHead(new byte[0])).isNull();
  }

  private static StoredForm.@Nullable ValueHead head(byte[] stored) {
    return StoredForm.valueHead(Arrays.copyOf(stored, StoredForm.VALUE_HEAD));
  }

  @Test
  void storedWaiterQueue_isCountedByItsCommaSeparatedEntries_andAsZeroIfMissing() {
    assertThat(StoredForm.waiting(null)).isZero();
    assertThat(StoredForm.waiting(new byte[0])).isZero();
    assertThat(StoredForm.waiting("0123abcd,89abcdef,".getBytes(UTF_8))).isEqualTo(2);
  }

  @Test
  void scripts_haveDistinctSha1Hashes() {
    assertThat(StoredForm.scripts().keySet()).contains("GET_OR_ACQUIRE", "LEASE_ACQUIRE");
    assertThat(StoredForm.scripts().values())
        .doesNotHaveDuplicates()
        .allMatch(sha1 -> sha1.matches("[0-9a-f]{40}"))
        .hasSameSizeAs(StoredForm.scripts().keySet());
  }
}
