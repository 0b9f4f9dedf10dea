/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.internal.aside.AsideKey.StoreUnavailableException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A loaded value that is to be stored. If it cannot be serialized, its caller still gets it. */
record AsideValue<V>(AsideKey<V> key, V value, @Nullable Duration timeToLive) {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  /** Failures per value class. Static, because an application may create a cache-aside per call. */
  private static final ClassValue<AtomicLong> SERIALIZATION_FAILURE_COUNTS =
      new ClassValue<>() {
        @Override
        protected AtomicLong computeValue(Class<?> type) {
          return new AtomicLong();
        }
      };

  /** Serializes the value, or returns null on failure. Logs failures 1, 10, 100 and so on. */
  byte @Nullable [] trySerialize() {
    try {
      return key.encode(value);
    } catch (RuntimeException e) {
      long count = SERIALIZATION_FAILURE_COUNTS.get(value.getClass()).incrementAndGet();
      if (Long.toString(count).matches("10*")) {
        LOGGER.log(
            System.Logger.Level.WARNING,
            "A cache-aside cannot serialize a "
                + value.getClass().getName()
                + ", so it is loaded on every read. Check the value serializer or codec. This is"
                + " failure "
                + count
                + " of that class; the next warning comes after ten times as many.",
            e);
      }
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
