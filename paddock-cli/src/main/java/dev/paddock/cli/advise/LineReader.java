/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines of limited length, so that no file can fill the heap. It decodes UTF-8, or UTF-16
 * with a byte-order mark, which PowerShell's redirection writes.
 */
final class LineReader {
  private static final int MAX_LINE_CHARS = 1_000_000;

  private final Reader reader;
  private final char[] buffer = new char[8192];
  private int position;
  private int limit;
  private int lineNumber;
  private boolean afterCarriageReturn;

  LineReader(InputStream source) throws IOException {
    InputStream in = new BufferedInputStream(source);
    in.mark(2);
    int mark = in.read() << 8 | in.read();
    in.reset();
    reader = new InputStreamReader(in, mark == 0xFEFF || mark == 0xFFFE ? UTF_16 : UTF_8);
  }

  /** Returns the number of the line that was read last, starting at 1. */
  int lineNumber() {
    return lineNumber;
  }

  /**
   * Returns the next line, or null at the end.
   *
   * @throws IllegalArgumentException if the line is too long
   */
  @Nullable String next() throws IOException {
    lineNumber++;
    StringBuilder line = new StringBuilder();
    while (position < limit || fillBuffer()) {
      char c = buffer[position++];
      boolean endsCrLf = afterCarriageReturn && c == '\n';
      afterCarriageReturn = c == '\r';
      if (endsCrLf || (c == '\uFEFF' && line.isEmpty())) {
        continue;
      }
      if (c == '\n' || c == '\r') {
        return line.toString();
      }
      if (line.append(c).length() > MAX_LINE_CHARS) {
        throw new IllegalArgumentException("is longer than 1 MB: pass a scrape in the text format");
      }
    }
    return line.isEmpty() ? null : line.toString();
  }

  private boolean fillBuffer() throws IOException {
    position = 0;
    limit = reader.read(buffer);
    return limit > 0;
  }
}
