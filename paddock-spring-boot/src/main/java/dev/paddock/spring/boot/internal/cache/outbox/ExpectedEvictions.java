/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the evictions that already have an outbox row, but that Spring will only perform after
 * this thread's commit. These evictions must not enter the change log a second time. A second entry
 * would make values that were read since the commit count as outdated.
 */
final class ExpectedEvictions {
  private static final ThreadLocal<@Nullable Set<ByteBuffer>> CHANGE_LOG_SUBJECTS =
      new ThreadLocal<>();

  private ExpectedEvictions() {}

  static void add(ByteBuffer subject) {
    Set<ByteBuffer> subjects = CHANGE_LOG_SUBJECTS.get();
    if (subjects == null) {
      subjects = new HashSet<>();
      CHANGE_LOG_SUBJECTS.set(subjects);
    }
    subjects.add(subject);
  }

  static boolean contains(ByteBuffer subject) {
    Set<ByteBuffer> subjects = CHANGE_LOG_SUBJECTS.get();
    return subjects != null && subjects.contains(subject);
  }

  static void clear() {
    CHANGE_LOG_SUBJECTS.remove();
  }
}
