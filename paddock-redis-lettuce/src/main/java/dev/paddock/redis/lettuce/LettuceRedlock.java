/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce;

import static java.util.Objects.requireNonNull;

import dev.paddock.LeaseLock;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedlockLeaseStore;
import dev.paddock.redis.lettuce.internal.client.ClientTemplate;
import dev.paddock.redis.lettuce.internal.client.RedlockNodes;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreOptions;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A lock store on a majority of independent Redis servers (Redlock). Create it with {@link
 * LettuceRedis#redlock(String)}.
 *
 * <p>Locks keep working if a minority of the servers fail or lose their data. A restarted server
 * does not vote until the longest lease has passed and its token counters have been repaired.
 *
 * <p>The tokens of a lock are distinct. If one lease was granted before another was requested, it
 * has the smaller token. This does not depend on clocks.
 *
 * <p>Mutual exclusion needs clocks that run at about the same rate. A clock that jumps forward can
 * admit a second holder, so the protected resource should check tokens.
 *
 * <p>The servers must be independent primaries without failover replicas, and their {@code
 * maxmemory-policy} must be {@code noeviction}. All clients must use the same server names. No
 * lease is granted until you {@link #bootstrap bootstrap} the servers, which is necessary again if
 * a majority loses its data.
 *
 * <p>A lock uses one Lettuce client, with one connection for commands to each server, and one for
 * pub/sub once a caller waits. Opening the store needs a majority of the servers. The others are
 * connected in the background.
 *
 * <p>Immutable, thread-safe and reusable. {@code toString} shows no credentials.
 *
 * @since 0.1.0
 */
public final class LettuceRedlock implements LeaseStoreFactory {
  private final ClientTemplate template;
  private final List<RedisURI> uris;
  private final Duration longestLease;

  /** Creates a factory. The caller must pass copies of the URIs, because RedisURI is mutable. */
  LettuceRedlock(ClientTemplate template, List<RedisURI> uris, Duration longestLease) {
    this.template = template;
    this.uris = uris;
    this.longestLease = longestLease;
  }

  /**
   * Sets the longest lease that can be requested. After a restart, a server does not count towards
   * a majority for that long. All clients need the same value; to change it, stop them all and
   * {@linkplain #bootstrap bootstrap} the servers again.
   *
   * @param duration 10 ms to 1 day; 1 minute by default
   * @return a copy
   */
  public LettuceRedlock longestLease(Duration duration) {
    return new LettuceRedlock(template, uris, requireNonNull(duration, "duration"));
  }

  /**
   * Initializes the servers, at the first start or after a majority has lost its data. Does nothing
   * if a majority can already grant leases. Call it from an operator's tool or an installer, never
   * from each process. By calling it, you vouch that nobody holds a lease that the servers have
   * forgotten. Blocks until it is done.
   *
   * @param occasion determines whether to wait for earlier leases to expire
   * @throws IllegalArgumentException if the number of servers or the longest lease is out of range,
   *     or a server is named twice
   * @throws dev.paddock.StoreException if it failed; it is safe to retry
   * @throws dev.paddock.PaddockInterruptedException if the thread is interrupted while it waits
   */
  public void bootstrap(RedlockBootstrap occasion) {
    requireNonNull(occasion, "occasion");
    LeaseStoreFactory bootstrapping =
        (environment, options) -> {
          RedlockLeaseStore.bootstrap(
              RedlockNodes.connect(template, uris, environment, options),
              longestLease,
              occasion,
              environment,
              options);
          return open(environment, options);
        };
    // Bootstrap through a temporary LeaseLock, which supplies an Environment and tests the servers.
    LeaseLock.newBuilder().store(bootstrapping).build().close();
  }

  @Override
  public LeaseStore open(Environment environment, StoreOptions options) {
    return RedlockLeaseStore.open(
        RedlockNodes.connect(template, uris, environment, options),
        longestLease,
        environment,
        options);
  }

  @Override
  public String toString() {
    return uris.stream()
        .map(RedlockNodes::serverName)
        .collect(Collectors.joining(",", "LettuceRedlock[", "]"));
  }
}
