/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import dev.paddock.cli.common.Certificates;
import dev.paddock.cli.common.RedisClients;
import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.redis.lettuce.LettuceRedlock;
import dev.paddock.redis.lettuce.internal.client.LettuceServers;
import dev.paddock.redis.lettuce.internal.client.RedlockNodes;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The address of a Redis deployment. It may contain passwords, but never prints them. */
public final class Address {
  private final RedisClients clients;
  private final boolean redlock;

  private Address(List<String> uris, boolean redlock, Certificates certificates) {
    this.clients =
        RedisClients.of(
            uris.stream().flatMap(uri -> LettuceServers.named(uri).stream()).toList(),
            certificates);
    this.redlock = redlock;
  }

  /**
   * Parses a URI. The user and password apply only if the URI lacks them.
   *
   * @throws IllegalArgumentException if the URI is malformed or a certificate is unusable; the
   *     message does not include the URI
   */
  public static Address of(
      String uri, @Nullable String user, @Nullable String password, Certificates certificates) {
    String whole = RedisUriText.withCredentials(uri, user, password);
    return new Address(List.of(whole), RedisUriText.hasRedlockScheme(whole), certificates);
  }

  /** Parses a Redlock's address: one URI per server, or a single {@code redlock://} URI. */
  public static Address redlock(
      List<String> uris,
      @Nullable String user,
      @Nullable String password,
      Certificates certificates) {
    List<String> whole =
        uris.stream().map(uri -> RedisUriText.withCredentials(uri, user, password)).toList();
    Address address = new Address(whole, true, certificates);
    if (address.redisUris().stream().anyMatch(uri -> !uri.getSentinels().isEmpty())) {
      throw new IllegalArgumentException(
          "Redlock servers cannot use Sentinel: specify each as redis://host:port");
    }
    return address;
  }

  public boolean isRedlock() {
    return redlock;
  }

  /**
   * Returns the parsed URIs: one for a server or Sentinel group, or one per cluster seed or Redlock
   * server.
   */
  public List<RedisURI> redisUris() {
    return clients.uris();
  }

  /** Creates a client for direct connections to the individual servers. */
  public LettuceServers newServers(Duration timeout) {
    return LettuceServers.create(timeout, clients.options());
  }

  /** Returns the store factory for caches. Throws for a Redlock, which stores no values. */
  public StoreFactory cacheStore() {
    if (redlock) {
      throw new IllegalArgumentException(
          "a Redlock stores no cached values: pass the cache's Redis with --redis");
    }
    return clients.cacheStore();
  }

  /**
   * Returns a store factory for inspecting leases.
   *
   * @throws IllegalArgumentException if a Redlock has too few or too many servers
   */
  public LeaseStoreFactory inspectionStore(Duration longestLease) {
    return redlock
        ? RedlockNodes.toInspect(clients.options(), redisUris(), longestLease)
        : leaseStore(longestLease);
  }

  /** Returns a store factory for acquiring leases, as an application would. */
  public LeaseStoreFactory leaseStore(Duration longestLease) {
    return redlock ? redlockGroup(longestLease) : clients.leaseStore();
  }

  public LettuceRedlock redlockGroup(Duration longestLease) {
    return clients.redlock().longestLease(longestLease);
  }

  /** Returns the hosts and ports, without credentials. */
  public String displayName() {
    return redisUris().stream().map(LettuceServers::address).collect(Collectors.joining(","));
  }

  @Override
  public String toString() {
    return displayName();
  }
}
