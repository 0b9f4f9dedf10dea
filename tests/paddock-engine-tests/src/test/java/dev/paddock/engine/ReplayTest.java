/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CacheEvent;
import dev.paddock.CacheProblem;
import dev.paddock.CacheProblem.Kind;
import dev.paddock.Codecs;
import dev.paddock.LoadFailedException;
import dev.paddock.Paddock;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.TooManyCallsException;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.testkit.RedisRequest;
import dev.paddock.testkit.RequestFate;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Process a's invalidations fail, while process b can always reach Redis. */
final class ReplayTest {
  enum Change {
    INVALIDATE,
    INVALIDATE_ALL,
    EXPIRE,
    PUT,
    PUT_NULL,
    TAG,
    CLEAR;

    CompletableFuture<Void> apply(Node node) {
      return switch (this) {
        case INVALIDATE -> node.cache.invalidateAsync("k");
        case INVALIDATE_ALL -> node.cache.invalidateAllAsync(List.of("k"));
        case EXPIRE -> node.cache.expireAsync("k");
        case PUT -> node.cache.putAsync("k", "put");
        case PUT_NULL -> node.cache.putAsync("k", null);
        case TAG -> node.cache.invalidateTagAsync("red");
        case CLEAR -> node.cache.clearAsync();
      };
    }
  }

  private final Fleet fleet = new Fleet();
  private Node a;
  private Node b;

  private void start(UnaryOperator<CacheBuilder<String, String>> settings) {
    a = fleet.node("a", builder -> settings.apply(builder.timeToLive(ofHours(1))));
    b = fleet.node("b", builder -> settings.apply(builder.timeToLive(ofHours(1))));
    b.invalidate("load the script");
    if (b.cache.configuration().tagLag() != null) {
      b.invalidateTag("load the script");
      fleet.source.onLoad = context -> context.tags("red");
    }
    b.put("other", "kept");
    get(a);
    get(a);
    assertThat(get(a)).isEqualTo("v1");
    fleet.source.change();
  }

  private void startTagged(UnaryOperator<CacheBuilder<String, String>> settings) {
    start(builder -> settings.apply(builder.tagLag(ofSeconds(1))));
  }

  private void network(Function<RedisRequest, RequestFate> fate) {
    fleet.redis.setInterceptor(
        request -> request.client().equals("a") ? fate.apply(request) : RequestFate.DELIVERED);
  }

  private void refuse(Predicate<RedisRequest> refused) {
    network(request -> refused.test(request) ? RequestFate.NOT_SENT : RequestFate.DELIVERED);
  }

  private void down() {
    refuse(request -> true);
  }

  private void up() {
    refuse(request -> false);
  }

  private static boolean isChange(RedisRequest request) {
    return request.runs("-- INVALIDATE:")
        || request.runs("-- RAISE_BARRIER:")
        || request.runs("-- PUT:");
  }

  private static boolean isBad(RedisRequest request) {
    return touches(request, "bad");
  }

  private static boolean touches(RedisRequest request, String keyPart) {
    return request.keys().stream().anyMatch(key -> new String(key, UTF_8).contains(keyPart));
  }

