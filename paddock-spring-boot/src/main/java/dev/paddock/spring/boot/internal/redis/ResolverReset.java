/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.spring.boot.internal.SpringInternals;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DefaultClientResources;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Keeps later DNS lookups from joining those that are running when a Lettuce factory stops.
 *
 * <p>A connection that Paddock opens through the factory looks its name up on the application's I/O
 * threads. These end with the factory, and Netty then never completes the lookup, or any that joins
 * it. Paddock cannot keep those threads alive, as it does its own.
 */
final class ResolverReset implements Runnable {
  private final @Nullable ClientResources resources;

  /** Reads the factory now, because a refresh-scoped one may be gone by the time of the reset. */
  ResolverReset(RedisConnectionFactory factory) {
    LettuceClientConfiguration settings =
        ((LettuceConnectionFactory) SpringInternals.unwrapProxy(factory)).getClientConfiguration();
    // A mocked factory has no settings.
    resources = settings == null ? null : settings.getClientResources().orElse(null);
  }

  @Override
  public void run() {
    Object resolvers =
        resources == null
            ? DefaultClientResources.DEFAULT_ADDRESS_RESOLVER_GROUP
            : resources.addressResolverGroup();
    if (resolvers != null) {
      SpringInternals.forgetRunningLookups(resolvers);
    }
  }
}
