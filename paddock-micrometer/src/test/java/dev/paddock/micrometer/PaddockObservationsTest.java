/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.BulkLoadException;
import dev.paddock.BulkLoader;
import dev.paddock.Cache;
import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.Codecs;
import dev.paddock.LoadFailedException;
import dev.paddock.Loader;
import dev.paddock.internal.cache.loader.WaitObserver;
import dev.paddock.testkit.InMemoryPaddock;
import io.micrometer.common.KeyValue;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@SuppressWarnings("try") // Scopes are opened only so that they get closed.
final class PaddockObservationsTest {
  private final InMemoryPaddock memory = InMemoryPaddock.create();
  private final ObservationRegistry registry = ObservationRegistry.create();
  private final List<String> started = new CopyOnWriteArrayList<>();
  private final List<Observation.Context> stopped = new CopyOnWriteArrayList<>();
  private final PaddockObservations observations = PaddockObservations.of(registry);
  private final Cache<String, String> posts =
      memory
          .paddock()
          .cache("posts", Codecs.string())
          .timeToLive(Duration.ofMinutes(10))
          .coolDown(Duration.ZERO)
          .build();

  PaddockObservationsTest() {
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<Observation.Context>() {
              @Override
              public void onStart(Observation.Context context) {
                started.add(String.valueOf(context.getName()));
              }

              @Override
              public void onStop(Observation.Context context) {
                if (String.valueOf(context.getName()).startsWith("paddock.")) {
                  stopped.add(context);
                }
              }

              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }
            });
  }

  @AfterEach
  void close() {
    memory.close();
  }

  private Observation.Context only() {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(stopped).hasSize(1));
    return stopped.get(0);
  }

  private static Map<String, String> keyValues(Observation.Context context) {
    Map<String, String> all = new TreeMap<>();
    for (KeyValue each : context.getAllKeyValues()) {
      all.put(each.getKey(), each.getValue());
    }
    return all;
  }

  private static @Nullable String parent(Observation.Context context) {
    return context.getParentObservation() == null
        ? null
        : context.getParentObservation().getContextView().getName();
  }

  private Observation request() {
    return Observation.start("request", registry);
  }

  @Test
  void waitObservation_startedUnderAnotherObservation_seesItsOwnCallersAsCurrent() {
    ObservationRegistry own = ObservationRegistry.create();
    List<String> currentAtStart = new ArrayList<>();
    own.observationConfig()
        .observationHandler(
            new ObservationHandler<Observation.Context>() {
              @Override
              public void onStart(Observation.Context context) {
                if (context.getName().equals("paddock.waiter")) {
                  currentAtStart.add(own.getCurrentObservation().getContext().getName());
                }
              }

              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }
            });
    Loader<String, String> loader =
        Observation.createNotStarted("caller", own)
            .observe(() ->
                PaddockObservations.of(own)
                    .observed("posts", Loader.<String, String>of(key -> key)));

    Observation.createNotStarted("other", own)
        .observe(() -> ((WaitObserver) loader).waitBegins().accept(WaitEnd.ANSWERED));

    assertThat(currentAtStart).containsExactly("caller");
  }

  @Test
  void blockingLoad_isAChildOfTheCallersObservation_andCurrentInTheLoader() {
    try (Observation.Scope scope = request().openScope()) {
      posts.get(
          "secret",
          observations.observed(
              "posts",
              Loader.of(key -> {
                Observation current = requireNonNull(registry.getCurrentObservation());
                return String.valueOf(current.getContextView().getName());
              })));
      assertThat(requireNonNull(registry.getCurrentObservation()).getContextView().getName())
          .isEqualTo("request");
    }
    assertThat(posts.getIfPresent("secret")).isEqualTo("paddock.loader");
    assertThat(keyValues(only()))
        .isEqualTo(Map.of("cache", "posts", "leased", "true", "end", "loaded"));
    assertThat(parent(only())).isEqualTo("request");
    assertThat(only().getContextualName()).isEqualTo("load posts");
  }

  @Test
  void asyncLoad_isAChildOfTheObservationCurrentWhenTheLoaderWasWrapped() throws Exception {
    CompletableFuture<String> answer;
    try (Observation.Scope scope = request().openScope()) {
      answer = posts.getAsync("k", observations.observed("posts", Loader.of(key -> "v")));
    }
    assertThat(answer.get(60, TimeUnit.SECONDS)).isEqualTo("v");
    assertThat(parent(only())).isEqualTo("request");
  }

  @Test
  void cacheHit_createsNoObservation() {
    posts.put("k", "v");
    assertThat(posts.get("k", observations.observed("posts", Loader.of(key -> "never"))))
        .isEqualTo("v");
    assertThat(stopped).isEmpty();
  }

  @Test
  void failedLoad_outsideAnyObservation_recordsTheLoadersExceptionWithNoParent() {
    IllegalStateException broken = new IllegalStateException("no database");
    assertThatThrownBy(() ->
            posts.get(
                "k",
                observations.observed(
                    "posts",
                    Loader.of(key -> {
                      throw broken;
                    }))))
        .isInstanceOf(LoadFailedException.class);
    assertThat(keyValues(only())).containsEntry("end", "failed");
    assertThat(only().getError()).isSameAs(broken);
    assertThat(parent(only())).isNull();
  }

  @Test
  void asyncLoad_observationEndsWhenItsFutureCompletes() throws Exception {
    CompletableFuture<@Nullable String> stage = new CompletableFuture<>();
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    AsyncLoader<String, String> loader =
        Loader.async(key -> {
          begun.complete(true);
          return stage;
        });
    Loader<String, String> observed = observations.observed("posts", loader);
    assertThat(observed).isInstanceOf(AsyncLoader.class);
    CompletableFuture<String> answer = posts.getAsync("k", observed);
    assertThat(begun.get(60, TimeUnit.SECONDS)).isTrue();
    assertThat(stopped).isEmpty();
    stage.complete("v");
    assertThat(answer.get(60, TimeUnit.SECONDS)).isEqualTo("v");
    assertThat(keyValues(only())).containsEntry("end", "loaded");
  }

  @Test
  void bulkLoad_isOneObservation_andAChildOfTheCallers() {
    BulkLoader<String, String> loader =
        (keys, context) -> {
          Observation current = requireNonNull(registry.getCurrentObservation());
          assertThat(current.getContextView().getName()).isEqualTo("paddock.bulk.loader");
          return Map.of("a", "1", "b", "2");
        };
    try (Observation.Scope scope = request().openScope()) {
      assertThat(posts.getAll(List.of("a", "b"), observations.observedBulk("posts", loader)))
          .isEqualTo(Map.of("a", "1", "b", "2"));
    }
    assertThat(keyValues(only())).isEqualTo(Map.of("cache", "posts", "end", "loaded"));
    assertThat(parent(only())).isEqualTo("request");
  }

  @Test
  void failedBulkLoad_recordsTheLoadersExceptionOnItsObservation() {
    IllegalStateException broken = new IllegalStateException("no database");
    BulkLoader<String, String> loader =
        (keys, context) -> {
          throw broken;
        };
    assertThatThrownBy(() -> posts.getAll(List.of("a"), observations.observedBulk("posts", loader)))
        .isInstanceOf(BulkLoadException.class);
    assertThat(keyValues(only())).containsEntry("end", "failed");
    assertThat(only().getError()).isSameAs(broken);
  }

  @Test
  void asyncBulkLoad_observationEndsWhenItsFutureCompletes() throws Exception {
    CompletableFuture<Map<String, String>> stage = new CompletableFuture<>();
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    BulkLoader<String, String> loader =
        BulkLoader.async(keys -> {
          begun.complete(true);
          return stage;
        });
    BulkLoader<String, String> observed = observations.observedBulk("posts", loader);
    assertThat(observed).isInstanceOf(AsyncBulkLoader.class);
    CompletableFuture<Map<String, String>> answer = posts.getAllAsync(List.of("a"), observed);
    assertThat(begun.get(60, TimeUnit.SECONDS)).isTrue();
    assertThat(stopped).isEmpty();
    stage.complete(Map.of("a", "1"));
    assertThat(answer.get(60, TimeUnit.SECONDS)).isEqualTo(Map.of("a", "1"));
    assertThat(keyValues(only())).containsEntry("end", "loaded");
  }

  /** Waits for another caller's load, and returns the observation of that wait. */
  private Observation.Context waitBehind(
      Cache<String, String> other, Consumer<CompletableFuture<@Nullable String>> ending)
      throws Exception {
    CompletableFuture<@Nullable String> source = new CompletableFuture<>();
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    CompletableFuture<String> first =
        other.getAsync(
            "secret",
            Loader.async(key -> {
              begun.complete(true);
              return source;
            }));
    assertThat(begun.get(60, TimeUnit.SECONDS)).isTrue();
    CompletableFuture<String> second;
    try (Observation.Scope scope = request().openScope()) {
      second = posts.getAsync("secret", observations.observed("posts", Loader.of(key -> "own")));
    }
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(started).contains("paddock.waiter"));
    ending.accept(source);
    Observation.Context wait = only();
    assertThat(wait.getName()).isEqualTo("paddock.waiter");
    assertThat(wait.getContextualName()).isEqualTo("wait for posts");
    assertThat(parent(wait)).isEqualTo("request");
    source.complete("v");
    assertThat(first).succeedsWithin(Duration.ofSeconds(60));
    assertThat(second).isNotNull();
    return wait;
  }

  @Test
  void waitForAnotherCaller_isAChildOfTheWaitersObservation() throws Exception {
    assertThat(keyValues(waitBehind(posts, source -> source.complete("v"))))
        .isEqualTo(Map.of("cache", "posts", "end", "answered"));
  }

  @Test
  void waitForALoadInAnotherProcess_createsAnObservationTaggedAnswered() throws Exception {
    Cache<String, String> elsewhere =
        memory
            .newProcess()
            .cache("posts", Codecs.string())
            .timeToLive(Duration.ofMinutes(10))
            .build();
    assertThat(keyValues(waitBehind(elsewhere, source -> source.complete("v"))))
        .isEqualTo(Map.of("cache", "posts", "end", "answered"));
  }

  @Test
  @Tag("ci") // It waits for the default maxWait.
  void waitThatTimesOut_isObservedAsTimedOut() throws Exception {
    assertThat(keyValues(waitBehind(posts, source -> {})))
        .isEqualTo(Map.of("cache", "posts", "end", "timed_out"));
  }
}
