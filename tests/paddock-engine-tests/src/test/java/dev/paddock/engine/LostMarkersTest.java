/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheEvent;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.RequestFate;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that losing a marker, the key that records when a tag or cache was invalidated, can cause
 * a miss but never serves an invalidated value.
 */
final class LostMarkersTest {
  private static final String TAG = "pdk:tag:c:red";
  private static final String ALL = "pdk:all:c:";
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MONTH = Duration.ofDays(30);

  private final Fleet fleet = new Fleet();
  private final List<Node> nodes = new ArrayList<>();
  private Duration lag = Duration.ZERO;

  @BeforeEach
  void tagLoads() {
    fleet.source.onLoad = context -> context.tags("red");
  }

  @AfterEach
  void close() {
    nodes.forEach(Node::close);
    fleet.assertAtRest();
  }

  private Node node(UnaryOperator<CacheBuilder<String, String>> settings) {
    Node node =
        fleet.node("n" + nodes.size(), builder -> settings.apply(Fleet.usual(builder).tagLag(lag)));
    nodes.add(node);
    return node;
  }

  private Node node() {
    return node(builder -> builder);
  }

  /** Starts a process in which the named store method is stubbed. */
  private Node nodeWith(String name, Function<Object[], Object> answer) {
    fleet.storeWrapper =
        store ->
            (FillStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {FillStore.class},
                    (proxy, method, args) ->
                        method.getName().equals(name)
                            ? answer.apply(args)
                            : method.invoke(store, args));
    Node node = node();
    fleet.storeWrapper = store -> store;
    return node;
  }

  private FillStore openStore() {
    AtomicReference<FillStore> opened = new AtomicReference<>();
    fleet.storeWrapper = store -> opened.updateAndGet(_ -> store);
    node();
    fleet.storeWrapper = store -> store;
    return opened.get();
  }

  /** Stores a value in the format without marker versions, which creates no markers either. */
  private void putUnversioned(String key, String tag) {
    FillStore store = openStore();
    StoreKey target = StoreKey.of("c:" + key);
    long now = store.nowMillis(target);
    StoredEntry entry =
        new StoredEntry(
            false,
            false,
            now + MONTH.toMillis(),
            now,
            0,
            StoredEntry.NO_EPOCH,
            0,
            Codecs.string().schemaVersion(),
            List.of(tag),
            "put".getBytes(UTF_8));
    fleet.env.await(store.put(target, entry, MONTH.toMillis(), 1_000), SECOND);
  }

  private Answer load(Node node, String key) {
    Answer answer = node.get(key);
    fleet.advance(fleet.source.takes.plusMillis(50));
    return answer;
  }

  private void put(Node node, String key, String tag) {
    fleet.env.await(
        node.cache.putAsync(key, "put", node.cache.options().tags(tag).timeToLive(MONTH)), SECOND);
  }

  private void invalidate(Node node, String marker) {
    fleet.source.change();
    if (marker.equals(ALL)) {
      node.clear();
    } else {
      node.invalidateTag("red");
    }
  }

  private void lose(String regex) {
    List<String> keys =
        fleet.redis.snapshot().keySet().stream()
            .map(StoreKey::toString)
            .filter(key -> key.matches(regex))
            .toList();
    assertThat(keys).isNotEmpty();
    keys.forEach(key -> fleet.redis.command("DEL", key));
  }

