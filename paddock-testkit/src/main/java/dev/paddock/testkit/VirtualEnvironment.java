/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An {@link Environment} in virtual time, for deterministic tests without sleeping.
 *
 * <pre>{@code
 * VirtualEnvironment environment = new VirtualEnvironment(1);
 * environment.schedule(() -> System.out.println("due"), Duration.ofHours(1).toNanos());
 * environment.advance(Duration.ofHours(1)); // prints "due" without waiting
 * }</pre>
 *
 * <p>Tasks and timers run only when a test <em>drives</em> the environment with a method such as
 * {@link #run()}, {@link #advance(Duration)} or {@link #runUntil(BooleanSupplier, Duration)}. They
 * run on the driving thread: tasks in submission order, and timers in order of due time and then of
 * scheduling. A single-threaded test with the same seed always behaves the same way. An exception
 * from a task or timer propagates to the driver, and the remaining work stays queued.
 *
 * <p>This class is thread-safe, but only one thread can drive it at a time. Other threads may read
 * the clocks and submit work, which allows testing blocking calls with {@link
 * #pumpUntil(BooleanSupplier, Duration)} at the cost of determinism. No task runs under a lock of
 * the environment.
 *
 * <p>Several Paddock instances may share one environment, so {@link #close()} does nothing.
 *
 * @since 0.1.0
 */
public final class VirtualEnvironment implements Environment {
  /** The initial wall-clock time, which is arbitrary: 2026-01-01T00:00:00Z. */
  private static final long WALL_START_MILLIS = 1_767_225_600_000L;

  /** How many tasks and timers may run at one instant before an endless loop is assumed. */
  private static final int MAX_TASKS_PER_INSTANT = 1_000_000;

  private static final int MAX_LISTED_TIMERS = 20;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final long seed;
  private final long nanoOrigin;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition workSubmitted = lock.newCondition();
  private final Executor executor = this::submit;

  // The following fields are guarded by the lock.
  private final SplittableRandom random;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final TreeSet<PendingTimer> timers = new TreeSet<>();
  private long elapsedNanos;
  private long wallOffsetMillis;
  private long nextTimerNumber;
  private @Nullable Thread drivingThread;

  /**
   * Creates an environment.
   *
   * @param seed determines all random numbers and the origin of the monotonic clock
   */
  public VirtualEnvironment(long seed) {
    this.seed = seed;
    this.random = new SplittableRandom(seed);
    // A random origin exposes code that compares nanoTime values instead of their differences.
    this.nanoOrigin = random.nextLong();
  }

  /** Returns the seed that was passed to the constructor. */
  public long seed() {
    return seed;
  }

  @Override
  public long nanoTime() {
    return nanoOrigin + elapsedNanos();
  }

  /** Returns the nanoseconds of virtual time since this environment was created. */
  public long elapsedNanos() {
    lock.lock();
    try {
      return elapsedNanos;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public long wallMillis() {
    lock.lock();
    try {
      return WALL_START_MILLIS + wallOffsetMillis + TimeUnit.NANOSECONDS.toMillis(elapsedNanos);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Sets the wall clock without affecting the monotonic clock or timers.
   *
   * @param millis milliseconds since 1970
   */
  public void setWallMillis(long millis) {
    lock.lock();
    try {
      wallOffsetMillis += millis - wallMillis();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Moves the wall clock without affecting the monotonic clock or timers.
   *
   * @param by the amount; negative moves the clock back
   */
  public void stepWall(Duration by) {
    lock.lock();
    try {
      wallOffsetMillis += by.toMillis();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    requireNonNull(task, "task");
    lock.lock();
    try {
      long due = elapsedNanos + Math.max(0, delayNanos);
      PendingTimer timer =
          new PendingTimer(due < 0 ? Long.MAX_VALUE : due, nextTimerNumber++, task);
      timers.add(timer);
      workSubmitted.signalAll();
      return () -> cancel(timer);
    } finally {
      lock.unlock();
    }
  }

  private void cancel(PendingTimer timer) {
    lock.lock();
    try {
      timers.remove(timer);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Executor executor() {
    return executor;
  }

  private void submit(Runnable task) {
    requireNonNull(task, "task");
    lock.lock();
    try {
      tasks.add(task);
      workSubmitted.signalAll();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public long randomLong() {
    lock.lock();
    try {
      return random.nextLong();
    } finally {
      lock.unlock();
    }
  }

  /** Does nothing: an environment may be shared, and has no threads. */
  @Override
  public void close() {}

  /** Returns the number of timers that have neither run nor been cancelled. */
  public int pendingTimers() {
    lock.lock();
    try {
      return timers.size();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the number of executor tasks that have not started. */
  public int pendingTasks() {
    lock.lock();
    try {
      return tasks.size();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Runs everything that is ready without advancing time: queued tasks, the tasks that they submit,
   * and timers that are due.
   *
   * @throws IllegalStateException if the environment is already being driven
   * @throws AssertionError if work keeps scheduling more work endlessly
   */
  public void run() {
    becomeDrivingThread();
    try {
      runReadyWorkUntil(() -> false);
    } finally {
      clearDrivingThread();
    }
  }

  /**
   * Advances time, running timers and tasks in order along the way. This includes any that they
   * schedule within the same period.
   *
   * @throws IllegalArgumentException if the duration is negative
   * @throws IllegalStateException if the environment is already being driven
   * @throws AssertionError if work keeps scheduling more work endlessly without time passing
   */
  public void advance(Duration by) {
    if (by.isNegative()) {
      throw new IllegalArgumentException("the duration must not be negative, but is " + by);
    }
    becomeDrivingThread();
    try {
      long end = Math.addExact(elapsedNanos(), by.toNanos());
      do {
        runReadyWorkUntil(() -> false);
      } while (moveToNextTimer(end));
      moveClockTo(end);
    } finally {
      clearDrivingThread();
    }
  }

  /**
   * Runs tasks and advances from timer to timer until a condition holds. The clocks stop at the
   * moment when it became true.
   *
   * @param condition checked at the start, and after each task and timer
   * @param max the maximum virtual time to advance; not negative
   * @throws IllegalStateException if the environment is already being driven
   * @throws AssertionError if the condition is still false and no more work is due within {@code
   *     max}; the message describes the pending work
   */
  public void runUntil(BooleanSupplier condition, Duration max) {
    becomeDrivingThread();
    try {
      long end = Math.addExact(elapsedNanos(), max.toNanos());
      do {
        if (runReadyWorkUntil(condition)) {
          return;
        }
      } while (moveToNextTimer(end));
      throw new AssertionError("the condition was not met within " + max + ": " + this);
    } finally {
      clearDrivingThread();
    }
  }

  /**
   * Like {@link #runUntil(BooleanSupplier, Duration)}, but runs until a stage completes and returns
   * its result.
   *
   * @param max the maximum virtual time to advance
   * @throws CompletionException if the stage failed, with the failure as its cause
   */
  public <T extends @Nullable Object> T await(CompletionStage<T> stage, Duration max) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    runUntil(future::isDone, max);
    return future.join();
  }

  /**
   * Runs tasks and due timers as other threads submit them, until a condition holds. Virtual time
   * does not advance.
   *
   * @param condition checked about once a millisecond and after each task
   * @param realMax the timeout, in real time
   * @throws IllegalStateException if the environment is already being driven
   * @throws AssertionError on timeout, or if the thread is interrupted; its interrupt status is
   *     preserved
   */
  public void pumpUntil(BooleanSupplier condition, Duration realMax) {
    becomeDrivingThread();
    try {
      long start = System.nanoTime();
      while (!runReadyWorkUntil(condition)) {
        if (System.nanoTime() - start > realMax.toNanos()) {
          throw new AssertionError(
              "the condition was not met within " + realMax + " of real time: " + this);
        }
        awaitSubmission();
      }
    } finally {
      clearDrivingThread();
    }
  }

  private void awaitSubmission() {
    lock.lock();
    try {
      long left = POLL_NANOS;
      while (left > 0 && !hasReadyWork()) {
        left = workSubmitted.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted: " + this, e);
    } finally {
      lock.unlock();
    }
  }

  private boolean hasReadyWork() {
    return !tasks.isEmpty() || (!timers.isEmpty() && timers.first().dueNanos <= elapsedNanos);
  }

  private void becomeDrivingThread() {
    lock.lock();
    try {
      if (drivingThread != null) {
        throw new IllegalStateException(
            drivingThread == Thread.currentThread()
                ? "a task or timer must not drive the environment that runs it"
                : "another thread drives this environment: " + drivingThread.getName());
      }
      drivingThread = Thread.currentThread();
    } finally {
      lock.unlock();
    }
  }

  private void clearDrivingThread() {
    lock.lock();
    try {
      drivingThread = null;
    } finally {
      lock.unlock();
    }
  }

  private boolean runReadyWorkUntil(BooleanSupplier condition) {
    for (int steps = 0; steps < MAX_TASKS_PER_INSTANT; steps++) {
      if (condition.getAsBoolean()) {
        return true;
      }
      Runnable next = pollReadyTask();
      if (next == null) {
        return false;
      }
      next.run();
    }
    throw new AssertionError(
        MAX_TASKS_PER_INSTANT + " steps without time passing; probably an endless loop: " + this);
  }

  private @Nullable Runnable pollReadyTask() {
    lock.lock();
    try {
      Runnable task = tasks.poll();
      if (task != null) {
        return task;
      }
      if (timers.isEmpty() || timers.first().dueNanos > elapsedNanos) {
        return null;
      }
      return requireNonNull(timers.pollFirst()).task;
    } finally {
      lock.unlock();
    }
  }

  private boolean moveToNextTimer(long end) {
    lock.lock();
    try {
      if (timers.isEmpty() || timers.first().dueNanos > end) {
        return false;
      }
      // Never move the clock back, even if another thread has added a timer that is already due.
      elapsedNanos = Math.max(elapsedNanos, timers.first().dueNanos);
      return true;
    } finally {
      lock.unlock();
    }
  }

  private void moveClockTo(long end) {
    lock.lock();
    try {
      elapsedNanos = end;
    } finally {
      lock.unlock();
    }
  }

  /** Describes the seed, the elapsed time and the pending work, for failure messages. */
  @Override
  public String toString() {
    lock.lock();
    try {
      List<String> waiting = new ArrayList<>();
      for (PendingTimer timer : timers) {
        if (waiting.size() == MAX_LISTED_TIMERS) {
          waiting.add("...");
          break;
        }
        waiting.add("+" + Duration.ofNanos(timer.dueNanos - elapsedNanos) + " " + timer.task);
      }
      return "VirtualEnvironment[seed="
          + seed
          + ", elapsed="
          + Duration.ofNanos(elapsedNanos)
          + ", tasks="
          + tasks.size()
          + ", timers="
          + timers.size()
          + " "
          + waiting
          + "]";
    } finally {
      lock.unlock();
    }
  }

  private record PendingTimer(long dueNanos, long sequenceNumber, Runnable task)
      implements Comparable<PendingTimer> {
    @Override
    public int compareTo(PendingTimer other) {
      int byTime = Long.compare(dueNanos, other.dueNanos);
      return byTime != 0 ? byTime : Long.compare(sequenceNumber, other.sequenceNumber);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof PendingTimer that && sequenceNumber == that.sequenceNumber;
    }

    @Override
    public int hashCode() {
      return Long.hashCode(sequenceNumber);
    }
  }
}
