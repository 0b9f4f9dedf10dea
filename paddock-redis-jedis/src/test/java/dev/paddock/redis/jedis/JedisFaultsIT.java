/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static dev.paddock.testkit.internal.TransportTesting.awaitFailure;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.text;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.StoreException;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.internal.TransportFaultsSuite;
import dev.paddock.testkit.internal.TransportTesting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Tests commands when connections break and when servers hang or die. */
@Tag("ci")
final class JedisFaultsIT extends TransportFaultsSuite<JedisTransport> {
  @Override
  protected JedisTransport open(StoreOptions options) {
    return JedisRedis.connect(proxy.uri()).openTransport(environment, options, false);
  }

  @Override
  protected int pendingCommandCount() {
    return transport.pendingCount();
  }

  private void beImpatient() {
    reopen(TransportTesting.SHORT_TIMEOUT_OPTIONS);
  }

  @Test
  void blockingGet_withAnIdleConnection_completesOnTheCallingThread() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    server.console().command("SET", TEST_KEY, "v");
    Thread here = Thread.currentThread();
    List<Thread> threads = new ArrayList<>();

    CompletionStage<byte[]> reply = transport.getHere(TEST_KEY);

    assertThat(reply.toCompletableFuture()).isCompleted();
    reply.thenAccept(value -> threads.add(Thread.currentThread()));
    assertThat(threads).containsExactly(here);
    assertThat(text(get(reply))).isEqualTo("v");
    assertThat(transport.pendingCount()).isZero();
  }

  @Test
  void asyncGet_doesNotBlockTheCallingThread() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    server.pause();
    CompletableFuture<byte[]> reply;
    try {
      // This call would block if it read the reply on the calling thread.
      reply = transport.get(TEST_KEY).toCompletableFuture();
      assertThat(reply).isNotDone();
    } finally {
      server.resume();
    }
    assertThat(get(reply)).isNull();
  }

  @Test
  void blockingGet_onAnInterruptedThread_succeedsAndKeepsTheInterrupt() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    Thread.currentThread().interrupt();
    CompletionStage<byte[]> reply = transport.getHere(TEST_KEY);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(get(reply)).isNull();
  }

  @Test
  void read_afterTheServerClosedAnIdleConnection_succeeds() throws Exception {
    for (int cut = 0; cut < 10; cut++) {
      assertThat(get(transport.get(TEST_KEY))).isNull();
      proxy.reset();
      assertThat(get(transport.getHere(TEST_KEY))).isNull();
    }
    assertThat(transport.pendingCount()).isZero();
  }

  @Test
  void nodeOf_afterAReconnect_returnsADifferentServerIdentity() throws Exception {
    assertThat(get(transport.get(TEST_KEY))).isNull();
    Object node = transport.nodeOf(TEST_KEY);
    assertThat(get(transport.get(TEST_KEY))).isNull();
    assertThat(transport.nodeOf(TEST_KEY)).isEqualTo(node);
    proxy.reset();
    assertThat(get(transport.getHere(TEST_KEY))).isNull();

    assertThat(transport.nodeOf(TEST_KEY)).isNotEqualTo(node);
  }

  @Test
  void unansweredCommand_timesOutWithAnUnknownOutcome() throws Exception {
    beImpatient();
    assertThat(get(transport.get(TEST_KEY))).isNull();
    proxy.blackHoleDown(true);

    Throwable here = awaitFailure(transport.getHere(TEST_KEY));
    // The read's connection was discarded. This command opens a new one, which also hangs.
    Throwable there = awaitFailure(transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY));

    assertThat(here).isInstanceOf(StoreException.class).hasMessageContaining("no answer");
    assertThat(((StoreException) here).mayHaveHappened()).isTrue();
    assertThat(there).isInstanceOf(StoreException.class);
    proxy.heal();
    waitUntil(() -> get(transport.get(TEST_KEY).handle((value, thrown) -> thrown == null)));
  }

  @Test
  void outage_failsCommandsWithoutSendingThem_thenRecovers() throws Exception {
    beImpatient();
    assertThat(get(transport.get(TEST_KEY))).isNull();
    server.kill();
    try {
      waitUntil(() ->
          failsAsNotExecuted(transport.get(TEST_KEY))
              && awaitFailure(transport.get(TEST_KEY)).toString().contains("reconnecting"));
      for (int i = 0; i < 2_000; i++) {
        assertThat(failsAsNotExecuted(transport.eval(INCR_SCRIPT, SCRIPT_KEYS, EMPTY_ARRAY)))
            .isTrue();
      }
    } finally {
      server.restart();
    }
    waitUntil(() -> get(transport.get(TEST_KEY).handle((value, thrown) -> thrown == null)));
    assertThat(readCounter()).isEqualTo("0");
    waitUntil(() -> transport.pendingCount() == 0);
  }

  @Test
  void close_whileTheServerHangs_failsPendingReadsImmediately() throws Exception {
    // Use a command timeout far longer than the test's own time limit.
    reopen(new StoreOptions(TransportTesting.TEST_TIMEOUT, Duration.ofMinutes(10)));
    assertThat(get(transport.get(TEST_KEY))).isNull();
    server.pause();
    try {
      CompletableFuture<byte[]> there = transport.get(TEST_KEY).toCompletableFuture();
      transport.close();
      assertThat(awaitFailure(there)).isInstanceOf(StoreException.class);
      assertThat(awaitFailure(transport.getHere(TEST_KEY))).isInstanceOf(StoreException.class);
    } finally {
      server.resume();
    }
  }

  @Test
  void closedConnection_doesNotSilentlyReconnect() throws Exception {
    NonReconnectingConnection connection =
        new NonReconnectingConnection(
            new HostAndPort("127.0.0.1", server.port()),
            DefaultJedisClientConfig.builder().database(3).build());
    assertThat(connection.ping()).isTrue();
    connection.forceDisconnect();

    // A plain Jedis connection would reconnect here, and silently use database 0.
    assertThatThrownBy(connection::ping).isInstanceOf(JedisConnectionException.class);
  }
}
