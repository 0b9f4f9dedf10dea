/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class SystemEnvironmentTest {
  private static final ThreadLocal<String> TENANT = new InheritableThreadLocal<>();

  @Test
  void executorAndTimer_inheritNoThreadLocals() {
    TENANT.set("north");
    SystemEnvironment environment = SystemEnvironment.create();
    try {
      assertThat(supplyAsync(TENANT::get, environment.executor()).join()).isNull();
      assertThat(supplyAsync(TENANT::get, task -> environment.schedule(task, 0)).join()).isNull();
    } finally {
      TENANT.remove();
      environment.close();
    }
  }

  @Test
  void executor_usesVirtualThreadsOnlyWhereMonitorsDoNotPinThem() {
    SystemEnvironment environment = SystemEnvironment.create();
    try {
      assertThat(supplyAsync(Thread::currentThread, environment.executor()).join().toString())
          .contains(Runtime.version().feature() >= 24 ? "VirtualThread" : "paddock-worker");
    } finally {
      environment.close();
    }
  }

  @Test
  void timerTask_thatThrows_isReported_andLaterTasksRun() {
    RuntimeException failure = new IllegalStateException();
    List<Throwable> reported = new CopyOnWriteArrayList<>();
    CompletableFuture<Boolean> later = new CompletableFuture<>();
    SystemEnvironment environment = SystemEnvironment.create();
    try {
      environment.schedule(
          () -> {
            Thread.currentThread().setUncaughtExceptionHandler((thread, e) -> reported.add(e));
            throw failure;
          },
          0);
      environment.schedule(() -> later.complete(true), 0);
      later.join();
    } finally {
      environment.close();
    }
    assertThat(reported).containsExactly(failure);
  }
}
