/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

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

  /** Finds READONLY anywhere in an error, since a script's error wraps that of its command. */
  private static final Pattern READ_ONLY_ERROR =
      Pattern.compile("(?<![A-Za-z0-9_])READONLY(?![A-Za-z0-9_])");

  /** Matches the prefix that a script adds to an error if it has already written something. */
  private static final Pattern PARTIAL_WRITE_ERROR =
      Pattern.compile("(?<![A-Za-z0-9_])PARTIAL(?![A-Za-z0-9_])");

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
    if (text.startsWith("TRYAGAIN")) {
      return Kind.TRY_AGAIN;
    }
    boolean failover =
        text.startsWith("CLUSTERDOWN")
            || text.startsWith("MASTERDOWN")
            || READ_ONLY_ERROR.matcher(text).find();
    return failover && !PARTIAL_WRITE_ERROR.matcher(text).find() ? Kind.FAILOVER : Kind.OTHER;
  }
}
