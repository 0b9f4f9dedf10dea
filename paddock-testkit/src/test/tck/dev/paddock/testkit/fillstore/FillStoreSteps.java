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
import dev.paddock.internal.cache.protocol.AcquireRequest;
import dev.paddock.internal.cache.protocol.AcquireRequest.Mode;
import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.Environment;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.internal.Sha1;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The steps and assertions that the parts of {@link FillStoreTck} share. */
interface FillStoreSteps {
  /** A duration in milliseconds that outlasts any test. */
  long LONG_MILLIS = 3_600_000;

  long GRACE_MILLIS = 2 * LONG_MILLIS;

  /** A duration in milliseconds that a test can wait out. */
  long SHORT_MILLIS = 40;

  Duration EXPIRY_WAIT = Duration.ofMillis(SHORT_MILLIS + 20);
  long CLIENT_PAUSE_MILLIS = 2_000;
  long MARK_MILLIS = 5_000;

  long SEED = Long.getLong("paddock.tck.seed", 1);

  StoreKey KEY = StoreKey.of("tck:cache:key");
  byte[] CACHE_PREFIX = "tck:cache:".getBytes(UTF_8);
  StoreKey KEY_WITH_CACHE_PREFIX = StoreKey.of(CACHE_PREFIX, "key".getBytes(UTF_8));
  StoreKey TAG_KEY = StoreKey.of("pdk:tag:tck:cache:red");

  FillStoreHarness harness();

  FillStore store();

  /** Opens a further store, which is closed after the test. */
  FillStore open(Environment environment);

  SplittableRandom random();

  Set<Long> seenEpochs();

  default void assertNewEpoch(AcquireReply reply) {
    assertThat(reply.epoch()).isNotEqualTo(StoredEntry.NO_EPOCH);
    assertThat(seenEpochs().add(reply.epoch())).as("another epoch than before").isTrue();
  }

  default long invalidateTestTag(long aheadMillis) {
    return await(
        store()
            .raiseBarrier(
                new BarrierRequest(TAG_KEY, CACHE_PREFIX, "tred", aheadMillis, LONG_MILLIS)));
  }

  default AcquireBuilder requestBy(String ownerName) {
    return new AcquireBuilder(KEY, ownerId(ownerName), random());
  }

  default AcquireReply acquire(AcquireBuilder request) {
    return await(store().acquire(request.build()));
  }

  default AcquireReply acquireLease(String ownerName) {
    return acquireLease(ownerName, LONG_MILLIS, GRACE_MILLIS);
  }

  default AcquireReply acquireLease(String ownerName, long leaseMillis, long graceMillis) {
    AcquireReply reply = acquire(requestBy(ownerName).lease(leaseMillis, graceMillis));
    assertThat(reply.status()).isEqualTo(Status.GRANTED);
    return reply;
  }

  default FillOutcome fill(String ownerName, StoredEntry entry) {
    return await(store().fill(new FillRequest(KEY, ownerId(ownerName), entry, LONG_MILLIS)));
  }

  /** Asserts that there is no value and no lease record. The marks may already have expired. */
  default void assertOnlyMarksAreLeft(String mark) {
    assertThat(harness().console().snapshot().values())
        .allSatisfy(state -> {
          assertThat(state.string()).isEqualTo(mark);
          assertThat(state.ttlMillis()).isBetween(0L, MARK_MILLIS);
        });
  }

  default PutOutcome put(StoredEntry entry) {
    return await(store().put(KEY, entry, LONG_MILLIS, LONG_MILLIS));
  }

  default boolean release(String ownerName, long coolDownMillis) {
    return await(store().release(KEY, ownerId(ownerName), coolDownMillis, GRACE_MILLIS));
  }

  default ExtendOutcome extend(String ownerName, AcquireReply lease, long leaseMillis, long grace) {
    return await(store().extend(KEY, ownerId(ownerName), lease.epoch(), leaseMillis, grace));
  }

  default ReadReply read() {
    return await(store().read(KEY));
  }

  default StoredEntry readEntry() {
    ReadReply reply = read();
    assertThat(reply).isInstanceOf(ReadReply.Found.class);
    return ((ReadReply.Found) reply).entry();
  }

  default <T extends @Nullable Object> T await(CompletionStage<T> stage) {
    return harness().await(stage);
  }

  default String ownerId(String ownerName) {
    return Sha1.hex(ownerName.getBytes(UTF_8)).substring(0, 32);
  }

  default StoredEntry freshEntry() {
    return freshEntry(new byte[] {1, 2, 3});
  }

  default StoredEntry freshEntry(byte[] payload) {
    return new StoredEntry(
        false, false, farFutureMillis(), 1, 1, StoredEntry.NO_EPOCH, 0, 1, payload);
  }

  default StoredEntry staleEntry() {
    return new StoredEntry(
        false, false, 1_000_000_000_000L, 1, 1, StoredEntry.NO_EPOCH, 0, 1, new byte[] {4, 5, 6});
  }

