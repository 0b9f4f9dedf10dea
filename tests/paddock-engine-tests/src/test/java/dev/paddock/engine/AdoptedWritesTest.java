/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheEvent;
import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.RedisDeleter;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the ordering, retries and lease revocation of an adopted cache's writes. */
@SuppressWarnings("FutureReturnValueIgnored") // The tests check the resulting Redis state.
final class AdoptedWritesTest {
  private static final String K = "c::k";
  private static final String ALL = "c::*";
  private static final String SIGNALLED = KeyRange.SIGNAL_PREFIX + K;
  private static final Duration RECOVERY = Duration.ofSeconds(2);

  private final Fleet fleet = new Fleet();
  private final AdoptedNode a =
      new AdoptedNode(fleet, "a", builder -> builder.maxQueuedInvalidations(2));
  private Connection redis = new Connection(false);

  /** A fake connection that runs commands immediately, unless it is set to fail or delay them. */
  private final class Connection extends RedisDeleter {
    final Queue<Runnable> held = new ArrayDeque<>();
    boolean down;
    boolean holding;
    boolean direct = true;
    boolean exclusive = true;
    boolean refusesScripts;

    /** The keys of each DEL and script. */
    final List<List<String>> deletes = new ArrayList<>();

    Function<List<String>, String> refusal = keys -> "";

    Connection(boolean cluster) {
      super(new ServerState(cluster));
    }

    private CompletionStage<?> run(Runnable command) {
      if (down) {
        return CompletableFuture.failedFuture(new TimeoutException());
      }
      return CompletableFuture.runAsync(command, holding ? held::add : Runnable::run);
    }

    void release() {
      holding = false;
      while (!held.isEmpty()) {
        held.remove().run();
      }
      fleet.env.run();
    }

    @Override
    protected CompletionStage<?> del(byte[]... keys) {
      Object[] words = Stream.concat(Stream.of("DEL"), Stream.of(keys)).toArray();
      return send(keys, false, () -> fleet.redis.command(words));
    }

    private CompletionStage<?> send(byte[][] keys, boolean isScript, Runnable command) {
      List<String> names = Stream.of(keys).map(key -> KeyRange.key(key).text()).toList();
      deletes.add(names);
      String error =
          refusesScripts && isScript
              ? "NOPERM User u has no permissions to run the 'eval' command"
              : refusal.apply(names);
      return error.isEmpty()
          ? run(command)
          : CompletableFuture.failedFuture(new RedisReplyException(error));
    }

    @Override
    protected CompletionStage<?> eval(byte[] script, byte[][] keys, byte[]... args) {
      if (args.length == 0) {
        return send(keys, true, () -> evictSlotBySlot(script, keys));
      }
      if (keys.length > 1) {
        return send(keys, true, () -> markKeyByKey(script, keys, args[0]));
      }
      Object[] words =
          Stream.concat(Stream.of("EVAL", script, 1, keys[0]), Stream.of(args)).toArray();
      return send(keys, true, () -> fleet.redis.command(words));
    }

    /** Splits the evict script, because the in-memory Redis refuses keys in different slots. */
    private void evictSlotBySlot(byte[] script, byte[][] keys) {
      fleet.redis.command("EVAL", script, 2, keys[0], keys[1]);
      Stream.of(keys).skip(2).forEach(key -> fleet.redis.command("DEL", key));
    }

    private void markKeyByKey(byte[] script, byte[][] keys, byte[] letters) {
      for (int i = 0; i < keys.length; i++) {
        byte[] letter = i < letters.length ? new byte[] {letters[i]} : new byte[0];
        fleet.redis.command("EVAL", script, 1, keys[i], letter);
      }
    }

    @Override
    protected CompletionStage<?> scanAndDeleteMatching(byte[] pattern, ClearGuard sweep) {
      return run(() -> {
        List<?> found = (List<?>) fleet.redis.command("KEYS", pattern);
        sweep
            .beginBatch(found.stream().map(byte[].class::cast).toList())
            .forEach(key -> fleet.redis.command("DEL", key));
        sweep.endBatch();
      });
    }

    @Override
    protected boolean isOutage(Throwable failure) {
      return !(failure.getCause() instanceof RedisReplyException);
    }

    @Override
    public boolean knowsValueKeys() {
      return direct;
    }

    @Override
    public CachePattern cachePatternOf(KeyRange range) {
      return new CachePattern(range(ALL), exclusive);
    }
  }

  private static KeyRange range(String text) {
    return new KeyRange(text, text.contains("*"));
  }

  private WriteSequencer.Change eviction(String range, Grant... own) {
    return new WriteSequencer.Change(range(range), null, redis, List.of(own));
  }

