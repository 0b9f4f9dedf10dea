/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

/** An error reply from a Redis server. */
public final class RedisReplyException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private static final String ARGUMENTS_PREFIX = ", with args beginning with";

  /**
   * Creates an exception with the server's message. The arguments that an "unknown command" error
   * quotes are removed, because they may contain user data or a password.
   *
   * @param message the server's error reply, starting with its error code
   */
  public RedisReplyException(String message) {
    super(withoutArguments(message));
  }

  private static String withoutArguments(String message) {
    int at = message.indexOf(ARGUMENTS_PREFIX);
    return at < 0 ? message : message.substring(0, at);
  }
}
