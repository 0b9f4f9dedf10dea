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
 * The evictions that got a row before this thread's commit, and that Spring performs after it. A
 * second entry in the change log would outdate the values that were read in between.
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
