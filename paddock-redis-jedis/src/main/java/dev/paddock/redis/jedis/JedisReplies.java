/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

final class JedisReplies {
  private JedisReplies() {}

  static byte @Nullable [] asBytes(@Nullable Object reply) {
    return (byte[]) reply;
  }

  static List<byte @Nullable []> asBytesList(@Nullable Object reply) {
    List<byte @Nullable []> all = new ArrayList<>();
    if (reply instanceof List<?> several) {
      several.forEach(each -> all.add(asBytes(each)));
    }
    return all;
  }

  /** Flattens arrays and maps. Numbers become their digits, and nil becomes empty. */
  static List<byte[]> flatten(@Nullable Object reply) {
    List<byte[]> all = new ArrayList<>();
    flatten(reply, all);
    return all;
  }

  private static void flatten(@Nullable Object reply, List<byte[]> into) {
    switch (reply) {
      case byte[] bytes -> into.add(bytes);
      case List<?> several -> several.forEach(each -> flatten(each, into));
      case Map.Entry<?, ?> pair -> {
        flatten(pair.getKey(), into);
        flatten(pair.getValue(), into);
      }
      case null, default -> into.add(Objects.toString(reply, "").getBytes(US_ASCII));
    }
  }

  /** Reads the reply to TIME, whose parts may be strings or integers. */
  static long parseTimeMicros(@Nullable Object reply) {
    List<byte[]> parts = flatten(reply);
    return Long.parseLong(new String(parts.get(0), US_ASCII)) * 1_000_000
        + Long.parseLong(new String(parts.get(1), US_ASCII));
  }
}
