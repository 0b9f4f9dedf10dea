/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import dev.paddock.StoreException;
import dev.paddock.redis.internal.Causes;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts failures to {@link StoreException}s that say whether the command may have run. */
final class StoreErrors {
  private static final int MAX_PRINTED_KEY_LENGTH = 100;

  /** Codes with which a server refuses a command before it does anything. */
  private static final Pattern REJECTION_CODES =
      errorCodePattern(
          "NOSCRIPT|READONLY|LOADING|NOPERM|WRONGTYPE|OOM|MISCONF|NOREPLICAS|MOVED|ASK|TRYAGAIN"
              + "|CLUSTERDOWN|CROSSSLOT|MASTERDOWN|NOAUTH|WRONGPASS|BUSY");

  /**
   * When a command in a script fails, the script adds a prefix to the error. UNDONE means that the
   * script has written nothing, and PARTIAL that it has written something. The error code alone
   * does not show which, because an ACL may allow one write and reject the next.
   */
  private static final Pattern NOTHING_WRITTEN_CODE = errorCodePattern("UNDONE");

  private static final Pattern PARTLY_WRITTEN_CODE = errorCodePattern("PARTIAL");
  private static final Pattern WRITE_STATUS_PREFIX =
      Pattern.compile("(?<![A-Za-z0-9_])(?:UNDONE|PARTIAL) ");
  private static final Pattern READ_ONLY_CODE = errorCodePattern("READONLY");
  private static final Pattern NO_SCRIPT_CODE = errorCodePattern("NOSCRIPT");
  private static final Pattern WRONG_TYPE_CODE = errorCodePattern("WRONGTYPE");
  private static final Pattern NO_PERMISSION_CODE = errorCodePattern("NOPERM");

  /** Matches an ACL's refusal of a command, also in the wordings that it has inside a script. */
  private static final Pattern ACL_REFUSAL =
      Pattern.compile("\\bNOPERM\\b|ACL failure in script|user executing the script can't");

  private StoreErrors() {}

  private static Pattern errorCodePattern(String codes) {
    return Pattern.compile("(?<![A-Za-z0-9_])(?:" + codes + ")(?![A-Za-z0-9_])");
  }

  static boolean isNoScript(Throwable error) {
    return error instanceof RedisReplyException && NO_SCRIPT_CODE.matcher(messageOf(error)).find();
  }

  static boolean isWrongType(Throwable error) {
    return error instanceof RedisReplyException && WRONG_TYPE_CODE.matcher(messageOf(error)).find();
  }

  static boolean isNoPermission(Throwable error) {
    return error instanceof RedisReplyException
        && NO_PERMISSION_CODE.matcher(messageOf(error)).find();
  }

  /** Returns whether a failure was caused by a reply that reports a missing ACL permission. */
  static boolean isAclRefusal(@Nullable Throwable failure) {
    return failure != null
        && Causes.of(failure).stream()
            .anyMatch(
                each ->
                    each instanceof RedisReplyException
                        && ACL_REFUSAL.matcher(messageOf(each)).find());
  }

  static StoreException of(String operation, Object key, Throwable error) {
    if (error instanceof StoreException known) {
      return known;
    }
    if (error instanceof RedisReplyException) {
      String message = messageOf(error);
      return new StoreException(
          operation
              + " of "
              + abbreviate(key)
              + ": the server answered "
              + stripWriteStatus(message)
              + (READ_ONLY_CODE.matcher(message).find()
                  ? "; it is a replica: connect to the primary, directly or through Sentinel"
                  : ""),
          error,
          mayHaveHappened(message));
    }
    return new StoreException(operation + " of " + abbreviate(key) + " failed", error, true);
  }

  /** Strips the UNDONE or PARTIAL prefix, and the second ERR that Redis may have added. */
  private static String stripWriteStatus(String message) {
    return WRITE_STATUS_PREFIX.matcher(message).replaceFirst("").replaceFirst("^ERR ERR ", "ERR ");
  }

  private static boolean mayHaveHappened(String message) {
    if (PARTLY_WRITTEN_CODE.matcher(message).find()) {
      return true;
    }
    return !NOTHING_WRITTEN_CODE.matcher(message).find()
        && !REJECTION_CODES.matcher(message).find();
  }

  static StoreException openFailure(Throwable error) {
    if (error instanceof StoreException known) {
      return known;
    }
    String why =
        error instanceof RedisReplyException
            ? ": the server answered " + stripWriteStatus(messageOf(error))
            : "";
    return new StoreException("the Redis store can't be opened" + why, error, false);
  }

  static StoreException malformedReply(String operation, Object key, String why) {
    return new StoreException(
        operation + " of " + abbreviate(key) + ": unexpected reply from the server, " + why,
        null,
        true);
  }

  static StoreException storeClosed(String operation, Object key) {
    return new StoreException(
        operation + " of " + abbreviate(key) + ": the store is closed", null, false);
  }

  private static String messageOf(Throwable error) {
    return String.valueOf(error.getMessage());
  }

  private static String abbreviate(Object key) {
    String name = key.toString();
    return name.length() <= MAX_PRINTED_KEY_LENGTH
        ? name
        : name.substring(0, MAX_PRINTED_KEY_LENGTH) + "...";
  }
}
