/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.soak;

import java.util.List;

/**
 * A broken guarantee.
 *
 * @param check the name of the check that found it
 * @param at when it happened, on the monotonic clock
 * @param recent the surrounding events of the affected key or register, if any
 */
record Violation(
    String check, String what, long at, String expected, String actual, List<String> recent) {

  Violation(String check, String what, long at, String expected, String actual) {
    this(check, what, at, expected, actual, List.of());
  }

  Violation with(List<String> happened) {
    return new Violation(check, what, at, expected, actual, happened);
  }
}
