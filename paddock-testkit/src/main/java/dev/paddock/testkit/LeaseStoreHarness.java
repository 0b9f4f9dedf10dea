/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import dev.paddock.spi.LeaseStore;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects {@link LeaseStoreTck} to the store under test. It opens stores on servers that only the
 * tests use, and lets time pass.
 *
 * @since 0.1.0
 */
public interface LeaseStoreHarness extends AutoCloseable {

  /**
   * Opens a store with its own connections, as another process would.
   *
   * @return the store, which the suite closes
   */
  LeaseStore open();

  /**
   * Returns a lease time for expiry tests. It should be as short as the store allows, but long
   * enough for a few operations on a slow machine.
   */
  Duration shortLease();

  boolean isRealTime();

  /** Lets at least the given time pass, including on the servers' clocks. */
  void passTime(Duration atLeast);

  /**
   * Waits for a stage and returns its result, with a timeout that is generous enough for a slow
   * machine.
   *
   * @throws java.util.concurrent.CompletionException if the stage fails
   * @throws AssertionError on timeout
   */
  <T extends @Nullable Object> T await(CompletionStage<T> stage);

  /**
   * Waits until a condition holds, with a timeout that is generous enough for a slow machine.
   *
   * @param what describes the condition in the failure message
   * @throws AssertionError on timeout
   */
  void awaitUntil(String what, BooleanSupplier condition);

  /** Closes the resources that the harness opened. */
  @Override
  void close();
}