  private void separateShardFor(String keyPart) {
    fleet.storeWrapper =
        store ->
            (FillStore)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {FillStore.class},
                    (proxy, method, args) ->
                        method.getName().equals("shardOf")
                            ? args[0].toString().contains(keyPart)
                            : method.invoke(store, args));
  }

  private static List<String> keys(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  private <T> T await(CompletableFuture<T> future) {
    return fleet.env.await(future, ofSeconds(20));
  }

  private Throwable error(CompletableFuture<?> future) {
    return await(future.handle((value, error) -> error));
  }

  private void fails(CompletableFuture<?> future) {
    assertThat(error(future)).isExactlyInstanceOf(StoreException.class);
  }

  private String get(Node node) {
    return await(node.get("k").future);
  }

  private static List<String> logOf(Runnable action) {
    List<String> lines = new ArrayList<>();
    Logger logger = Logger.getLogger("dev.paddock");
    Thread test = Thread.currentThread();
    logger.setFilter(line -> !Thread.currentThread().equals(test) || lines.add(line.getMessage()));
    try {
      action.run();
    } finally {
      logger.setFilter(null);
    }
    return lines;
  }

  @ParameterizedTest
  @EnumSource
  void timedOutInvalidation_isRetriedOnceInTheBackground(Change change) {
    startTagged(builder -> builder);
    network(request -> RequestFate.LOST_REQUEST);
    for (int i = 0; i < 4; i++) {
      fails(change.apply(a));
    }
    assertThat(a.paddock.state().silentShards()).isOne();
    assertThat(a.cache.queuedInvalidations()).isOne();
    assertThat(a.paddock.problems())
        .extracting(CacheProblem::kind)
        .contains(Kind.INVALIDATIONS_QUEUED);
    assertThat(get(b)).isEqualTo("v1");
    up();
    fleet.advance(ofSeconds(2));
    assertThat(get(b)).isEqualTo("v2");
    assertThat(a.events(CacheEvent.InvalidationReplayed.class)).hasSize(1);
    assertThat(a.paddock.problems()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void firstReadsAfterRecovery_sendQueuedInvalidationsAndShareOneLoad(Change change) {
    startTagged(builder -> builder.returnWhenQueued(true));
    down();
    await(change.apply(a));
    up();
    int loads = fleet.source.loads;
    List<Answer> answers = a.getMany("k", 10);
    fleet.advance(ofSeconds(2));
    assertThat(answers).extracting(Answer::value).containsOnly("v2");
    assertThat(b.lookup("k").value()).isEqualTo("v2");
    assertThat(fleet.source.loads).isEqualTo(loads + 1);
  }

  @ParameterizedTest
  @EnumSource
  void whileAnInvalidationIsQueued_noReadMethodReturnsTheOldValue(Change change) {
    startTagged(builder ->
        builder
            .nearMaxEntries(10)
            .serveStaleFor(ofHours(1))
            .failSafeFor(ofHours(2))
            .outageTimeToLive(ZERO));
    refuse(ReplayTest::isChange);
    fails(change.apply(a));
    assertThat(await(a.cache.getIfPresentAsync("k"))).isNull();
    fails(a.cache.lookupAsync("k"));
    assertThat(get(a)).isEqualTo("v2");
    assertThat(await(a.cache.getAsync("k", fleet.source.loader(), a.cache.options().expectMiss())))
        .isEqualTo("v2");
    assertThat(
            await(
                a.cache.getAllAsync(
                    List.of("k"), (keys, context) -> Map.of("k", "v2"), a.cache.options())))
        .containsEntry("k", "v2");
    fleet.source.failure = new IllegalStateException();
    assertThat(error(a.get("k").future)).isInstanceOf(LoadFailedException.class);
    assertThat(await(a.cache.getIfPresentAsync("other")))
        .isEqualTo(change == Change.CLEAR ? null : "kept");
  }

  @ParameterizedTest
  @EnumSource
  void loadStartedBeforeAFailedInvalidation_isNotSharedWithLaterCallers(Change change) {
    startTagged(builder -> builder);
    for (Node holder : List.of(a, b)) {
      up();
      fleet.advance(ofSeconds(2));
      a.invalidate("k");
      a.lookup("other");
      holder.get("k");
      fleet.advance(ofMillis(20));
      a.get("k");
      fleet.advance(ofMillis(20));
      fleet.source.change();
      refuse(ReplayTest::isChange);
      fails(change.apply(a));
      assertThat(get(a)).isEqualTo(fleet.source.value());
    }
  }

  @Test
  void getAllAfterRecovery_sendsQueuedInvalidationsBeforeReading() {
    start(builder -> builder);
    down();
    fails(Change.INVALIDATE.apply(a));
    up();
    assertThat(
            await(
                a.cache.getAllAsync(
                    List.of("k", "other"),
                    (keys, context) -> Map.of("k", "v2"),
                    a.cache.options())))
        .isEqualTo(Map.of("k", "v2", "other", "kept"));
    fleet.assertAtRest();
  }

  @Test
  void failedInvalidationRetries_keepValuesLoadedDuringTheOutage() {
    start(builder -> builder);
    down();
    fails(Change.INVALIDATE.apply(a));
    get(a);
    fleet.advance(ofSeconds(3));
    assertThat(get(a)).isEqualTo("v2");
    assertThat(fleet.source.loads).isEqualTo(2);
  }

  @Test
  void failedExpire_isRetriedAsExpire_butNeverReplacesAQueuedInvalidation() {
    start(builder -> builder.serveStaleFor(ofHours(1)));
    down();
    fails(a.cache.expireAsync("other"));
    fails(Change.INVALIDATE.apply(a));
    fails(Change.EXPIRE.apply(a));
    up();
    a.expire("k");
    assertThat(a.lookup("other").stale()).isTrue();
    assertThat(a.lookup("k").value()).isNull();
  }

  @Test
  void invalidationRetriedAfterAnOutage_startsTheHoldOffPeriodInWhichLoadsAreNotStored() {
    start(builder -> builder.holdOff(ofSeconds(5)));
    down();
    fails(Change.INVALIDATE.apply(a));
    up();
    fleet.advance(ofSeconds(1));
    assertThat(get(b)).isEqualTo("v2");
    assertThat(fleet.stored("k")).isNull();
  }

  @Test
  void laterWrites_areNotUndoneByARetriedInvalidation() {
    start(builder -> builder);
    down();
    fails(a.cache.invalidateAllAsync(List.of("k", "other")));
    up();
    a.put("k", "new");
    a.invalidate("other");
    b.put("other", "new");
    fleet.advance(ofSeconds(2));
    assertThat(b.lookup("k").value()).isEqualTo("new");
    assertThat(b.lookup("other").value()).isEqualTo("new");
  }

  @Test
  void invalidationThatFailsDuringARetry_staysQueued() {
    start(builder -> builder);
    down();
    fails(Change.INVALIDATE.apply(a));
    network(request -> RequestFate.DELIVERED.delayed(ZERO, ofMillis(500)));
    var _ = a.cache.lookupAsync("k");
    fleet.advance(ofMillis(10));
    assertThat(get(b)).isEqualTo("v2");
    fleet.source.change();
    down();
    fails(Change.INVALIDATE.apply(a));
    fleet.advance(ofSeconds(1));
    up();
    assertThat(get(a)).isEqualTo("v3");
  }

  @ParameterizedTest
  @EnumSource
  void interruptedInvalidation_isStillRetried(Change change) {
    startTagged(builder -> builder);
    network(request -> RequestFate.LOST_REQUEST);
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(
              () -> {
                switch (change) {
                  case INVALIDATE -> a.cache.invalidate("k");
                  case INVALIDATE_ALL -> a.cache.invalidateAll(List.of("k"));
                  case EXPIRE -> a.cache.expire("k");
                  case PUT -> a.cache.put("k", "put");
                  case PUT_NULL -> a.cache.put("k", null);
                  case TAG -> a.cache.invalidateTag("red");
                  case CLEAR -> a.cache.clear();
                }
              })
          .isInstanceOf(PaddockInterruptedException.class);
    } finally {
      Thread.interrupted();
    }
    if (change == Change.PUT || change == Change.PUT_NULL) {
      // An interrupted put continues in the background, and is queued for retry only once it times
      // out.
      fleet.advance(ofSeconds(3));
    }
    up();
    assertThat(get(a)).isEqualTo("v2");
    fleet.advance(ofSeconds(2));
    assertThat(get(b)).isEqualTo("v2");
  }

  @Test
  void invalidationBeforeTheFirstConnect_isSentOnceConnected() {
    List<FillStore> stores = new ArrayList<>();
    fleet.storeWrapper =
        store -> {
          stores.add(store);
          return store;
        };
    start(builder -> builder);
    long reachableAt = fleet.env.elapsedNanos() + ofSeconds(2).toNanos();
    Paddock late =
        Paddock.newBuilder()
            .environment(fleet.env)
            .closeOnShutdown(false)
            .startWithoutStore(true)
            .store((env, options) -> {
              if (fleet.env.elapsedNanos() < reachableAt) {
                throw StoreFailures.noEffect("unreachable");
              }
              return stores.get(0);
            })
            .build();
    fails(late.cache("c", Codecs.string()).build().invalidateAsync("k"));
    fleet.advance(ofSeconds(5));
    assertThat(get(b)).isEqualTo("v2");
  }

  @Test
  void queuedInvalidations_areRetriedInLimitedBatches() {
    start(builder -> builder);
    down();
    fails(a.cache.invalidateAllAsync(keys("k", 200)));
    a.events.clear();
    fleet.advance(ofSeconds(2));
    assertThat(a.events(CacheEvent.StoreFailed.class)).hasSizeBetween(2 * 64, 8 * 64);
    up();
    for (int i = 0; i < 200; i++) {
      int before = a.cache.queuedInvalidations();
      fleet.env.advance(ofMillis(5));
      assertThat(before - a.cache.queuedInvalidations()).isLessThanOrEqualTo(64);
    }
    assertThat(a.cache.queuedInvalidations()).isZero();
  }

  @Test
  void deadShard_doesNotDelayRetriesOnOtherShards() {
    separateShardFor("bad");
    start(builder -> builder);
    down();
    fails(a.cache.invalidateAllAsync(keys("bad", 200)));
    fails(Change.INVALIDATE.apply(a));
    network(request -> isBad(request) ? RequestFate.LOST_REQUEST : RequestFate.DELIVERED);
    fleet.advance(ofMillis(800));
    assertThat(get(b)).isEqualTo("v2");
    assertThat(a.cache.queuedInvalidations()).isEqualTo(200);
  }

  @Test
  void queuedTagInvalidation_onAnUnresponsiveShard_delaysNoRead() {
    separateShardFor("pdk:all:");
    startTagged(builder -> builder);
    network(
        request -> touches(request, "pdk:all:") ? RequestFate.LOST_REQUEST : RequestFate.DELIVERED);
    for (int i = 0; i < 3; i++) {
      fails(Change.TAG.apply(a));
    }
    assertThat(a.paddock.state().silentShards()).isOne();
    Answer answer = a.get("k");
    assertThat(await(answer.future)).isEqualTo("v2");
    assertThat(answer.took()).isEqualTo(Fleet.LOAD);
  }

  @Test
  void keysWhoseRetriesKeepFailing_doNotBlockOtherKeysOnTheirShard() {
    start(builder -> builder);
    down();
    fails(a.cache.invalidateAllAsync(keys("bad", 100)));
    fails(Change.INVALIDATE.apply(a));
    refuse(ReplayTest::isBad);
    fleet.advance(ofSeconds(2));
    assertThat(get(b)).isEqualTo("v2");
  }

  @Test
  void retryQueueOverflow_withTags_clearsTheCacheInAllProcesses() {
    startTagged(builder -> builder.maxQueuedInvalidations(2).returnWhenQueued(true));
    refuse(ReplayTest::isChange);
    await(a.cache.invalidateAllAsync(List.of("k", "second")));
    assertThat(a.events(CacheEvent.InvalidationOverflow.class)).isEmpty();
    assertThat(logOf(() -> a.invalidate("third")))
        .anyMatch(line -> line.contains("will be cleared"));
    assertThat(a.cache.queuedInvalidations()).isOne();
    assertThat(get(a)).isEqualTo("v2");
    up();
    fleet.advance(ofSeconds(2));
    assertThat(get(b)).isEqualTo("v2");
    assertThat(a.lookup("k").value()).isEqualTo("v2");
  }

  @Test
  void retryQueueOverflow_withTags_removesValuesLoadedDuringTheHoldOff() {
    startTagged(builder -> builder.maxQueuedInvalidations(1).holdOff(ofSeconds(5)));
    down();
    fails(a.cache.invalidateAllAsync(List.of("k", "second")));
    up();
    fleet.advance(ofSeconds(1));
    assertThat(get(b)).isEqualTo("v2");
    fleet.source.change();
    fleet.advance(ofSeconds(5));
    assertThat(get(b)).isEqualTo("v3");
  }

  @Test
  @Tag("ci")
  void invalidationRejectedForTooManyCalls_isRetried() {
    start(builder -> builder);
    network(request -> isBad(request) ? RequestFate.LOST_REQUEST : RequestFate.DELIVERED);
    for (int i = 0; i < 250_000; i++) {
      var _ = a.cache.lookupAsync("bad");
    }
    assertThat(error(Change.INVALIDATE.apply(a))).isInstanceOf(TooManyCallsException.class);
    fleet.advance(ofMillis(800));
    assertThat(fleet.stored("k")).isNull();
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALIDATE", "INVALIDATE_ALL", "EXPIRE", "PUT"})
  @Tag("ci")
  void invalidationRejectedForTooManyCalls_isNotUndoneByAnEarlierPut(Change change) {
    start(builder -> builder);
    network(request ->
        isBad(request)
            ? RequestFate.LOST_REQUEST
            : RequestFate.DELIVERED.delayed(ofMillis(20), ZERO));
    var first = a.cache.putAsync("k", "first");
    var second = a.cache.putAsync("k", "second");
    for (int i = 0; i < 250_000; i++) {
      var _ = a.cache.lookupAsync("bad");
    }
    assertThat(error(change.apply(a))).isInstanceOf(TooManyCallsException.class);
    await(CompletableFuture.allOf(first, second));
    assertThat(a.lookup("k").value()).isNull();
    assertThat(b.lookup("k").value()).isNull();
  }

  @Test
  void retryQueueOverflow_withoutTags_reloadsAKeyWhoseInvalidationWasDroppedAndKeepsOthers() {
    start(builder ->
        builder
            .maxQueuedInvalidations(1)
            .returnWhenQueued(true)
            .nearMaxEntries(10)
            .serveStaleFor(ofHours(1)));
    down();
    a.invalidate("first");
    assertThat(logOf(() -> fails(Change.INVALIDATE.apply(a))))
        .anyMatch(line -> line.contains("were dropped"));
    assertThat(a.cache.queuedInvalidations()).isOne();
    up();
    assertThat(a.lookup("k").value()).isNull();
    fleet.advance(ofSeconds(500));
    List<Answer> answers = a.getMany("k", 10);
    fleet.advance(ofSeconds(10));
    assertThat(answers).extracting(Answer::value).containsOnly("v2");
    assertThat(List.of(get(a), get(b))).containsOnly("v2");
    assertThat(fleet.source.loads).isEqualTo(2);
    assertThat(a.lookup("other").value()).isEqualTo("kept");
  }

  @Test
  void retryQueueOverflow_withASlowServerClock_oldValueStaysAMiss() {
    start(builder -> builder.maxQueuedInvalidations(1).returnWhenQueued(true));
    down();
    a.invalidate("first");
    fails(Change.INVALIDATE.apply(a));
    up();
    fleet.advance(ofSeconds(2_000));
    fleet.redis.stepClock(ofSeconds(-18));
    a.invalidate("read the clock");

    assertThat(a.lookup("k").value()).isNull();
  }

  @Test
  void retryQueueOverflow_inAnAdoptedCache_deletesTheOldValueButNotALaterOne() {
    fleet.storeWrapper = store -> AdoptedForm.over((env, options) -> store).open(fleet.env, null);
    Cache<String, byte[]> cache =
        fleet.node("a").paddock.cache("adopted", Codecs.bytes()).maxQueuedInvalidations(1).build();
    fleet.redis.command("SET", "k", "old");
    down();
    fails(cache.invalidateAllAsync(List.of("first", "k")));
    up();
    fleet.advance(ofSeconds(1));
    assertThat(await(cache.getIfPresentAsync("k"))).isNull();
    fleet.advance(ofSeconds(1));
    assertThat(fleet.redis.command("GET", "k")).isNull();
    fleet.redis.command("SET", "k", "new");
    assertThat(AdoptedForm.bytes(await(cache.getIfPresentAsync("k"))))
        .asString(UTF_8)
        .isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_100, 1_800})
  void close_resendsInvalidationsWhoseRequestsWereLost(int outageMillis) {
    start(builder -> builder);
    network(request -> RequestFate.LOST_REQUEST);
    var _ = Change.INVALIDATE.apply(a);
    fleet.advance(ofMillis(outageMillis));
    up();
    assertThat(logOf(a::close)).noneMatch(line -> line.contains("unconfirmed"));
    assertThat(fleet.stored("k")).isNull();
  }

  @Test
  void close_duringAnOutage_returnsInTimeAndLogsTheLostInvalidations() {
    startTagged(builder -> builder);
    network(request -> RequestFate.LOST_REQUEST);
    fails(a.cache.invalidateAllAsync(keys("secret", 400)));
    fails(Change.TAG.apply(a));
    assertThat(logOf(() -> fleet.env.await(a.paddock.closeAsync(), ofSeconds(2))))
        .anyMatch(line -> line.contains("keys: 400, tags or clears: 1"))
        .noneMatch(line -> line.contains("secret"));
  }
}
