/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * A Redis glob pattern, in which each character is one byte. Matching takes O(pattern length * key
 * length) time, whereas a regular expression would try every way to split the key.
 */
final class Glob {
  /** The pattern's elements other than stars, in order. Each matches one byte. */
  private final List<IntPredicate> byteMatchers = new ArrayList<>();

  /** The indexes of the matchers that follow a star. A trailing star has the index past the end. */
  private final BitSet starPositions = new BitSet();

  Glob(String pattern) {
    for (int i = 0; i < pattern.length(); i++) {
      switch (pattern.charAt(i)) {
        case '*' -> starPositions.set(byteMatchers.size());
        case '?' -> byteMatchers.add(any -> true);
        case '[' -> i = addCharacterClass(pattern, i + 1);
        case '\\' -> addLiteral(pattern.charAt(i + 1 < pattern.length() ? ++i : i));
        default -> addLiteral(pattern.charAt(i));
      }
    }
  }

  private void addLiteral(char literal) {
    byteMatchers.add(each -> each == literal);
  }

  /** Parses a class such as {@code [a-z]}, and returns the index at which it ends. */
  private int addCharacterClass(String pattern, int from) {
    boolean negated = pattern.startsWith("^", from);
    BitSet members = new BitSet();
    int i = negated ? from + 1 : from;
    for (; i < pattern.length() && pattern.charAt(i) != ']'; i++) {
      char low = pattern.charAt(i);
      char high = low;
      if (low == '\\' && i + 1 < pattern.length()) {
        low = pattern.charAt(++i);
        high = low;
      } else if (i + 2 < pattern.length() && pattern.charAt(i + 1) == '-') {
        i += 2;
        high = pattern.charAt(i);
      }
      members.set(Math.min(low, high), Math.max(low, high) + 1);
    }
    byteMatchers.add(each -> members.get(each) != negated);
    return i;
  }

  /** Matches a key. Backtracking to the latest star is enough, since it can absorb any bytes. */
  boolean matches(String key) {
    int step = 0;
    int at = 0;
    int starStep = -1;
    int starEnd = 0;
    while (at < key.length()) {
      if (starPositions.get(step)) {
        starStep = step;
        starEnd = at;
      }
      if (step < byteMatchers.size() && byteMatchers.get(step).test(key.charAt(at))) {
        step++;
        at++;
      } else if (starStep >= 0) {
        step = starStep;
        at = starEnd + 1;
      } else {
        return false;
      }
    }
    return step == byteMatchers.size();
  }
}
