/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.StoreException;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.Causes;
import org.jspecify.annotations.Nullable;

/** Converts failures to {@link StoreException}s that say whether the command may have run. */
final class StoreErrors {
  private static final int MAX_PRINTED_KEY_LENGTH = 100;

  private StoreErrors() {}

  /** Classifies an error reply. Any other failure counts as {@code OTHER}, whatever it says. */
  static RedisError classify(@Nullable Throwable error) {
    return error instanceof RedisReplyException
        ? RedisError.of(messageOf(error))
        : RedisError.OTHER;
  }

  /** Returns whether Redis has refused a command because of its ACL, or has no scripts. */
  static boolean isForbidden(@Nullable Throwable failure) {
    return failure != null
        && Causes.of(failure).stream()
            .anyMatch(each -> classify(each).isDenial() || RedisError.isEvalRefused(each));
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
              + RedisError.withoutWriteStatus(message)
              + (RedisError.of(message) == RedisError.READ_ONLY
                  ? "; it is a replica: connect to the primary, directly or through Sentinel"
                  : ""),
          error,
          RedisError.mayHaveWritten(message));
    }
    return StoreFailures.unknownOutcome(operation + " of " + abbreviate(key) + " failed", error);
  }

  static StoreException openFailure(Throwable error) {
    if (error instanceof StoreException known) {
      return known;
    }
    String why =
        error instanceof RedisReplyException
            ? ": the server answered " + RedisError.withoutWriteStatus(messageOf(error))
            : "";
    return StoreFailures.noEffect("the Redis store can't be opened" + why, error);
  }

  static StoreException malformedReply(String operation, Object key, String why) {
    return StoreFailures.unknownOutcome(
        operation + " of " + abbreviate(key) + ": unexpected reply from the server, " + why);
  }

  static StoreException storeClosed(String operation, Object key) {
    return StoreFailures.noEffect(operation + " of " + abbreviate(key) + ": the store is closed");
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