  private WriteSequencer.Change put(String key, String value, Grant... own) {
    return new WriteSequencer.Change(range(key), bytes(value), redis, List.of(own));
  }

  private void set(String key, String value) {
    fleet.redis.command("SET", key, value);
  }

  private void putNow(String key, String value) {
    a.writes.putInBackground(
        put(key, value), () -> completedFuture(fleet.redis.command("SET", key, value)));
  }

  private void evictDuringAnOutage(String... ranges) {
    redis.down = true;
    for (String range : ranges) {
      a.writes.evictInBackground(eviction(range));
    }
    redis.down = false;
  }

  private String stored(String key) {
    return fleet.redis.text("GET", key);
  }

  /** Returns the value that the application's next read would get, or "nil". */
  private String read(String key) {
    WriteSequencer.Pending pending = a.writes.pending(bytes(key));
    return pending == null || a.await(pending.whenSettled()) ? stored(key) : "nil";
  }

  // ---- ordering and retries

  @ParameterizedTest
  @ValueSource(strings = {K, ALL})
  void failedEviction_isRetriedWithoutDeletingALaterPut(String range) {
    set("c::other", "old");
    evictDuringAnOutage(range, "c::other");
    putNow(K, "new");

    fleet.advance(RECOVERY);

    assertThat(stored(K)).isEqualTo("new");
    assertThat(stored("c::other")).isEqualTo("nil");
    assertThat(a.writes.isIdle()).isTrue();
    fleet.assertAtRest();
  }

  @ParameterizedTest
  @ValueSource(strings = {K, ALL})
  void read_timesOutWaitingForAPutAfterAFailedEviction_isAMiss(String range) {
    set(K, "old");
    evictDuringAnOutage(range);
    a.writes.putInBackground(put(K, "new"), CompletableFuture::new);
    redis.down = true;

    assertThat(read(K)).isEqualTo("nil");
  }

  @Test
  void read_timesOutWaitingForAPut_returnsTheStoredValue() {
    set(K, "old");
    a.writes.putInBackground(put(K, "new"), CompletableFuture::new);

    assertThat(read(K)).isEqualTo("old");
  }

  @ParameterizedTest
  @ValueSource(strings = {K, ALL})
  void evictionThatFailsWhileALaterPutRuns_stillHidesTheOldValue(String range) {
    set(K, "old");
    WriteSequencer.Write eviction = a.writes.begin(eviction(range));
    a.writes.begin(put(K, "new"));

    eviction.recordFailure(new TimeoutException());

    assertThat(read(K)).isEqualTo("nil");
  }

  @Test
  void clearThatFailsInsideALoader_stillMakesThatLoadersKeyReadAsAMiss() {
    Grant load = a.grant(K);
    set(K, "old");
    WriteSequencer.Write clear = a.writes.begin(eviction(ALL, load));
    a.await(clear.revoke());

    clear.recordFailure(new TimeoutException());

    assertThat(read(K)).isEqualTo("nil");
  }

  @Test
  void failedEvictionOfTheOutbox_isReplayedWithoutARelay() {
    set(K, "old");
    Invalidator outbox = Invalidators.of(a.node.paddock);
    fleet.redis.setInterceptor(_ -> RequestFate.NOT_SENT);
    CompletionStage<?> sent = outbox.send(outbox.ofKey(a.cache, bytes(K)));
    fleet.env.run();
    assertThat(sent).isCompletedExceptionally();
    assertThat(a.cache.queuedInvalidations()).isOne();

    fleet.redis.setInterceptor(_ -> RequestFate.DELIVERED);
    fleet.advance(RECOVERY);

    assertThat(stored(K)).isEqualTo("nil");
    assertThat(a.cache.queuedInvalidations()).isZero();
  }

  @Test
  void failedClearViaACustomWriter_thenAPut_keepsThePutAndReadsOldKeysAsMisses() {
    redis.direct = false;
    set("c::other", "old");
    evictDuringAnOutage(ALL);
    putNow(K, "new");

    fleet.advance(RECOVERY);

    assertThat(a.cache.queuedInvalidations()).isZero();
    assertThat(read(K)).isEqualTo("new");
    assertThat(stored("c::other")).isEqualTo("old");
    assertThat(read("c::other")).isEqualTo("nil");
  }

  @Test
  void close_retriesQueuedEvictions() {
    set(K, "old");
    evictDuringAnOutage(K);

    a.node.close();

    assertThat(stored(K)).isEqualTo("nil");
    fleet.assertAtRest();
  }

  @Test
  void close_duringAnOutage_returnsAndLaterFailedEvictionsAreNotQueuedForRetry() {
    evictDuringAnOutage(K);
    redis.down = true;

    a.node.close();

    assertThat(a.writes.begin(eviction("c::other")).recordFailure(new TimeoutException()))
        .isFalse();
    fleet.assertAtRest();
  }

