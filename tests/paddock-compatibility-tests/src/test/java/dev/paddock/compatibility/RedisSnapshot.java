/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.testkit.RedisConsole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.json.JsonMapper;

/** The strings and hashes of a Redis server, with one character for each byte. */
record RedisSnapshot(
    long takenAtMillis, Map<String, String> strings, Map<String, Map<String, String>> hashes) {
  // Offsets of the timestamps, from EntryFormat and lease_record.lua.
  private static final int SOFT_EXPIRY = 15;
  private static final int LOAD_START = 32;
  private static final int LEASE_DEADLINE = 61;
  private static final int NOTED_AT = 199;
  private static final int REPLACED_EXPIRY = 233;
  private static final int DIGITS = 16;
  private static final Pattern LEASE_RECORD = Pattern.compile("[0-9a-f-]{32} [0-9a-f]{16} ");
  private static final Pattern PERMIT_TIME = Pattern.compile("[ :]0*(\\d{13})\\b");

  /** Sets all keys atomically, so that a waiter never sees a lease record without its value. */
  private static final String SET_ALL =
      "for i, key in ipairs(KEYS) do redis.call('SET', key, ARGV[i], 'EX', ARGV[#ARGV]) end";

  static final String CHANGE_LOG = "pdk:outbox:changes";

  static RedisSnapshot take(RedisConsole redis, String pattern) {
    var snapshot = new RedisSnapshot(System.currentTimeMillis(), new TreeMap<>(), new TreeMap<>());
    for (Object key : (List<?>) redis.command("KEYS", pattern)) {
      if (redis.text("TYPE", key).equals("hash")) {
        Map<String, String> fields = new TreeMap<>();
        for (Object field : (List<?>) redis.command("HKEYS", key)) {
          fields.put(text(field), text(redis.command("HGET", key, field)));
        }
        snapshot.hashes.put(text(key), fields);
      } else if (redis.command("GET", key) instanceof byte[] value) {
        snapshot.strings.put(text(key), text(value));
      }
    }
    return snapshot;
  }

  /** Returns a snapshot that is restored as if it had been written that long ago. */
  RedisSnapshot olderBy(Duration age) {
    return new RedisSnapshot(takenAtMillis + age.toMillis(), strings, hashes);
  }

  /** Restores the keys for an hour, with their timestamps moved as if they were just written. */
  void restore(RedisConsole redis) {
    long age = System.currentTimeMillis() - takenAtMillis;
    long ttl = Application.HOUR.toSeconds();
    List<byte[]> keys = new ArrayList<>();
    List<byte[]> values = new ArrayList<>();
    strings.forEach((key, recorded) -> {
      StringBuilder value = new StringBuilder(recorded);
      if (recorded.startsWith("PDK1")) {
        shift(value, SOFT_EXPIRY, DIGITS, age);
        shift(value, LOAD_START, DIGITS, age);
      } else if (LEASE_RECORD.matcher(recorded).lookingAt()) {
        shift(value, LEASE_DEADLINE, DIGITS, age);
        for (int optional : List.of(NOTED_AT, REPLACED_EXPIRY)) {
          if (optional < recorded.length() && recorded.charAt(optional) != '-') {
            shift(value, optional, DIGITS, age);
          }
        }
      } else if (recorded.startsWith("PDL1")) {
        PERMIT_TIME
            .matcher(recorded)
            .results()
            .forEach(time -> shift(value, time.start(1), time.group(1).length(), age));
      }
      keys.add(bytes(key));
      values.add(bytes(value.toString()));
    });
    redis.command(
        Stream.of(List.of("EVAL", SET_ALL, keys.size()), keys, values, List.of(ttl))
            .flatMap(List::stream)
            .toArray());
    hashes.forEach((key, fields) -> {
      fields.forEach((field, recorded) -> {
        StringBuilder value = new StringBuilder(recorded);
        if (key.equals(CHANGE_LOG)) {
          changeLogTimes(field).forEach(offset -> shift(value, offset, DIGITS, age * 1_000));
        }
        redis.command("HSET", bytes(key), bytes(field), bytes(value.toString()));
      });
      redis.command("EXPIRE", bytes(key), ttl);
    });
  }

  /** The offsets of a field's timestamps, which are in microseconds. */
  private static List<Integer> changeLogTimes(String field) {
    return switch (field) {
      case "generation", "position", "process" -> List.of();
      case "since", "checked" -> List.of(0);
      default -> field.startsWith("#") ? List.of(DIGITS) : List.of(0, 2 * DIGITS);
    };
  }

  /** Shifts a timestamp, unless it is zero, which means "none". */
  private static void shift(StringBuilder value, int offset, int digits, long amount) {
    long time = Long.parseLong(value.substring(offset, offset + digits));
    if (time != 0) {
      String shifted = String.format(Locale.ROOT, "%0" + digits + "d", time + amount);
      value.replace(offset, offset + digits, shifted);
    }
  }

  void save(Path file) throws IOException {
    String json =
        JsonMapper.shared()
            .writerWithDefaultPrettyPrinter()
            .with(JsonWriteFeature.ESCAPE_NON_ASCII)
            .writeValueAsString(this);
    Files.writeString(file, json + "\n");
  }

  private static String text(Object reply) {
    return new String((byte[]) reply, ISO_8859_1);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }
}
