/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import java.util.ArrayDeque;

/** Computes the earliest time at which a session can expire, from its replies. Not thread-safe. */
final class SessionExpiryTracker {
  /*
   * The leader expires a session after hearing nothing from it for the session timeout, T. If the
   * client is connected to a follower, the leader learns of its requests from the follower's next
   * report, up to half a tick (ZooKeeper's tickTime) later. A follower that has lost its leader
   * still answers reads for several ticks, so a successful read proves nothing about the expiry.
   *
   * A successful write proves more. It reaches the leader on the same channel as the reports, and
   * is rejected if the session is expiring. T is at least two ticks, so a report is at most T/4
   * late. After a successful write, the leader therefore knows of every request that was sent at
   * least T/4 before the write. The session lasts for at least T after the last of those requests
   * was sent. This also holds if the client has changed servers, because reconnecting contacts the
   * leader.
   *
   * A process that was paused for most of T has sent no recent request, so it gets no guarantee
   * until it has been sending requests for another T/4.
   */
  private static final int MAX_TIMESTAMPS = 64;

  private final long sessionTimeoutNanos;
  private final ArrayDeque<Long> sendTimestamps = new ArrayDeque<>();
  private long leaderContactNanos;

  /** Tracks a session that last contacted the leader at {@code leaderContactNanos} or later. */
  SessionExpiryTracker(long sessionTimeoutNanos, long leaderContactNanos) {
    this.sessionTimeoutNanos = sessionTimeoutNanos;
    this.leaderContactNanos = leaderContactNanos;
  }

  void recordReply(long sentNanos) {
    Long last = sendTimestamps.peekLast();
    // Skip timestamps that are close together, so that the bounded queue covers a session timeout.
    if (last == null || sentNanos - last >= sessionTimeoutNanos / (MAX_TIMESTAMPS / 2)) {
      sendTimestamps.addLast(sentNanos);
      if (sendTimestamps.size() > MAX_TIMESTAMPS) {
        sendTimestamps.removeFirst();
      }
    }
  }

  /** Records a successful write, and returns the earliest time at which the session can expire. */
  long recordWrite(long sentNanos) {
    while (!sendTimestamps.isEmpty()
        && sentNanos - sendTimestamps.getFirst() >= sessionTimeoutNanos / 4) {
      long heard = sendTimestamps.removeFirst();
      if (heard - leaderContactNanos > 0) {
        leaderContactNanos = heard;
      }
    }
    recordReply(sentNanos);
    return leaderContactNanos + sessionTimeoutNanos;
  }
}
