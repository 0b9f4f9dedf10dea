/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.redis.Replies.MalformedReply;
import java.util.ArrayList;
import java.util.List;

final class RedlockReplies {
  private RedlockReplies() {}

  /** Whether a server votes, is new or restarted (AMNESIA), or is in another group (FOREIGN). */
  enum VotingStatus {
    VOTING,
    AMNESIA,
    FOREIGN
  }

  enum VoteStatus {
    GRANTED,
    HELD,
    TOO_LATE,
    AMNESIA,
    FOREIGN
  }

  /** A server's vote. GRANTED has a token, and HELD has the remaining time and the owner. */
  record Vote(VoteStatus status, long token, long leftMillis, String owner) {}

  static Vote decodeVote(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 5);
    VoteStatus status = LeaseReplies.status(reply, VoteStatus.class);
    long token = LeaseReplies.token(reply, 2);
    if ((status == VoteStatus.GRANTED) != (token > 0)) {
      throw new MalformedReply("its token does not fit its status");
    }
    return new Vote(status, token, LeaseReplies.decimal(reply, 3, 16), text(reply, 4));
  }

  enum CommitStatus {
    OK,
    LOST,
    BEHIND,
    AMNESIA,
    FOREIGN
  }

  /** A server's reply to COMMIT. OK and BEHIND carry the lease's fencing token on that server. */
  record Commit(CommitStatus status, long token) {}

  static Commit decodeCommit(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 3);
    return new Commit(LeaseReplies.status(reply, CommitStatus.class), LeaseReplies.token(reply, 2));
  }

  record Inspection(LeaseReplies.Inspection lease, VotingStatus votingStatus) {}

  static Inspection decodeInspection(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 7);
    return new Inspection(
        LeaseReplies.decodeInspection(reply.subList(0, 6)),
        LeaseReplies.status(reply.subList(6, 7), VotingStatus.class));
  }

  /** A server's voting status and settings. A string is empty if Redis did not report it. */
  record Status(VotingStatus votingStatus, String runId, String mode, String evictionPolicy) {}

  static Status decodeStatus(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 5);
    return new Status(
        LeaseReplies.status(reply, VotingStatus.class),
        text(reply, 2),
        text(reply, 3),
        text(reply, 4));
  }

  record Counter(String bucket, long token) {}

  record Counters(VotingStatus votingStatus, long nowMillis, String runId, List<Counter> all) {}

  static Counters decodeCounters(List<byte[]> reply) throws MalformedReply {
    if (reply.size() < 3 || reply.size() % 2 == 0) {
      throw new MalformedReply("a bucket has no counter");
    }
    List<Counter> all = new ArrayList<>();
    for (int i = 3; i < reply.size(); i += 2) {
      String digits = text(reply, i + 1);
      // Ignore a malformed counter, as the scripts do.
      if (isToken(digits)) {
        all.add(new Counter(text(reply, i), Long.parseLong(digits)));
      }
    }
    return new Counters(
        LeaseReplies.status(reply, VotingStatus.class),
        LeaseReplies.nowMillis(reply),
        text(reply, 2),
        all);
  }

  /** Returns whether the text is a decimal number that safely fits in a long. */
  private static boolean isToken(String digits) {
    if (digits.isEmpty()
        || digits.length() > 19
        || (digits.length() == 19 && digits.charAt(0) == '9')) {
      return false;
    }
    for (int i = 0; i < digits.length(); i++) {
      if (digits.charAt(i) < '0' || digits.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }

  enum ReadmitStatus {
    VOTING,
    WAITING,
    READY,
    OTHER_RUN,
    FOREIGN
  }

  record ReadmitReply(ReadmitStatus status, String runId, long waitMillis) {}

  static ReadmitReply decodeReadmit(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 4);
    return new ReadmitReply(
        LeaseReplies.status(reply, ReadmitStatus.class),
        text(reply, 2),
        LeaseReplies.decimal(reply, 3, 16));
  }

  private static String text(List<byte[]> reply, int index) {
    return new String(reply.get(index), ISO_8859_1);
  }
}
