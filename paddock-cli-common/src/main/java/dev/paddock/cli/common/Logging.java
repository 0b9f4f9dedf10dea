/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Decides what the libraries may print to standard error. */
public final class Logging {
  private static final String NETTY_NO_UNSAFE_PROPERTY = "io.netty.noUnsafe";
  private static final Logger ENGINE_LOG = Logger.getLogger("dev.paddock");

  private Logging() {}

  /** Configures this JVM. Call it first in {@code main}, before Netty loads. */
  public static void configure() {
    if (System.getProperty(NETTY_NO_UNSAFE_PROPERTY) == null) {
      // Disable Netty's use of Unsafe, because Java warns about it.
      System.setProperty(NETTY_NO_UNSAFE_PROPERTY, "true");
    }
    // Hide the messages that the library logs through its ProblemTracker class. The commands report
    // store failures themselves, and the demo and the soak test cause such failures on purpose.
    ENGINE_LOG.setFilter(
        line -> !String.valueOf(line.getSourceClassName()).endsWith(".ProblemTracker"));
    escapeLogLines();
  }

  /** Escapes the library's log, which can quote a server. {@code logback.xml} covers Lettuce's. */
  private static void escapeLogLines() {
    for (Handler handler : Logger.getLogger("").getHandlers()) {
      handler.setFormatter(
          new SimpleFormatter() {
            @Override
            public String format(LogRecord line) {
              return Quoting.printableLines(super.format(line));
            }
          });
    }
  }
}
