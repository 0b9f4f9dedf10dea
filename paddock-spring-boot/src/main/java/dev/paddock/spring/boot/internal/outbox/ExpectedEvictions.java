/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.outbox;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the evictions that got an outbox row before this thread's commit, and that Spring
 * performs after it. They must not enter the change log a second time, because values that were
 * read since the commit would then count as outdated.
 */
final class ExpectedEvictions {
  private static final ThreadLocal<@Nullable Set<ByteBuffer>> SUBJECTS = new ThreadLocal<>();

  private ExpectedEvictions() {}

  static void add(ByteBuffer subject) {
    Set<ByteBuffer> subjects = SUBJECTS.get();
    if (subjects == null) {
      subjects = new HashSet<>();
      SUBJECTS.set(subjects);
    }
    subjects.add(subject);
  }

  static boolean contains(ByteBuffer subject) {
    Set<ByteBuffer> subjects = SUBJECTS.get();
    return subjects != null && subjects.contains(subject);
  }

  static void clear() {
    SUBJECTS.remove();
  }
}
