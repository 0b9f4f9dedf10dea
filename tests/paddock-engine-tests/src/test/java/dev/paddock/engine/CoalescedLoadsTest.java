/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.LoadFailedException;
import dev.paddock.PaddockClosedException;
import dev.paddock.engine.Fleet.Answer;
import dev.paddock.engine.Fleet.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how single-key reads are batched in a cache with a bulk loader. */
final class CoalescedLoadsTest {
  private static final Duration WINDOW = Duration.ofMillis(5);

  private final Fleet fleet = new Fleet();
  private final List<Set<String>> asked = new ArrayList<>();
  private int running;
  private int version = 1;
  private @Nullable RuntimeException failure;

  @AfterEach
  void restsAfterwards() {
    fleet.assertAtRest();
    assertThat(running).isZero();
  }

  private AsyncBulkLoader<String, String> loader() {
    return (keys, context) -> {
      asked.add(keys);
      running++;
      int now = version;
      RuntimeException error = failure;
      CompletableFuture<Map<String, String>> result = new CompletableFuture<>();
      fleet.env.schedule(
          () -> {
            running--;
            if (error != null) {
              result.completeExceptionally(error);
              return;
            }
            Map<String, String> values = new LinkedHashMap<>();
            keys.stream()
                .filter(key -> !key.startsWith("absent"))
                .forEach(key -> values.put(key, key + "=v" + now));
            result.complete(values);
          },
          Fleet.LOAD.toNanos());
      return result;
    };
  }

  private Node node(String name, int most) {
    return fleet.node(
        name,
        builder -> Fleet.usual(builder).bulkLoader(loader()).bulkWindow(WINDOW).maxBulkSize(most));
  }

  private static Answer get(Node node, String key) {
    return node.watch(key, node.cache.getAsync(key));
  }

