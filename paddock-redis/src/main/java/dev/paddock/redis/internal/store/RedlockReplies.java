/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.redis.internal.store.ReplyParser.MalformedReply;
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
  record Vote(VoteStatus status, long token, long remainingMillis, String owner) {}

  static Vote decodeVote(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 5);
    VoteStatus status = LeaseReplies.status(reply, VoteStatus.class);
    long token = LeaseReplies.tokenAt(reply, 2);
    if ((status == VoteStatus.GRANTED) != (token > 0)) {
      throw new MalformedReply("its token does not fit its status");
    }
    return new Vote(status, token, LeaseReplies.decimalAt(reply, 3, 16), textAt(reply, 4));
  }

  enum CommitStatus {
    OK,
    LOST,
    BEHIND,
    AMNESIA,
    FOREIGN
  }

  /** A server's reply to COMMIT. OK and BEHIND carry the lease's fencing token on that server. */
  record CommitReply(CommitStatus status, long token) {}

  static CommitReply decodeCommit(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 3);
    return new CommitReply(
        LeaseReplies.status(reply, CommitStatus.class), LeaseReplies.tokenAt(reply, 2));
  }

  record InspectReply(LeaseReplies.Inspection lease, VotingStatus votingStatus) {}

  static InspectReply decodeInspection(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 7);
    return new InspectReply(
        LeaseReplies.decodeInspection(reply.subList(0, 6)),
        LeaseReplies.status(reply.subList(6, 7), VotingStatus.class));
  }

  /** A server's voting status and settings. A string is empty if Redis did not report it. */
  record ServerStatus(
      VotingStatus votingStatus, String runId, String serverMode, String evictionPolicy) {}

  static ServerStatus decodeStatus(List<byte[]> reply) throws MalformedReply {
    LeaseReplies.requireLength(reply, 5);
    return new ServerStatus(
        LeaseReplies.status(reply, VotingStatus.class),
        textAt(reply, 2),
        textAt(reply, 3),
        textAt(reply, 4));
  }

  record TokenCounter(String bucket, long token) {}

  record CountersReply(
      VotingStatus votingStatus, long nowMillis, String runId, List<TokenCounter> tokenCounters) {}

  static CountersReply decodeCounters(List<byte[]> reply) throws MalformedReply {
    if (reply.size() < 3 || reply.size() % 2 == 0) {
      throw new MalformedReply("a bucket has no counter");
    }
    List<TokenCounter> all = new ArrayList<>();
    for (int i = 3; i < reply.size(); i += 2) {
      String digits = textAt(reply, i + 1);
      // Ignore a malformed counter, as the scripts do.
      if (isToken(digits)) {
        all.add(new TokenCounter(textAt(reply, i), Long.parseLong(digits)));
      }
    }
    return new CountersReply(
        LeaseReplies.status(reply, VotingStatus.class),
        LeaseReplies.serverMillis(reply),
        textAt(reply, 2),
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
        textAt(reply, 2),
        LeaseReplies.decimalAt(reply, 3, 16));
  }

  private static String textAt(List<byte[]> reply, int index) {
    return new String(reply.get(index), ISO_8859_1);
  }
}
