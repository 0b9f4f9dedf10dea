/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import java.util.concurrent.atomic.AtomicLong;

/** Warns that a loaded value cannot be stored. Logs a class's failures 1, 10, 100 and so on. */
public final class SerializationWarning {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  /** Failures per value class. Static, because an application may create a cache-aside per call. */
  private static final ClassValue<AtomicLong> SERIALIZATION_FAILURE_COUNTS =
      new ClassValue<>() {
        @Override
        protected AtomicLong computeValue(Class<?> type) {
          return new AtomicLong();
        }
      };

  private SerializationWarning() {}

  public static void log(Object value, RuntimeException e) {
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
  }
}
