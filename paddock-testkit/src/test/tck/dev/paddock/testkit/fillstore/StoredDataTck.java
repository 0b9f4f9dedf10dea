/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.internal.ClusterSlots;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests all operations on unusual keys, and on foreign or damaged data. */
interface StoredDataTck extends FillStoreSteps {
  int HEADER_MUTATION_COUNT = 250;

  @Test
  default void garbage_inPlaceOfTheValue_isUnreadableAndReplacedByTheNextFill() {
    List<byte[]> foreign = new ArrayList<>();
    foreign.add(new byte[0]);
    foreign.add("PDK1".getBytes(UTF_8));
    foreign.add("{\"json\": true}".getBytes(UTF_8));
    foreign.add(new byte[99]);
    foreign.add(randomBytes(500));
    byte[] otherVersion = encodeThroughStore(freshEntry());
    otherVersion[3] = '2';
    foreign.add(otherVersion);
    foreign.add(Arrays.copyOf(encodeThroughStore(freshEntry()), 98));
    for (byte[] each : foreign) {
      harness().console().command("SET", KEY.bytes(), each, "PX", LONG_MILLIS);
      assertUnreadableAndReplaceable();
    }
  }

  @Test
  default void garbage_otherTypeInPlaceOfTheValue_isUnreadableAndReplacedByTheNextFill() {
    List<Consumer<byte[]>> types =
        List.of(
            v -> harness().console().command("RPUSH", v, "x"),
            v -> harness().console().command("HSET", v, "f", "x"));
    for (Consumer<byte[]> each : types) {
      each.accept(KEY.bytes());
      assertUnreadableAndReplaceable();
      each.accept(KEY.bytes());
      assertThat(put(freshEntry())).isEqualTo(PutOutcome.STORED);
      await(store().invalidate(KEY, 0));
      each.accept(KEY.bytes());
      await(store().expire(KEY, 0));
      assertThat(read()).isEqualTo(ReadReply.MISSING);
      each.accept(KEY.bytes());
      await(store().invalidate(KEY, 0));
      assertThat(read()).isEqualTo(ReadReply.MISSING);
    }
  }

  @Test
  default void garbage_inPlaceOfTheLease_isNoLease() {
    acquire(requestBy("a"));
    StoreKey lease = requireNonNull(leaseKey());
    harness().console().command("DEL", lease.bytes());

    harness().console().command("RPUSH", lease.bytes(), "x");
    harness().console().command("PEXPIRE", lease.bytes(), LONG_MILLIS);
    AcquireReply first = acquire(requestBy("b").epoch(3));
    assertThat(first.status()).isEqualTo(Status.GRANTED);
    assertNewEpoch(first);
    assertThat(readLeaseTtl()).isBetween(1L, GRACE_MILLIS);
    await(store().invalidate(KEY, 0));

    for (String malformed :
        List.of("", "x", ownerId("b"), ownerId("b") + " -1 ? zz 1e9 5", "-".repeat(146))) {
      harness().console().command("SET", lease.bytes(), malformed);
      AcquireReply second = acquire(requestBy("c").epoch(4));
      assertThat(second.status()).isEqualTo(Status.GRANTED);
      assertNewEpoch(second);
      assertThat(second.seq()).isEqualTo(1);
      assertThat(readLeaseTtl()).isBetween(1L, GRACE_MILLIS);
      await(store().invalidate(KEY, 0));
    }
  }

  @Test
  default void garbage_eachByteOfTheLeaseRecord_isJudgedByItsForm() {
    acquire(requestBy("a"));
    byte[] record = readLeaseRecord().getBytes(ISO_8859_1);
    byte[] name = requireLeaseKey();
    for (int at = 0; at < record.length; at++) {
      byte[] broken = record.clone();
      broken[at] = '~';
      harness().console().command("SET", name, broken, "PX", LONG_MILLIS);
      AcquireReply reply = acquire(requestBy("b").epoch(5));
      assertThat(reply.status()).as("byte %s", at).isEqualTo(Status.GRANTED);
      assertNewEpoch(reply);
      await(store().invalidate(KEY, 0));
    }
    harness().console().command("SET", name, record, "PX", LONG_MILLIS);
    assertThat(acquire(requestBy("b").epoch(5)).status()).isEqualTo(Status.WAIT);
  }

  @Test
  default void lease_recordWithMoreFields_isReadAndKeepsThem() {
    AcquireReply lease = acquire(requestBy("a"));
    harness().console().command("APPEND", requireLeaseKey(), " more");
    assertThat(acquire(requestBy("b")).status()).isEqualTo(Status.WAIT);
    assertThat(await(store().extend(KEY, ownerId("a"), lease.epoch(), LONG_MILLIS, GRACE_MILLIS)))
        .isEqualTo(ExtendOutcome.EXTENDED);
    assertThat(readLeaseRecord()).endsWith(" more");
    assertThat(fill("a", entry(lease, randomBytes(3)))).isEqualTo(FillOutcome.STORED);
  }

  @Test
  default void headerMutations_anyBytes_areJudgedAlikeByScriptsAndReader() {
    byte[] validEntry = encodeThroughStore(freshEntry());
    for (int i = 0; i < HEADER_MUTATION_COUNT; i++) {
      assertParsersAgree(mutateHeader(validEntry));
    }
  }

  @Test
  default void headerMutations_eachByte_isJudgedAlikeByScriptsAndReader() {
    byte[] validEntry = encodeThroughStore(freshEntry());
    for (int at = 0; at < 99; at++) {
      for (byte each : "09aFgNC-T .".getBytes(UTF_8)) {
        byte[] mutated = validEntry.clone();
        mutated[at] = each;
        assertParsersAgree(mutated);
      }
    }
  }

