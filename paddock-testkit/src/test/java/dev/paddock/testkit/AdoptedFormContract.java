/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static dev.paddock.spi.FillOutcome.INVALIDATED;
import static dev.paddock.spi.FillOutcome.STORED;
import static dev.paddock.spi.FillOutcome.STORED_LATE;
import static dev.paddock.spi.FillOutcome.SUPERSEDED;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.AcquireReply.Status;
import dev.paddock.internal.cache.protocol.AcquireRequest;
import dev.paddock.internal.cache.protocol.AcquireRequest.Mode;
import dev.paddock.internal.cache.protocol.FillRequest;
import dev.paddock.internal.cache.protocol.FillRequest.IfOutdated;
import dev.paddock.internal.cache.protocol.FillRequest.Receipt;
import dev.paddock.internal.cache.protocol.FillRequest.RecentClear;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.fillstore.FillStoreHarness;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how values of adopted Spring caches are stored. Subclasses supply the server. */
abstract class AdoptedFormContract {
  static final StoreOptions OPTIONS =
      new StoreOptions(Duration.ofSeconds(60), Duration.ofSeconds(60));
  static final String NAME = "tenant:orders::7";
  private static final StoreKey KEY = key(NAME);
  static final long HOUR = 3_600_000;

  private FillStoreHarness harness;
  private RedisConsole redis;
  private FillStore store;
  private int owners;

  record Load(StoreKey key, String owner, AcquireReply reply) {}

  abstract FillStoreHarness newHarness();

  @BeforeEach
  void open() {
    harness = newHarness();
    redis = harness.console();
    store =
        AdoptedForm.over((environment, options) -> harness.open(environment))
            .open(harness.environment(), OPTIONS);
  }

  @AfterEach
  void close() {
    store.close();
    harness.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {NAME, "{tag}::1", "a}b{", "{}", ""})
  void storingALoadedValue_writesOnlyTheApplicationsBytesAtItsKey(String name) {
    assertThat(fill(acquire(key(name), Mode.NORMAL, null), "\u00ac\u00ed\0 x")).isEqualTo(STORED);

    assertThat(redis.snapshot()).containsOnlyKeys(StoreKey.of(name));
    assertThat(redis.command("GET", name)).isEqualTo(bytes("\u00ac\u00ed\0 x"));
    assertThat(redis.text("PTTL", name)).isEqualTo("-1");
  }

