/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import java.util.ArrayDeque;

/** Computes the earliest time at which a session can expire, from its replies. Not thread-safe. */
final class SessionExpiryTracker {
  /*
   * The leader expires a session after hearing nothing from it for the session timeout, T. It
   * learns of a request to a follower from that follower's next report, up to half a tick later. A
   * follower that has lost its leader still answers reads for several ticks, so a successful read
   * proves nothing about the session's expiry.
   *
   * A successful write does. It reaches the leader on the same channel as the reports, and is
   * rejected if the session is expiring. If a write that was sent at time b succeeds, the leader
   * knows of all requests before b - T/4, because T is at least two ticks, and changing servers
   * also contacts the leader. If the last of those was sent at time a, the session lasts until at
   * least a + T.
   *
   * A process that was paused for most of T has no recent a, so it gets no guarantee until it has
   * been sending requests for another T/4.
   */
  private static final int MAX_SAMPLES = 64;

  private final long timeoutNanos;
  private final ArrayDeque<Long> requestTimes = new ArrayDeque<>();
  private long leaderContactNanos;

  /** Tracks a session that last contacted the leader at {@code leaderContactNanos} or later. */
  SessionExpiryTracker(long timeoutNanos, long leaderContactNanos) {
    this.timeoutNanos = timeoutNanos;
    this.leaderContactNanos = leaderContactNanos;
  }

  /** Records a reply to a request that was sent at the given time. */
  void recordReply(long sentNanos) {
    Long last = requestTimes.peekLast();
    // Skip a sample that is close to the last one, so that a few samples cover the whole timeout.
    if (last == null || sentNanos - last >= timeoutNanos / (MAX_SAMPLES / 2)) {
      requestTimes.addLast(sentNanos);
      if (requestTimes.size() > MAX_SAMPLES) {
        requestTimes.removeFirst();
      }
    }
  }

  /** Records a successful write, and returns the earliest time at which the session can expire. */
  long onWrite(long sentNanos) {
    while (!requestTimes.isEmpty() && sentNanos - requestTimes.getFirst() >= timeoutNanos / 4) {
      long heard = requestTimes.removeFirst();
      if (heard - leaderContactNanos > 0) {
        leaderContactNanos = heard;
      }
    }
    recordReply(sentNanos);
    return leaderContactNanos + timeoutNanos;
  }
}
