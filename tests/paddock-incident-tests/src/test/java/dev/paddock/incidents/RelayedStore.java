/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static java.util.stream.Collectors.joining;

import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** A lock store behind relays that can go quiet without closing a connection. */
final class RelayedStore implements AutoCloseable {
  enum Kind {
    REDIS,
    REDLOCK,
    ETCD,
    ZOOKEEPER;

    /** Returns whether the store can keep a lock whose holder has counted its lease as lost. */
    boolean outlivesLeases() {
      return this != REDLOCK;
    }
  }

  private final Kind kind;
  private final List<RedisServerProcess> ownServers = new ArrayList<>();
  private final List<CountingProxy> relays = new ArrayList<>();

  /** Relays to a server that other cells use too. */
  RelayedStore(Kind kind, Server shared) throws IOException {
    this.kind = kind;
    relays.add(new CountingProxy(shared.protocol(), shared.port()));
  }

  /** Starts Redis servers. A Redlock group cannot be shared, because it checks its addresses. */
  RelayedStore(Kind kind) throws IOException {
    this.kind = kind;
    for (int i = 0; i < (kind == Kind.REDLOCK ? 3 : 1); i++) {
      ownServers.add(RedisServerProcess.start());
      relays.add(new CountingProxy(Protocol.REDIS, ownServers.get(i).port()));
    }
    if (kind == Kind.REDLOCK) {
      RealIncident.eventually(
          "the bootstrap succeeds",
          () -> {
            LettuceRedis.redlock(uri()).bootstrap(RedlockBootstrap.NEW_SERVERS);
            return true;
          });
    }
  }

  Kind kind() {
    return kind;
  }

  String uri() {
    String scheme = kind.name().toLowerCase(Locale.ROOT) + "://";
    return relays.stream()
        .map(each -> "127.0.0.1:" + each.port())
        .collect(joining(",", scheme, ""));
  }

  /**
   * Stops the traffic. etcd still gets its commands, so that it keeps the lock, as it does through
   * an election. If it heard nothing, it would drop the lock on time like Redis.
   */
  void silence() {
    for (CountingProxy relay : relays) {
      if (kind == Kind.ETCD) {
        relay.holdReplies();
      } else {
        relay.inject(Fault.FROZEN);
      }
    }
  }

  void heal() {
    relays.forEach(CountingProxy::heal);
  }

  /** Returns how many commands have named the lock, on the server that got the most. */
  long commands(String lockId) {
    // Count every etcd call, because its headers name no key.
    return relays.stream()
        .mapToLong(relay -> relay.commands(each -> kind == Kind.ETCD || each.contains(lockId)))
        .max()
        .orElseThrow();
  }

  @Override
  public void close() throws IOException {
    for (CountingProxy relay : relays) {
      relay.close();
    }
    ownServers.forEach(RedisServerProcess::close);
  }
}
