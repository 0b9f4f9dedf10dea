/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * One connection with Redis's client tracking, on which Redis reports changes of watched keys. It
 * never reconnects, because Redis forgets the watched keys with the connection. No method blocks.
 */
public interface KeyTracker {
  /** Returns a tracker for a route that {@link #whyUnsupported} accepts. */
  static KeyTracker of(FactoryRoute route) {
    return new LettuceKeyTracker(route);
  }

  /** Returns why a route's settings rule out client tracking, or null if they do not. */
  static @Nullable String whyUnsupported(FactoryRoute route) {
    RedisConnectionFactory factory = route.factory();
    if (!FactoryTraits.isLettuce(factory)) {
      return "client tracking needs Lettuce. To get it, add lettuce-core and declare a"
          + " LettuceConnectionFactory bean, which also works beside Redisson";
    }
    if (FactoryTraits.mayBeCluster(factory)) {
      return "client tracking does not work on Redis Cluster";
    }
    if (Interception.interceptingClassName(factory.getClass(), Set.of()) != null) {
      return "client tracking does not work through a proxy or subclass of the connection factory,"
          + " such as that of @RefreshScope";
    }
    if (FactoryTraits.mayReadFromReplicas(factory) || !SpareRoute.isSupported(factory)) {
      return "client tracking does not work with reads from replicas";
    }
    return LettuceKeyTracker.isLimitedToResp2(factory)
        ? "client tracking needs RESP3, but Lettuce is set to RESP2"
        : null;
  }

  /**
   * Connects, and turns tracking on. Both callbacks run on the client's I/O thread.
   *
   * @param onChange gets each changed key in Redis's order, or {@link KeyRange#ALL} after a flush
   */
  CompletableFuture<?> open(Consumer<KeyRange> onChange, Runnable onDisconnect);

  /** Asks Redis to report the key's next change, and yields the key's {@code PTTL}. */
  CompletableFuture<Long> watch(KeyRange key);

  /**
   * Writes a short-lived key through the application's connection instead of this one. It stops
   * waiting for the reply when {@code report} succeeds.
   */
  CompletableFuture<?> writeEcho(KeyRange key, CompletableFuture<?> report);

  /** Closes the connection in the background, even if it is still being opened. */
  void close();
}
