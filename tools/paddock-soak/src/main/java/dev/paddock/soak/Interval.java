/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import java.util.List;

/** A closed interval on the monotonic clock. */
record Interval(long from, long to) {
  boolean overlaps(long begin, long end) {
    return from <= end && begin <= to;
  }

  static boolean anyOverlaps(List<Interval> spans, long begin, long end) {
    return spans.stream().anyMatch(span -> span.overlaps(begin, end));
  }
}