  @ParameterizedTest
  @ValueSource(strings = {TAG, ALL})
  void invalidationRecordLostFromRedis_valueStaysAMissEvenAfterTheRecordIsRecreated(String marker) {
    Node a = node();
    load(a, "k");
    invalidate(a, marker);
    lose(marker);

    Node b = node();
    assertThat(b.lookup("k").isMissing()).isTrue();
    assertThat(b.events(CacheEvent.MarkerLost.class)).hasSize(1);
    load(b, "other");
    assertThat(node().lookup("k").isMissing()).isTrue();
    assertThat(load(b, "k").value()).isEqualTo("v2");
    assertThat(a.lookup("k").value()).isEqualTo("v2");
    assertThat(fleet.source.loads).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({
    TAG + ", pdk:tag:.*",
    TAG + ", pdk:tag:.*|pdk:all:c:.+",
    TAG + ", pdk:(tag|all):.*",
    ALL + ", pdk:all:.*"
  })
  void invalidationDuringALoad_whoseRedisRecordIsLost_stillDiscardsTheLoadedValue(
      String marker, String lost) {
    lag = Duration.ofMillis(50);
    fleet.redis.setChannelsDenied(true);
    Node a = node();
    Node b = node();
    a.get("k");
    fleet.advance(Duration.ofMillis(20));
    invalidate(b, marker);
    lose(lost);
    b.invalidateTag("blue");
    fleet.advance(Duration.ofMillis(160));
    // Recreate the lost marker, and make process a read the current invalidation times.
    put(a, "other", "red");
    a.lookup("other");
    Answer late = a.get("k");
    fleet.advance(SECOND);

    assertThat(late.value()).isEqualTo("v2");
    assertThat(node().lookup("k").value()).isEqualTo("v2");
  }

  @Test
  void tagInvalidationRelayedDuringALoad_whoseRedisRecordIsLost_stillDiscardsTheValue() {
    Node a = node();
    Node relay = fleet.node("relay");
    nodes.add(relay);
    a.get("k");
    fleet.advance(Duration.ofMillis(20));
    var invalidation = Invalidators.of(a.paddock).ofTag(a.cache, "red");
    fleet.env.await(Invalidators.of(relay.paddock).send(invalidation), SECOND);
    lose(TAG);
    fleet.advance(SECOND);

    assertThat(a.lookup("k").isMissing()).isTrue();
  }

  @Test
  void newTag_isLoadedOnce_whileOtherTagsAreInvalidated() {
    Node b = node();
    node().get("k");
    for (int i = 0; i < 20; i++) {
      b.invalidateTag("other" + i);
    }
    fleet.advance(SECOND);

    assertThat(b.lookup("k").value()).isEqualTo("v1");
  }

  @Test
  void firstLoadAfterARedisFlush_staysCached() {
    lag = SECOND;
    Node a = node();
    Node b = node();
    load(a, "k");
    a.lookup("k");
    b.lookup("k");
    fleet.redis.flushAll();
    load(a, "k");

    assertThat(b.lookup("k").value()).isEqualTo("v1");
    fleet.advance(lag);
    assertThat(a.lookup("k").value()).isEqualTo("v1");
  }

  @Test
  void tagInvalidationRecordInTheOldFormat_causesAMiss_andSoDoesLosingIt() {
    Node a = node();
    load(a, "k");
    lose(TAG);
    fleet.redis.command(
        "SET",
        TAG,
        String.format(
            Locale.ROOT,
            "PDK1 0099 N--- %1$016d %1$016d 0000000000 0000000000000000 0000000000 0000000000\n",
            fleet.redis.clockMillis()));

    assertThat(a.lookup("k").isMissing()).isTrue();
    load(a, "k");
    assertThat(node().lookup("k").value()).isEqualTo("v1");
    lose(TAG);
    assertThat(node().lookup("k").isMissing()).isTrue();
  }

  @Test
  void tagInvalidation_afterTheRedisClockStepsBack_stillDiscardsValuesAndRunningLoads() {
    Node a = node();
    load(a, "stored");
    a.get("loading");
    fleet.advance(Duration.ofMillis(10));
    fleet.redis.stepClock(Duration.ofSeconds(-5));
    invalidate(node(), TAG);
    fleet.redis.stepClock(Duration.ofSeconds(5));
    fleet.advance(SECOND);

    assertThat(a.lookup("stored").isMissing()).isTrue();
    assertThat(a.lookup("loading").isMissing()).isTrue();
  }

  @Test
  void valuesInTheOldFormat_stayReadableUntilTheirTagIsInvalidated() {
    putUnversioned("r", "red");
    putUnversioned("b", "blue");
    Node a = node();
    assertThat(a.lookup("r").value()).isEqualTo("put");
    load(a, "k");
    assertThat(a.lookup("r").value()).isEqualTo("put");

    invalidate(a, TAG);
    lose(TAG);

    Node b = node();
    assertThat(b.lookup("r").isMissing()).isTrue();
    assertThat(b.lookup("b").value()).isEqualTo("put");
  }

  @Test
  void oldFormatValue_whoseLatestTagInvalidationRecordIsLostFromRedis_isAMiss() {
    fleet.redis.setChannelsDenied(true);
    Node a = node();
    invalidate(a, TAG);
    fleet.advance(SECOND);
    putUnversioned("k", "red");
    assertThat(a.lookup("k").value()).isEqualTo("put");

    invalidate(node(), TAG);
    lose(TAG);

    assertThat(a.lookup("k").isMissing()).isTrue();
  }

  @Test
  void clear_untaggedValueWithAMonthLongTtl_isStillAMissTwentyDaysLater() {
    Node plain = fleet.node("plain", builder -> builder.timeToLive(MONTH));
    nodes.add(plain);
    plain.put("k", "old");
    node().clear();
    fleet.advance(Duration.ofDays(20));

    assertThat(fleet.stored("k")).isNotNull();
    assertThat(node().lookup("k").isMissing()).isTrue();
  }

  @Test
  void tagInvalidatedBeforeTheFirstConnect_isLogged_soItsLossIsNoticed() {
    putUnversioned("k", "red");
    AtomicReference<FillStore> reachable = new AtomicReference<>();
    Paddock late =
        Paddock.newBuilder()
            .environment(fleet.env)
            .closeOnShutdown(false)
            .startWithoutStore(true)
            .store((env, options) ->
                Optional.ofNullable(reachable.get())
                    .orElseThrow(() -> StoreFailures.noEffect("unreachable")))
            .build();
    var unsent = late.cache("c", Codecs.string()).tagLag(lag).build().invalidateTagAsync("red");
    fleet.advance(SECOND);
    assertThat(unsent).isCompletedExceptionally();
    assertThat(node().lookup("k").value()).isEqualTo("put");

    reachable.set(openStore());
    fleet.advance(Duration.ofSeconds(10));
    lose(TAG);

    assertThat(node().lookup("k").isMissing()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void taggedValueWithAMonthLongTtl_staysReadable_andLeavesNoRedisKeysAfterExpiry(boolean loaded) {
    Node a = node();
    load(a, "short");
    if (loaded) {
      fleet.source.onLoad = fleet.source.onLoad.andThen(context -> context.timeToLive(MONTH));
      load(a, "k");
    } else {
      put(a, "k", "red");
    }
    fleet.advance(MONTH.minusMinutes(1));
    assertThat(a.lookup("k").isMissing()).isFalse();

    fleet.advance(MONTH.plusHours(1));
    assertThat(fleet.redis.snapshot()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {TAG, ALL})
  void putAfterAnotherProcessInvalidated_isReadable(String marker) {
    Node a = node();
    Node b = node();
    invalidate(a, marker);
    put(b, "k", "red");

    assertThat(a.lookup("k").value()).isEqualTo("put");
    invalidate(a, marker);
    assertThat(b.lookup("k").isMissing()).isTrue();
  }

  @Test
  void delayedPut_followedByAClearInTheSameProcess_leavesTheKeyMissing() {
    Node a = node();
    fleet.redis.setInterceptor(
        request -> RequestFate.DELIVERED.delayed(Duration.ofMillis(20), Duration.ZERO));
    var first = a.cache.putAsync("k", "first");
    var queued = a.cache.putAsync("k", "queued");
    a.clear();
    fleet.env.await(CompletableFuture.allOf(first, queued), SECOND);

    assertThat(a.lookup("k").isMissing()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {TAG, ALL})
  void delayedPut_followedByAnInvalidationWhoseRedisRecordIsLost_leavesTheKeyMissing(
      String marker) {
    Node a = node();
    put(a, "k", "red");
    fleet.redis.setInterceptor(request ->
        request.runs("-- PUT:")
            ? RequestFate.DELIVERED.delayed(Duration.ofMillis(50), Duration.ZERO)
            : RequestFate.DELIVERED);
    var first = a.cache.putAsync("k", "first");
    var queued = a.cache.putAsync("k", "queued", a.cache.options().tags("red"));
    invalidate(a, marker);
    lose(marker);
    fleet.env.await(CompletableFuture.allOf(first, queued), SECOND);

    assertThat(node().lookup("k").isMissing()).isTrue();
  }

  @Test
  void tagRecordsMissingOnlyOnALaggingReplica_taggedValueIsStillAHit() {
    load(node(), "k");
    Node lagging =
        nodeWith(
            "readAll",
            args ->
                ((List<?>) args[0])
                    .stream()
                        .map(key -> CompletableFuture.completedFuture(ReadReply.MISSING))
                        .toList());

    assertThat(lagging.lookup("k").value()).isEqualTo("v1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void tagInvalidationRecordLost_whileRedisIsOutOfMemoryOrReadOnly_valueIsReloadedOnlyOnce(
      boolean full) {
    load(node(), "k");
    invalidate(node(), TAG);
    lose(TAG);
    Node b = node();
    fleet.redis.setOutOfMemory(full);
    fleet.redis.setReadOnly(!full);

    assertThat(b.lookup("k").isMissing()).isTrue();
    for (int i = 0; i < 3; i++) {
      assertThat(load(b, "k").value()).isEqualTo("v2");
    }
    assertThat(fleet.source.loads).isEqualTo(2);
  }

  @Test
  void tagInvalidationRecordUnreachable_repeatedReadsLoadOnlyTwice() {
    Node a = node();
    fleet.redis.setInterceptor(request ->
        request.keys().stream().anyMatch(key -> StoreKey.of(key).toString().equals(TAG))
            ? RequestFate.NOT_SENT
            : RequestFate.DELIVERED);

    for (int i = 0; i < 4; i++) {
      assertThat(load(a, "k").value()).isEqualTo("v1");
    }
    assertThat(fleet.source.loads).isEqualTo(2);
  }

  @Test
  void valueWhoseTagInvalidationRecordIsLost_isNotServedStaleEvenIfTheLoadFails() {
    UnaryOperator<CacheBuilder<String, String>> stale =
        builder -> builder.serveStaleFor(Duration.ofMinutes(1)).failSafeFor(Duration.ofMinutes(2));
    load(node(stale), "k");
    fleet.advance(Duration.ofSeconds(11));
    invalidate(node(), TAG);
    lose(TAG);
    List<String> offered = new ArrayList<>();
    fleet.source.onLoad = context -> offered.add(context.staleValue());
    fleet.source.failure = new IllegalStateException("source");

    Node b = node(stale);
    var withoutRead = b.cache.getAsync("k", fleet.source.loader(), b.cache.options().expectMiss());
    fleet.advance(Duration.ofSeconds(5));

    assertThat(withoutRead).isCompletedExceptionally();
    assertThat(load(b, "k").future).isCompletedExceptionally();
    assertThat(offered).containsExactly(null, null);
  }

  @Test
  void nearCacheEntry_tagInvalidationRecordLostBeforeThePubSubMessageArrives_isDropped() {
    lag = SECOND;
    Node a = node(builder -> builder.nearMaxEntries(10).nearTimeToLive(Duration.ofSeconds(9)));
    for (int i = 0; i < 4; i++) {
      load(a, "k");
    }
    assertThat(a.events(CacheEvent.NearHit.class)).isNotEmpty();
    fleet.redis.setInterceptor(request ->
        request.name().equals("MESSAGE")
            ? RequestFate.DELIVERED.delayed(Duration.ofMillis(50), Duration.ZERO)
            : RequestFate.DELIVERED);
    invalidate(node(), TAG);
    lose(TAG);
    fleet.advance(Duration.ofMillis(60));

    assertThat(a.lookup("k").isMissing()).isTrue();
  }

  @Test
  void concurrentMisses_batchTheirRedisCommandsForInvalidationRecords() {
    fleet.source.onLoad = null;
    Node a = node();
    fleet.countFromHere();
    load(a, "single");
    assertThat(fleet.redis.commandCounts()).containsEntry("EVALSHA", 3L);

    fleet.redis.resetCommandCounts();
    fleet.redis.setInterceptor(
        request -> RequestFate.DELIVERED.delayed(Duration.ofMillis(1), Duration.ZERO));
    IntStream.range(0, 20).forEach(i -> a.get("k" + i));
    fleet.advance(SECOND);
    assertThat(fleet.redis.commandCounts()).containsEntry("EVALSHA", 2 * 20 + 2L);
  }
}