  @Test
  void loadedAndPutValues_useThePayloadsTtl() {
    Duration years = Duration.ofDays(36_500);
    Load load = acquire();
    harness.await(
        store.fill(new FillRequest(KEY, load.owner, entry("a", years, load.reply.epoch(), 1), 1)));
    assertThat((Long) redis.command("PTTL", NAME))
        .isBetween(years.toMillis() - HOUR, years.toMillis());

    harness.await(store.put(KEY, entry("b", Duration.ofHours(2), 0, 0), 1, HOUR));
    assertThat((Long) redis.command("PTTL", NAME)).isBetween(HOUR, 2 * HOUR);

    harness.await(store.put(KEY, entry("c", Duration.ZERO, 0, 0), 1, HOUR));
    assertThat(redis.text("PTTL", NAME)).isEqualTo("-1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "with spaces ", "PDK1 0099 V---"})
  void valueOfAnotherClient_isAHit(String value) {
    redis.command("SET", NAME, value);

    assertThat(text(read())).isEqualTo(value);
    assertThat(acquire().reply.status()).isEqualTo(Status.HIT);
    assertThat(text(acquire().reply.entry())).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource({"evict,nil", "expire,nil", "clear,nil", "put,new", "plain SET,new"})
  void writeOrEviction_duringALoad_rejectsTheLoadedValue(String change, String left) {
    Load load = acquire();
    Load neighbor = acquire(key("other:orders::7"), Mode.NORMAL, null);
    switch (change) {
      case "evict" -> harness.await(store.invalidate(KEY, 0));
      case "expire" -> harness.await(store.expire(KEY, 0));
      case "put" -> harness.await(store.put(KEY, entry("new", null, 0, 0), 1, HOUR));
      case "clear" -> {
        byte[] pattern = AdoptedForm.leasePattern(bytes("tenant:orders::*"));
        ((List<?>) redis.command("KEYS", pattern)).forEach(lease -> redis.command("DEL", lease));
      }
      default -> redis.command("SET", NAME, "new");
    }

    assertThat(fill(load, "old")).isEqualTo(INVALIDATED);
    assertThat(redis.text("GET", NAME)).isEqualTo(left);
    // An eviction's mark may already have expired.
    assertThat(redis.text("GET", AdoptedForm.leaseKey(bytes(NAME))))
        .isIn(
            change.equals("evict") || change.equals("expire")
                ? List.of("E", "nil")
                : List.of("nil"));
    assertThat(fill(neighbor, "other")).isEqualTo(STORED);
  }

  @Test
  void resultsOfLoadsWhoseLeasesEnded_replaceOlderLoadsValuesButNotNewerOnes() {
    Load first = released(acquire());
    Load second = released(acquire());
    Load third = released(acquire());

    assertThat(fill(second, "2")).isEqualTo(STORED_LATE);
    assertThat(fill(second, "2")).as("a replay").isEqualTo(STORED);
    Load refresh = acquire(KEY, Mode.FORCED, null);
    assertThat(fill(first, "1")).isEqualTo(SUPERSEDED);
    assertThat(fill(third, "3")).isEqualTo(STORED_LATE);
    assertThat(fill(refresh, "4")).isEqualTo(STORED);
    assertThat(redis.text("GET", NAME)).isEqualTo("4");
  }

  @ParameterizedTest
  @CsvSource({"first,STORED", "second,SUPERSEDED"})
  void leaseHoldersResult_afterALeaselessLoadStored_isAcceptedOnlyIfEqual(
      String value, FillOutcome outcome) {
    Load holder = acquire();
    assertThat(fill(acquire(), "first")).isEqualTo(STORED_LATE);

    assertThat(fill(holder, value)).isEqualTo(outcome);

    assertThat(redis.snapshot()).containsOnlyKeys(StoreKey.of(NAME));
    assertThat(redis.text("GET", NAME)).isEqualTo("first");
  }

  @ParameterizedTest
  @CsvSource({"first,STORED", "second,SUPERSEDED"})
  void secondLeaselessLoadResult_isAcceptedOnlyIfEqualToTheFirst(
      String value, FillOutcome outcome) {
    acquire();
    Load first = acquire();
    Load second = acquire();
    assertThat(fill(first, "first")).isEqualTo(STORED_LATE);
    List<String> before = valueAndRecord();

    assertThat(fill(second, value)).isEqualTo(outcome);

    assertThat(valueAndRecord()).isEqualTo(before);
  }

  @Test
  void possiblyStaleResult_afterANewerLoadStoredAnEqualValue_isDiscardedAndEndsTheLease() {
    Load holder = acquire();
    AcquireRequest request =
        new AcquireRequest(KEY, "f".repeat(32), HOUR, 2 * HOUR, 9, Mode.NORMAL, true, null, HOUR);
    Load degraded = new Load(KEY, request.owner(), harness.await(store.acquire(request)));
    assertThat(fill(degraded, "row", Receipt.ALWAYS)).isEqualTo(STORED_LATE);

    assertThat(fill(holder, "row", Receipt.UNCONFIRMED)).isEqualTo(SUPERSEDED);

    assertThat(acquire().reply.status()).as("no confirming load").isEqualTo(Status.HIT);
    redis.command("DEL", NAME);
    Load next = acquire();
    assertThat(next.reply.status()).isEqualTo(Status.GRANTED);
    assertThat(next.reply.reason()).isEqualTo(AcquireReply.Reason.UNSEEN_DELETE);
  }

  @ParameterizedTest
  @CsvSource({
    "E, NO, RECENT_EVICTION, DISCARDED, nil",
    "-, YES, USUAL, DISCARDED, nil",
    "S, NO, SECOND_LOAD, STORED, row",
    "-, NO, USUAL, STORED, row"
  })
  void loadWithAWaiter_isDiscardedOnlyIfItIsTheFirstAfterAnEvictionOrClear(
      String mark,
      RecentClear clear,
      AcquireReply.Reason reason,
      FillOutcome outcome,
      String left) {
    Load load = mark.equals("-") ? acquire() : acquireAfterMark(mark);
    AcquireReply waiter = acquire().reply;

    assertThat(waiter.status()).isEqualTo(Status.WAIT);
    assertThat(waiter.reason()).isEqualTo(reason);
    assertThat(fill(load, IfOutdated.DISCARD, clear, false)).isEqualTo(outcome);
    assertThat(redis.text("GET", NAME)).isEqualTo(left);
  }

  @Test
  void fillThatHasNotLookedForAClear_isPostponedOnlyIfAnotherClientWaits() {
    assertThat(fill(acquire(), IfOutdated.DISCARD, RecentClear.UNKNOWN, false)).isEqualTo(STORED);
    redis.command("DEL", NAME);
    Load load = acquire();
    acquire();

    assertThat(fill(load, IfOutdated.DISCARD, RecentClear.UNKNOWN, false))
        .isEqualTo(FillOutcome.AWAITED);

    assertThat(acquire().reply.status()).isEqualTo(Status.WAIT);
    assertThat(fill(load, IfOutdated.DISCARD, false)).isEqualTo(STORED);
  }

  @Test
  void firstLoadAfterAnEviction_withoutLateCallers_isStored() {
    assertThat(fill(acquireAfterMark("E"), IfOutdated.DISCARD, false)).isEqualTo(STORED);

    assertThat(redis.snapshot()).containsOnlyKeys(StoreKey.of(NAME));
  }

  @Test
  void outdatedLoad_withoutTimeForASecond_expiresWithinTwoSeconds() {
    assertThat(fill(acquireAfterMark("E"), IfOutdated.EXPIRE_SOON, true)).isEqualTo(STORED);

    // The value may already have expired, which gives -2. Without a TTL, it would be -1.
    assertThat((Long) redis.command("PTTL", NAME)).isBetween(-2L, 2_000L).isNotEqualTo(-1L);
  }

  @Test
  void undecodableValue_isReplacedOnce() {
    redis.command("SET", NAME, "broken");
    StoredEntry seen = read();

    Load load = acquire(KEY, Mode.REPLACE_BROKEN, seen);
    assertThat(acquire(KEY, Mode.REPLACE_BROKEN, seen).reply.status()).isEqualTo(Status.WAIT);
    assertThat(fill(load, "good")).isEqualTo(STORED);
    assertThat(text(acquire(KEY, Mode.REPLACE_BROKEN, seen).reply.entry())).isEqualTo("good");
  }

  @Test
  void refresh_doesNotReplaceAValueWrittenMeanwhile() {
    redis.command("SET", NAME, "first");
    Load load = acquire(KEY, Mode.FORCED, null);
    redis.command("SET", NAME, "second");

    assertThat(fill(load, "old")).isEqualTo(INVALIDATED);
    assertThat(redis.text("GET", NAME)).isEqualTo("second");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "old"})
  void earlyRefresh_ofAValueThatIsDue_isGrantedOnceAndReplacesIt(String value) {
    redis.command("SET", NAME, value, "PX", HOUR);
    assertThat(earlyRefresh(1).reply.status()).isEqualTo(Status.HIT);

    Load refresh = earlyRefresh(HOUR);

    assertThat(refresh.reply.status()).isEqualTo(Status.STALE_GRANTED);
    assertThat(earlyRefresh(HOUR).reply.status()).isEqualTo(Status.FRESH);
    assertThat(fill(refresh, "new")).isEqualTo(STORED);
  }

  @Test
  void earlyRefresh_ofAMissingValue_isAnOrdinaryLoad() {
    Load load = earlyRefresh(HOUR);

    assertThat(load.reply.status()).isEqualTo(Status.GRANTED);
    assertThat(fill(load, "new")).isEqualTo(STORED);
  }

  @Test
  void earlyRefresh_ofAKeyThatIsNoLongerAString_takesNoLease() {
    redis.command("HSET", NAME, "field", "value");
    redis.command("PEXPIRE", NAME, HOUR);

    assertThat(earlyRefresh(HOUR).reply.status()).isEqualTo(Status.HIT);
    assertThat(redis.snapshot()).containsOnlyKeys(StoreKey.of(NAME));
  }

  @Test
  void refreshAfterAnExternalSet_stillRejectsAnOlderLoadsResult() {
    Load older = released(acquire());
    redis.command("SET", NAME, "written");
    Load refresh = acquire(KEY, Mode.FORCED, null);

    assertThat(fill(older, "old")).isEqualTo(INVALIDATED);
    assertThat(fill(refresh, "new")).isEqualTo(STORED);
  }

  @Test
  void storingAnEmptySignal_notifiesWaitersOfItsEpoch() {
    Load load = acquire(key(KeyRange.SIGNAL_PREFIX + NAME), Mode.NORMAL, null);

    assertThat(notifiedEpochOfFill(load, "")).isEqualTo(load.reply.epoch());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "value", "0123456789abcdef"})
  void storingALoadedValue_notifiesWaitersOfNoSignal(String value) {
    assertThat(notifiedEpochOfFill(acquire(), value)).isEqualTo(StoredEntry.NO_EPOCH);
  }

  private long notifiedEpochOfFill(Load load, String value) {
    assertThat(acquire(load.key, Mode.NORMAL, null).reply.status()).isEqualTo(Status.WAIT);
    CompletableFuture<Long> notified = new CompletableFuture<>();
    harness.await(store.subscribe(load.key, notified::complete).ready());
    fill(load, value);
    return harness.await(notified);
  }

  @Test
  void refreshThatFindsNoValue_withZeroNegativeTtl_deletesTheOldValue() {
    redis.command("SET", NAME, "old");
    Load load = acquire(KEY, Mode.FORCED, null);
    StoredEntry gone = new StoredEntry(true, false, 0, 0, 0, load.reply.epoch(), 1, 0, new byte[0]);

    assertThat(harness.await(store.fill(new FillRequest(KEY, load.owner, gone, 1))))
        .isEqualTo(STORED);
    assertThat(redis.snapshot()).isEmpty();
  }

  @Test
  void acquire_whileTheLeaseIsHeld_returnsWaitAndTheHoldersSequenceNumber() {
    released(acquire());
    acquire();

    assertThat(acquire().reply)
        .extracting(AcquireReply::status, AcquireReply::seq)
        .containsExactly(Status.WAIT, 2L);
  }

  @Test
  void storingALoadedValue_redisOutOfMemory_isRefused() {
    Load load = acquire();
    redis.command("CONFIG", "SET", "maxmemory", "1");

    assertThat(fill(load, "value")).isEqualTo(FillOutcome.REFUSED);
    assertThat(redis.command("GET", NAME)).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void release_firstLeaseWithoutWaiters_leavesNoKey(String maxmemory) {
    Load load = acquire();
    redis.command("CONFIG", "SET", "maxmemory", maxmemory);

    assertThat(harness.await(store.release(KEY, load.owner, 0, HOUR))).isTrue();

    assertThat(redis.snapshot()).isEmpty();
    assertThat(fill(load, "late")).isEqualTo(INVALIDATED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"waiter", "cool-down", "second grant"})
  void release_withAWaiterBackoffOrEarlierLease_keepsTheLeaseKeyEvenWhenOutOfMemory(String reason) {
    Load load = acquire();
    if (reason.equals("waiter")) {
      acquire();
    } else if (reason.equals("second grant")) {
      released(load);
      load = acquire();
    }
    redis.command("CONFIG", "SET", "maxmemory", "1");

    long coolDown = reason.equals("cool-down") ? HOUR : 0;
    assertThat(harness.await(store.release(KEY, load.owner, coolDown, HOUR))).isTrue();

    assertThat(redis.text("GET", AdoptedForm.leaseKey(bytes(NAME))))
        .startsWith("-".repeat(32) + " %016x".formatted(load.reply.epoch()));
  }

  @Test
  void put_ofAnEntryInTheWrongFormatOrANegativeEntry_throws() {
    StoredEntry plain =
        new StoredEntry(false, false, 0, 0, 0, 0, 0, 0, bytes("not an adopted payload"));
    StoredEntry negative = new StoredEntry(true, false, 0, 0, 0, 0, 0, 0, new byte[0]);

    assertThatThrownBy(() -> store.put(KEY, plain, 1, HOUR))
        .hasMessageContaining("AdoptedForm.payload");
    assertThatThrownBy(() -> store.put(KEY, negative, 1, HOUR))
        .hasMessageContaining("negative caching");
  }

  @Test
  void leaseTakeover_succeedsOnce_andEitherLoadMayStoreItsResult() {
    Load first = acquire(12, 0, 0);
    assertThat(acquire().reply.note()).as("for a request without a note").isZero();
    assertThat(acquire(1, 0, 0).reply.note()).isEqualTo(12);
    harness.await(store.extend(KEY, first.owner, first.reply.epoch(), HOUR, 2 * HOUR, 13));
    assertThat(acquire(1, 0, 0).reply.note()).isEqualTo(13);

    Load hedge = acquire(22, first.reply.epoch(), 1);
    AcquireReply loser = acquire(32, first.reply.epoch(), 1).reply;

    assertThat(hedge.reply.status()).isEqualTo(AcquireReply.Status.GRANTED);
    assertThat(hedge.reply.epoch()).isEqualTo(first.reply.epoch());
    assertThat(loser.status()).isEqualTo(AcquireReply.Status.WAIT);
    assertThat(loser.seq()).isEqualTo(2);
    assertThat(loser.note()).isEqualTo(22);
    assertThat(loser.noteAgeMillis()).isBetween(0L, HOUR);
    assertThat(fill(first, "first")).isEqualTo(FillOutcome.STORED_LATE);
    assertThat(fill(hedge, "hedge")).isEqualTo(STORED);
    assertThat(text(read())).isEqualTo("hedge");
  }

  @ParameterizedTest
  @CsvSource({"false,STORED_LATE,second", "true,INVALIDATED,nil"})
  void reloadOfAValueStoredAfterItsLeaseEnded_rejectsOlderLoadsOnlyIfTheValueWasDeleted(
      boolean deleted, FillOutcome outcome, String left) {
    Load first = released(acquire());
    Load second = released(acquire());
    assertThat(fill(first, "first", Receipt.ALWAYS)).isEqualTo(FillOutcome.STORED_LATE);

    assertThat(acquire(KEY, Mode.REPLACE_BROKEN, read()).reply.granted()).isTrue();
    if (deleted) {
      redis.command("DEL", NAME);
    }

    assertThat(fill(second, "second")).isEqualTo(outcome);
    assertThat(redis.text("GET", NAME)).isEqualTo(left);
  }

  @ParameterizedTest
  @CsvSource({"1800, GRANTED", "7200, HIT", "0, HIT"})
  void staleReload_isGrantedOnlyIfLittleTimeIsLeft(long secondsLeft, Status status) {
    redis.command("SET", NAME, "old");
    if (secondsLeft > 0) {
      redis.command("EXPIRE", NAME, secondsLeft);
    }

    assertThat(staleReload().reply.status()).isEqualTo(status);
  }

  @Test
  void staleReload_makesOthersWait_andEndsEvenIfTheValueIsUnchanged() {
    redis.command("SET", NAME, "row", "PX", HOUR / 2);
    Load load = staleReload();

    AcquireReply other = staleReload().reply;
    assertThat(other.status()).isEqualTo(Status.WAIT);
    assertThat(other.entry()).isNull();

    StoredEntry entry = entry("row", Duration.ofHours(2), load.reply.epoch(), load.reply.seq());
    assertThat(harness.await(store.fill(new FillRequest(KEY, load.owner, entry, 1))))
        .isEqualTo(STORED);
    assertThat(staleReload().reply.status()).isEqualTo(Status.HIT);
  }

  @ParameterizedTest
  @CsvSource({"DEL, nil", "SET, old"})
  void staleReload_storesNothingAfterAPlainDelete_orAPutOfTheSameBytes(String write, String left) {
    redis.command("SET", NAME, "old", "PX", HOUR / 2);
    Load load = staleReload();
    if (write.equals("DEL")) {
      redis.command("DEL", NAME);
    } else {
      redis.command("SET", NAME, "old", "PX", 2 * HOUR);
    }

    assertThat(fill(load, "loaded")).isEqualTo(INVALIDATED);
    assertThat(redis.text("GET", NAME)).isEqualTo(left);
  }

  /** Asks to replace a value that has at most an hour left. */
  private Load staleReload() {
    return acquire(KEY, Mode.REPLACE_BROKEN, RawValues.placeholderWithTtlRange(0, HOUR));
  }

  private Load acquire(long note, long epoch, long seq) {
    String owner = "%032x".formatted(++owners);
    AcquireRequest request =
        new AcquireRequest(
            KEY,
            owner,
            HOUR,
            2 * HOUR,
            owners,
            Mode.NORMAL,
            false,
            null,
            HOUR,
            note,
            epoch,
            seq,
            false);
    return new Load(KEY, owner, harness.await(store.acquire(request)));
  }

  /**
   * Requests an early refresh, which is granted only if the value expires within the given time.
   */
  final Load earlyRefresh(long withinMillis) {
    return acquire(KEY, Mode.REPLACE_STALE, RawValues.placeholderWithTtlRange(0, withinMillis));
  }

  private StoredEntry read() {
    return ((ReadReply.Found) harness.await(store.read(KEY))).entry();
  }

  private Load acquire() {
    return acquire(KEY, Mode.NORMAL, null);
  }

  private Load acquire(StoreKey key, Mode mode, StoredEntry seen) {
    String owner = "%032x".formatted(++owners);
    AcquireRequest request =
        new AcquireRequest(key, owner, HOUR, 2 * HOUR, owners, mode, false, seen, HOUR);
    return new Load(key, owner, harness.await(store.acquire(request)));
  }

  private Load released(Load load) {
    assertThat(harness.await(store.releaseEarly(load.key, load.owner, HOUR))).isTrue();
    return load;
  }

  private FillOutcome fill(Load load, String value) {
    StoredEntry entry = entry(value, null, load.reply.epoch(), load.reply.seq());
    return harness.await(store.fill(new FillRequest(load.key, load.owner, entry, 1)));
  }

  private FillOutcome fill(Load load, String value, Receipt receipt) {
    StoredEntry entry = entry(value, null, load.reply.epoch(), load.reply.seq());
    return harness.await(
        store.fill(new FillRequest(load.key, load.owner, entry, 1).withReceipt(receipt, HOUR)));
  }

  private FillOutcome fill(Load load, IfOutdated ifOutdated, boolean hasLateCallers) {
    return fill(load, ifOutdated, RecentClear.NO, hasLateCallers);
  }

  private FillOutcome fill(
      Load load, IfOutdated ifOutdated, RecentClear clear, boolean hasLateCallers) {
    StoredEntry entry = entry("row", null, load.reply.epoch(), load.reply.seq());
    FillRequest request = new FillRequest(load.key, load.owner, entry, 1);
    return harness.await(store.fill(request.withIfOutdated(ifOutdated, clear, hasLateCallers)));
  }

  /** Writes the mark itself, so that it cannot expire during the test. */
  private Load acquireAfterMark(String mark) {
    redis.command("SET", AdoptedForm.leaseKey(bytes(NAME)), mark, "PX", HOUR);
    return acquire();
  }

  private List<String> valueAndRecord() {
    Map<StoreKey, KeyState> keys = redis.snapshot();
    return Stream.of(bytes(NAME), AdoptedForm.leaseKey(bytes(NAME)))
        .map(name -> keys.get(StoreKey.of(name)))
        .map(state -> state == null ? "missing" : state.string())
        .toList();
  }

  private static StoredEntry entry(String value, Duration ttl, long epoch, long seq) {
    return new StoredEntry(
        false, false, 0, 0, 0, epoch, seq, 0, AdoptedForm.payload(bytes(value), ttl));
  }

  private static StoreKey key(String name) {
    return StoreKey.of(bytes("label:"), bytes(name));
  }

  private static String text(StoredEntry entry) {
    return new String(AdoptedForm.bytes(entry.payload()), ISO_8859_1);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }
}
