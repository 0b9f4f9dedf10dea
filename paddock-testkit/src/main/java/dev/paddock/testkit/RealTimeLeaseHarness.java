/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStore;
import dev.paddock.testkit.internal.RealTimeWaits;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LeaseStoreHarness} for real servers, in real time. It does not start or stop servers, so
 * a whole test class can share them; each test uses a new lock name or releases its locks. It is
 * not thread-safe.
 *
 * @since 0.1.0
 */
public final class RealTimeLeaseHarness implements LeaseStoreHarness {
  private final Duration shortLease;
  private final Function<Environment, LeaseStore> storeFactory;
  private final RealTimeEnvironment environment = RealTimeEnvironment.create();

  /**
   * Creates a harness.
   *
   * @param shortLease see {@link #shortLease()}
   * @param opener opens the store under test
   */
  public RealTimeLeaseHarness(Duration shortLease, Function<Environment, LeaseStore> opener) {
    this.shortLease = requireNonNull(shortLease, "shortLease");
    this.storeFactory = requireNonNull(opener, "opener");
  }

  @Override
  public LeaseStore open() {
    return storeFactory.apply(environment);
  }

  @Override
  public Duration shortLease() {
    return shortLease;
  }

  @Override
  public boolean isRealTime() {
    return true;
  }

  @Override
  public void passTime(Duration atLeast) {
    long end = System.nanoTime() + atLeast.toNanos();
    awaitUntil(atLeast + " to pass", () -> System.nanoTime() - end >= 0);
  }

  @Override
  public <T extends @Nullable Object> T await(CompletionStage<T> stage) {
    return RealTimeWaits.await(stage);
  }

  @Override
  public void awaitUntil(String what, BooleanSupplier condition) {
    RealTimeWaits.awaitUntil(what, condition);
  }

  /** Stops this harness's threads. The servers keep running. */
  @Override
  public void close() {
    environment.close();
  }
}
