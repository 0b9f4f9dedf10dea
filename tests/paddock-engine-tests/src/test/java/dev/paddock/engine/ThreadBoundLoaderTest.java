/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codecs;
import dev.paddock.LoadContext;
import dev.paddock.internal.cache.loader.ThreadBoundLoader;
import dev.paddock.testkit.InMemoryPaddock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests loaders that refuse to run on the executor, which in virtual time is the test's thread. */
@Timeout(120)
final class ThreadBoundLoaderTest {
  private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration REAL_TIME_LIMIT = Duration.ofSeconds(30);

  private final InMemoryPaddock memory = InMemoryPaddock.virtual(1);
  private final CacheBuilder<String, String> builder = memory.paddock().cache("c", Codecs.string());

  /** A blocking call on a thread of its own, whose loader works only on that thread. */
  private final class BoundCall implements ThreadBoundLoader<String, String> {
    final CompletableFuture<String> source = new CompletableFuture<>();
    final FutureTask<String> result;
    final Thread thread;
    volatile boolean needsCallerThread;
    volatile boolean loading;

    BoundCall(Cache<String, String> cache) {
      result = new FutureTask<>(() -> cache.get("k", this));
      thread = new Thread(result);
      thread.setDaemon(true);
    }

    @Override
    public boolean needsCallerThread() {
      return needsCallerThread;
    }

    @Override
    public String load(String key, LoadContext<String, String> context) {
      if (!Thread.currentThread().equals(thread)) {
        needsCallerThread = true;
        throw new NeedsCallerThreadException();
      }
      loading = true;
      return source.join();
    }

    /** Makes the call. If its loader runs, it returns "new" after twice the load timeout. */
    String run() throws Exception {
      thread.start();
      memory.environment().pumpUntil(() -> loading || result.isDone(), REAL_TIME_LIMIT);
      memory.environment().advance(LOAD_TIMEOUT.multipliedBy(2));
      source.complete("new");
      memory.environment().pumpUntil(result::isDone, REAL_TIME_LIMIT);
      return result.get();
    }
  }

  @AfterEach
  void close() {
    memory.close();
  }

  private void storeStaleValue(Cache<String, String> cache) {
    memory.environment().await(cache.putAsync("k", "old"), LOAD_TIMEOUT);
    memory.environment().advance(Duration.ofMinutes(2));
  }

  private String storedValue(Cache<String, String> cache) {
    return String.valueOf(memory.environment().await(cache.lookupAsync("k"), LOAD_TIMEOUT).value());
  }

  @Test
  void refusedLoad_runsOnTheCallersThread_andOutlastsTheHardTimeout() throws Exception {
    Cache<String, String> cache = builder.hardLoadTimeout(LOAD_TIMEOUT).build();

    assertThat(new BoundCall(cache).run()).isEqualTo("new");
    assertThat(storedValue(cache)).isEqualTo("new");
  }

  @Test
  void refusedLoad_runsOnTheCallersThread_andOutlastsTheSoftTimeout() throws Exception {
    Cache<String, String> cache =
        builder
            .timeToLive(Duration.ofMinutes(1))
            .failSafeFor(Duration.ofHours(1))
            .softLoadTimeout(LOAD_TIMEOUT)
            .build();
    storeStaleValue(cache);

    assertThat(new BoundCall(cache).run()).isEqualTo("new");
    assertThat(storedValue(cache)).isEqualTo("new");
  }

  @Test
  void refusedBackgroundRefresh_isDropped_andACallThatNeedsItsThreadRefreshes() throws Exception {
    Cache<String, String> cache =
        builder.timeToLive(Duration.ofMinutes(1)).serveStaleFor(Duration.ofHours(1)).build();
    storeStaleValue(cache);

    BoundCall first = new BoundCall(cache);
    assertThat(first.run()).isEqualTo("old");
    memory.environment().pumpUntil(first::needsCallerThread, REAL_TIME_LIMIT);
    memory.environment().advance(LOAD_TIMEOUT);
    assertThat(storedValue(cache)).isEqualTo("old");

    BoundCall second = new BoundCall(cache);
    second.needsCallerThread = true;
    assertThat(second.run()).isEqualTo("new");
    assertThat(storedValue(cache)).isEqualTo("new");
  }
}
