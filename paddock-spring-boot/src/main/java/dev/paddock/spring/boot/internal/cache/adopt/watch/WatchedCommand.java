/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import static java.util.function.Predicate.not;

import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The commands with which an application deletes keys, or looks for keys to delete. */
enum WatchedCommand {
  DEL,
  UNLINK,
  GETDEL,
  DELEX,
  DELIFEQ,
  EXPIRE,
  PEXPIRE,
  EXPIREAT,
  PEXPIREAT,
  EXISTS,
  KEYS,
  SCAN;

  static final int MAX_NAME_LENGTH = 9;
  static final String PADDOCK_KEY_PREFIX = "pdk:";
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

  /** Returns whether the command deletes its {@link #ranges}, perhaps on a condition. */
  boolean deletes() {
    return this != EXISTS && this != KEYS && this != SCAN;
  }

  /**
   * Returns the keys or the pattern among these arguments. Returns none for a listing of all keys,
   * and for an expiry in the future. Also returns none if the command names leases, because its
   * sender then stops the running loads itself.
   */
  List<KeyRange> ranges(List<String> arguments) {
    List<String> named =
        switch (this) {
          case DEL, UNLINK, GETDEL, EXISTS -> arguments;
          case DELEX, DELIFEQ -> arguments.isEmpty() ? arguments : arguments.subList(0, 1);
          case EXPIRE, PEXPIRE -> keyIfExpired(arguments, 0);
          case EXPIREAT -> keyIfExpired(arguments, System.currentTimeMillis() / 1000);
          case PEXPIREAT -> keyIfExpired(arguments, System.currentTimeMillis());
          case KEYS, SCAN -> Stream.of(pattern(arguments)).filter(not("*"::equals)).toList();
        };
    return named.stream().anyMatch(text -> text.startsWith(PADDOCK_KEY_PREFIX))
        ? List.of()
        : named.stream().map(text -> new KeyRange(text, this == KEYS || this == SCAN)).toList();
  }

  private static List<String> keyIfExpired(List<String> arguments, long now) {
    try {
      return arguments.size() >= 2 && Long.parseLong(arguments.get(1)) <= now
          ? arguments.subList(0, 1)
          : List.of();
    } catch (NumberFormatException e) {
      return List.of(); // Redis refuses the command too.
    }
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
