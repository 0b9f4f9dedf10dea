/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.cli.tool.RawCommands;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.internal.store.StoredForm;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulRedisConnection;
import java.util.Collections;
import java.util.List;
import java.util.UUID;

/** Acquires, extends and releases a lease with a random name. */
final class LeaseTrial {
  private static final String DELETE_IF_EQUAL =
      "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end" + " return 0";

  private LeaseTrial() {}

  static void run(
      Doctor.Settings settings, List<StatefulRedisConnection<byte[], byte[]>> primaries) {
    String name = settings.acl().prefixes().get(0) + Trial.NAME + ":" + UUID.randomUUID();
    String key = new String(StoredForm.leaseKey(name), UTF_8);
    String counter = key.substring(0, key.indexOf('}') + 1);
    boolean redlock = settings.address().isRedlock();
    var withoutCounter =
        primaries.stream().filter(primary -> !redlock && isAbsent(primary, counter)).toList();
    LeaseOptions options =
        LeaseOptions.defaults()
            .leaseTime(
                redlock ? Collections.min(List.of(Trial.TTL, settings.longestLease())) : Trial.TTL);
    try (LeaseLock lock =
            LeaseLock.newBuilder()
                .connectTimeout(settings.timeout())
                .commandTimeout(settings.timeout())
                .store(settings.address().leaseStore(settings.longestLease()))
                .build();
        Lease lease =
            lock.tryAcquire(name, options)
                .orElseThrow(() -> StoreFailures.noEffect("a free lease was not granted"))) {
      ExtensionOutcome extended = lease.extend();
      LeaseOutcome released = lease.release();
      // Fencing counters never expire, so delete a counter that only this trial has used.
      for (var primary : withoutCounter) {
        RawCommands.send(
            primary,
            "EVAL",
            List.of(DELETE_IF_EQUAL, "1", counter, Long.toString(lease.fencingToken())));
      }
      Trial.expect(
          extended == ExtensionOutcome.EXTENDED, "extending the lease returned " + extended);
      Trial.expect(released == LeaseOutcome.RELEASED, "releasing the lease returned " + released);
    } catch (RedisException | IllegalArgumentException e) {
      throw StoreFailures.unknownOutcome(String.valueOf(e.getMessage()), e);
    }
  }

  private static boolean isAbsent(StatefulRedisConnection<byte[], byte[]> primary, String key) {
    try {
      return primary.sync().get(key.getBytes(UTF_8)) == null;
    } catch (RedisException e) {
      // Ignore the error. Either another cluster node owns the key, or acquiring the lease will
      // fail too and be reported.
      return false;
    }
  }
}
