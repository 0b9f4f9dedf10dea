/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.docs;

import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FillStoreHarness;
import dev.paddock.testkit.internal.FillStoreTck;
import dev.paddock.testkit.internal.RedisServerHarness;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** Shows how a backend's author runs the conformance suite. It is compiled but not run. */
final class BackendExample {
  private BackendExample() {}

  private static StoreFactory myStore(String uri) {
    return LettuceRedis.connect(uri);
  }

  static final class MyStoreSuite extends FillStoreTck {
    private static RedisServerProcess server;

    @BeforeAll
    static void startServer() {
      server = RedisServerProcess.start();
    }

    @AfterAll
    static void stopServer() {
      server.close();
    }

    @Override
    protected FillStoreHarness newHarness() {
      StoreOptions options = new StoreOptions(Duration.ofSeconds(30), Duration.ofSeconds(30));
      return new RedisServerHarness(
          server, environment -> myStore(server.uri()).open(environment, options));
    }
  }
}
