/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.cli.common.Certificates;
import dev.paddock.cli.common.RedisClients;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.redis.lettuce.internal.client.LettuceServers;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.List;

/** Validates Redis URIs through Paddock, whose error messages never contain passwords. */
public final class RedisAddress {

  private RedisAddress() {}

  /**
   * Converts a Paddock URI to Lettuce URIs: one per cluster seed node, or else a single one.
   *
   * @throws IllegalArgumentException as {@link #clients}
   */
  public static List<RedisURI> parse(String uri) {
    return clients(uri).uris();
  }

  /**
   * Parses a Paddock URI, and reads the JVM's key store if the URI uses TLS.
   *
   * @throws IllegalArgumentException if either is unusable; the message does not include the URI
   */
  public static RedisClients clients(String uri) {
    LettuceRedis.connect(uri);
    return RedisClients.of(LettuceServers.named(uri), Certificates.OF_JVM);
  }

  /** Returns whether the URI lists Sentinels or several cluster nodes. */
  public static boolean isMultiNode(String uri) {
    List<RedisURI> uris = parse(uri);
    return uris.size() > 1 || !uris.get(0).getSentinels().isEmpty();
  }

  /** Throws a {@link StoreException} with advice if Paddock cannot connect to the URI. */
  public static void checkConnection(String uri) {
    Paddock.newBuilder().store(clients(uri).cacheStore()).build().close();
  }

  /** Waits until a server that the demo started accepts connections. */
  public static void awaitLocalServer(String uri, Duration limit) {
    try {
      Paddock.newBuilder().store(uri).connectTimeout(limit).build().close();
    } catch (StoreException e) {
      throw new DemoException(
          "the demo's own Redis did not answer within "
              + limit.toSeconds()
              + " s: this machine is too busy; try again",
          e);
    }
  }
}
