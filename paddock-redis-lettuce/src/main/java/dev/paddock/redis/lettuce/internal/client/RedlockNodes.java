/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.internal.store.RedlockLeaseStore;
import dev.paddock.redis.internal.store.RedlockNode;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreOptions;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Checks and connects the servers of a Redlock. */
public final class RedlockNodes {
  private static final int MIN_SERVERS = 3;

  private RedlockNodes() {}

  /** Returns the URIs if they can form a Redlock, and throws otherwise. */
  public static List<RedisURI> check(List<RedisURI> uris) {
    if (uris.size() < MIN_SERVERS) {
      throw new IllegalArgumentException(
          "Redlock needs 3 servers at least, preferably an odd number, not " + uris.size());
    }
    if (uris.stream().anyMatch(RedisUris::hasSentinels)) {
      throw new IllegalArgumentException(
          "the servers of a Redlock must be independent: list their own addresses, not Sentinels");
    }
    return uris;
  }

  /** Returns a factory for diagnostics, whose stores open even if no majority can grant leases. */
  public static LeaseStoreFactory toInspect(
      ClientOptions clientOptions, List<RedisURI> uris, Duration longestLease) {
    check(uris);
    ClientTemplate template = new ClientTemplate(null, clientOptions);
    return (environment, options) ->
        RedlockLeaseStore.openToInspect(
            connect(template, uris, environment, options), longestLease, environment, options);
  }

  /** Starts connecting to all servers. Their shared client closes with the last transport. */
  public static List<RedlockNode> connect(
      ClientTemplate template, List<RedisURI> uris, Environment environment, StoreOptions options) {
    OwnedClient owned =
        new OwnedClient(template.forLocks(), environment, options.connectTimeout(), options);
    RedisClient client = owned.standaloneClient();
    AtomicInteger open = new AtomicInteger(uris.size());
    Runnable onClosed =
        () -> {
          if (open.decrementAndGet() == 0) {
            var _ = owned.shutdown();
          }
        };
    List<RedlockNode> nodes = new ArrayList<>();
    for (RedisURI uri : uris) {
      LettuceStoreFactory connector = new LettuceStoreFactory(client, uri, ReadFrom.UPSTREAM);
      BackgroundConnectTransport transport =
          new BackgroundConnectTransport(
              RedisUris.address(uri),
              environment,
              () -> connector.openTransport(environment, options),
              onClosed);
      transport.startConnecting();
      nodes.add(new RedlockNode(serverName(uri), transport));
    }
    return nodes;
  }

  /** Returns a server's name, including its database, since each database has its own keys. */
  public static String serverName(RedisURI uri) {
    return RedisUris.address(uri) + (uri.getDatabase() == 0 ? "" : "/" + uri.getDatabase());
  }
}
