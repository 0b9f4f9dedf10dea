/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.BulkLoader;
import dev.paddock.Cache;
import dev.paddock.CacheAside;
import dev.paddock.Codecs;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.testkit.InMemoryPaddock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a thread that has just evicted a key loads it for itself, because its change may not
 * be committed yet. The threads are real, but the clock is virtual, so no wait times out.
 */
final class ReadAfterEvictionTest {
  private final InMemoryPaddock memory = InMemoryPaddock.virtual(1);
  private final Cache<String, String> cache =
      memory.paddock().<String, String>cache("c", Codecs.string()).tagLag(Duration.ZERO).build();
  private final CacheAside<String, String> aside =
      memory.paddock().cacheAside("aside", Codecs.string()).build();
  private final ExecutorService writer = Executors.newSingleThreadExecutor();
  private final ExecutorService reader = Executors.newSingleThreadExecutor();

  /** A clear or a tag's invalidation, which ends only after the clock has passed its timestamp. */
  private volatile CompletableFuture<?> invalidation;

  /** A load that runs until the test completes its row. */
  private static final class Load implements Callable<String> {
    final CompletableFuture<String> row = new CompletableFuture<>();
    volatile boolean started;

    @Override
    public String call() throws Exception {
      started = true;
      return row.get();
    }
  }

  @AfterEach
  void close() {
    writer.shutdownNow();
    reader.shutdownNow();
    memory.close();
  }

  private void until(BooleanSupplier condition) {
    memory.environment().pumpUntil(condition, Duration.ofSeconds(30));
  }

  private <T> T result(Future<T> call) throws Exception {
    until(call::isDone);
    return call.get(0, SECONDS);
  }

  private void evict(String kind) throws Exception {
    Runnable eviction =
        switch (kind) {
          case "invalidate", "bulk" -> () -> cache.invalidate("k");
          case "invalidateAll" -> () -> cache.invalidateAll(List.of("k"));
          case "tag" -> () -> invalidation = cache.invalidateTagAsync("t");
          case "clear" -> () -> invalidation = cache.clearAsync();
          case "aside delete" -> () -> aside.delete("k");
          case "aside deleteAll" -> () -> aside.deleteAll(List.of("k"));
          default -> () -> aside.deleteMatching("k*");
        };
    result(writer.submit(eviction));
    if (invalidation != null) {
      memory.environment().await(invalidation, Duration.ofSeconds(1));
    }
  }

  private String get(String kind, Callable<String> load) throws Exception {
    if (kind.equals("bulk")) {
      BulkLoader<String, String> loader = (keys, context) -> Map.of("k", load.call());
      return cache.getAll(List.of("k"), loader).get("k");
    }
    return kind.startsWith("aside")
        ? aside.get("k", load::call)
        : cache.get("k", (key, context) -> load.call(), cache.options().tags("t"));
  }

  @Test
  void threadThatInvalidatedAnotherTag_sharesALoad() throws Exception {
    Runnable eviction = () -> invalidation = cache.invalidateTagAsync("other");
    result(writer.submit(eviction));
    memory.environment().await(invalidation, Duration.ofSeconds(1));
    Load first = new Load();
    Future<String> other = reader.submit(() -> get("tag", first));
    until(() -> first.started);

    Future<String> own = writer.submit(() -> get("tag", () -> "own"));
    until(() -> own.isDone() || Protector.of(cache).waitCounter().activeWaits() == 1);
    first.row.complete("shared");

    assertThat(result(own)).isEqualTo("shared");
    result(other);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "invalidate",
        "invalidateAll",
        "bulk",
        "tag",
        "clear",
        "aside delete",
        "aside deleteAll",
        "aside deleteMatching"
      })
  void evictingThread_doesNotWaitForAnotherLoad(String kind) throws Exception {
    evict(kind);
    Load older = new Load();
    Future<String> other = reader.submit(() -> get(kind, older));
    until(() -> older.started);

    assertThat(result(writer.submit(() -> get(kind, () -> "new")))).isEqualTo("new");

    older.row.complete("old");
    result(other);
  }

  @ParameterizedTest
  @ValueSource(strings = {"invalidate", "bulk", "aside delete"})
  void nobodyWaitsForTheEvictingThreadsLoad_andALaterLoadsValueStays(String kind) throws Exception {
    evict(kind);
    Load own = new Load();
    Future<String> evicting = writer.submit(() -> get(kind, own));
    until(() -> own.started);

    assertThat(result(reader.submit(() -> get(kind, () -> "committed")))).isEqualTo("committed");

    own.row.complete("uncommitted");
    assertThat(result(evicting)).isEqualTo("uncommitted");
    assertThat(result(reader.submit(() -> get(kind, () -> "again")))).isEqualTo("committed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"invalidate", "bulk", "aside delete"})
  void evictingThreadsValue_replacesThatOfAnOlderLoad(String kind) throws Exception {
    evict(kind);
    Load older = new Load();
    Future<String> other = reader.submit(() -> get(kind, older));
    until(() -> older.started);
    Load own = new Load();
    Future<String> evicting = writer.submit(() -> get(kind, own));
    until(() -> own.started);

    older.row.complete("old");
    assertThat(result(other)).isEqualTo("old");
    own.row.complete("new");
    assertThat(result(evicting)).isEqualTo("new");

    assertThat(result(reader.submit(() -> get(kind, () -> "again")))).isEqualTo("new");
  }
}
