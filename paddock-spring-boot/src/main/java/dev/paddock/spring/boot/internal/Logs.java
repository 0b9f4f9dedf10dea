/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import dev.paddock.spi.StoreKey;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/** Names loggers after the public package, so that their names stay the same if a class moves. */
public final class Logs {
  public static final String LOGGER_NAME_PREFIX = "dev.paddock.spring.boot.";

  private Logs() {}

  public static Log of(Class<?> type) {
    return named(type.getSimpleName());
  }

  /** Escapes control characters, so that a cache name from a request cannot forge a log line. */
  public static String escape(@Nullable Object text) {
    return StoreKey.of(String.valueOf(text)).toString();
  }

  public static Log named(String name) {
    return LogFactory.getLog(LOGGER_NAME_PREFIX + name);
  }
}
