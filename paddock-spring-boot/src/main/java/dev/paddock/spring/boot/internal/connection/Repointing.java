/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import dev.paddock.spring.boot.internal.Logs;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Notices that the factory behind Paddock's own manager has got another server or database. */
final class Repointing {
  private final Supplier<Object> address;
  private final Object first;
  private final AtomicBoolean seen = new AtomicBoolean();

  Repointing(RedisConnectionFactory factory) {
    this.address = FactoryStores.address(factory, true);
    this.first = address.get();
  }

  /** Stays true, because the near cache has missed changes by the time the factory comes back. */
  boolean hasHappened() {
    if (!seen.get() && !address.get().equals(first) && seen.compareAndSet(false, true)) {
      Logs.of(FactoryStores.class)
          .warn(
              "The connection factory has another server or database now, so "
                  + FactoryStores.NO_CACHING
                  + ".");
    }
    return seen.get();
  }
}
