/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Detects arguments that the JVM could not decode. In the C locale, which is common in cron jobs
 * and slim containers, the JVM replaces each non-ASCII byte with a question mark. A command would
 * then act on the wrong key.
 */
final class Arguments {
  private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

  private Arguments() {}

  static boolean wereDecodedCorrectly(String[] args) {
    byte[] commandLine;
    try {
      commandLine = Files.readAllBytes(COMMAND_LINE);
    } catch (IOException e) {
      // Without /proc, fall back to checking the arguments for Unicode replacement characters.
      commandLine = new byte[0];
    }
    return wereDecodedCorrectly(args, System.getProperty("sun.jnu.encoding", ""), commandLine);
  }

  /**
   * Returns whether the arguments were decoded without loss.
   *
   * @param encoding the charset that the JVM used to decode them
   * @param commandLine the raw command line: NUL-terminated strings, ending with the arguments
   */
  static boolean wereDecodedCorrectly(String[] args, String encoding, byte[] commandLine) {
    boolean hasQuestionMark = false;
    for (String arg : args) {
      if (arg.indexOf('\uFFFD') >= 0) {
        return false;
      }
      hasQuestionMark |= arg.indexOf('?') >= 0;
    }
    return !hasQuestionMark || !isAscii(encoding) || !containsNonAscii(commandLine, args.length);
  }

  private static boolean isAscii(String encoding) {
    return switch (encoding.toUpperCase(Locale.ROOT)) {
      case "ANSI_X3.4-1968", "US-ASCII", "ASCII", "646", "ISO646-US" -> true;
      default -> false;
    };
  }

  /**
   * Returns whether the last {@code parts} strings of the command line contain a non-ASCII byte.
   */
  private static boolean containsNonAscii(byte[] commandLine, int parts) {
    int left = parts;
    for (int i = commandLine.length - 2; i >= 0 && left > 0; i--) {
      if (commandLine[i] < 0) {
        return true;
      }
      left -= commandLine[i] == 0 ? 1 : 0;
    }
    return false;
  }
}
