/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordingStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Uses JFR to check that Paddock's blocking calls never pin a virtual thread to its carrier. As a
 * control, the test also pins a thread on purpose, which JFR must report.
 */
@Timeout(120)
final class PinnedThreadsIT {
  private static final int KEYS = 4;
  private static final int CALLERS = 200;
  private static final String PINNED = "jdk.VirtualThreadPinned";

  /** Pins its carrier thread by parking in a static initializer, which native code calls. */
  private static final class Pinning {
    static final int DONE = waited();

    private static int waited() {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
      return 1;
    }
  }

  @Test
  void blockingCalls_ofManyVirtualThreads_pinNoCarrier() throws Exception {
    Queue<RecordedEvent> pinned = new ConcurrentLinkedQueue<>();
    AtomicInteger loads = new AtomicInteger();
    try (RedisServerProcess server = RedisServerProcess.start();
        RecordingStream recorder = new RecordingStream()) {
      recorder.enable(PINNED).withThreshold(Duration.ZERO).withStackTrace();
      recorder.onEvent(PINNED, pinned::add);
      // Otherwise JFR would reuse the event objects that the test has collected.
      recorder.setReuse(false);
      try (Paddock paddock =
          Paddock.newBuilder().store(server.uri()).commandTimeout(Duration.ofSeconds(30)).build()) {
        Cache<String, String> cache =
            paddock
                .<String, String>cache("posts", Codecs.string())
                .maxWait(Duration.ofMinutes(1))
                .build();
        callAll(cache, "warm", loads);
        recorder.startAsync();
        callAll(cache, "k", loads);
      }
      assertThat(loads).as("loads").hasValue(2 * KEYS);
      pinOnPurpose();
      Awaitility.await("the recorder to see the stack that pins on purpose")
          .atMost(Duration.ofSeconds(60))
          .until(() -> pinned.stream().anyMatch(event -> has(event, Pinning.class.getName())));
    }
    assertThat(pinned)
        .filteredOn(event -> !has(event, Pinning.class.getName()))
        // Ignore class loading, which pins in any library.
        .filteredOn(event -> !has(event, "jdk.internal.loader."))
        .filteredOn(event -> has(event, "dev.paddock."))
        .as("stacks of ours that pin a carrier")
        .isEmpty();
  }

  private static boolean isWaiting(Thread thread) {
    Thread.State state = thread.getState();
    return state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
  }

  private static void callAll(Cache<String, String> cache, String prefix, AtomicInteger loads)
      throws Exception {
    Queue<Thread> callers = new ConcurrentLinkedQueue<>();
    CountDownLatch finish = new CountDownLatch(1);
    int allLoads = loads.get() + KEYS;
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    try {
      List<Future<String>> answers = new ArrayList<>();
      for (int i = 0; i < CALLERS; i++) {
        String key = prefix + i % KEYS;
        answers.add(
            threads.submit(() -> {
              callers.add(Thread.currentThread());
              return cache.get(
                  key,
                  k -> {
                    loads.incrementAndGet();
                    assertThat(finish.await(60, TimeUnit.SECONDS)).isTrue();
                    return "v " + k;
                  });
            }));
      }
      Awaitility.await("all callers to wait, however many carriers there are")
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              loads.get() >= allLoads
                  && callers.stream().filter(PinnedThreadsIT::isWaiting).count() == CALLERS);
      finish.countDown();
      for (int i = 0; i < CALLERS; i++) {
        assertThat(answers.get(i).get(60, TimeUnit.SECONDS)).isEqualTo("v " + prefix + i % KEYS);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private static void pinOnPurpose() throws Exception {
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    try {
      assertThat(threads.submit(() -> Pinning.DONE).get(60, TimeUnit.SECONDS)).isEqualTo(1);
    } finally {
      threads.shutdownNow();
    }
  }

  private static boolean has(RecordedEvent event, String classNameStart) {
    return event.getStackTrace() != null
        && event.getStackTrace().getFrames().stream()
            .map(RecordedFrame::getMethod)
            .anyMatch(method -> method.getType().getName().startsWith(classNameStart));
  }
}
