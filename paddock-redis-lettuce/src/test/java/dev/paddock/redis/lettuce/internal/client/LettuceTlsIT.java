/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.redis.lettuce.internal.client.LettuceTransports.open;
import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.StoreException;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.StoreFactory;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Needs an installed redis-server with TLS support, which the bundled server lacks. */
@Tag("ci")
final class LettuceTlsIT {
  @TempDir private static Path folder;

  private static RedisServerProcess server;
  private static Path trusted;
  private static int tlsPort;
  private final RealTimeEnvironment environment = RealTimeEnvironment.create();

  @BeforeAll
  static void start() throws Exception {
    TlsServer started = TlsServer.start(folder);
    server = started.process();
    trusted = started.certificate();
    tlsPort = started.tlsPort();
  }

  @AfterAll
  static void stop() {
    if (server != null) {
      server.close();
    }
  }

  @AfterEach
  void close() {
    environment.close();
  }

  /** A client that trusts the certificate. */
  private static RedisClient trusting() {
    RedisClient client = RedisClient.create();
    client.setOptions(
        ClientOptions.builder()
            .sslOptions(
                SslOptions.builder().jdkSslProvider().trustManager(trusted.toFile()).build())
            .build());
    return client;
  }

  private void works(StoreFactory factory) throws Exception {
    LettuceTransport transport = open(factory, environment);
    try {
      assertThat(get(transport.get(bytes("k")))).isNull();
      CompletableFuture<Boolean> hinted = new CompletableFuture<>();
      assertThat(get(transport.subscribe(bytes("c"), message -> hinted.complete(true)).ready()))
          .isTrue();
      server.console().command("PUBLISH", "c", "");
      assertThat(get(hinted)).isTrue();
    } finally {
      transport.close();
    }
  }

  private void isRefused(StoreFactory factory, String... hints) {
    Throwable thrown = catchThrowable(() -> open(factory, environment));
    assertThat(thrown).isInstanceOf(StoreException.class);
    assertThat(thrown.getMessage()).contains(hints);
  }

  @Test
  void trustedCertificate_connects() throws Exception {
    RedisClient client = trusting();
    try {
      works(LettuceRedis.using(client, RedisURI.create("rediss://127.0.0.1:" + tlsPort)));
    } finally {
      client.shutdown(0, 2, TimeUnit.SECONDS);
    }
  }

  @Test
  void certificateOfAnotherName_isRefused_unlessOnlyTheIssuerIsVerified() throws Exception {
    RedisClient client = trusting();
    try {
      isRefused(
          LettuceRedis.using(client, RedisURI.create("rediss://localhost:" + tlsPort)),
          "localhost:" + tlsPort,
          "TLS failed");
      works(
          LettuceRedis.using(
              client, RedisURI.create("rediss://localhost:" + tlsPort + "?verifyPeer=CA")));
    } finally {
      client.shutdown(0, 2, TimeUnit.SECONDS);
    }
  }

  @Test
  void unknownCertificate_isRefused_unlessNothingIsVerified() throws Exception {
    String uri = "rediss://u:hunter22@127.0.0.1:" + tlsPort;
    isRefused(LettuceRedis.connect(uri), "127.0.0.1:" + tlsPort, "TLS failed", "trust store");

    works(LettuceRedis.connect("rediss://127.0.0.1:" + tlsPort + "?verifyPeer=NONE"));
  }

  @Test
  void plainUri_toATlsPort_errorSuggestsRediss() {
    isRefused(LettuceRedis.connect("redis://127.0.0.1:" + tlsPort), "rediss://");
  }

  @Test
  @Tag("full") // Waits for the handshake timeout of 10 s.
  void tlsUri_toAPlainPort_errorSuggestsCheckingThePort() {
    isRefused(
        LettuceRedis.connect("rediss://127.0.0.1:" + server.port()),
        "TLS failed",
        "check that the port speaks TLS");
  }
}
