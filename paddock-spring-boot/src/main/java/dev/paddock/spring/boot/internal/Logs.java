/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Loggers are named after the public package, so that logging settings outlast a class's moves. */
public final class Logs {
  private Logs() {}

  public static Log of(Class<?> type) {
    return named(type.getSimpleName());
  }

  public static Log named(String name) {
    return LogFactory.getLog("dev.paddock.spring.boot." + name);
  }
}
