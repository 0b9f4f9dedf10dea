/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending;

import java.io.Serializable;
import java.time.Instant;
import java.util.List;

/**
 * The top posts of a topic, and details of the query that ranked them.
 *
 * @param posts ordered by score, highest first
 * @param computedAt when the query started
 * @param computedBy the instance that ran the query
 * @param thread the thread that ran the query
 * @param tookMillis the duration of the query
 */
public record Board(
    List<Entry> posts, Instant computedAt, String computedBy, String thread, long tookMillis)
    implements Serializable {
  /** A ranked post. Its score is the sum of its votes, whose weight halves every six hours. */
  public record Entry(long id, String title, String author, String topic, long votes, double score)
      implements Serializable {}
}
