/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.CacheBuilder;
import dev.paddock.CacheEvent.ExtraLoad;
import dev.paddock.CacheEvent.FillEnded;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the callers that arrive during the first load after a write share a second load. The
 * source shows the change only after the first load has begun, like a replica that lags.
 */
final class SecondLoadTest {
  private final Fleet fleet = new Fleet();
  private final List<Node> nodes = new ArrayList<>();

  @AfterEach
  void restsOnceClosed() {
    nodes.forEach(Node::close);
    fleet.assertAtRest();
  }

  /** Starts the processes, and caches the key. */
  private Node start(int processes, UnaryOperator<CacheBuilder<String, String>> settings) {
    for (int i = 0; i < processes; i++) {
      nodes.add(fleet.node("n" + i, builder -> settings.apply(Fleet.usual(builder))));
    }
    Node first = nodes.get(0);
    get(first);
    fleet.advance(ofSeconds(1));
    fleet.source.loads = 0;
    return first;
  }

  private Answer get(Node node) {
    var options = node.cache.options();
    boolean tagged = node.cache.configuration().tagLag() != null;
    return node.watch(
        "k", node.cache.getAsync("k", fleet.source.loader(), tagged ? options.tags("t") : options));
  }

  /**
   * Starts a load, changes the source during it, and returns the callers that arrive after that.
   */
  private List<Answer> lateCallers() {
    get(nodes.get(0));
    fleet.advance(ofMillis(50));
    fleet.source.change();
    List<Answer> late = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      late.add(get(nodes.get(nodes.size() - 1)));
      fleet.advance(ofMillis(10));
    }
    fleet.advance(ofSeconds(1));
    return late;
  }

  private void assertLoads(List<Answer> late, int loads) {
    assertThat(fleet.source.loads).isEqualTo(loads);
    assertThat(late).extracting(Answer::value).containsOnly("v" + loads);
    assertThat(nodes).extracting(node -> node.lookup("k").value()).containsOnly("v" + loads);
  }

  private static void write(Node node, String kind) {
    switch (kind) {
      case "key" -> node.invalidate("k");
      case "tag" -> node.invalidateTag("t");
      default -> node.clear();
    }
  }

  @ParameterizedTest
  @CsvSource({"key,1", "key,2", "tag,1", "tag,2", "clear,1", "clear,2"})
  void lateCallers_withinFiveSecondsOfAWrite_shareASecondLoad(String kind, int processes) {
    write(start(processes, builder -> builder.tagLag(Duration.ZERO)), kind);
    fleet.advance(ofMillis(4_500));

    assertLoads(lateCallers(), 2);
    assertThat(nodes.stream().flatMap(node -> node.events(ExtraLoad.class).stream()))
        .extracting(ExtraLoad::cause)
        .containsExactly(ExtraLoad.Cause.CONFIRMING);
    assertThat(nodes.get(0).events(FillEnded.class))
        .filteredOn(fill -> fill.outcome() == FillOutcome.DISCARDED)
        .hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"key,1", "key,2", "tag,1", "tag,2", "clear,1", "clear,2"})
  void lateCallers_moreThanFiveSecondsAfterAWrite_shareTheFirstLoad(String kind, int processes) {
    write(start(processes, builder -> builder.tagLag(Duration.ZERO)), kind);
    fleet.advance(ofMillis(5_500));

    assertLoads(lateCallers(), 1);
  }

  @ParameterizedTest
  @CsvSource({"key,0", "tag,0", "clear,0", "key,1000", "tag,1000", "clear,1000"})
  void steadyTraffic_afterAWrite_loadsOnlyTwice(String kind, int lagMillis) {
    write(
        start(3, builder -> builder.tagLag(ofMillis(lagMillis)).serveStaleFor(ofSeconds(30))),
        kind);
    fleet.advance(ofMillis(500));

    for (int i = 0; i < 600; i++) {
      get(nodes.get(i % 3));
      fleet.advance(ofMillis(10));
    }

    assertThat(fleet.source.loads).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"key", "tag", "clear"})
  void loadAfterAWrite_withoutLateCallers_isStored(String kind) {
    Node node = start(1, builder -> builder.tagLag(Duration.ZERO));
    write(node, kind);
    fleet.advance(ofMillis(500));

    Answer only = get(node);
    fleet.advance(ofSeconds(1));

    assertLoads(List.of(only), 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"cold", "expired", "expired by hand"})
  void lateCallers_withoutAWrite_shareOneLoad(String state) {
    Node node = start(2, builder -> builder.tagLag(Duration.ZERO));
    switch (state) {
      case "cold" -> fleet.redis.flushAll();
      case "expired" -> fleet.advance(ofSeconds(10));
      default -> node.expire("k");
    }

    assertLoads(lateCallers(), 1);
  }

  @Test
  void invalidation_leavesAMarkForFiveSeconds_whichAPutRemoves() {
    Node node = start(1, builder -> builder);
    byte[] leaseKey = StoredForm.fillLeaseKey(StoreKey.of("c:k"));

    node.invalidate("k");
    assertThat(fleet.redis.text("GET", leaseKey)).isEqualTo("E");
    assertThat(fleet.redis.command("PTTL", leaseKey)).isEqualTo(5_000L);

    node.put("k", "put");
    assertThat(fleet.redis.text("GET", leaseKey)).isEqualTo("nil");
  }

  @Test
  void lateCallers_afterAHoldOff_shareOneLoad() {
    start(2, builder -> builder.holdOff(ofSeconds(1))).invalidate("k");
    fleet.advance(ofMillis(1_100));

    assertLoads(lateCallers(), 1);
  }

  @Test
  void invalidation_redisIsFull_deletesTheValueWithoutAMark() {
    Node node = start(1, builder -> builder);
    fleet.redis.setOutOfMemory(true);

    node.invalidate("k");

    assertThat(fleet.redis.snapshot()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void nearCaches_keepOnlyTheSecondValue(int processes) {
    start(processes, builder -> builder.nearMaxEntries(10)).invalidate("k");

    assertLoads(lateCallers(), 2);
    List<Answer> hits = nodes.stream().map(this::get).toList();
    fleet.env.run();
    assertLoads(hits, 2);
  }

  @ParameterizedTest
  @CsvSource({"hardLoadTimeout,1", "hardLoadTimeout,2", "maxWait,1", "maxWait,2"})
  void lateCallers_withoutTimeForASecondLoad_getTheFirstValue_whichExpiresInTwoSeconds(
      String limit, int processes) {
    UnaryOperator<CacheBuilder<String, String>> limited =
        builder ->
            limit.equals("maxWait")
                ? builder.maxWait(ofMillis(500))
                : builder.hardLoadTimeout(ofSeconds(1));
    start(processes, builder -> limited.apply(builder.nearMaxEntries(10))).invalidate("k");

    assertLoads(lateCallers(), 1);

    nodes.forEach(this::get);
    fleet.advance(ofMillis(1_100));
    List<Answer> next = nodes.stream().map(this::get).toList();
    fleet.advance(ofMillis(500));
    assertLoads(next, 2);
  }

  @Test
  void discardedFill_whoseReplyIsLost_isNotStoredByItsRetry() {
    start(2, builder -> builder).invalidate("k");
    List<String> fills = new ArrayList<>();
    fleet.redis.setInterceptor(request ->
        request.runs("'DISCARDED'") && fills.add(request.client()) && fills.size() == 1
            ? RequestFate.BROKEN_AFTER
            : RequestFate.DELIVERED);

    assertLoads(lateCallers(), 2);
    assertThat(fills).containsExactlyInAnyOrder("n0", "n0", "n1");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void bulkRead_repeatsOnlyTheInvalidatedKey(int processes) {
    start(processes, builder -> builder).invalidate("k");
    AsyncBulkLoader<String, String> loader =
        (keys, context) -> {
          Map<String, String> rows =
              keys.stream().collect(toMap(key -> key, key -> fleet.source.value()));
          CompletableFuture<Map<String, String>> result = new CompletableFuture<>();
          fleet.env.schedule(() -> result.complete(rows), Fleet.LOAD.toNanos());
          return result;
        };
    List<String> keys = List.of("k", "cold");

    var first = nodes.get(0).cache.getAllAsync(keys, loader);
    fleet.advance(ofMillis(50));
    fleet.source.change();
    var late = nodes.get(processes - 1).cache.getAllAsync(keys, loader);
    fleet.advance(ofSeconds(1));

    assertThat(first).isCompletedWithValue(Map.of("k", "v1", "cold", "v1"));
    assertThat(late).isCompletedWithValue(Map.of("k", "v2", "cold", "v1"));
  }

  @Test
  void lateCallers_whileRedisIsDown_shareTheNextLoad() {
    start(1, builder -> builder.outageTimeToLive(Duration.ZERO));
    fleet.redis.setInterceptor(request -> RequestFate.NOT_SENT);

    List<Answer> late = lateCallers();

    assertThat(late).extracting(Answer::value).containsOnly("v2");
    assertThat(fleet.source.loads).isEqualTo(2);
    fleet.redis.setInterceptor(request -> RequestFate.DELIVERED);
  }
}
