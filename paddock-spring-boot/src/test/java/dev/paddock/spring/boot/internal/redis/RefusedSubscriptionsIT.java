/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.SubscriptionLog;
import dev.paddock.redis.internal.Subscriptions;
import dev.paddock.spi.HintSubscription;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

/** An ACL user who may not subscribe does not open a connection for every wait. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class RefusedSubscriptionsIT {
  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();
  private final VirtualEnvironment time = new VirtualEnvironment(1);
  private final AtomicInteger connects = new AtomicInteger();

  @Test
  void deniedSubscriptions_backOff_andRecoverOnceAllowed() {
    var factory =
        new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", redis.port()));
    factory.afterPropertiesSet();
    Subscriptions subscriptions = subscriptionsOn(factory);
    try {
      redis.console().command("ACL", "SETUSER", "default", "-subscribe");
      for (int i = 0; i < 100; i++) {
        HintSubscription wait = subscriptions.subscribe(("key" + i).getBytes(UTF_8), message -> {});
        time.advance(Duration.ofMillis(10));
        wait.close();
      }
      assertThat(connects).hasValueBetween(1, 10);

      redis.console().command("ACL", "SETUSER", "default", "+subscribe");
      HintSubscription allowed = subscriptions.subscribe("key".getBytes(UTF_8), message -> {});
      time.advance(Duration.ofSeconds(2));
      assertThat(allowed.ready().toCompletableFuture().join()).isTrue();
    } finally {
      subscriptions.close();
      factory.destroy();
    }
  }

  /** Subscribes on the test's thread, so that each attempt ends before virtual time moves on. */
  private Subscriptions subscriptionsOn(RedisConnectionFactory factory) {
    Supplier<SubscriberConnection> connector =
        () -> {
          connects.incrementAndGet();
          return SubscriberConnection.open(factory, true);
        };
    return new Subscriptions(
        time,
        Duration.ofMinutes(1).toNanos(),
        new SubscriptionLog(time, "Redis", Redactor.noOp(), error -> false),
        events ->
            events.onOpened(
                new FactoryPubSub(
                    factory, connector, events, Runnable::run, task -> new Thread(task).start())));
  }
}
