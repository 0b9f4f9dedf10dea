/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Mono;

@Tag("ci")
@Timeout(120)
final class CancelledAcquisitionIT {
  static class Orders {
    // Without a wait time, a retry that found the lock taken would fail.
    @Leased(value = "order", whenHeld = Leased.WhenHeld.FAIL)
    public Mono<Boolean> pay(List<String> payments, String attempt) {
      return Mono.fromSupplier(() -> payments.add(attempt));
    }
  }

  @Test
  void retry_afterACancellationWhileRedisIsSlow_getsTheLock() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app = new Instance(redis.port(), context -> context.register(Orders.class))) {
      Orders orders = app.context.getBean(Orders.class);
      List<String> payments = new CopyOnWriteArrayList<>();
      orders.pay(payments, "warm-up").block();

      redis.console().command("CLIENT", "PAUSE", "60000", "WRITE");
      var first = orders.pay(payments, "cancelled").subscribe();
      Instance.eventually(
          () -> redis.console().text("INFO", "clients").contains("blocked_clients:1"));
      first.dispose();
      orders.pay(payments, "cancelled retry").subscribe().dispose();
      CompletableFuture<Boolean> retry = orders.pay(payments, "retry").toFuture();
      redis.console().command("CLIENT", "UNPAUSE");

      assertThat(retry.join()).isTrue();
      assertThat(payments).containsExactly("warm-up", "retry");
    }
  }
}
