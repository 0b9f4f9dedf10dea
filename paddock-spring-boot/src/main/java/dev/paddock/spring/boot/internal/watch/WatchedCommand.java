/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.watch;

import dev.paddock.internal.adopt.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands with which an application deletes keys, or looks for keys to delete. */
enum WatchedCommand {
  DEL,
  UNLINK,
  GETDEL,
  EXISTS,
  KEYS,
  SCAN;

  static final int MAX_NAME_LENGTH = 6;
  private static final WatchedCommand[] ALL = values();

  /** Returns the command with this name in any case, or null. Allocates nothing. */
  static @Nullable WatchedCommand named(byte[] name, int length) {
    for (WatchedCommand command : ALL) {
      if (command.hasName(name, length)) {
        return command;
      }
    }
    return null;
  }

  private boolean hasName(byte[] name, int length) {
    if (length != name().length()) {
      return false;
    }
    for (int i = 0; i < length; i++) {
      if (Character.toUpperCase((char) name[i]) != name().charAt(i)) {
        return false;
      }
    }
    return true;
  }

  boolean deletes() {
    return this == DEL || this == UNLINK || this == GETDEL;
  }

  /**
   * Returns the keys or the pattern among these arguments. Returns none for a listing of all keys,
   * or if the command names leases, because its sender then stops the running loads itself.
   */
  List<KeyRange> ranges(List<String> arguments) {
    if (arguments.stream().anyMatch(argument -> argument.startsWith("pdk:"))) {
      return List.of();
    }
    if (this != KEYS && this != SCAN) {
      return arguments.stream().map(key -> new KeyRange(key, false)).toList();
    }
    String pattern = pattern(arguments);
    return pattern.equals("*") ? List.of() : List.of(new KeyRange(pattern, true));
  }

  private String pattern(List<String> arguments) {
    if (this == KEYS) {
      return arguments.size() == 1 ? arguments.get(0) : "*";
    }
    // Pairs of an option and its value follow the cursor. Redis obeys the last MATCH.
    String pattern = "*";
    for (int i = 1; i + 1 < arguments.size(); i += 2) {
      if (arguments.get(i).equalsIgnoreCase("MATCH")) {
        pattern = arguments.get(i + 1);
      }
    }
    return pattern;
  }
}
