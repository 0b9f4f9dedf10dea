/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import dev.paddock.internal.cache.aside.AsideKey.StoreUnavailableException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A loaded value that is to be stored. If it cannot be serialized, its caller still gets it. */
record AsideValue<V>(AsideKey<V> key, V value, @Nullable Duration timeToLive) {
  /** Serializes the value, or returns null on failure. */
  byte @Nullable [] trySerialize() {
    try {
      return key.encode(value);
    } catch (RuntimeException e) {
      SerializationWarning.log(value, e);
      return null;
    }
  }

  void write() {
    writeIfSerializable(this::sendSetCommand);
  }

  boolean tryOverwrite() {
    return writeUnlessUnavailable(this::sendSetCommand);
  }

  boolean writeIfAbsent() {
    return writeUnlessUnavailable(() -> key.writeIfAbsent(value, timeToLive));
  }

  private boolean sendSetCommand() {
    key.writer().write(value, timeToLive);
    return true;
  }

  private boolean writeUnlessUnavailable(BooleanSupplier write) {
    try {
      return key.withCircuitBreaker(() -> writeIfSerializable(write));
    } catch (StoreUnavailableException e) {
      key.foundStoreUnavailable = true;
      return false;
    }
  }

  /**
   * Runs a write, and returns false if the value cannot be serialized. An exception's type does not
   * show whether the serializer threw it, so after a failure this method tries serializing alone.
   */
  private boolean writeIfSerializable(BooleanSupplier write) {
    try {
      return write.getAsBoolean();
    } catch (RuntimeException e) {
      if (trySerialize() != null) {
        throw e;
      }
      return false;
    }
  }
}
