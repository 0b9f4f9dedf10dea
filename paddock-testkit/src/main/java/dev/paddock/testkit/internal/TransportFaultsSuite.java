/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static dev.paddock.testkit.internal.TransportTesting.awaitFailure;
import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.text;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.ConnectionPolicy;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests how a Redis client handles broken connections and a hung server. The subclasses live in the
 * client modules, because each client's transport class is package-private.
 */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // JUnit's lifecycle methods set the fields.
public abstract class TransportFaultsSuite<T extends RedisTransport> {
  protected static final byte[] TEST_KEY = bytes("k");
  protected static final byte[][] SCRIPT_KEYS = {TEST_KEY};
  protected static final byte[][] EMPTY_ARRAY = {};
  protected static final byte[] INCR_SCRIPT =
      bytes("return {tostring(redis.call('INCR', KEYS[1]))}");

  protected static RedisServerProcess server;
  protected final RealTimeEnvironment environment = RealTimeEnvironment.create();
  protected FaultProxy proxy;
  protected T transport;

  protected TransportFaultsSuite() {}

  /** Opens a transport to {@link #proxy}. */
  protected abstract T open(StoreOptions options);

  protected abstract int pendingCommandCount();

  @BeforeAll
  static void startServer() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @BeforeEach
  final void connect() {
    server.console().command("FLUSHALL");
    server.console().command("CONFIG", "RESETSTAT");
    proxy = FaultProxy.to(server.port());
    transport = open(TransportTesting.LONG_TIMEOUT_OPTIONS);
  }

  @AfterEach
  final void close() {
    transport.close();
    proxy.close();
    environment.close();
  }

  protected final void reopen(StoreOptions options) {
    transport.close();
    transport = open(options);
  }

  protected final String readCounter() {
    Object reply = server.console().command("GET", TEST_KEY);
    return reply instanceof byte[] bytes ? String.valueOf(text(bytes)) : "0";
  }

  protected static boolean failsAsNotExecuted(CompletionStage<?> stage) throws Exception {
    Throwable thrown = awaitFailure(stage);
    assertThat(thrown).isInstanceOf(StoreException.class);
    return !((StoreException) thrown).mayHaveHappened();
  }

  @Test
  final void connectionLost_beforeRequestArrives_resendsRequest() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    proxy.blackHoleUp(true);
    CompletableFuture<List<byte[]>> reply =
        transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY).toCompletableFuture();
    CompletableFuture<byte @Nullable []> read = transport.get(TEST_KEY).toCompletableFuture();
    assertThat(readCounter()).isEqualTo("0");
    proxy.healByReset();

    assertThat(text(get(reply).get(0))).isEqualTo("1");
    assertThat(text(get(read))).isEqualTo("1");
    assertThat(readCounter()).isEqualTo("1");
  }

  @Test
  final void connectionLost_beforeReplyArrives_resendsRequest() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    proxy.blackHoleDown(true);
    CompletableFuture<List<byte[]>> reply =
        transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY).toCompletableFuture();
    waitUntil(() -> readCounter().equals("1"));
    assertThat(reply).isNotDone();
    proxy.healByCut();

    // The script ran twice, which is why all of Paddock's scripts must be idempotent.
    assertThat(text(get(reply).get(0))).isEqualTo("2");
  }

  @Test
  final void pausedServer_repliesAfterResuming() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    server.pause();
    CompletableFuture<List<byte[]>> reply;
    try {
      reply = transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY).toCompletableFuture();
      assertThat(reply).isNotDone();
    } finally {
      server.resume();
    }

    assertThat(text(get(reply).get(0))).isEqualTo("1");
  }

  @Test
  @Tag("full")
  final void pausedServer_underLoad_limitsPendingCommands() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    server.pause();
    List<CompletableFuture<byte @Nullable []>> open = new ArrayList<>();
    List<CompletableFuture<byte @Nullable []>> refused = new ArrayList<>();
    try {
      for (int i = 0; i < ConnectionPolicy.MAX_PENDING_COMMANDS + 1000; i++) {
        CompletableFuture<byte @Nullable []> read = transport.get(TEST_KEY).toCompletableFuture();
        (i < ConnectionPolicy.MAX_PENDING_COMMANDS ? open : refused).add(read);
      }
      assertThat(pendingCommandCount()).isEqualTo(ConnectionPolicy.MAX_PENDING_COMMANDS);
      for (CompletableFuture<byte @Nullable []> each : refused) {
        assertThat(each).isCompletedExceptionally();
      }
      assertThat(failsAsNotExecuted(refused.get(0))).isTrue();
      assertThat(open).noneMatch(CompletableFuture::isDone);
    } finally {
      server.resume();
    }
    for (CompletableFuture<byte @Nullable []> each : open) {
      assertThat(get(each)).isNull();
    }
    assertThat(pendingCommandCount()).isZero();
  }

  @Test
  final void largeValue_writtenAndRead_arrivesIntact() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    byte[] large = new byte[8 * 1024 * 1024];
    large[large.length - 1] = 7;
    byte[] set = bytes("redis.call('SET', KEYS[1], ARGV[1]) return {}");
    get(transport.eval(set, SCRIPT_KEYS, new byte[][] {large}));
    List<CompletableFuture<byte @Nullable []>> reads =
        Stream.generate(() -> transport.get(TEST_KEY).toCompletableFuture()).limit(5).toList();

    assertThat(get(transport.getHere(TEST_KEY))).isEqualTo(large);
    for (CompletableFuture<byte @Nullable []> read : reads) {
      assertThat(get(read)).isEqualTo(large);
    }
  }
}
