/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.cli.tool.Screen;
import dev.paddock.redis.StoredForm;
import dev.paddock.redis.StoredForm.Role;
import dev.paddock.redis.StoredForm.StoredKey;
import dev.paddock.spi.StoreKey;
import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.api.StatefulRedisConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Scans Paddock's internal keys on one server for wrong types and TTLs. */
final class KeyScan {
  private static final int BATCH = 1_000;
  private static final int NAMED_MAX = 3;

  /** The longest lease duration that Paddock accepts. */
  private static final Duration LEASE_MAX = Duration.ofDays(1);

  /** A fill lease's key is kept for ten times the lease duration. */
  private static final Duration RECORD_MAX = Duration.ofDays(10);

  private final String address;
  private final long limit;
  private final Duration longestLease;
  private final Screen screen;

  private final Map<Role, Long> found = new EnumMap<>(Role.class);
  private final List<String> endless = new ArrayList<>();
  private final List<String> tooLong = new ArrayList<>();
  private final List<String> ending = new ArrayList<>();
  private final List<String> foreign = new ArrayList<>();
  private long endlessCount;
  private long tooLongCount;

  KeyScan(String address, long limit, Duration longestLease, Screen screen) {
    this.address = address;
    this.limit = limit;
    this.longestLease = longestLease;
    this.screen = screen;
  }

  KeyCounts run(StatefulRedisConnection<byte[], byte[]> connection)
      throws InterruptedException, ExecutionException {
    long all = connection.sync().dbsize();
    ScanArgs args = ScanArgs.Builder.limit(BATCH).match(StoredForm.KEYS + "*");
    ScanCursor cursor = ScanCursor.INITIAL;
    long looked = 0;
    do {
      KeyScanCursor<byte[]> batch = connection.sync().scan(cursor, args);
      look(connection, batch.getKeys());
      looked += BATCH;
      cursor = batch;
      screen.progress(address + ": scanned " + Math.min(looked, all) + " of " + all + " keys");
    } while (!cursor.isFinished() && looked < limit);
    return new KeyCounts(
        found,
        Math.min(looked, all),
        all,
        cursor.isFinished(),
        endless,
        endlessCount,
        tooLong,
        tooLongCount,
        ending,
        foreign);
  }

  private void look(StatefulRedisConnection<byte[], byte[]> connection, List<byte[]> keys)
      throws InterruptedException, ExecutionException {
    List<RedisFuture<Long>> lives = new ArrayList<>();
    List<RedisFuture<String>> types = new ArrayList<>();
    for (byte[] key : keys) {
      lives.add(connection.async().pttl(key));
      types.add(connection.async().type(key));
    }
    for (int i = 0; i < keys.size(); i++) {
      judge(keys.get(i), lives.get(i).get(), types.get(i).get());
    }
  }

  private void judge(byte[] key, long millis, String type) {
    StoredKey stored = StoredForm.key(key);
    Role role = stored.role();
    if (millis == -2 || type.equals("none")) {
      // The key was removed after SCAN returned it.
      return;
    }
    found.merge(role, 1L, Long::sum);
    String shown = StoreKey.of(key).toString();
    String expected = type(role);
    if (!expected.isEmpty() && !expected.equals(type)) {
      name(foreign, shown + " (" + type + ")");
      return;
    }
    if (role.hasTimeToLive()) {
      if (millis == -1) {
        endlessCount++;
        name(endless, shown);
      } else if (millis > longest(role)) {
        tooLongCount++;
        name(tooLong, shown + " (" + Duration.ofMillis(millis).toHours() + " h)");
      }
    } else if (role != Role.OTHER && millis >= 0) {
      name(ending, shown);
    }
  }

  private long longest(Role role) {
    return switch (role) {
      case LEASE -> LEASE_MAX.toMillis();
      case REDLOCK_LEASE -> longestLease.toMillis();
      case FILL_LEASE -> RECORD_MAX.toMillis();
      default -> Long.MAX_VALUE;
    };
  }

  private static String type(Role role) {
    return switch (role) {
      case LEASE, REDLOCK_LEASE, REDLOCK_COUNTERS, REDLOCK_EPOCH, FENCE -> "hash";
      case LEASE_COUNTER, FILL_LEASE, BARRIER -> "string";
      case OTHER -> "";
    };
  }

  private static void name(List<String> names, String one) {
    if (names.size() < NAMED_MAX) {
      names.add(one);
    }
  }
}
