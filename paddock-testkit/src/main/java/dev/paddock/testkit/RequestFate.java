/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The simulated network behavior for one {@link RedisRequest}: whether it is delayed, lost or
 * repeated, and what the client sees. A {@link RequestInterceptor} returns it.
 *
 * <p>For a pub/sub message, only {@code requestDelay}, {@code executed} and {@code repeatedAfter}
 * apply.
 *
 * @param requestDelay the delay before the request arrives
 * @param executed whether the request arrives at all
 * @param repeatedAfter the delay after which it arrives a second time, or null if it does not. Only
 *     the first reply is delivered.
 * @param replyDelay the delay before the reply arrives
 * @param answer what the client sees
 * @since 0.1.0
 */
public record RequestFate(
    Duration requestDelay,
    boolean executed,
    @Nullable Duration repeatedAfter,
    Duration replyDelay,
    Answer answer) {

  /** What the client sees of a request. */
  public enum Answer {
    /** The client receives the server's reply. */
    REPLY,
    /** No reply and no error. */
    NONE,
    /** An error that shows that the request was not executed. */
    FAILURE,
    /** An error that leaves it unknown whether the request was executed. */
    UNKNOWN
  }

  /** The request is executed once and answered without delay. */
  public static final RequestFate DELIVERED =
      new RequestFate(Duration.ZERO, true, null, Duration.ZERO, Answer.REPLY);

  /** The request never arrives, and the client gets no reply. */
  public static final RequestFate LOST_REQUEST =
      new RequestFate(Duration.ZERO, false, null, Duration.ZERO, Answer.NONE);

  /** The request is executed, but the client gets no reply. */
  public static final RequestFate LOST_REPLY =
      new RequestFate(Duration.ZERO, true, null, Duration.ZERO, Answer.NONE);

  /** The request cannot be sent, and the client gets an error that says so. */
  public static final RequestFate NOT_SENT =
      new RequestFate(Duration.ZERO, false, null, Duration.ZERO, Answer.FAILURE);

  /** The connection breaks before the request arrives. The client sees an unknown outcome. */
  public static final RequestFate BROKEN_BEFORE =
      new RequestFate(Duration.ZERO, false, null, Duration.ZERO, Answer.UNKNOWN);

  /** The connection breaks after the request is executed. The client sees an unknown outcome. */
  public static final RequestFate BROKEN_AFTER =
      new RequestFate(Duration.ZERO, true, null, Duration.ZERO, Answer.UNKNOWN);

  /**
   * Checks the values.
   *
   * @throws IllegalArgumentException if a delay is negative, a request that never arrives has a
   *     reply or is repeated, or an executed request has the answer {@link Answer#FAILURE}
   */
  public RequestFate {
    requireNonNull(answer, "answer");
    if (requestDelay.isNegative()
        || replyDelay.isNegative()
        || (repeatedAfter != null && repeatedAfter.isNegative())) {
      throw new IllegalArgumentException("a delay must not be negative");
    }
    if (executed ? answer == Answer.FAILURE : answer == Answer.REPLY || repeatedAfter != null) {
      throw new IllegalArgumentException(
          "executed=" + executed + " conflicts with " + answer + ", repeated " + repeatedAfter);
    }
  }

  /**
   * Returns a copy with the given delays.
   *
   * @param request the delay before the request arrives
   * @param reply the delay before the reply or error arrives
   */
  public RequestFate delayed(Duration request, Duration reply) {
    return new RequestFate(request, executed, repeatedAfter, reply, answer);
  }

  /**
   * Returns a copy in which the request arrives twice.
   *
   * @param after the delay between the two arrivals
   */
  public RequestFate repeated(Duration after) {
    return new RequestFate(requestDelay, executed, after, replyDelay, answer);
  }
}