  @Test
  default void keys_ofAnyBytes_workAndShareASlotWithTheirLease() {
    List<byte[]> names = new ArrayList<>();
    for (String text :
        new String[] {
          "c:",
          "c: ",
          "c:a b",
          "c:}",
          "c:}a",
          "c:a}b",
          "c:{a}",
          "c:{}",
          "c:{}a",
          "c:{",
          "c:x{y}z",
          "c:{{a}}",
          "{c}:{d}",
          "c:\n",
          "c:\r\n*1\r\n",
          "c:\0",
          "c:\"'\\",
          "c:%d%s",
          "c:\u00e9\u4e16",
          "c:\ud83d\ude00",
          "c:*?[",
          "pdk:{x}:c:k",
          "c:" + "long".repeat(16 * 1024)
        }) {
      names.add(text.getBytes(UTF_8));
    }
    names.add(new byte[0]);
    for (int i = 0; i < 10; i++) {
      names.add(randomBytes(1 + random().nextInt(40)));
    }
    for (byte[] name : names) {
      StoreKey each = StoreKey.of(name);
      String described = "seed " + SEED + ", key " + each;
      AcquireReply lease = await(store().acquire(requestBy("a").forKey(each).build()));
      assertThat(lease.status()).as(described).isEqualTo(Status.GRANTED);
      StoreKey record = leaseKey(each);
      assertThat(record).as(described).isNotNull();
      assertThat(ClusterSlots.of(requireNonNull(record).bytes()))
          .as(described)
          .isEqualTo(ClusterSlots.of(name));
      StoredEntry entry = entry(lease, randomBytes(9));
      assertThat(await(store().fill(new FillRequest(each, ownerId("a"), entry, LONG_MILLIS))))
          .as(described)
          .isEqualTo(FillOutcome.STORED);
      assertEqualEntries(((ReadReply.Found) await(store().read(each))).entry(), entry);
      await(store().invalidate(each, 0));
      assertThat(await(store().read(each))).as(described).isEqualTo(ReadReply.MISSING);
    }
    assertOnlyMarksAreLeft("E");
  }

  @Test
  default void keys_different_neverShareALease() {
    assertThat(await(store().acquire(requestBy("a").forKey(StoreKey.of("c:1")).build())).granted())
        .isTrue();
    assertThat(await(store().acquire(requestBy("b").forKey(StoreKey.of("c:2")).build())).granted())
        .isTrue();
    assertThat(await(store().acquire(requestBy("c").forKey(StoreKey.of("c:")).build())).granted())
        .isTrue();
  }

  private void assertUnreadableAndReplaceable() {
    assertThat(read()).isInstanceOf(ReadReply.Unreadable.class);
    AcquireReply lease = acquire(requestBy("a"));
    assertThat(lease.status()).isEqualTo(Status.GRANTED);
    assertThat(lease.unreadable()).isTrue();
    assertThat(lease.entry()).isNull();
    assertThat(acquire(requestBy("b")).unreadable()).isTrue();
    StoredEntry entry = entry(lease, randomBytes(9));
    assertThat(fill("a", entry)).isEqualTo(FillOutcome.STORED);
    assertEqualEntries(readEntry(), entry);
    await(store().invalidate(KEY, 0));
  }

  private void assertParsersAgree(byte[] bytes) {
    String described = "seed " + SEED + ", bytes " + new String(bytes, ISO_8859_1);
    harness().console().command("SET", KEY.bytes(), bytes, "PX", LONG_MILLIS);

    ReadReply byReader = read();
    AcquireReply byScript = acquire(requestBy("a"));
    if (byReader instanceof ReadReply.Found found) {
      assertThat(byScript.unreadable()).as(described).isFalse();
      assertEqualEntries(requireNonNull(byScript.entry(), described), found.entry());
      assertThat(byScript.status()).as(described).isIn(Status.HIT, Status.STALE_GRANTED);
    } else {
      assertThat(byScript.unreadable()).as(described).isTrue();
      assertThat(byScript.status()).as(described).isEqualTo(Status.GRANTED);
    }
    await(store().expire(KEY, 0));
    ReadReply expired = read();
    if (byReader instanceof ReadReply.Found found) {
      assertThat(expired).as(described).isInstanceOf(ReadReply.Found.class);
      assertThat(((ReadReply.Found) expired).entry().payload())
          .as(described)
          .isEqualTo(found.entry().payload());
    } else {
      assertThat(expired).as(described).isEqualTo(ReadReply.MISSING);
    }
  }

  private byte[] mutateHeader(byte[] validEntry) {
    String alphabet = "0123456789abcdefghVNCT- PDK\n\0.+x";
    byte[] mutated = validEntry.clone();
    int kind = random().nextInt(10);
    if (kind == 0) {
      return Arrays.copyOf(validEntry, random().nextInt(validEntry.length));
    }
    if (kind == 1) {
      // Set the header's length field to a value that is too small, valid or too large.
      byte[] length = zeroPadded(95 + random().nextInt(20), 4);
      System.arraycopy(length, 0, mutated, 5, length.length);
      return mutated;
    }
    for (int changes = 1 + random().nextInt(3); changes > 0; changes--) {
      int at = random().nextInt(100);
      mutated[at] =
          random().nextBoolean()
              ? (byte) alphabet.charAt(random().nextInt(alphabet.length()))
              : (byte) random().nextInt(256);
    }
    return mutated;
  }

  private byte[] encodeThroughStore(StoredEntry entry) {
    put(entry);
    Object bytes = harness().console().command("GET", KEY.bytes());
    await(store().invalidate(KEY, 0));
    return (byte[]) requireNonNull(bytes, "nothing stored");
  }
}
