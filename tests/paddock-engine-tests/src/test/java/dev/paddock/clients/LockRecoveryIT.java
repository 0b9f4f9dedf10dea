/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOutcome;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a lock's result after its client resends a release, and its tokens after data loss. */
final class LockRecoveryIT extends ClientSuite {
  private static RedisServerProcess server;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void flush() {
    server.console().command("FLUSHALL");
  }

  private static List<?> keys(String pattern) {
    return (List<?>) server.console().command("KEYS", pattern);
  }

  @Test
  void release_resentAfterAReconnect_reportsUnknownOutcome() {
    FaultProxy proxy = closing(FaultProxy.to(server.port()));
    LeaseLock lock = lock(proxy.uri());
    lock.tryAcquire("job", LEASE).orElseThrow().close();
    Lease lease = lock.tryAcquire("job", LEASE).orElseThrow();

    proxy.blackHoleDown(true);
    var release = lease.releaseAsync();
    until(() -> keys("pdk:lease:{*}:job").isEmpty());
    proxy.healByCut();

    assertThat(release.join()).isEqualTo(LeaseOutcome.UNKNOWN);
  }

  @Test
  void fencingToken_afterAFlushLosesACounterThatWasAheadOfTheClock_stillIncreases() {
    LeaseLock lock = lock(server.uri());
    lock.tryAcquire("job", LEASE).orElseThrow().close();
    // Use a counter above 2^53, where Lua numbers lose precision.
    server.console().command("SET", keys("pdk:lease:{*}").get(0), "9007199254740993000");
    Lease old = lock.tryAcquire("job", LEASE).orElseThrow();

    server.console().command("FLUSHALL");

    assertThat(lock.tryAcquire("job", LEASE).orElseThrow().fencingToken())
        .isEqualTo(old.fencingToken() + 1);
  }
}
