/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.fillstore.FillStoreHarness;
import dev.paddock.testkit.fillstore.FillStoreTck;
import dev.paddock.testkit.fillstore.RedisServerHarness;
import dev.paddock.testkit.internal.ServerRelease;
import dev.paddock.testkit.internal.TransportTesting;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The conformance suite on each supported server other than the bundled one. */
@Tag("full")
@ParameterizedClass
@EnumSource(names = "REDIS_7_0", mode = EnumSource.Mode.EXCLUDE)
final class LettuceReleasesFillStoreIT extends FillStoreTck {
  private static @Nullable RedisServerProcess server;

  @Parameter ServerRelease release;

  @BeforeParameterizedClassInvocation
  static void start(ServerRelease release) {
    server = release.start();
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    if (server != null) {
      server.close();
      server = null;
    }
  }

  @Override
  protected FillStoreHarness newHarness() {
    RedisServerProcess started = Objects.requireNonNull(server, release.name());
    return new RedisServerHarness(
        started,
        environment ->
            LettuceRedis.connect(started.uri())
                .open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS));
  }
}
