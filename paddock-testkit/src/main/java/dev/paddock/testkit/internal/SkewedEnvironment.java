/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Simulates another machine with a skewed clock. It wraps an environment, offsets its wall clock
 * and gives its monotonic clock another origin. Timers, the executor and randomness are shared.
 *
 * <p>This class is thread-safe. {@link #close()} does nothing, because the wrapped environment may
 * still be in use.
 *
 * @since 0.1.0
 */
public final class SkewedEnvironment implements Environment {
  private final Environment base;
  private final long nanoTimeOffset;
  private final AtomicLong wallOffsetMillis;

  /**
   * Creates a skewed view of an environment.
   *
   * @param wallOffset how far the wall clock is ahead; negative if it is behind
   */
  public SkewedEnvironment(Environment base, Duration wallOffset) {
    this.base = requireNonNull(base, "base");
    this.nanoTimeOffset = base.randomLong();
    this.wallOffsetMillis = new AtomicLong(wallOffset.toMillis());
  }

  /**
   * Moves this environment's wall clock.
   *
   * @param by the amount; negative moves the clock back
   */
  public void stepWall(Duration by) {
    wallOffsetMillis.addAndGet(by.toMillis());
  }

  public Environment base() {
    return base;
  }

  @Override
  public long nanoTime() {
    return base.nanoTime() + nanoTimeOffset;
  }

  @Override
  public long wallMillis() {
    return base.wallMillis() + wallOffsetMillis.get();
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    return base.schedule(task, delayNanos);
  }

  @Override
  public Executor executor() {
    return base.executor();
  }

  @Override
  public long randomLong() {
    return base.randomLong();
  }

  /** Does nothing. */
  @Override
  public void close() {}
}
