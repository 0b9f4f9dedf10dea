/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.redis.lettuce.LettuceRedlock;
import dev.paddock.redis.lettuce.LettuceServers;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Where Redis is. Holds passwords, and shows none. */
public final class Address {
  private final List<String> uris;
  private final boolean redlock;
  private final List<RedisURI> named;

  private Address(List<String> uris, boolean redlock) {
    this.uris = uris;
    this.redlock = redlock;
    this.named = uris.stream().flatMap(uri -> LettuceServers.named(uri).stream()).toList();
  }

  /**
   * Reads a URI.
   *
   * @param uri one that Paddock takes
   * @param user for a URI that has none; null for the default user
   * @param password for a URI that has none; null if there is none
   * @return the address
   * @throws IllegalArgumentException if it is malformed; the message does not repeat it
   */
  public static Address of(String uri, @Nullable String user, @Nullable String password) {
    String whole = RedisUriText.withCredentials(uri, user, password);
    return new Address(List.of(whole), RedisUriText.hasRedlockScheme(whole));
  }

  /**
   * Reads the URIs of the servers of a Redlock.
   *
   * @param uris one for each server, or one of the kind {@code redlock://host,host}
   * @param user as for {@link #of}
   * @param password as for {@link #of}
   * @return the address
   * @throws IllegalArgumentException if one is malformed; the message does not repeat it
   */
  public static Address redlock(
      List<String> uris, @Nullable String user, @Nullable String password) {
    List<String> whole =
        uris.stream().map(uri -> RedisUriText.withCredentials(uri, user, password)).toList();
    Address address = new Address(whole, true);
    if (address.named.stream().anyMatch(uri -> !uri.getSentinels().isEmpty())) {
      throw new IllegalArgumentException(
          "Redlock servers cannot use Sentinel: specify each as redis://host:port");
    }
    return address;
  }

  /**
   * Tells whether these are the servers of a Redlock.
   *
   * @return true for independent servers of which a majority decides
   */
  public boolean isRedlock() {
    return redlock;
  }

  /**
   * Lists what the URIs name.
   *
   * @return a server, Sentinels, seed nodes of a cluster, or servers of a Redlock
   */
  public List<RedisURI> named() {
    return named;
  }

  /**
   * Connects for values.
   *
   * @return as {@link LettuceRedis#connect(String)}
   * @throws IllegalArgumentException if these are servers of a Redlock
   */
  public StoreFactory caches() {
    if (redlock) {
      throw new IllegalArgumentException(
          "a Redlock stores no cached values: pass the cache's Redis with --redis");
    }
    return LettuceRedis.connect(uris.get(0));
  }

  /**
   * Connects for looking at leases.
   *
   * @param longestLease the longest lease of a Redlock
   * @return a factory
   * @throws IllegalArgumentException if the servers of a Redlock are too few, or too many
   */
  public LeaseStoreFactory leases(Duration longestLease) {
    return redlock ? group(longestLease).toInspect() : locks(longestLease);
  }

  /** Connects as an application does, to acquire leases. */
  public LeaseStoreFactory locks(Duration longestLease) {
    return redlock ? group(longestLease) : LettuceRedis.leases(uris.get(0));
  }

  /** Returns the Redlock group of these servers. */
  public LettuceRedlock group(Duration longestLease) {
    LettuceRedlock all =
        uris.size() == 1 ? LettuceRedis.redlock(uris.get(0)) : LettuceRedis.redlock(uris);
    return all.longestLease(longestLease);
  }

  /**
   * Names the servers.
   *
   * @return hosts and ports; no credentials
   */
  public String shown() {
    return named.stream().map(LettuceServers::address).collect(Collectors.joining(","));
  }

  @Override
  public String toString() {
    return shown();
  }
}
