/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseEvent;
import dev.paddock.LeaseListener;
import dev.paddock.LeaseLock;
import dev.paddock.StoreException;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** A Redis user that lacks an ACL permission which locks need. */
@Timeout(60)
@Tag("ci")
final class DeniedLockIT {
  private final RedisServerProcess server = RedisServerProcess.start();
  private final AtomicInteger attempts = new AtomicInteger();

  static class Orders {
    @Leased(value = "order", whenHeld = Leased.WhenHeld.SKIP)
    public void confirm() {}

    @Leased(value = "order", waitTime = "1h")
    public void confirmInTurn() {}

    @Leased(value = "order", whenHeld = Leased.WhenHeld.SKIP)
    public CompletableFuture<String> confirmLater() {
      return CompletableFuture.completedFuture("ran");
    }
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private ApplicationContextRunner applicationWithout(String rule) {
    server.console().command("ACL", "SETUSER", "shop", "on", ">pw", "+@all", "&*", "~*", rule);
    LeaseListener counter =
        event -> {
          if (event instanceof LeaseEvent.StoreFailed failed
              && failed.operation().equals("ACQUIRE")) {
            attempts.incrementAndGet();
          }
        };
    return Contexts.runner(server.port())
        .withPropertyValues(
            "spring.data.redis.username=shop",
            "spring.data.redis.password=pw",
            "paddock.command-timeout=30s")
        .withBean(LeaseListener.class, () -> counter)
        .withBean(Orders.class);
  }

  /** Redis rejects EVALSHA outright, and HSET only when the script calls it. */
  @ParameterizedTest
  @ValueSource(strings = {"-evalsha", "-hset"})
  void acquire_whenTheRedisAclDeniesACommand_failsWithoutRetrying(String rule) {
    applicationWithout(rule)
        .run(context -> {
          Orders orders = context.getBean(Orders.class);
          LeaseLock leases = context.getBean(LeaseLock.class);
          var job = new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO);
          List<ThrowingCallable> calls =
              List.of(
                  orders::confirm,
                  orders::confirmInTurn,
                  () -> orders.confirmLater().join(),
                  () -> new PaddockLockProvider(leases).lock(job),
                  () -> new PaddockLockRegistry(leases, "app").obtain("key").lock());
          for (ThrowingCallable call : calls) {
            assertThatThrownBy(call).hasStackTraceContaining("the server answered");
            assertThat(attempts.getAndSet(0)).isOne();
          }
        });
  }

  @Test
  void acquire_whenTheAclDeniesTheTimeCommandAtStartup_throwsInsteadOfWaiting() {
    applicationWithout("-time")
        .run(context ->
            assertThatThrownBy(context.getBean(Orders.class)::confirmInTurn)
                .isInstanceOf(StoreException.class)
                .hasMessageContaining("has not been reached yet"));
  }
}
