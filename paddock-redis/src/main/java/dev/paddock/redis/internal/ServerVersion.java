/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A server's reported version. Valkey reports {@code redis_version:7.2.4} for compatibility. */
public record ServerVersion(String text, int major, int minor) {

  private static final Pattern MAJOR_MINOR = Pattern.compile("^(\\d{1,9})\\.(\\d{1,9})");

  public static @Nullable ServerVersion parse(String text) {
    Matcher numbers = MAJOR_MINOR.matcher(text);
    return numbers.find()
        ? new ServerVersion(
            text, Integer.parseInt(numbers.group(1)), Integer.parseInt(numbers.group(2)))
        : null;
  }

  public static @Nullable ServerVersion parseInfo(String info) {
    return parse(InfoReply.parse(info).getOrDefault("redis_version", ""));
  }
}
