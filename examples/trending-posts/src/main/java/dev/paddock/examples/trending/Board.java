/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending;

import java.io.Serializable;
import java.time.Instant;
import java.util.List;

/**
 * The posts of a topic that lead now.
 *
 * @param posts the best first
 * @param computedAt when the database was asked
 * @param computedBy the instance that asked it
 * @param thread the thread of that instance
 * @param tookMillis how long the database took
 */
public record Board(
    List<Entry> posts, Instant computedAt, String computedBy, String thread, long tookMillis)
    implements Serializable {
  /**
   * A post on the board.
   *
   * @param id of the post
   * @param title of the post
   * @param author who wrote it
   * @param topic what it is about
   * @param votes how many voted for it
   * @param score its votes, of which each counts half after every six hours
   */
  public record Entry(long id, String title, String author, String topic, long votes, double score)
      implements Serializable {}
}
