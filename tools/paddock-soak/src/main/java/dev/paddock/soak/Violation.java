/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.List;

/**
 * A broken guarantee.
 *
 * @param check the name of the check that found it
 * @param atNanos when it happened, on the monotonic clock
 * @param nearbyEvents the surrounding events of the affected cache key or database counter, if any
 */
record Violation(
    String check,
    String description,
    long atNanos,
    String expected,
    String actual,
    List<String> nearbyEvents) {

  Violation(String check, String description, long atNanos, String expected, String actual) {
    this(check, description, atNanos, expected, actual, List.of());
  }

  Violation withEvents(List<String> happened) {
    return new Violation(check, description, atNanos, expected, actual, happened);
  }
}
