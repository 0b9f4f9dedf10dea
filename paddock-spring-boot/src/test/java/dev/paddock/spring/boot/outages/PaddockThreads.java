/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Watches the threads that Paddock starts after this object's creation. */
final class PaddockThreads {
  static final int SHARED_POOL_SIZE = 16;

  private final Set<Thread> earlier = Thread.getAllStackTraces().keySet();

  void awaitEnd() {
    eventually(
        () ->
            Thread.getAllStackTraces().keySet().stream()
                .allMatch(
                    each -> earlier.contains(each) || !each.getName().startsWith("paddock-")));
  }

  /** Lists the threads of the current thread's group whose names match a pattern. */
  static List<Thread> inThisGroup(String pattern) {
    Thread[] threads = new Thread[10_000];
    int count = Thread.currentThread().getThreadGroup().enumerate(threads);
    return Stream.of(threads).limit(count).filter(each -> each.getName().matches(pattern)).toList();
  }

  /** Waits until each thread that the shards share is running a command. */
  static void awaitBusySharedPool() {
    eventually(
        () ->
            inThisGroup("paddock-redis-\\d+").stream().filter(each -> !isIdle(each)).count()
                >= SHARED_POOL_SIZE);
  }

  /** Waits until the Cluster's topology has been read, which the first reply sets off. */
  static void awaitTopology() {
    eventually(
        () -> {
          List<Thread> readers = inThisGroup("paddock-redis-topology-\\d+");
          return !readers.isEmpty() && readers.stream().allMatch(PaddockThreads::isIdle);
        });
  }

  private static boolean isIdle(Thread worker) {
    return Stream.of(worker.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals("getTask"));
  }
}
