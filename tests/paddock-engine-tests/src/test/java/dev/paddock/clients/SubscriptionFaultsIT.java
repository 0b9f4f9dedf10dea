/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests servers and proxies that reject subscriptions, or disconnect when a client subscribes. */
@Tag("ci")
final class SubscriptionFaultsIT extends ClientSuite {
  private static final String OOM = "OOM command not allowed when used memory > 'maxmemory'.";

  private RedisServerProcess server;
  private CloudRedisProxy endpoint;
  private Warnings warnings;

  @BeforeEach
  void start() throws IOException {
    server = closing(RedisServerProcess.start());
    endpoint = closing(new CloudRedisProxy(server.port()));
    warnings = closing(new Warnings());
  }

  private void onSubscribe(Supplier<List<String>> instead) {
    endpoint.commandRewriter = words -> words.get(0).equals("SUBSCRIBE") ? instead.get() : words;
  }

  private Cache<String, String> nearCache() {
    Cache<String, String> cache = cache(endpoint.uri()).nearMaxEntries(10).build();
    cache.put("k", "old");
    assertThat(cache.getIfPresent("k")).isEqualTo("old");
    return cache;
  }

  private boolean isSubscribed() {
    return !List.of().equals(server.console().command("PUBSUB", "CHANNELS"));
  }

  @Test
  void connectionClosedOnSubscribe_isReplacedWithGrowingPauses() {
    List<Long> attempts = new CopyOnWriteArrayList<>();
    onSubscribe(() -> {
      attempts.add(System.nanoTime());
      return CloudRedisProxy.HANG_UP;
    });
    nearCache();
    until(() -> attempts.size() >= 8);

    assertThat(Duration.ofNanos(attempts.get(7) - attempts.get(0)))
        .isGreaterThan(Duration.ofSeconds(1));
    assertThat(warnings.containing("Cannot keep a pub/sub connection")).hasSize(1);
    endpoint.commandRewriter = words -> words;
    until(this::isSubscribed);
  }

  @Test
  void subscribe_redisOutOfMemory_logsTheCauseOnce() {
    AtomicInteger refusals = new AtomicInteger();
    onSubscribe(() -> {
      refusals.incrementAndGet();
      return CloudRedisProxy.commandFailingWith(OOM);
    });
    nearCache();
    until(() -> refusals.get() >= 2);

    assertThat(warnings.containing("refuses subscriptions"))
        .singleElement()
        .asString()
        .contains("out of memory")
        .doesNotContain("ACL");
  }

  @Test
  void resubscriptionThatIsRefused_isRetried() {
    nearCache();
    until(this::isSubscribed);
    AtomicInteger refusals = new AtomicInteger();
    onSubscribe(() -> {
      refusals.incrementAndGet();
      return CloudRedisProxy.commandFailingWith(OOM);
    });
    endpoint.closeConnections();
    until(() -> refusals.get() >= 1 && !isSubscribed());
    endpoint.commandRewriter = words -> words;

    until(this::isSubscribed);
  }

  @Test
  void missingSubscribePermission_logsAclAdvice() {
    server.console().command("ACL", "SETUSER", "default", "resetchannels");
    nearCache();

    until(() -> warnings.containing("Grant the ACL user access").size() == 1);
  }
}
