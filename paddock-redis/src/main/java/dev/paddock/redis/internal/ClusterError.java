/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.internal.RedisError;
import dev.paddock.redis.RedisReplyException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An error reply, classified for cluster routing.
 *
 * @param host the target of MOVED or ASK; empty if it is the replying host or there is no target
 * @param port the target's port, or 0 if the reply names none
 */
public record ClusterError(Kind kind, String host, int port) {
  public enum Kind {
    /** Another node has the slot. */
    MOVED,
    /** The slot is migrating, and this node lacks the keys, so the target node must be asked. */
    ASK,
    /** The slot is migrating, and this node does not have all of the command's keys. */
    TRY_AGAIN,
    /** The slot has no primary, or this node was demoted or cannot reach the others. */
    FAILOVER,
    /** An error that is unrelated to routing, or that a script hit after it had already written. */
    OTHER
  }

  private static final Pattern REDIRECT_ERROR =
      Pattern.compile("(MOVED|ASK) \\d{1,5} (.*):(\\d{1,5})");

  public static ClusterError of(RedisReplyException error) {
    String text = String.valueOf(error.getMessage());
    Matcher redirect = REDIRECT_ERROR.matcher(text);
    if (redirect.lookingAt()) {
      int port = Integer.parseInt(redirect.group(3));
      boolean known = port >= 1 && port <= 65535 && !redirect.group(2).equals("?");
      return new ClusterError(
          Kind.valueOf(redirect.group(1)), known ? redirect.group(2) : "", known ? port : 0);
    }
    return new ClusterError(kind(text), "", 0);
  }

  private static Kind kind(String text) {
    return switch (RedisError.mayHaveWritten(text) ? RedisError.OTHER : RedisError.of(text)) {
      case TRY_AGAIN -> Kind.TRY_AGAIN;
      case CLUSTER_DOWN, PRIMARY_DOWN, READ_ONLY -> Kind.FAILOVER;
      default -> Kind.OTHER;
    };
  }
}
