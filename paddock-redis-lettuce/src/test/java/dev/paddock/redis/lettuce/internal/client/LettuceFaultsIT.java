/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.testkit.internal.TransportTesting.awaitFailure;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.text;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.internal.TransportFaultsSuite;
import dev.paddock.testkit.internal.TransportTesting;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class LettuceFaultsIT extends TransportFaultsSuite<LettuceTransport> {
  @Override
  protected LettuceTransport open(StoreOptions options) {
    return LettuceTransports.open(LettuceRedis.connect(proxy.uri()), environment, options);
  }

  @Override
  protected int pendingCommandCount() {
    return transport.gate().pendingCount();
  }

  private void beImpatient() {
    reopen(TransportTesting.SHORT_TIMEOUT_OPTIONS);
    waitUntil(() -> proxy.connections() == 1);
  }

  /** Resets the connection and waits until the transport has reconnected. */
  private void reconnect() {
    Object node = transport.nodeOf(TEST_KEY);
    proxy.reset();
    waitUntil(() -> !transport.nodeOf(TEST_KEY).equals(node));
  }

  @Test
  void droppedReplies_commandStaysPendingUntilAReconnect() throws Exception {
    proxy.blackHoleDown(true);
    CompletableFuture<byte[]> read = transport.get(TEST_KEY).toCompletableFuture();
    waitUntil(() -> server.console().text("INFO", "commandstats").contains("cmdstat_get:"));
    assertThat(read).isNotDone();
    assertThat(transport.gate().pendingCount()).isEqualTo(1);
    proxy.healByReset();

    assertThat(get(read)).isNull();
    assertThat(transport.gate().pendingCount()).isZero();
  }

  @Test
  void prolongedPacketLoss_replacesTheConnection() throws Exception {
    beImpatient();
    proxy.blackHoleUp(true);
    CompletableFuture<byte[]> first = transport.get(TEST_KEY).toCompletableFuture();
    // The connection is never reset, so only unanswered commands reveal that the peer is gone.
    waitUntil(() -> {
      CompletableFuture<byte[]> read = transport.get(TEST_KEY).toCompletableFuture();
      return read.isCompletedExceptionally() && failsAsNotExecuted(read);
    });
    assertThat(first).isNotDone();
    // The new connection's handshake was dropped too, so reset that connection.
    proxy.healByReset();

    assertThat(get(first)).isNull();
    waitUntil(() -> works(transport.get(TEST_KEY)));
  }

  @Test
  void briefDisconnects_failNoRead() throws Exception {
    List<CompletableFuture<byte[]>> reads = new ArrayList<>();
    for (int cut = 0; cut < 10; cut++) {
      Object node = transport.nodeOf(TEST_KEY);
      proxy.reset();
      waitUntil(() -> {
        reads.add(transport.get(TEST_KEY).toCompletableFuture());
        return !transport.nodeOf(TEST_KEY).equals(node);
      });
    }
    for (CompletableFuture<byte[]> read : reads) {
      assertThat(get(read)).isNull();
    }
    assertThat(transport.gate().pendingCount()).isZero();
  }

  @Test
  void outage_failsCommandsWithoutSendingOrQueueingThem() throws Exception {
    beImpatient();
    assertThat(get(transport.get(TEST_KEY))).isNull();
    server.kill();
    try {
      waitUntil(() -> !transport.gate().isUp());
      waitUntil(() ->
          failsAsNotExecuted(transport.get(TEST_KEY))
              // Once the transport stops queuing commands for a reconnect, they must fail
              // immediately.
              && transport.get(TEST_KEY).toCompletableFuture().isCompletedExceptionally());
      int before = transport.gate().pendingCount();
      for (int i = 0; i < 20_000; i++) {
        CompletableFuture<?> failed =
            transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY).toCompletableFuture();
        assertThat(failed).isCompletedExceptionally();
      }
      assertThat(transport.gate().pendingCount()).isEqualTo(before);
      assertThat(failsAsNotExecuted(transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY)))
          .isTrue();
    } finally {
      server.restart();
    }

    waitUntil(() -> works(transport.get(TEST_KEY)));
    assertThat(readCounter()).isEqualTo("0");
    assertThat(transport.gate().pendingCount()).isZero();
  }

  private static boolean works(CompletionStage<?> stage) throws Exception {
    return get(stage.handle((value, thrown) -> thrown == null));
  }

  @Test
  void serverRestart_reconnects_andCachedScriptsAreGone() throws Exception {
    String sha = server.console().text("SCRIPT", "LOAD", INCR_SCRIPT);
    get(transport.evalsha(sha, SCRIPT_KEYS, EMPTY_ARRAY));
    Object node = transport.nodeOf(TEST_KEY);
    server.kill();
    server.restart();
    waitUntil(() -> !transport.nodeOf(TEST_KEY).equals(node));

    assertThat(awaitFailure(transport.evalsha(sha, SCRIPT_KEYS, EMPTY_ARRAY)))
        .hasMessageContaining("NOSCRIPT");
    assertThat(text(get(transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY)).get(0)))
        .isEqualTo("1");
  }

  @Test
  void repeatedConnectionResets_everyPendingCommandStillRunsAtLeastOnce() throws Exception {
    List<CompletableFuture<List<byte[]>>> replies = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      replies.add(transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY).toCompletableFuture());
      if (i % 50 == 25) {
        proxy.reset();
      }
      if (i % 50 == 49) {
        reconnect();
      }
    }
    for (CompletableFuture<List<byte[]>> reply : replies) {
      get(reply);
    }
    assertThat(Integer.parseInt(readCounter())).isGreaterThanOrEqualTo(300);
  }
}
