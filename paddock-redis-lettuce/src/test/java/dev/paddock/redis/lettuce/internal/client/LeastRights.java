/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.TransportTesting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The ACL rules of a minimal cache user. They grant less than docs/operations/redis.md recommends,
 * but caches must keep working with them.
 */
final class LeastRights {
  static final String PASSWORD = "s3cret";

  static final String COMMANDS =
      "+get +set +del +getrange +setrange +strlen +pttl +pexpire +time +evalsha +eval";

  static final String BULK = "+mget";
  static final String HINTS = "+subscribe +unsubscribe +publish";
  static final String KEYS = "~app:* ~pdk:{*}:app:*";
  static final String CHANNELS = "&pdk:{*}:app:*";
  static final String CONNECTING = "+info +role";

  private LeastRights() {}

  /** The key prefix that the ACL patterns allow. */
  static final String PREFIX = "app:";

  static String line(String user) {
    return "ACL SETUSER "
        + user
        + " on >"
        + PASSWORD
        + " "
        + KEYS
        + " resetchannels "
        + CHANNELS
        + " "
        + COMMANDS
        + " "
        + BULK
        + " "
        + HINTS
        + " "
        + CONNECTING;
  }

  static String lineWithoutChannels(String user) {
    return "ACL SETUSER " + user + " on >" + PASSWORD + " " + KEYS + " resetchannels " + COMMANDS;
  }

  /** Returns the ACL command for the Redlock user that docs/operations/redis.md describes. */
  static String redlockLine(String user) throws IOException {
    return Files.readAllLines(Path.of("../docs/operations/redis.md")).stream()
        .filter(row -> row.matches("\\| (common|redlock) .*"))
        .map(row -> row.replaceFirst(".*`(.+)` \\|", "$1"))
        .collect(
            Collectors.joining(
                " ", "ACL SETUSER " + user + " on >" + PASSWORD + " resetchannels ", ""));
  }

  static String grant(RedisServerProcess server, String user, String line) {
    server.console().command((Object[]) line.split(" "));
    return "redis://" + user + ":" + PASSWORD + "@127.0.0.1:" + server.port();
  }

  /** Returns the denied commands that ACL LOG lists. */
  static List<String> refused(RedisServerProcess server) {
    List<String> all = new ArrayList<>();
    List<?> log =
        (List<?>) java.util.Objects.requireNonNull(server.console().command("ACL", "LOG"));
    for (Object entry : log) {
      StringBuilder text = new StringBuilder();
      for (Object part : (List<?>) entry) {
        text.append(part instanceof byte[] bytes ? TransportTesting.text(bytes) : part).append(' ');
      }
      all.add(text.toString());
    }
    return all;
  }
}
