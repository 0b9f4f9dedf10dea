/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.cli.tool.Terminal;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.redis.internal.store.StoredForm.Role;
import dev.paddock.redis.internal.store.StoredForm.StoredKey;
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
  private static final int BATCH_SIZE = 1_000;
  private static final int MAX_EXAMPLES = 3;

  /** A lease, or the record of a cron job's tick, lasts for at most a day and some minutes. */
  private static final Duration MAX_LEASE_TTL = Duration.ofDays(1).plusMinutes(10);

  /** The longest valid TTL of a load's lease key: ten times the longest lease. */
  private static final Duration MAX_FILL_LEASE_TTL = Duration.ofDays(10);

  private final String address;
  private final long maxKeysToScan;
  private final Terminal terminal;

  private final Map<Role, Long> countsByRole = new EnumMap<>(Role.class);
  private final List<String> missingTtl = new ArrayList<>();
  private final List<String> excessiveTtl = new ArrayList<>();
  private final List<String> unexpectedTtl = new ArrayList<>();
  private final List<String> wrongType = new ArrayList<>();
  private long missingTtlCount;
  private long excessiveTtlCount;

  KeyScan(String address, long maxKeysToScan, Terminal terminal) {
    this.address = address;
    this.maxKeysToScan = maxKeysToScan;
    this.terminal = terminal;
  }

  KeyCounts run(StatefulRedisConnection<byte[], byte[]> connection)
      throws InterruptedException, ExecutionException {
    long all = connection.sync().dbsize();
    ScanArgs args = ScanArgs.Builder.limit(BATCH_SIZE).match(StoredForm.KEYS + "*");
    ScanCursor cursor = ScanCursor.INITIAL;
    long scanned = 0;
    do {
      KeyScanCursor<byte[]> batch = connection.sync().scan(cursor, args);
      checkBatch(connection, batch.getKeys());
      scanned += BATCH_SIZE;
      cursor = batch;
      terminal.showProgress(
          address + ": scanned " + Math.min(scanned, all) + " of " + all + " keys");
    } while (!cursor.isFinished() && scanned < maxKeysToScan);
    return new KeyCounts(
        countsByRole,
        Math.min(scanned, all),
        all,
        cursor.isFinished(),
        missingTtl,
        missingTtlCount,
        excessiveTtl,
        excessiveTtlCount,
        unexpectedTtl,
        wrongType);
  }

  private void checkBatch(StatefulRedisConnection<byte[], byte[]> connection, List<byte[]> keys)
      throws InterruptedException, ExecutionException {
    List<RedisFuture<Long>> ttls = new ArrayList<>();
    List<RedisFuture<String>> types = new ArrayList<>();
    for (byte[] key : keys) {
      ttls.add(connection.async().pttl(key));
      types.add(connection.async().type(key));
    }
    for (int i = 0; i < keys.size(); i++) {
      checkKey(keys.get(i), ttls.get(i).get(), types.get(i).get());
    }
  }

  private void checkKey(byte[] key, long millis, String type) {
    StoredKey stored = StoredForm.key(key);
    Role role = stored.role();
    if (millis == -2 || type.equals("none")) {
      // Skip a key that was removed after SCAN returned it.
      return;
    }
    countsByRole.merge(role, 1L, Long::sum);
    String shown = StoreKey.of(key).toString();
    String expected = expectedType(role);
    if (!expected.isEmpty() && !expected.equals(type)) {
      addExample(wrongType, shown + " (" + type + ")");
      return;
    }
    if (role.hasTimeToLive()) {
      if (millis == -1) {
        missingTtlCount++;
        addExample(missingTtl, shown);
      } else if (millis > maxTtlMillis(role)) {
        excessiveTtlCount++;
        addExample(excessiveTtl, shown + " (" + Duration.ofMillis(millis).toHours() + " h)");
      }
    } else if (role != Role.OTHER && millis >= 0) {
      addExample(unexpectedTtl, shown);
    }
  }

  private static long maxTtlMillis(Role role) {
    return switch (role) {
      case LEASE, REDLOCK_LEASE -> MAX_LEASE_TTL.toMillis();
      case FILL_LEASE -> MAX_FILL_LEASE_TTL.toMillis();
      default -> Long.MAX_VALUE;
    };
  }

  private static String expectedType(Role role) {
    return switch (role) {
      case LEASE, REDLOCK_LEASE, REDLOCK_COUNTERS, REDLOCK_EPOCH, FENCE -> "hash";
      case LEASE_COUNTER, FILL_LEASE, BARRIER -> "string";
      case OTHER -> "";
    };
  }

  private static void addExample(List<String> names, String one) {
    if (names.size() < MAX_EXAMPLES) {
      names.add(one);
    }
  }
}
