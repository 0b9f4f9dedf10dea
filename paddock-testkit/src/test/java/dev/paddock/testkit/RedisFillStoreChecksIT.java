/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.fillstore.RedisServerHarness;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the store's checks of a real server, and of the database that a notification is from. */
final class RedisFillStoreChecksIT {
  private static final byte[] SPACE = "c:".getBytes(UTF_8);
  private static final StoreKey KEY = StoreKey.of("c:unused");
  private static RedisServerProcess server;

  private RedisServerHarness harness;
  private FillStore store;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void open() {
    server.console().command("ACL", "SETUSER", "default", "allkeys", "+@all");
    harness =
        new RedisServerHarness(
            server,
            environment ->
                RedisFillStore.open(
                    new SocketRedisTransport(server.port()),
                    environment,
                    AdoptedFormContract.OPTIONS));
    store = harness.open(harness.environment());
  }

  @AfterEach
  void close() {
    store.close();
    harness.close();
  }

  @Test
  void writeProbe_onAHealthyServer_leavesNoKeys() {
    harness.await(store.probe(KEY));

    assertThat(server.console().snapshot()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "CONFIG SET maxmemory 1, OOM",
    "ACL SETUSER default -@scripting, NOPERM",
    "ACL SETUSER default resetkeys ~c:*, NOPERM",
    "ACL SETUSER default resetkeys ~pdk:*, NOPERM",
    "ACL SETUSER default -setrange, command"
  })
  void writeProbe_redisOutOfMemoryOrAclDeniesAccess_failsWithTheRedisError(
      String command, String cause) {
    server.console().command((Object[]) command.split(" "));

    assertThatThrownBy(() -> harness.await(store.probe(KEY))).hasMessageContaining(cause);
  }

  @Test
  void watch_ignoresInvalidationsPublishedFromAnotherDatabase() {
    CompletableFuture<String> first = new CompletableFuture<>();
    ChangeListener listener =
        new ChangeListener() {
          @Override
          public void changed(StoreKey key) {}

          @Override
          public void raised(String label, long barrierMillis) {
            first.complete(label);
          }

          @Override
          public void missed() {}
        };
    harness.await(store.watch(SPACE, listener).ready());

    // Publish the message that a clear in another database would send.
    server.console().command("PUBLISH", "pdk:changes:c:", "B0001795970224265a");
    harness.await(
        store.raiseBarrier(
            new BarrierRequest(BarrierRequest.keyOf(SPACE, "own"), SPACE, "town", 0, 3_600_000)));

    assertThat(harness.await(first)).isEqualTo("town");
  }
}
