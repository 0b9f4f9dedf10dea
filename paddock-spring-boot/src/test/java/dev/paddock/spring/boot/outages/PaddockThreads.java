/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Watches the threads that Paddock starts after this object's creation. */
final class PaddockThreads {
  static final int SHARED_POOL_SIZE = 16;

  private final Set<Thread> earlier = Thread.getAllStackTraces().keySet();

  void awaitEnd() {
    eventually(() -> named("paddock-.*").isEmpty());
  }

  /** Lists the threads whose names match a pattern, without the cost of all stack traces. */
  List<Thread> named(String pattern) {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] threads = new Thread[10_000];
    int count = root.enumerate(threads);
    Predicate<String> matches = Pattern.compile(pattern).asMatchPredicate();
    return Stream.of(threads)
        .limit(count)
        .filter(each -> !earlier.contains(each) && matches.test(each.getName()))
        .toList();
  }

  /** Waits until every thread of this many shared pools is running a command. */
  void awaitBusySharedPools(long pools) {
    awaitBusy("paddock-redis-\\d+", pools * SHARED_POOL_SIZE);
  }

  /** Waits until every shared thread for renewals on Jedis is running a command. */
  void awaitBusyRenewalPool() {
    awaitBusy("paddock-renewal-\\d+", 4);
  }

  private void awaitBusy(String pattern, long count) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> named(pattern).stream().filter(each -> !isIdle(each)).count() >= count);
  }

  /** Waits until the Cluster's topology has been read, which the first reply sets off. */
  void awaitTopology() {
    eventually(() -> {
      List<Thread> readers = named("paddock-redis-topology-\\d+");
      return !readers.isEmpty() && readers.stream().allMatch(PaddockThreads::isIdle);
    });
  }

  private static boolean isIdle(Thread worker) {
    return Stream.of(worker.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals("getTask"));
  }
}
