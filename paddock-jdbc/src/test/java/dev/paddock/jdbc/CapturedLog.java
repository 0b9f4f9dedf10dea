/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;

/** Collects what Paddock logs, until it is closed. */
final class CapturedLog implements AutoCloseable {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final StreamHandler handler = new StreamHandler(out, new SimpleFormatter());
  private final Logger logger = Logger.getLogger("dev.paddock");

  CapturedLog() {
    logger.addHandler(handler);
  }

  String text() {
    handler.flush();
    return out.toString(UTF_8);
  }

  @Override
  public void close() {
    logger.removeHandler(handler);
  }
}
