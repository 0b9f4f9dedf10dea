/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.outbox;

import static java.util.Objects.requireNonNull;

import dev.paddock.Paddock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives Paddock's modules an {@link Invalidator}, without a public method on {@link Paddock}. */
public final class Invalidators {
  private static volatile @Nullable Function<Paddock, Invalidator> factory;

  private Invalidators() {}

  /** Sets the factory. {@code Paddock} does so when its class is initialized. */
  public static void setFactory(Function<Paddock, Invalidator> newFactory) {
    factory = newFactory;
  }

  /** Returns a new invalidator. Keep it, because it caches what it learns about the servers. */
  public static Invalidator of(Paddock paddock) {
    return requireNonNull(factory).apply(paddock);
  }
}
