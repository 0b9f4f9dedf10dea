/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static dev.paddock.compatibility.Application.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;

import dev.paddock.testkit.RedisConsole;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.springframework.data.redis.serializer.RedisSerializer;

/** Reads the Redis keys of adopted caches, as docs/internals/protocol.md describes them. */
record AdoptedKeys(RedisConsole redis) {
  private static final int AWAITED = 112;
  private static final int NOTE = 216;
  private static final int TALLY = 250;

  /** Returns the value that Spring would read, or null. */
  Object value(String key) {
    return RedisSerializer.java().deserialize((byte[]) redis.command("GET", key));
  }

  /** Waits until the value is stored, because Spring Boot 4 writes in the background. */
  void awaitValue(String key, String value) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .atMost(TIMEOUT)
        .until(() -> value(key), value::equals);
  }

  /** Returns the key's lease record, or an empty string. */
  String leaseRecord(String key) {
    List<?> names = (List<?>) redis.command("KEYS", "pdk:adopted:{*}:" + key);
    Object record = names.isEmpty() ? null : redis.command("GET", names.get(0));
    return record == null ? "" : new String((byte[]) record, ISO_8859_1);
  }

  /** Whether another process is waiting for the load that holds the key's lease. */
  boolean isAwaited(String key) {
    return leaseRecord(key).startsWith("1", AWAITED);
  }

  /** Returns all lease records, however their {@link Front} names the keys. */
  Collection<String> leaseRecords() {
    return RedisSnapshot.take(redis, "pdk:adopted:{*}:*").strings().values();
  }

  boolean isAnyAwaited() {
    return leaseRecords().stream().anyMatch(record -> record.startsWith("1", AWAITED));
  }

  String epoch(String key) {
    return leaseRecord(key).split(" ", -1)[1];
  }

  /** Returns the lease record's counts of loads that stored nothing, or an empty string. */
  String tally(String key) {
    String record = leaseRecord(key);
    return record.length() < TALLY + 16 ? "" : record.substring(TALLY, TALLY + 16);
  }

  boolean hasReceipt(String key) {
    return leaseRecord(key).matches("\\d");
  }

  /**
   * Returns three digits of the lease record: the number of earlier hedges (two digits), and the
   * load's phase.
   */
  String hedgesAndPhase(String key) {
    String record = leaseRecord(key);
    return record.length() < NOTE + 16 ? "" : record.substring(NOTE + 13, NOTE + 16);
  }
}
