/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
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
  void executorAndTimer_haveTheClassLoaderOfTheirCreator_notOfTheirFirstCaller() {
    ClassLoader application = new ClassLoader(getClass().getClassLoader()) {};

    assertThat(loadersIfCreatedWith(application)).containsOnly(application);
  }

  @Test
  void executorAndTimer_createdOnAThreadThatCannotSeePaddock_havePaddocksClassLoader() {
    ClassLoader own = SystemEnvironment.class.getClassLoader();

    assertThat(loadersIfCreatedWith(own.getParent())).containsOnly(own);
    assertThat(loadersIfCreatedWith(null)).containsOnly(own);
  }

  private static List<ClassLoader> loadersIfCreatedWith(ClassLoader loader) {
    Thread creator = Thread.currentThread();
    ClassLoader previous = creator.getContextClassLoader();
    creator.setContextClassLoader(loader);
    SystemEnvironment environment = SystemEnvironment.create();
    try {
      creator.setContextClassLoader(new ClassLoader() {});
      Supplier<ClassLoader> seen = () -> Thread.currentThread().getContextClassLoader();
      return Arrays.asList(
          supplyAsync(seen, environment.executor()).join(),
          supplyAsync(seen, task -> environment.schedule(task, 0)).join());
    } finally {
      creator.setContextClassLoader(previous);
      environment.close();
    }
  }

  @Test
  void executor_usesVirtualThreads() {
    SystemEnvironment environment = SystemEnvironment.create();
    try {
      // A stall of the machine can hand a task to a platform thread.
      assertThat(
              Stream.generate(() -> supplyAsync(Thread::currentThread, environment.executor()))
                  .limit(100)
                  .map(CompletableFuture::join))
          .anyMatch(Thread::isVirtual);
    } finally {
      environment.close();
    }
  }

  @Test
  void executor_runsTasks_whileEveryCarrierComputes() throws Exception {
    int carriers = Runtime.getRuntime().availableProcessors();
    CountDownLatch computing = new CountDownLatch(carriers);
    AtomicBoolean done = new AtomicBoolean();
    SystemEnvironment environment = SystemEnvironment.create();
    try {
      for (int i = 0; i < carriers; i++) {
        Thread.startVirtualThread(() -> {
          computing.countDown();
          while (!done.get()) {
            Thread.onSpinWait();
          }
        });
      }
      computing.await();

      assertThat(supplyAsync(() -> Thread.currentThread().getName(), environment.executor()))
          .succeedsWithin(Duration.ofSeconds(30), STRING)
          .startsWith("paddock-task-");
    } finally {
      done.set(true);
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