  default StoredEntry entry(AcquireReply lease, byte[] payload) {
    return new StoredEntry(
        false, false, farFutureMillis(), 1, 1, lease.epoch(), lease.seq(), 1, payload);
  }

  default long farFutureMillis() {
    return 4_000_000_000_000L;
  }

  default byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    random().nextBytes(bytes);
    return bytes;
  }

  default byte[] zeroPadded(long number, int width) {
    String text = Long.toString(number);
    return ("0".repeat(width - text.length()) + text).getBytes(UTF_8);
  }

  default void setOutOfMemory(boolean full) {
    harness().console().command("CONFIG", "SET", "maxmemory", full ? "1" : "0");
  }

  default long readServerMillis() {
    List<?> time = (List<?>) requireNonNull(harness().console().command("TIME"), "TIME");
    byte[] seconds = (byte[]) requireNonNull(time.get(0), "seconds");
    byte[] micros = (byte[]) requireNonNull(time.get(1), "micros");
    return Long.parseLong(new String(seconds, UTF_8)) * 1000
        + Long.parseLong(new String(micros, UTF_8)) / 1000;
  }

  default long ttl(StoreKey storeKey) {
    return Long.parseLong(harness().console().text("PTTL", storeKey.bytes()));
  }

  default @Nullable StoreKey leaseKey() {
    return leaseKey(KEY);
  }

  /** Finds the key of a value's lease record, which has the form {@code pdk:{TAG}:<key>}. */
  default @Nullable StoreKey leaseKey(StoreKey valueKey) {
    String suffix = "}:" + decodeLatin1(valueKey);
    List<StoreKey> all = new ArrayList<>();
    for (StoreKey each : harness().console().snapshot().keySet()) {
      String name = decodeLatin1(each);
      if (name.startsWith("pdk:{")
          && name.endsWith(suffix)
          && name.indexOf('}') == name.length() - suffix.length()) {
        all.add(each);
      }
    }
    assertThat(all).as("lease records of %s", valueKey).hasSizeLessThan(2);
    return all.isEmpty() ? null : all.get(0);
  }

  default byte[] requireLeaseKey() {
    return requireNonNull(leaseKey(), "no lease record").bytes();
  }

  default String decodeLatin1(StoreKey name) {
    return new String(name.bytes(), ISO_8859_1);
  }

  default long readLeaseTtl() {
    return ttl(StoreKey.of(requireLeaseKey()));
  }

  default String readLeaseOwner() {
    return readLeaseRecord().substring(0, 32);
  }

  default String readLeaseRecord() {
    Map<StoreKey, KeyState> all = harness().console().snapshot();
    return requireNonNull(
        requireNonNull(all.get(StoreKey.of(requireLeaseKey())), "lease").string(), "record");
  }

  default void assertEqualEntries(StoredEntry actual, StoredEntry expected) {
    Supplier<String> described = () -> "seed " + SEED + ": " + actual + " is not " + expected;
    assertThat(actual.toString()).as(described).isEqualTo(expected.toString());
    assertThat(actual.payload()).as(described).isEqualTo(expected.payload());
  }

  /** Builds an acquire request. By default, nothing in it expires during a test. */
  final class AcquireBuilder {
    private final String ownerId;
    private StoreKey targetKey;
    private long leaseMillis = LONG_MILLIS;
    private long graceMillis = GRACE_MILLIS;
    private long epoch;
    private Mode mode = Mode.NORMAL;
    private @Nullable StoredEntry entryToReplace;
    private boolean degraded;
    private boolean unshared;
    private long validForMillis = LONG_MILLIS;

    AcquireBuilder(StoreKey key, String ownerId, SplittableRandom random) {
      this.targetKey = key;
      this.ownerId = ownerId;
      do {
        epoch = random.nextLong();
      } while ((int) epoch == 0);
    }

    AcquireBuilder forKey(StoreKey other) {
      targetKey = other;
      return this;
    }

    AcquireBuilder lease(long lease, long grace) {
      leaseMillis = lease;
      graceMillis = grace;
      return this;
    }

    AcquireBuilder epoch(long value) {
      epoch = value;
      return this;
    }

    AcquireBuilder mode(Mode value, @Nullable StoredEntry toReplace) {
      mode = value;
      entryToReplace = toReplace;
      return this;
    }

    AcquireBuilder degraded() {
      degraded = true;
      return this;
    }

    AcquireBuilder unshared() {
      unshared = true;
      return this;
    }

    AcquireBuilder validFor(long millis) {
      validForMillis = millis;
      return this;
    }

    AcquireRequest build() {
      return new AcquireRequest(
          targetKey,
          ownerId,
          leaseMillis,
          graceMillis,
          epoch,
          mode,
          degraded,
          entryToReplace,
          validForMillis,
          0,
          0,
          0,
          unshared);
    }
  }
}
