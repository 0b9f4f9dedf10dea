/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.RedisConsole;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects {@link FillStoreTck} to the store under test. It supplies a dedicated server and control
 * over time.
 */
public interface FillStoreHarness extends AutoCloseable {

  /** Returns the test's clocks, timers and executor; the same instance on every call. */
  Environment environment();

  /**
   * Opens a store with its own connection, as another process would.
   *
   * @param clientEnvironment that process's clocks, timers and executor
   * @return the store, which the suite closes
   */
  FillStore open(Environment clientEnvironment);

  /** Returns a console for the server's raw keys and settings; the same instance on every call. */
  RedisConsole console();

  /**
   * Returns whether tests can make the server a read-only replica with {@code REPLICAOF}. Cluster
   * nodes lack that command, and their replicas redirect writes instead of rejecting them.
   *
   * @return true unless overridden
   */
  default boolean hasReplicaOf() {
    return true;
  }

  /** Lets at least the given time pass, including on the server's clock. */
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
