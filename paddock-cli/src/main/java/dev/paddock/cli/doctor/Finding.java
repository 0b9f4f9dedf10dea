/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

/**
 * The result of one check.
 *
 * @param check the check's one-word name
 * @param node the server, or empty for the whole deployment
 * @param advice the suggested fix, or empty
 */
record Finding(Level level, String check, String node, String text, String advice) {
  enum Level {
    OK,
    WARNING,
    FAULT
  }

  static Finding ok(String check, String node, String text) {
    return new Finding(Level.OK, check, node, text, "");
  }

  static Finding warning(String check, String node, String text, String advice) {
    return new Finding(Level.WARNING, check, node, text, advice);
  }

  static Finding fault(String check, String node, String text, String advice) {
    return new Finding(Level.FAULT, check, node, text, advice);
  }
}
