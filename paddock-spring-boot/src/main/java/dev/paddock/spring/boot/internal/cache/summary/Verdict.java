/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.summary;

import dev.paddock.spring.boot.internal.Logs;

/** How a cache or method is protected, or else why it is not and whether to log a warning. */
record Verdict(String mode, String reason, boolean needsWarning) {
  static final Verdict ADOPTED = new Verdict("adopted", "", false);
  static final Verdict OWN = new Verdict("native", "", false);
  static final Verdict COORDINATED = new Verdict("coordinated", "", false);

  /** The cache will be adopted on its first call if that is possible, and else coordinated. */
  static final Verdict ADOPTED_OR_COORDINATED = new Verdict("adopted or coordinated", "", false);

  static final Verdict ASYNC_ON_COORDINATED_CACHE =
      unprotected("its cache is coordinated only for blocking methods", true);
  static final Verdict UNKNOWN =
      unprotected(
          "its caches are unknown until the first call, which protects those on Redis", false);
  static final Verdict UNSUPPORTED_CALL =
      unprotected(
          "its cache, writer or connection factory does not support this kind of call;"
              + " blocking methods without sync = true work with most",
          true);

  static Verdict unprotected(String reason, boolean warn) {
    return new Verdict("unprotected", Logs.escape(reason), warn);
  }

  boolean isProtected() {
    return reason.isEmpty();
  }

  Verdict orIfUnprotected(Verdict other) {
    return isProtected() ? this : other;
  }
}
