/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.testkit.InMemoryPaddock;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Stress-tests single-flight loading with many real threads that read and invalidate. A model
 * checker cannot be used, because it never finishes on code that uses timers and an executor.
 * {@code -Dpaddock.stress.seed=N} fixes each thread's actions, but not their interleaving.
 */
@Timeout(120)
@Tag("ci")
final class FlightStressTest {
  private static final long SEED = Long.getLong("paddock.stress.seed", 1);
  private static final int THREADS = 8;
  private static final int CALLS = 1500;
  private static final int KEYS = 3;

  private final InMemoryPaddock memory = InMemoryPaddock.create();
  private final Cache<String, String> cache =
      memory
          .paddock()
          .cache("c", Codecs.string())
          .maxWait(Duration.ofMinutes(1))
          .coolDown(Duration.ZERO)
          .holdOff(Duration.ZERO)
          .build();

  private final AtomicIntegerArray truth = new AtomicIntegerArray(KEYS);
  private final AtomicIntegerArray told = new AtomicIntegerArray(KEYS);
  private final AtomicIntegerArray invalidated = new AtomicIntegerArray(KEYS);
  private final Map<String, AtomicInteger> loading = new ConcurrentHashMap<>();
  private final AtomicInteger compared = new AtomicInteger();
  private final Queue<String> wrong = new ConcurrentLinkedQueue<>();

  @AfterEach
  void close() {
    memory.close();
  }

  @Test
  void concurrentGetsAndInvalidations_eachCallCompletesOnceWithNoOutdatedValue() throws Exception {
    CountDownLatch done = new CountDownLatch(THREADS);
    AtomicInteger answers = new AtomicInteger();
    AtomicInteger calls = new AtomicInteger();
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    for (int t = 0; t < THREADS; t++) {
      SplittableRandom random = new SplittableRandom(SEED + t);
      boolean writes = t % 2 == 0;
      Thread thread =
          new Thread(() -> {
            try {
              for (int i = 0; i < CALLS; i++) {
                int key = random.nextInt(KEYS);
                switch (writes ? random.nextInt(8) : random.nextInt(4, 10)) {
                  case 0, 1, 2, 3 -> change(key);
                  case 4, 5, 8 -> {
                    calls.incrementAndGet();
                    int least = told.get(key);
                    int quiet = quiet(key);
                    CompletableFuture<?> answer =
                        cache
                            .getAsync("k" + key, (k, context) -> load(key, quiet, false))
                            .thenAccept(value -> {
                              answers.incrementAndGet();
                              checkAge(key, value, least);
                            });
                    if (random.nextBoolean()) {
                      answer.get(60, TimeUnit.SECONDS);
                    }
                  }
                  default -> {
                    int least = told.get(key);
                    // A thread that has just invalidated the key loads beside the others.
                    int quiet = writes ? -1 : quiet(key);
                    checkAge(key, cache.get("k" + key, k -> load(key, quiet, true)), least);
                  }
                }
              }
            } catch (Exception | Error e) {
              failure.compareAndSet(null, e);
            } finally {
              done.countDown();
            }
          });
      thread.setDaemon(true);
      thread.start();
    }
    assertThat(done.await(100, TimeUnit.SECONDS)).as("all threads came back").isTrue();
    assertThat(failure.get()).as(() -> "seed " + SEED).isNull();
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(answers).as("answers").hasValue(calls.get()));
    assertThat(wrong).as(() -> "seed " + SEED).isEmpty();
    assertThat(compared).as("loads that nobody disturbed").hasPositiveValue();
  }

  private void change(int key) {
    int changed = truth.incrementAndGet(key);
    cache.invalidate("k" + key);
    told.accumulateAndGet(key, changed, Math::max);
    invalidated.incrementAndGet(key);
  }

  /**
   * Returns the key's version, or -1 if an invalidation is in progress. The version rises before
   * each invalidation and the count after it, and the count is read first, so equal numbers prove
   * that no invalidation was in progress.
   */
  private int quiet(int key) {
    int ended = invalidated.get(key);
    return ended == truth.get(key) ? ended : -1;
  }

  /**
   * Loads a key, and reports overlapping loads. A load that an invalidation superseded may start
   * late and overlap the next one. Two loads with no invalidation between their calls and their
   * starts must not overlap.
   *
   * @param quietAtCall the result of {@link #quiet} before the call that started this load
   */
  private String load(int key, int quietAtCall, boolean slowly) {
    boolean undisturbed = quietAtCall >= 0 && quiet(key) == quietAtCall;
    AtomicInteger running =
        loading.computeIfAbsent(key + "/" + quietAtCall, k -> new AtomicInteger());
    if (undisturbed && running.incrementAndGet() > 1) {
      wrong.add("two loads of k" + key + " at once");
    }
    String value = Integer.toString(truth.get(key));
    for (int i = 0; slowly && i < 1000; i++) {
      Thread.onSpinWait();
    }
    if (undisturbed) {
      running.decrementAndGet();
      compared.incrementAndGet();
    }
    return value;
  }

  private void checkAge(int key, @Nullable String value, int least) {
    if (value == null || Integer.parseInt(value) < least) {
      wrong.add("k" + key + ": got " + value + ", at least " + least + " had been told");
    }
  }
}
