/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreOptions;
import java.time.Duration;

@FunctionalInterface
public interface StoreOpener<S> {
  S open(RedisTransport transport, Environment environment, StoreOptions options);

  default S openOrCloseTransport(
      RedisTransport transport, String server, Environment environment, StoreOptions options) {
    try {
      return open(transport, environment, options);
    } catch (StoreException e) {
      transport.close();
      throw new StoreException(server + ": " + e.getMessage(), e, e.mayHaveHappened());
    } catch (RuntimeException | Error e) {
      transport.close();
      throw e;
    }
  }

  static StoreOptions withRemainingConnectTimeout(
      Environment environment, long startNanos, StoreOptions options) {
    long left = options.connectTimeout().toNanos() - (environment.nanoTime() - startNanos);
    return new StoreOptions(Duration.ofNanos(Math.max(1_000_000, left)), options.commandTimeout());
  }
}
