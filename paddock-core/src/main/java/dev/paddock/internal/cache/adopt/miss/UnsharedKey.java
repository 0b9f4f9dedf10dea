/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.miss;

import dev.paddock.internal.cache.adopt.Protector;
import org.jspecify.annotations.Nullable;

/** A key whose load the engine neither shares nor stores. Only the load limit applies. */
public record UnsharedKey<V>(Protector.Provider cache, Object id) implements AppKey<V> {
  @Override
  public Protector protector() {
    return cache.protector();
  }

  @Override
  public SharingScope sharingScope() {
    return SharingScope.CALLER;
  }

  @Override
  public byte[] engineKey() {
    return new byte[0];
  }

  @Override
  public boolean failsAfterMaxWait() {
    return false;
  }

  @Override
  public @Nullable Found<V> decode(byte[] bytes) {
    return null;
  }
}
