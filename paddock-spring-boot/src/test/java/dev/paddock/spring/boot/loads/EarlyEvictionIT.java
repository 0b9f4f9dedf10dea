/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.Caching;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Tests methods that evict with {@code beforeInvocation} outside a transaction. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class EarlyEvictionIT {
  static class Editor {
    @CacheEvict(cacheNames = "books", key = "#p0", beforeInvocation = true)
    public void edit(String id, Runnable update) {
      update.run();
    }

    @CacheEvict(cacheNames = "books", allEntries = true, beforeInvocation = true)
    public void editAll(Runnable update) {
      update.run();
    }

    @Caching(
        evict = {
          @CacheEvict(cacheNames = "lists", key = "#p0", beforeInvocation = true),
          @CacheEvict(cacheNames = "books", key = "#p0", beforeInvocation = true)
        })
    public void group(String id, Runnable update) {
      update.run();
    }

    @CacheEvict(cacheNames = "books", key = "#p0", beforeInvocation = true)
    public CompletableFuture<String> future(String id, CompletableFuture<String> update) {
      return update;
    }

    @CacheEvict(cacheNames = "books", key = "#p0", beforeInvocation = true)
    public Mono<Object> mono(String id, Runnable update) {
      return Mono.fromRunnable(update);
    }

    @CacheEvict(cacheNames = "books", key = "#p0", beforeInvocation = true)
    public Flux<Object> flux(String id, Runnable update) {
      return Mono.fromRunnable(update).flux();
    }

    @Caching(
        evict = @CacheEvict(cacheNames = "books", key = "#p0", beforeInvocation = true),
        cacheable = @Cacheable(cacheNames = "books", key = "#p0"))
    public String reload(String id, String title) {
      return title;
    }

    @Caching(
        evict = @CacheEvict(cacheNames = "books", key = "#p0", beforeInvocation = true),
        cacheable = @Cacheable(cacheNames = "books", key = "#p0"))
    public CompletableFuture<String> reloadLater(String id, HeldQuery query) {
      return later(query);
    }
  }

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final List<Instance> started = new ArrayList<>();
  private Instance app;
  private Editor editor;

  @AfterEach
  void stop() {
    started.forEach(Instance::close);
    redis.close();
  }

  private void start(CacheKind kind) {
    app = kind.start(redis.port(), context -> context.register(Editor.class));
    started.add(app);
    editor = app.context.getBean(Editor.class);
  }

  /** Starts a load of the old row during an update, and lets it end after a later read. */
  private void assertStopsLoad(Instance reader, BiConsumer<String, Runnable> edit) {
    String id = UUID.randomUUID().toString();
    HeldQuery old = new HeldQuery(() -> "old");
    List<CompletableFuture<String>> loads = new ArrayList<>();

    edit.accept(
        id,
        () -> {
          app.awaitIdle();
          loads.add(later(() -> reader.library.find(id, old)));
          old.awaitRuns(1);
        });

    assertThat(app.library.find(id, () -> "new")).isEqualTo("new");
    old.release();
    assertThat(loads.get(0).join()).isEqualTo("old");
    started.forEach(Instance::awaitIdle);
    assertThat(reader.library.find(id, () -> "new")).isEqualTo("new");
  }

  @ParameterizedTest
  @EnumSource
  void evictBeforeInvocation_loadBegunDuringTheMethod_isDiscardedWhenItEnds(CacheKind kind) {
    start(kind);
    Instance other = kind.start(redis.port(), context -> {});
    started.add(other);
    TransactionTemplate readOnly =
        new TransactionTemplate(Instance.TRANSACTION.getTransactionManager());
    readOnly.setReadOnly(true);

    assertStopsLoad(app, editor::edit);
    assertStopsLoad(other, editor::edit);
    assertStopsLoad(other, editor::group);
    assertStopsLoad(
        other, (id, update) -> readOnly.executeWithoutResult(status -> editor.edit(id, update)));
    assertStopsLoad(
        other,
        (id, update) ->
            assertThatIllegalStateException()
                .isThrownBy(() -> editor.edit(id, () -> failAfter(update))));
  }

  private static void failAfter(Runnable update) {
    update.run();
    throw new IllegalStateException("the row has changed even so");
  }

  @ParameterizedTest
  @EnumSource(names = "OWN_MANAGER", mode = EnumSource.Mode.EXCLUDE)
  void clearBeforeInvocation_discardsInFlightLoads_butKeepsTheMethodsOwnPuts(CacheKind kind) {
    start(kind);

    assertStopsLoad(app, (id, update) -> editor.editAll(update));

    editor.editAll(() -> app.library.save("1", "put"));
    app.awaitIdle();
    assertThat(app.library.find("1", () -> "missed")).isEqualTo("put");
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "OWN_MANAGER"})
  void evictBeforeInvocation_asyncMethod_discardsLoadsWhenItsResultCompletes(CacheKind kind) {
    start(kind);

    assertStopsLoad(app, (id, update) -> editor.mono(id, update).block());
    assertStopsLoad(app, (id, update) -> editor.flux(id, update).blockLast());
    assertStopsLoad(
        app,
        (id, update) -> {
          CompletableFuture<String> updated = new CompletableFuture<>();
          var read = editor.future(id, updated).thenApply(x -> app.library.find(id, () -> "new"));
          update.run();
          updated.complete("done");
          assertThat(read.join()).isEqualTo("new");
        });
  }

  @Test
  void putRightAfterAnAsyncEvictBeforeInvocationMethodCompletes_staysCached() {
    start(CacheKind.OWN_MANAGER);

    for (int round = 0; round < 20; round++) {
      editor.mono("1", () -> {}).block();
      app.library.save("1", "after a Mono");
      assertThat(app.library.find("1", () -> "missed")).isEqualTo("after a Mono");

      editor.future("1", CompletableFuture.completedFuture("done")).join();
      app.library.save("1", "after a future");
      assertThat(app.library.find("1", () -> "missed")).isEqualTo("after a future");
    }
  }

  @Test
  void evictBeforeInvocation_returnedFuture_propagatesItsExceptionAndCancellation() {
    start(CacheKind.LETTUCE);
    CompletableFuture<String> failing = new CompletableFuture<>();
    CompletableFuture<String> unwanted = new CompletableFuture<>();
    Exception failure = new IllegalStateException();

    var seen = editor.future("1", failing).handle((value, thrown) -> thrown);
    failing.completeExceptionally(failure);
    editor.future("2", unwanted).cancel(true);

    assertThat(seen.join()).isSameAs(failure);
    assertThat(unwanted).isCancelled();
  }

  @ParameterizedTest
  @EnumSource
  void valueThatTheMethodPutsOrReturns_staysCached(CacheKind kind) {
    start(kind);
    HeldQuery query = new HeldQuery(() -> "loaded later");

    editor.edit("1", () -> app.library.save("1", "put"));
    editor.reload("2", "loaded");
    app.awaitIdle();

    assertThat(app.library.find("1", () -> "missed")).isEqualTo("put");
    assertThat(app.library.find("2", () -> "missed")).isEqualTo("loaded");
    if (kind == CacheKind.LETTUCE || kind == CacheKind.OWN_MANAGER) {
      var reloading = editor.reloadLater("3", query);
      query.awaitRuns(1);
      query.release();
      reloading.join();
      app.awaitIdle();
      assertThat(app.library.find("3", () -> "missed")).isEqualTo("loaded later");
    }
  }
}
