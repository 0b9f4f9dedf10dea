/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a load failed and no stale value or fallback applies. The loader's exception is the
 * cause. Each caller that shared the load gets its own instance.
 *
 * <p>It is also thrown without running the loader while the key is in failure backoff ({@link
 * CacheBuilder#coolDown}). The cause is then the earlier failure. The cause is null if that load
 * ran in another process, or if this process has forgotten the failure. A cache remembers up to
 * 1,000 failures.
 */
public class LoadFailedException extends PaddockException {
  private static final long serialVersionUID = 1;

  private final Duration retryAfter;

  /**
   * Creates an exception.
   *
   * @param cause the loader's exception, or null if it is not known
   * @param retryAfter the remaining failure backoff
   */
  public LoadFailedException(String message, @Nullable Throwable cause, Duration retryAfter) {
    super(message, cause);
    this.retryAfter = retryAfter;
  }

  /** Returns how long to wait before retrying: the remaining failure backoff, never negative. */
  public Duration retryAfter() {
    return retryAfter;
  }
}
