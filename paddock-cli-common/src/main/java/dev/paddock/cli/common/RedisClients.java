/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.common;

import dev.paddock.redis.lettuce.LettuceClients;
import dev.paddock.redis.lettuce.LettuceRedlock;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisURI;
import java.util.List;

/**
 * Creates Paddock's stores for a deployment, with the user's certificates.
 *
 * @param uris one for a server or Sentinel group, or one per cluster seed or Redlock server
 */
public record RedisClients(List<RedisURI> uris, ClientOptions options) {
  /**
   * Reads the certificates if a URI uses TLS, but does not connect yet.
   *
   * @throws IllegalArgumentException if a certificate is unusable
   */
  public static RedisClients of(List<RedisURI> uris, Certificates certificates) {
    ClientOptions.Builder options = ClientOptions.builder();
    if (uris.stream().anyMatch(RedisURI::isSsl)) {
      options.sslOptions(certificates.toSslOptions());
    }
    return new RedisClients(uris, options.build());
  }

  public StoreFactory cacheStore() {
    return uris.size() > 1
        ? clients().connect(uris)
        : clients().connect(uris.getFirst(), ReadFrom.UPSTREAM);
  }

  public LeaseStoreFactory leaseStore() {
    return uris.size() > 1 ? clients().leases(uris) : clients().leases(uris.getFirst());
  }

  public LettuceRedlock redlock() {
    return clients().redlock(uris);
  }

  private LettuceClients clients() {
    return LettuceClients.with(null, options);
  }
}
