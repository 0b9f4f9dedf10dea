/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The allowlist of static files that the lab serves. */
final class StaticFiles {
  private static final Map<String, String> MEDIA_TYPES =
      Map.of(
          "index.html", "text/html; charset=utf-8",
          "app.js", "text/javascript; charset=utf-8",
          "app.css", "text/css; charset=utf-8",
          "icon.svg", "image/svg+xml",
          "third-party.txt", "text/plain; charset=utf-8");

  private StaticFiles() {}

  // Instances are never compared, so array identity does not matter.
  @SuppressWarnings("ArrayRecordComponent")
  record StaticFile(String type, byte[] bytes) {}

  /** Returns a file, or null if it is not on the list. The empty name means index.html. */
  static @Nullable StaticFile find(String name) throws IOException {
    String file = name.isEmpty() ? "index.html" : name;
    String type = MEDIA_TYPES.get(file);
    if (type == null) {
      return null;
    }
    try (InputStream stream = StaticFiles.class.getResourceAsStream("web/" + file)) {
      if (stream == null) {
        throw new IOException("missing from the jar: " + file);
      }
      return new StaticFile(type, stream.readAllBytes());
    }
  }
}
