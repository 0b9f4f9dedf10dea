/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseInspection.Verdict;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.redis.lettuce.LettuceRedlock;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the errors that a user gets on connecting to a misconfigured Redlock group. */
final class RedlockOpenIT {
  private final List<RedisServerProcess> servers = new ArrayList<>();

  @BeforeEach
  void start() {
    for (int i = 0; i < 3; i++) {
      servers.add(RedisServerProcess.start());
    }
  }

  @AfterEach
  void stop() {
    servers.forEach(RedisServerProcess::close);
  }

  private List<String> uris(String credentials) {
    return servers.stream()
        .map(server -> "redis://" + credentials + "127.0.0.1:" + server.port())
        .toList();
  }

  @Test
  void open_wrongPassword_isReportedWithoutPrintingIt() {
    servers.forEach(
        server -> server.console().command("ACL", "SETUSER", "app", "on", ">right", "+@all", "~*"));
    assertThatThrownBy(() ->
            LeaseLock.newBuilder().store(LettuceRedis.redlock(uris("app:wr0ng@"))).build().close())
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("0 of 3 servers")
        .hasMessageContaining("WRONGPASS")
        .hasMessageNotContaining("wr0ng");
  }

  @Test
  void open_allServersDown_reportsTheRefusedConnection() {
    List<String> uris = uris("");
    servers.forEach(RedisServerProcess::kill);
    assertThatThrownBy(
            () -> LeaseLock.newBuilder().store(LettuceRedis.redlock(uris)).build().close())
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("refused");
  }

  @Test
  void acquire_whenTheAclOfMostServersDeniesScripts_failsWithoutUsingItsWaitTime() {
    LettuceRedlock redlock = LettuceRedis.redlock(uris(""));
    redlock.bootstrap(RedlockBootstrap.NEW_SERVERS);
    try (LeaseLock lock = LeaseLock.newBuilder().store(redlock).build()) {
      servers
          .subList(0, 2)
          .forEach(each -> each.console().command("ACL", "SETUSER", "default", "-evalsha"));

      assertThat(lock.tryAcquireAsync("job", LeaseOptions.defaults().waitTime(Duration.ofHours(1))))
          .failsWithin(Duration.ofSeconds(20))
          .withThrowableOfType(ExecutionException.class)
          .withMessageContaining("NOPERM");
    }
  }

  @Test
  void inspect_majorityOfServersLostTheirData_reportsUnknownInsteadOfFree() {
    LettuceRedlock redlock = LettuceRedis.redlock(uris(""));
    redlock.bootstrap(RedlockBootstrap.NEW_SERVERS);
    try (LeaseLock lock = LeaseLock.newBuilder().store(redlock).build()) {
      assertThat(lock.inspect("job").join().verdict()).isEqualTo(Verdict.FREE);
      servers.get(0).console().command("FLUSHALL");
      servers.get(1).console().command("FLUSHALL");

      assertThat(lock.inspect("job").join().verdict()).isEqualTo(Verdict.UNKNOWN);
    }
  }
}
