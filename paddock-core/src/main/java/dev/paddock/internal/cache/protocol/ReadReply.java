/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

/** The result of {@link FillStore#read}. */
public sealed interface ReadReply {

  ReadReply MISSING = new Missing();

  /** The key holds an entry with a valid header. The reader decides whether it is fresh. */
  record Found(StoredEntry entry) implements ReadReply {}

  /** The key does not exist. */
  record Missing() implements ReadReply {}

  /**
   * The key holds data that Paddock cannot parse, such as foreign bytes, another version of the
   * format or another Redis type. It counts as a miss, and the next fill replaces it.
   *
   * @param reason what was wrong; it must not include the stored data
   */
  record Unreadable(String reason) implements ReadReply {}
}
