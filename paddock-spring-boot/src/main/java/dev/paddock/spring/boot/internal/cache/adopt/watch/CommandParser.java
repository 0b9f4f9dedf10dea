/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link WatchedCommand}s in the bytes that a client sends, however they are split. Under
 * RESP2 and RESP3 alike, a command is an array of bulk strings. Other commands are skipped without
 * allocation. Not thread-safe.
 */
final class CommandParser {
  private final BiConsumer<WatchedCommand, List<String>> listener;
  private final byte[] name = new byte[WatchedCommand.MAX_NAME_LENGTH];
  private final List<String> arguments = new ArrayList<>();

  /** The number in the header line that is being read. */
  private int number;

  private int stringsLeft;

  /** Receives the current bulk string; null if it is skipped. */
  private byte @Nullable [] string;

  private int stringLength;

  /** The unread bytes of the current bulk string and its CRLF; 0 within a header line. */
  private long bytesLeft;

  private boolean expectsName;
  private @Nullable WatchedCommand command;

  CommandParser(BiConsumer<WatchedCommand, List<String>> listener) {
    this.listener = listener;
  }

  void parse(byte[] bytes, int offset, int length) {
    int end = offset + length;
    for (int at = offset; at < end; ) {
      if (bytesLeft == 0) {
        parseHeader(bytes[at++]);
      } else {
        at += parseString(bytes, at, end - at);
      }
    }
  }

  private void parseHeader(byte next) {
    if (next >= '0' && next <= '9') {
      number = 10 * number + next - '0';
    } else if (next == '\n') {
      if (stringsLeft == 0) {
        stringsLeft = number;
        expectsName = true;
      } else {
        startString(number);
      }
      number = 0;
    }
  }

  private void startString(int length) {
    stringLength = length;
    bytesLeft = length + 2L;
    if (expectsName) {
      string = length <= name.length ? name : null;
    } else {
      string = command == null ? null : new byte[length];
    }
  }

  /** Returns how many of the available bytes belong to the current bulk string. */
  private int parseString(byte[] bytes, int offset, int available) {
    int count = (int) Math.min(available, bytesLeft);
    int missing = (int) (bytesLeft - 2);
    if (string != null && missing > 0) {
      System.arraycopy(bytes, offset, string, stringLength - missing, Math.min(count, missing));
    }
    bytesLeft -= count;
    if (bytesLeft == 0) {
      endString();
    }
    return count;
  }

  private void endString() {
    if (expectsName) {
      command = WatchedCommand.named(name, stringLength);
      expectsName = false;
    } else if (string != null) {
      arguments.add(new String(string, ISO_8859_1));
    }
    if (--stringsLeft == 0 && command != null) {
      List<String> complete = List.copyOf(arguments);
      arguments.clear();
      listener.accept(command, complete);
    }
  }
}
