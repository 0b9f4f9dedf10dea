/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import dev.paddock.spi.StoreKey;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** The pub/sub channels of one {@link InMemoryRedis}, and their subscribers. Thread-safe. */
final class InMemoryChannels {
  interface Subscriber {
    StoreKey channel();

    /** Returns whether this subscriber uses unsharded pub/sub, even on a sharded server. */
    boolean isUnsharded();

    boolean isClosed();

    /** Sends a message to the client. Never called under the server's lock. */
    void send(byte[] message);
  }

  private final Object lock;
  private final Map<StoreKey, Set<Subscriber>> subscribers =
      new LinkedHashMap<>(); // guarded by lock
  private volatile boolean accessDenied;
  private volatile boolean sharded;

  /** Shares the server's lock, so that subscribers don't change while a script runs. */
  InMemoryChannels(Object lock) {
    this.lock = lock;
  }

  boolean isAccessDenied() {
    return accessDenied;
  }

  void setAccessDenied(boolean denied) {
    this.accessDenied = denied;
  }

  boolean isSharded() {
    return sharded;
  }

  void setSharded(boolean sharded) {
    this.sharded = sharded;
  }

  boolean add(Subscriber subscriber) {
    synchronized (lock) {
      if (accessDenied || subscriber.isClosed()) {
        return false;
      }
      subscribers.computeIfAbsent(subscriber.channel(), c -> new LinkedHashSet<>()).add(subscriber);
      return true;
    }
  }

  boolean remove(Subscriber subscriber) {
    synchronized (lock) {
      Set<Subscriber> all = subscribers.get(subscriber.channel());
      if (all == null || !all.remove(subscriber)) {
        return false;
      }
      if (all.isEmpty()) {
        subscribers.remove(subscriber.channel());
      }
      return true;
    }
  }

  void removeIf(Predicate<Subscriber> condition) {
    synchronized (lock) {
      subscribers.values().forEach(all -> all.removeIf(condition));
      subscribers.values().removeIf(Set::isEmpty);
    }
  }

  int subscriberCount() {
    synchronized (lock) {
      return subscribers.values().stream().mapToInt(Set::size).sum();
    }
  }

  /** Delivers published messages to their subscribers. Call it without the server's lock. */
  void publish(List<RedisKeyspace.PubSubMessage> messages) {
    for (RedisKeyspace.PubSubMessage message : messages) {
      subscribersOf(message).forEach(each -> each.send(message.payload()));
    }
  }

  List<Subscriber> subscribersOf(RedisKeyspace.PubSubMessage message) {
    synchronized (lock) {
      return subscribers.getOrDefault(message.channel(), Set.of()).stream()
          .filter(each -> message.sharded() == (sharded && !each.isUnsharded()))
          .toList();
    }
  }
}
