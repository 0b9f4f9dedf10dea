/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * The result of a write or other operation that carries a {@linkplain Lease#fencingToken() fencing
 * token}. A resource accepts a token that is greater than the last one it accepted, or the same
 * token from the same lease.
 */
public sealed interface FenceOutcome {

  /** Returns the token that the write carried. */
  long token();

  /** Returns whether the write was accepted. */
  default boolean accepted() {
    return this instanceof Accepted;
  }

  /**
   * The write was accepted.
   *
   * @param token the token of the write, which is now the last accepted token
   */
  record Accepted(long token) implements FenceOutcome {}

  /**
   * The write was rejected, because the resource has already accepted a greater token, or the same
   * token from another lease.
   *
   * @param lastToken the last token accepted
   */
  record Rejected(long token, long lastToken) implements FenceOutcome {}
}