  @Test
  void putDuringClose_waitsForAnEarlierEvictionUntilCloseCompletes() {
    redis.holding = true;
    a.writes.evictInBackground(eviction(K));
    CompletableFuture<?> closing = a.node.paddock.closeAsync();
    WriteSequencer.Write put = a.writes.begin(put(K, "new"));

    assertThat(put.whenReadyToSend()).isNotDone();

    fleet.env.await(closing, Duration.ofMinutes(1));
    assertThat(put.whenReadyToSend()).isDone();
  }

  // ---- revoking leases

  @ParameterizedTest
  @ValueSource(strings = {K, ALL})
  void evictionByTheLoaderItself_doesNotPreventStoringItsResult(String range) {
    Grant load = a.grant(K);
    // Keys share a fixed set of eviction counters. Evict enough other keys to hit this key's too.
    for (int i = 0; i < 5_000; i++) {
      a.writes.evictInBackground(eviction("other" + i));
    }

    a.writes.evictInBackground(eviction(range, load));
    a.await(a.writes.begin(eviction(range, load)).revoke());
    a.await(a.writes.revokeLeases(eviction(range, load)).whenSettled());

    assertThat(load.isStorable()).isTrue();
    assertThat(a.fill(load, "v")).isEqualTo(Fill.STORED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void putByTheLoaderItself_isReplacedByItsResultUnlessRedisIsOutOfMemory(boolean full) {
    Grant load = a.grant(K);
    fleet.redis.setOutOfMemory(full);
    a.await(a.writes.begin(put(K, "put", load)).revoke());
    fleet.redis.setOutOfMemory(false);
    set(K, "put");

    assertThat(a.fill(load, "result")).isEqualTo(full ? Fill.REFUSED : Fill.STORED);
    assertThat(stored(K)).isEqualTo(full ? "put" : "result");
  }

  @Test
  void evictionByTheLoaderItself_afterAFailedEviction_resultIsStillRejected() {
    Grant load = a.grant(K);
    evictDuringAnOutage(K);

    a.writes.evictInBackground(eviction(K, load));

    assertThat(a.fill(load, "old")).isEqualTo(Fill.REFUSED);
  }

  @Test
  void evictionByALoaderThatTookOverAFailedLoad_deletesTheLeaseKey() {
    Grant first = a.grant(K);
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    Claim next = b.claim(K);
    a.await(first.fail(new IllegalStateException()));
    Grant second = b.granted(next);
    assertThat((List<?>) fleet.redis.command("KEYS", "pdk:adopted:*")).hasSize(1);

    b.writes.evictInBackground(eviction(K, second));

    assertThat((List<?>) fleet.redis.command("KEYS", "pdk:adopted:*")).isEmpty();
  }

  @Test
  void evictionByALoadWithoutALease_rejectsResultsOfOtherLocalLoads() {
    fleet.redis.setOutOfMemory(true);
    Grant first = a.grant(K);
    first.deferFill(Duration.ofMillis(1));
    Grant second = a.grant(K);

    a.writes.evictInBackground(eviction(K, second));

    assertThat(a.fill(first, "old")).isEqualTo(Fill.REFUSED);
    assertThat(a.fill(second, "new")).isEqualTo(Fill.UNPROTECTED);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3_600})
  void clear_beforeALeaselessLoadsPostponedStore_rejectsThatStore(int secondsLater) {
    fleet.redis.setOutOfMemory(true);
    Grant load = a.grant(K);
    load.deferFill(Duration.ofMillis(1));
    fleet.advance(Duration.ofSeconds(secondsLater));

    a.writes.evictInBackground(eviction(ALL));

    assertThat(a.fill(load, "old")).isEqualTo(Fill.REFUSED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clear_revokesTheLeaseOfAKeyThatIsPutMeanwhile(boolean background) {
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    Grant load = b.grant(K);
    redis.holding = true;
    if (background) {
      a.writes.evictInBackground(eviction(ALL));
    } else {
      a.writes.begin(eviction(ALL)).revoke();
    }
    putNow(K, "new");
    redis.release();
    // Simulate the new value expiring, or the caller's clear deleting it.
    fleet.redis.command("DEL", K);

    assertThat(b.fill(load, "old")).isEqualTo(Fill.REFUSED);
  }

  // ---- command routing and cost

  private static String lease(String key) {
    return KeyRange.key(AdoptedForm.leaseKey(bytes(key))).text();
  }

  @ParameterizedTest
  @CsvSource({
    "put, true", "evict, true", "run, true", "clear, true", "fence, true",
    "put, false", "evict, false", "run, false", "clear, false", "fence, false"
  })
  void writeThroughOneKindOfCacheWriter_rejectsResultsOfLoadsRunningThroughTheOther(
      String write, boolean direct) {
    redis.direct = direct;
    String route = direct ? "" : KeyRange.SIGNAL_PREFIX;
    String loaded = direct ? SIGNALLED : K;
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    for (AdoptedNode loader : List.of(a, b)) {
      Grant load = loader.grant(loaded);

      switch (write) {
        case "put" -> a.writes.putInBackground(put(route + K, "new"), () -> completedFuture(true));
        case "evict" -> a.writes.evictInBackground(eviction(route + K));
        case "run" -> a.writes.run(eviction(route + K), Supplier::get, null, false);
        case "clear" -> a.writes.evictInBackground(eviction(route + ALL));
        default -> a.writes.revokeLeases(eviction(route + K));
      }

      if (loader == a) {
        assertThat(load.isStorable()).isFalse();
      }
      assertThat(loader.fill(load, "old")).isEqualTo(Fill.REFUSED);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {K, ALL})
  void evictionByTheLoaderItself_viaAnotherKindOfWriter_stillStoresItsResult(String range) {
    Grant load = a.grant(SIGNALLED);

    a.writes.evictInBackground(eviction(range, load));

    assertThat(a.fill(load, "signal")).isEqualTo(Fill.STORED);
  }

  @Test
  void clear_keepsTheLeasesOfACacheWhoseNameHasTheSameSuffix() {
    Grant load = a.grant("abc::k");

    a.writes.evictInBackground(eviction(ALL));

    assertThat(a.fill(load, "v")).isEqualTo(Fill.STORED);
  }

  @Test
  void backgroundPut_leaseRevocationTimesOut_isStillSent() {
    redis.down = true;

    putNow(K, "new");

    assertThat(stored(K)).isEqualTo("new");
  }

  @Test
  void putThatExpiresDuringALoad_stillPreventsStoringTheLoadedValue() {
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    Grant load = b.grant(K);

    putNow(K, "new");
    fleet.redis.command("DEL", K);

    assertThat(b.fill(load, "old")).isEqualTo(Fill.REFUSED);
    assertThat(redis.deletes).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"PT59S, 1", "PT1M, 0", "PT0S, 0", "PT-1S, 0", ", 0"})
  void putDuringALoad_isNeverOverwritten_andRevokesTheLeaseOnlyForATtlUnderAMinute(
      Duration ttl, int commands) {
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    Grant load = b.grant(K);
    boolean revokes = a.writes.putMustRevokeLeases(ttl, redis, List.of());

    a.writes.putInBackground(
        new WriteSequencer.Change(range(K), bytes("new"), redis, List.of(), revokes),
        () -> completedFuture(fleet.redis.command("SET", K, "new")));

    assertThat(redis.deletes).hasSize(commands);
    assertThat(b.fill(load, "old")).isEqualTo(Fill.REFUSED);
    assertThat(stored(K)).isEqualTo("new");
  }

  @Test
  void putWithoutTtl_insideALoaderOrViaACustomWriter_mustRevokeLeases() {
    assertThat(a.writes.putMustRevokeLeases(null, redis, List.of(a.grant(K)))).isTrue();
    redis.direct = false;
    assertThat(a.writes.putMustRevokeLeases(null, redis, List.of())).isTrue();
  }

  @Test
  void putThatRevokesNoLease_stillRejectsTheResultOfALoadWithoutALease() {
    fleet.redis.setOutOfMemory(true);
    Grant load = a.grant(K);

    a.writes.putInBackground(
        new WriteSequencer.Change(range(K), bytes("new"), redis, List.of(), false),
        () -> completedFuture(true));

    assertThat(a.fill(load, "old")).isEqualTo(Fill.REFUSED);
  }

  @Test
  void eviction_deletesTheValueAndItsLeasesInOneCommand() {
    a.writes.evictInBackground(eviction(K));
    a.writes.run(eviction(K), Supplier::get, null, false);

    // A proxy sends a script to the server of its first key, so that must be the value.
    List<String> all = List.of(K, lease(K), lease(SIGNALLED));
    assertThat(redis.deletes).containsExactly(all, all);
    assertThat(stored(lease(K))).isEqualTo("E");
  }

  @Test
  void eviction_redisIsFull_deletesTheValueAndTheLeaseWithoutAMark() {
    a.grant(K);
    set(K, "old");
    fleet.redis.setOutOfMemory(true);

    a.writes.evictInBackground(eviction(K));

    assertThat(fleet.redis.snapshot()).isEmpty();
  }

  private List<KeyRange> storeKeys(int count) {
    List<KeyRange> keys = IntStream.range(0, count).mapToObj(i -> range("c::" + i)).toList();
    keys.forEach(key -> set(key.text(), "old"));
    return keys;
  }

  @ParameterizedTest
  @CsvSource({
    // A DEL and a script for each 250 keys.
    "false, false, 4, E",
    // A script and the signal key's DEL for each key.
    "true, false, 600, E",
    // After one refusal, no more scripts are tried.
    "false, true, 3, nil"
  })
  void evictionOfManyKeys_deletesThemAndStopsTheirLoads(
      boolean cluster, boolean refusesScripts, int commands, String mark) {
    redis = new Connection(cluster);
    redis.refusesScripts = refusesScripts;
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    Grant load = b.grant("c::299");
    List<KeyRange> keys = storeKeys(300);

    a.await(a.writes.evictInBackground(keys, redis, List.of()).whenSettled());

    assertThat(redis.deletes).hasSize(commands);
    assertThat(keys).map(key -> stored(key.text())).containsOnly("nil");
    assertThat(keys).map(key -> stored(lease(key.text()))).containsOnly(mark);
    assertThat(b.fill(load, "old")).isEqualTo(Fill.REFUSED);
    assertThat(a.writes.isIdle()).isTrue();
  }

  @Test
  void evictionOfManyKeys_proxyRefusesMixedSlots_evictsThemOneByOne() {
    redis.refusal = keys -> keys.size() > 2 ? "CROSSSLOT Keys don't hash to the same slot" : "";
    List<KeyRange> keys = storeKeys(3);

    a.await(a.writes.evictInBackground(keys, redis, List.of()).whenSettled());

    assertThat(keys).map(key -> stored(key.text())).containsOnly("nil");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void evictionOfManyKeys_slowOrRetried_doesNotUndoALaterPut(boolean fails) {
    List<KeyRange> keys = storeKeys(2);
    redis.holding = !fails;
    redis.down = fails;
    a.writes.evictInBackground(keys, redis, List.of());
    redis.down = false;

    putNow("c::0", "new");
    redis.release();
    fleet.advance(RECOVERY);

    assertThat(keys).map(key -> stored(key.text())).containsExactly("new", "nil");
    assertThat(a.writes.isIdle()).isTrue();
  }

  @Test
  void evictionOfManyKeys_keepsTheCallersOwnLease() {
    Grant own = a.grant(K);

    a.writes.evictInBackground(List.of(range(K), range("c::other")), redis, List.of(own));
    fleet.env.run();

    assertThat(a.fill(own, "new")).isEqualTo(Fill.STORED);
  }

  /** Lets a load run while a caller arrives, and returns whether that caller loads again. */
  private boolean lateCallerLoadsAgain(AdoptedNode holder, AdoptedNode other) {
    Grant first = holder.grant(K);
    fleet.advance(Duration.ofMillis(10));
    Claim late = other.claim(K);
    fleet.advance(Duration.ofMillis(10));
    holder.fill(first, "first");
    if (!(other.await(late.answer()) instanceof Grant second)) {
      return false;
    }
    Claim later = holder.claim(K);
    fleet.advance(Duration.ofMillis(10));
    assertThat(other.fill(second, "second")).isEqualTo(Fill.STORED);
    assertThat(holder.value(later)).isEqualTo("second");
    assertThat(stored(K)).isEqualTo("second");
    return true;
  }

  @ParameterizedTest
  @CsvSource({
    "c::k, 4900, true",
    "c::k, 5100, false",
    "c::other, 0, false",
    "c::*, 4900, true",
    "c::*, 5100, false"
  })
  void lateCallers_shareASecondLoad_onlyWithinFiveSecondsOfAnEvictionOrClear(
      String evicted, int millis, boolean loadsAgain) {
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    for (AdoptedNode other : List.of(a, b)) {
      fleet.redis.flushAll();
      a.writes.evictInBackground(eviction(evicted));
      fleet.advance(Duration.ofMillis(millis));

      assertThat(lateCallerLoadsAgain(a, other)).as(other.node.name).isEqualTo(loadsAgain);
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 10", "false, 10", "false, 8000"})
  void caller_thatWaitsBeforeAListingIsMarked_stillGetsASecondLoad(
      boolean sameProcess, int loadMillis) {
    UnaryOperator<CacheBuilder<Object, Object>> waitsLong =
        builder -> builder.maxWait(Duration.ofSeconds(30)).leaseTime(Duration.ofSeconds(3));
    AdoptedNode patient = new AdoptedNode(fleet, "holder", waitsLong);
    AdoptedNode other = sameProcess ? patient : new AdoptedNode(fleet, "b", waitsLong);
    Grant first = patient.grant(K);
    fleet.advance(Duration.ofMillis(10));
    Claim late = other.claim(K);
    fleet.advance(Duration.ofMillis(10));
    markListing();
    fleet.advance(Duration.ofMillis(loadMillis));

    assertThat(patient.fill(first, "first")).isEqualTo(Fill.SKIPPED);

    assertThat(other.await(late.answer())).isInstanceOf(Grant.class);
  }

  @Test
  void listingDuringASecondLoad_discardsItsValue_butNotTheNextOne() {
    a.writes.evictInBackground(eviction(K));
    Grant first = a.grant(K);
    Claim late = a.claim(K);
    a.fill(first, "first");
    Grant second = a.granted(late);
    fleet.advance(Duration.ofMillis(10));
    markListing();

    assertThat(a.fill(second, "second")).isEqualTo(Fill.SKIPPED);

    Grant next = a.grant(K);
    a.claim(K);
    markListing();
    assertThat(a.fill(next, "next")).isEqualTo(Fill.STORED);
  }

  @Test
  void overdueLoad_isStoredWithoutWaitingForTheClearMark() {
    AdoptedNode node = new AdoptedNode(fleet, "adaptive", ConfirmLoads.AUTO);
    Grant slow = node.grant(K);
    Claim late = node.claim(K);
    fleet.redis.setInterceptor(request ->
        request.name().equals("GET")
            ? RequestFate.DELIVERED.delayed(Duration.ofMillis(100), Duration.ZERO)
            : RequestFate.DELIVERED);
    fleet.advance(Duration.ofSeconds(6));
    assertThat(late.answer().getNow(null)).as("the hedge").isInstanceOf(Grant.class);

    CompletableFuture<Fill> fill = slow.fill(bytes("slow"), null);
    fleet.env.run();

    assertThat(fill).isCompletedWithValue(Fill.STORED);
  }

  private void markListing() {
    byte[] mark = KeyRange.key(bytes(K)).clearMark("adopted").bytes();
    fleet.redis.command("SET", mark, "E", "PX", 5_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {K, ALL})
  void loadAfterAnEvictionOrClear_withoutLateCallers_isStored(String evicted) {
    a.writes.evictInBackground(eviction(evicted));

    assertThat(a.fill(a.grant(K), "first")).isEqualTo(Fill.STORED);
    assertThat(stored(K)).isEqualTo("first");
  }

  @ParameterizedTest
  @ValueSource(strings = {K, ALL})
  void lateCallers_ifLoadsAreNeverConfirmed_shareTheFirstLoad(String evicted) {
    AdoptedNode never = new AdoptedNode(fleet, "never", ConfirmLoads.NEVER);
    never.writes.evictInBackground(eviction(evicted));

    assertThat(fleet.redis.snapshot()).isEmpty();
    assertThat(lateCallerLoadsAgain(never, never)).isFalse();
  }

  @Test
  void lateCaller_underATimeLimit_getsTheFirstValue_whichExpiresInTwoSeconds() {
    a.writes.evictInBackground(eviction(K));
    Claimant timed = Claimant.UNKNOWN.withTimeLimit(true);
    Grant first = a.granted(a.protector.claim(bytes(K), true, null, timed));
    Claim late = a.claim(K);

    assertThat(a.fill(first, "first")).isEqualTo(Fill.STORED);

    assertThat(a.value(late)).isEqualTo("first");
    assertThat(fleet.redis.command("PTTL", K)).isEqualTo(2_000L);
  }

  @Test
  void fill_whileTheReadOfTheClearMarkHangs_waitsHalfASecond_andLaterFillsNotAtAll() {
    Grant first = a.grant(K);
    fleet.redis.setInterceptor(
        request -> request.name().equals("GET") ? RequestFate.LOST_REQUEST : RequestFate.DELIVERED);
    Claim late = a.claim(K);

    CompletableFuture<Fill> fill = first.fill(bytes("first"), null).toCompletableFuture();
    fleet.advance(Duration.ofMillis(499));
    assertThat(fill).isNotDone();
    fleet.advance(Duration.ofMillis(1));
    assertThat(fill).isCompletedWithValue(Fill.STORED);
    assertThat(a.value(late)).isEqualTo("first");

    fleet.advance(Fleet.COMMAND_TIMEOUT);
    Grant next = a.grant("c::next");
    a.claim("c::next");
    fill = next.fill(bytes("next"), null).toCompletableFuture();
    fleet.env.run();
    assertThat(fill).isCompletedWithValue(Fill.STORED);
    fleet.assertAtRest();
  }

  @Test
  void clearMark_isReadOnlyIfSomebodyWaits_onceForCallersThatArriveTogether_andBeforeEachFill() {
    List<String> reads = new ArrayList<>();
    Grant other = a.grant("c::other");
    Grant first = a.grant(K);
    fleet.redis.setInterceptor(request -> {
      if (request.name().equals("GET")) {
        reads.add(request.client());
      }
      return RequestFate.DELIVERED.delayed(Duration.ofMillis(1), Duration.ZERO);
    });
    a.fill(a.grant("c::alone"), "v");
    assertThat(reads).isEmpty();

    IntStream.range(0, 10).forEach(i -> a.claim(i % 2 == 0 ? K : "c::other"));
    fleet.advance(Duration.ofMillis(10));
    assertThat(reads).hasSize(1);

    a.fill(first, "v");
    a.fill(other, "v");
    assertThat(reads).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eviction_leaseKeysInDifferentSlots_sendsTwoDeletesConcurrently(boolean knownCluster) {
    redis = new Connection(knownCluster);
    redis.refusal = keys -> keys.size() > 2 ? "CROSSSLOT Keys don't hash to the same slot" : "";
    set(K, "old");
    a.writes.evictInBackground(eviction(K));
    assertThat(stored(K)).isEqualTo("nil");
    redis.deletes.clear();
    redis.holding = true;

    a.writes.evictInBackground(eviction(K));

    assertThat(redis.deletes).containsExactly(List.of(lease(SIGNALLED)), List.of(K, lease(K)));
  }

  @Test
  void eviction_aclForbidsOneLeaseKey_deletesTheValueAndTheOtherLeaseTogether() {
    redis.refusal =
        keys -> keys.contains(lease(SIGNALLED)) ? "NOPERM No permissions to access a key" : "";
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    Grant load = b.grant(K);
    a.writes.evictInBackground(eviction(K));
    assertThat(b.fill(load, "old")).isEqualTo(Fill.REFUSED);
    redis.deletes.clear();

    a.writes.evictInBackground(eviction(K));

    assertThat(redis.deletes).containsExactly(List.of(K, lease(K)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void loadThatEvictsItsOwnKeyAndStoresLater_isStoredEvenAfterItsLeaseWasReleased(
      boolean freedFirst) {
    Grant load = a.grant(K);
    load.deferFill(Duration.ofSeconds(2));
    fleet.advance(Duration.ofSeconds(freedFirst ? 3 : 1));

    a.writes.evictInBackground(eviction(K, load));
    fleet.advance(Duration.ofSeconds(2));

    assertThat(a.fill(load, "new")).isEqualTo(Fill.STORED);
    assertThat(stored(K)).isEqualTo("new");
  }

  @Test
  void putByALoaderRecheckingAfterAnExternalDelete_isServedWithoutAnotherLoad() {
    a.fill(a.grant(K), "first");
    fleet.redis.command("DEL", K);
    a.fill(a.grant(K), "unconfirmed");
    Grant confirming = a.grant(K);
    assertThat(confirming.isConfirmingLoad()).isTrue();

    a.writes.begin(put(K, "put", confirming)).revoke();
    set(K, "put");
    a.await(confirming.skip());

    assertThat(a.claim(K).answer().join()).isInstanceOf(Claim.Value.class);
  }

  @Test
  void eviction_aclForbidsAllLeaseKeys_stillDeletesTheValue() {
    redis.refusal = keys -> keys.equals(List.of(K)) ? "" : "NOPERM No permissions to access a key";
    set(K, "old");

    a.writes.run(eviction(K), Supplier::get, null, false);

    assertThat(stored(K)).isEqualTo("nil");
  }

  @Test
  void revokeLeases_ofManyKeys_sendsBatchesAndDoesNotTimeOutWhileRepliesKeepArriving() {
    List<KeyRange> keys = IntStream.range(0, 5_000).mapToObj(i -> range("c::" + i)).toList();
    redis.holding = true;
    // Without marks, each batch is one command.
    AdoptedNode never = new AdoptedNode(fleet, "never", ConfirmLoads.NEVER);

    CompletableFuture<Boolean> settled =
        never.writes.revokeLeases(keys, redis, List.of()).whenSettled();

    assertThat(redis.held).hasSize(20);
    while (redis.held.size() > 1) {
      fleet.advance(Duration.ofMillis(100));
      redis.held.remove().run();
      assertThat(settled).isNotDone();
    }
    fleet.advance(RECOVERY);
    assertThat(settled).isDone();
  }

  // ---- queue limits

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retryQueueOverflow_clearsTheCacheOnlyIfItsPrefixIsExclusive(boolean exclusive) {
    redis.exclusive = exclusive;
    set(K, "old");
    set("c::untouched", "v");
    evictDuringAnOutage("c::1", "c::2", K);

    fleet.advance(RECOVERY);

    assertThat(stored(K)).isEqualTo(exclusive ? "nil" : "old");
    assertThat(read(K)).isEqualTo("nil");
    assertThat(read("c::untouched")).isEqualTo(exclusive ? "nil" : "v");
  }

  @Tag("ci")
  @Test
  void failedEviction_tooLargeForTheRetryQueue_stillMakesItsKeyReadAsAMiss() {
    redis.exclusive = false;
    String first = K + "1".repeat(17 << 20);
    String second = K + "2".repeat(17 << 20);
    set(second, "old");
    evictDuringAnOutage(first, second);

    assertThat(a.cache.queuedInvalidations()).isOne();
    assertThat(read(second)).isEqualTo("nil");
  }

  @Test
  void retriedClear_keepsAKeyPutSince_butDeletesOneWithTheSameLongPrefix() {
    String beginning = K + "k".repeat(1_000);
    set(beginning + "1", "old");
    evictDuringAnOutage(ALL);
    putNow(beginning + "2", "new");

    fleet.advance(RECOVERY);

    assertThat(stored(beginning + "1")).isEqualTo("nil");
    assertThat(stored(beginning + "2")).isEqualTo("new");
  }

  @Test
  void evictionDroppedFromAFullRetryQueue_keyIsStillAMissAfterAnEarlierClearCompletes() {
    redis.exclusive = false;
    set(K, "old");
    evictDuringAnOutage("c::1", "c::2", "c::3");
    redis.holding = true;
    a.writes.evictInBackground(eviction(ALL));
    evictDuringAnOutage(K);

    redis.release();

    assertThat(read(K)).isEqualTo("nil");
  }

  @Test
  void runningEviction_whenALaterOneOverflowsTheRetryQueue_isNotReportedAsSuccessful() {
    // Use a two-step eviction, so that a later eviction can overtake it between the steps.
    redis.direct = false;
    set(K, "old");
    evictDuringAnOutage("c::1", "c::2");
    redis.holding = true;
    a.writes.evictInBackground(eviction(K));
    CompletableFuture<Boolean> trusted = a.writes.pending(bytes(K)).whenSettled();
    evictDuringAnOutage(K);

    redis.release();

    assertThat(stored(K)).isEqualTo("old");
    assertThat(trusted).isCompletedWithValue(false);
  }

  @Test
  void failedClears_beyondTheQueueLimit_makeReadsMissInsteadOfQueueing() {
    redis.exclusive = false;
    set("c::1100:k", "old");
    for (int i = 1; i <= 1_100; i++) {
      evictDuringAnOutage("c::" + i + ":*");
    }

    assertThat(a.cache.queuedInvalidations()).isEqualTo(1_000);
    assertThat(read("c::1100:k")).isEqualTo("nil");
  }

  @Test
  void queuedClear_withTooManyLaterPuts_isDroppedAndKeepsThosePuts() {
    evictDuringAnOutage(ALL);
    for (int i = 0; i <= 100_000; i++) {
      a.writes.begin(put("c::" + i, "v")).succeeded();
    }
    putNow(K, "new");

    fleet.advance(RECOVERY);

    assertThat(stored(K)).isEqualTo("new");
    assertThat(a.writes.isIdle()).isTrue();
    assertThat(a.node.events(CacheEvent.InvalidationOverflow.class)).hasSize(1);
    fleet.assertAtRest();
  }

  @ParameterizedTest
  @ValueSource(strings = {"evicts", "puts", "evicts and is succeeded"})
  void loaderThatPutsOrEvictsItsOwnKey_storesItsResult_andAConcurrentLoadsIsRejected(
      String holder) {
    AdoptedNode b = new AdoptedNode(fleet, "b", builder -> builder);
    Grant own = a.grant(K);
    Grant beside =
        b.granted(b.protector.claim(bytes(K), true, null, Claimant.UNKNOWN.withoutWaiting()));

    if (holder.equals("puts")) {
      a.writes.putInBackground(
          put(K, "put", own), () -> completedFuture(fleet.redis.command("SET", K, "put")));
    } else {
      a.writes.evictInBackground(eviction(K, own));
    }
    fleet.env.run();
    if (holder.endsWith("succeeded")) {
      // Add a waiter, so that releasing the lease does not delete its record.
      Claim next = b.claim(K);
      a.await(own.fail(new IllegalStateException()));
      own = b.granted(next);
    }

    assertThat(b.fill(beside, "old")).isEqualTo(Grant.Fill.REFUSED);
    assertThat(a.fill(own, "new")).isEqualTo(Grant.Fill.STORED);
    assertThat(stored(K)).isEqualTo("new");
  }
}