  private static List<Answer> getEach(Node node, int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> get(node, "k" + i)).toList();
  }

  @Test
  void keysMissingWithinTheBatchWindow_areLoadedByOneBulkCall() {
    Node node = node("a", 500);
    List<Answer> all = new ArrayList<>(getEach(node, 0, 10));
    fleet.advance(Duration.ofMillis(2));
    all.addAll(getEach(node, 5, 15));
    fleet.advance(Duration.ofSeconds(1));

    assertThat(asked).hasSize(1);
    assertThat(asked.get(0))
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, 15).mapToObj(i -> "k" + i).toList());
    for (int i = 0; i < 20; i++) {
      int key = i < 10 ? i : i - 5;
      assertThat(all.get(i).value()).isEqualTo("k" + key + "=v1");
    }
    assertThat(fleet.stored("k14")).isNotNull();
  }

  @Test
  void keyMissingAfterTheBatchWindow_isLoadedByASecondConcurrentCall() {
    Node node = node("a", 500);
    Answer first = get(node, "k1");
    fleet.advance(WINDOW.plusMillis(5));
    assertThat(asked).containsExactly(Set.of("k1"));
    Answer second = get(node, "k2");
    fleet.advance(Duration.ofSeconds(1));

    assertThat(asked).containsExactly(Set.of("k1"), Set.of("k2"));
    assertThat(first.value()).isEqualTo("k1=v1");
    assertThat(second.value()).isEqualTo("k2=v1");
    // The second load must not have waited for the first, which was still running.
    assertThat(second.took()).isLessThan(Fleet.LOAD.plus(WINDOW).plusMillis(10));
  }

  @Test
  void singleKey_waitsOnlyForTheBatchWindow() {
    Node node = node("a", 500);
    Answer answer = get(node, "k");
    fleet.advance(Duration.ofSeconds(1));

    assertThat(answer.took())
        .isGreaterThanOrEqualTo(Fleet.LOAD.plus(WINDOW))
        .isLessThan(Fleet.LOAD.plus(WINDOW).plusMillis(10));
  }

  @Test
  void fullBatch_loadsImmediately_andTheNextKeyStartsANewBatch() {
    Node node = node("a", 4);
    List<Answer> all = getEach(node, 0, 6);
    fleet.advance(Duration.ofSeconds(1));

    assertThat(asked).hasSize(2);
    assertThat(asked.get(0)).hasSize(4);
    assertThat(asked.get(1)).hasSize(2);
    assertThat(all.stream().filter(answer -> answer.took().compareTo(Fleet.LOAD.plus(WINDOW)) < 0))
        .as("those of the full call did not wait for the window")
        .hasSize(4);
    assertThat(all).allSatisfy(answer -> assertThat(answer.value()).endsWith("=v1"));
  }

  @Test
  void keysLoadedByAnotherProcess_areLeftOutOfTheBatch() {
    Node other = node("b", 500);
    Answer theirs = get(other, "k1");
    fleet.advance(WINDOW.plusMillis(5));
    Node node = node("a", 500);
    Answer mine = get(node, "k1");
    Answer own = get(node, "k2");
    fleet.advance(Duration.ofSeconds(1));

    assertThat(asked).containsExactly(Set.of("k1"), Set.of("k2"));
    assertThat(mine.value()).isEqualTo(theirs.value()).isEqualTo("k1=v1");
    assertThat(own.value()).isEqualTo("k2=v1");
  }

  @Test
  void keyOmittedByTheLoader_isCachedAsAbsent_andOtherKeysGetValues() {
    Node node = node("a", 500);
    Answer absent = get(node, "absent");
    Answer there = get(node, "k");
    fleet.advance(Duration.ofSeconds(1));

    assertThat(asked).hasSize(1);
    assertThat(absent.value()).isNull();
    assertThat(there.value()).isEqualTo("k=v1");
    assertThat(fleet.stored("absent")).as("a negative entry").isNotNull();
  }

  @Test
  void failedBulkLoad_failsEveryCallerInTheBatchWithLoadFailedException() {
    failure = new IllegalStateException("no database");
    Node node = node("a", 500);
    List<Answer> all = getEach(node, 0, 3);
    fleet.advance(Duration.ofSeconds(1));

    assertThat(asked).hasSize(1);
    assertThat(all)
        .allSatisfy(answer ->
            assertThat(answer.error)
                .isInstanceOf(LoadFailedException.class)
                .hasRootCauseMessage("no database"));
  }

  @Test
  void keyInvalidatedWithinTheBatchWindow_isLoadedAgainForLaterCallers() {
    Node node =
        fleet.node(
            "a",
            builder ->
                Fleet.usual(builder).bulkLoader(loader()).bulkWindow(Duration.ofMillis(100)));
    Answer before = get(node, "k");
    fleet.advance(Duration.ofMillis(20));
    node.invalidate("k");
    version = 2;
    Answer after = get(node, "k");
    fleet.advance(Duration.ofSeconds(2));

    assertThat(asked).containsExactly(Set.of("k"), Set.of("k"));
    assertThat(before.value()).isNotNull();
    assertThat(after.value()).isEqualTo("k=v2");
  }

  @Test
  void staleValues_areServedImmediately_andRefreshedByOneBulkCall() {
    Node node =
        fleet.node(
            "a",
            builder ->
                Fleet.usual(builder)
                    .serveStaleFor(Duration.ofMinutes(1))
                    .bulkLoader(loader())
                    .bulkWindow(WINDOW));
    getEach(node, 0, 3);
    fleet.advance(Duration.ofSeconds(11));
    asked.clear();
    version = 2;
    List<Answer> stale = getEach(node, 0, 3);
    fleet.advance(Duration.ofSeconds(1));

    assertThat(stale).allSatisfy(answer -> assertThat(answer.value()).endsWith("=v1"));
    assertThat(asked).containsExactly(Set.of("k0", "k1", "k2"));
    Answer fresh = get(node, "k1");
    fleet.advance(Duration.ofSeconds(1));
    assertThat(fresh.value()).isEqualTo("k1=v2");
  }

  @Test
  void getAll_withoutALoaderArgument_usesTheCachesBulkLoader() {
    Node node = node("a", 500);
    CompletableFuture<Map<String, String>> all = node.cache.getAllAsync(List.of("k1", "k2"));
    fleet.advance(Duration.ofSeconds(1));

    assertThat(all).isCompletedWithValue(Map.of("k1", "k1=v1", "k2", "k2=v1"));
    assertThat(asked).containsExactly(Set.of("k1", "k2"));
  }

  @Test
  void getAll_noBulkLoaderConfigured_explainsHowToSetOne() {
    Node node = fleet.node("a");

    assertThatIllegalStateException()
        .isThrownBy(() -> node.cache.getAllAsync(List.of("k")))
        .withMessageContaining("cache c")
        .withMessageContaining("bulkLoader(...)");
  }

  @Test
  void close_duringTheBatchWindow_failsCallersWithPaddockClosedExceptionAndLoadsNothing() {
    Node node =
        fleet.node(
            "a",
            builder -> Fleet.usual(builder).bulkLoader(loader()).bulkWindow(Duration.ofSeconds(1)));
    Answer answer = get(node, "k");
    fleet.advance(Duration.ofMillis(20));
    node.close();
    fleet.advance(Duration.ofSeconds(2));

    assertThat(answer.error).isInstanceOf(PaddockClosedException.class);
    assertThat(asked).isEmpty();
  }
}
