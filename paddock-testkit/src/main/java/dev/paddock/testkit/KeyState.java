/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one Redis key.
 *
 * @param type {@code "string"}, {@code "hash"}, or another of Redis's types
 * @param string the value of a string, as Latin-1 text (a character for each byte), else null
 * @param fields the fields of a hash by name, as Latin-1 text, else empty
 * @param ttlMillis the remaining TTL; -1 if the key does not expire
 * @since 0.1.0
 */
public record KeyState(
    String type, @Nullable String string, Map<String, String> fields, long ttlMillis) {

  /** Copies the fields, preserving their order. */
  public KeyState {
    fields = Collections.unmodifiableMap(new LinkedHashMap<>(fields));
  }

  /** Returns the type, the TTL and the first 200 characters of the value. */
  @Override
  public String toString() {
    String value = string == null ? fields.toString() : string;
    return type
        + " "
        + (value.length() > 200 ? value.substring(0, 200) + "..." : value)
        + " ttl "
        + ttlMillis
        + " ms";
  }
}
