/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.redis.lettuce.internal.client.FakeServer.bulk;
import static dev.paddock.testkit.internal.TransportTesting.awaitFailure;
import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.text;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.ServerCheck;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.internal.TransportTesting;
import io.lettuce.core.cluster.RedisClusterClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commands to which a cluster node replies with an error, or does not reply. */
@Tag("ci")
final class ClusterRepliesTest {
  private static final String DONE = "*1\r\n" + bulk("done");
  private static final byte[] SCRIPT = bytes("return {'done'}");
  private static final byte[][] KEYS = {bytes("v{t}"), bytes("l{t}")};
  private static final byte[][] NONE = {};

  private final RealTimeEnvironment environment = RealTimeEnvironment.create();
  private final AtomicInteger evals = new AtomicInteger();
  private final List<String> received = new CopyOnWriteArrayList<>();
  private final AtomicInteger topologies = new AtomicInteger();
  private volatile IntFunction<String> answers = n -> DONE;
  private volatile int port;
  private volatile List<String> lastEval = List.of();
  private volatile int otherPort;
  private FakeServer server;
  private FakeServer other;
  private ClusterTransport transport;

  /** Starts two fake nodes. The second owns no slots, so only a redirect leads to it. */
  @BeforeEach
  void start() {
    server = node("owner");
    other = node("other");
    port = server.port();
    otherPort = other.port();
    transport = opened(TransportTesting.LONG_TIMEOUT_OPTIONS);
  }

  private FakeServer node(String name) {
    return new FakeServer(request ->
        switch (request.get(0)) {
          case "HELLO" -> FakeServer.hello("7.0.15");
          case "INFO" -> bulk("redis_version:7.0.15\r\nredis_mode:cluster\r\n");
          case "CLUSTER" -> cluster(name, request.get(1));
          case "ASKING" -> {
            received.add(name + " ASKING");
            yield "+OK\r\n";
          }
          case "EVAL" -> {
            if (request.get(1).equals(ServerCheck.PROBE_SCRIPT)) {
              yield bulk("OK");
            }
            received.add(name + " EVAL");
            lastEval = request;
            yield answers.apply(evals.getAndIncrement());
          }
          default -> "+OK\r\n";
        });
  }

  @AfterEach
  void close() throws Exception {
    transport.close();
    environment.close();
    server.close();
    other.close();
  }

  private ClusterTransport opened(StoreOptions options) {
    return ((ClusterStoreFactory)
            LettuceRedis.connect("redis://127.0.0.1:" + port + ",127.0.0.1:" + port))
        .openTransport(environment, options);
  }

  /**
   * Sets the nodes' replies.
   *
   * @param raw returns the raw reply to each EVAL, given its index
   */
  private void answering(IntFunction<String> raw) {
    answers = raw;
  }

  private void answeringTheImpatient(IntFunction<String> raw) {
    answers = raw;
    transport.close();
    transport = opened(TransportTesting.SHORT_TIMEOUT_OPTIONS);
  }

  private String cluster(String name, String subcommand) {
    if (!subcommand.equalsIgnoreCase("NODES")) {
      return bulk(name);
    }
    topologies.incrementAndGet();
    String nodes =
        """
        owner 127.0.0.1:%d@1 master - 0 0 1 connected 0-16383
        other 127.0.0.1:%d@1 master - 0 0 2 connected
        """
            .formatted(port, otherPort);
    return bulk(nodes.replaceFirst(name + " \\S+ ", "$0myself,"));
  }

  private CompletableFuture<List<byte[]>> eval() {
    return transport.eval(SCRIPT, KEYS, NONE).toCompletableFuture();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRYAGAIN Multiple keys request during rehashing of slot",
        "CLUSTERDOWN Hash slot not served",
        "CLUSTERDOWN The cluster is down",
        "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
        "READONLY You can't write against a read only replica.",
        "ERR UNDONE READONLY You can't write against a read only replica. script: 1, on @u:1.",
        "MOVED 1 ?:0"
      })
  void transientErrorReply_isRetried(String error) throws Exception {
    answering(n -> n < 3 ? "-" + error + "\r\n" : DONE);
    assertThat(text(get(eval()).get(0))).isEqualTo("done");
    assertThat(evals).hasValue(4);
    assertThat(transport.pendingRetryCount()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRYAGAIN Multiple keys request during rehashing of slot",
      })
  void transientErrorReply_thatPersists_isEventuallyThrown(String error) throws Exception {
    answeringTheImpatient(n -> "-" + error + "\r\n");
    assertThat(awaitFailure(eval())).isInstanceOf(RedisReplyException.class).hasMessage(error);
    assertThat(evals.get()).isGreaterThan(1);
    assertThat(transport.pendingRetryCount()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LOADING Redis is loading the dataset in memory",
        "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.",
        "NOSCRIPT No matching script. Please use EVAL.",
        "OOM command not allowed when used memory > 'maxmemory'.",
        "CROSSSLOT Keys in request don't hash to the same slot",
        "NOPERM this user has no permissions to run the 'eval' command",
        "ERR PARTIAL READONLY You can't write against a read only replica. script: 1, on @u:1.",
        "ERR the word NOTREADONLY is no code"
      })
  void nonTransientErrorReply_isNotRetried(String error) throws Exception {
    answering(n -> n == 0 ? "-" + error + "\r\n" : DONE);
    assertThat(awaitFailure(eval())).isInstanceOf(RedisReplyException.class).hasMessage(error);
    assertThat(evals).hasValue(1);
  }

  @Test
  void movedRedirect_withoutAHost_usesTheHostThatReplied() throws Exception {
    answering(n -> n == 0 ? "-MOVED 1 :" + otherPort + "\r\n" : DONE);
    assertThat(text(get(eval()).get(0))).isEqualTo("done");
    assertThat(received).containsExactly("owner EVAL", "other EVAL");
  }

  @Test
  void movedRedirect_isFollowed_andRefreshesTheTopology() throws Exception {
    answering(n -> n == 0 ? "-MOVED 1 127.0.0.1:" + otherPort + "\r\n" : DONE);
    // Supply a client, because Paddock's own client would also refresh the topology periodically.
    try (RedisClusterClient client = RedisClusterClient.create("redis://127.0.0.1:" + port)) {
      transport.close();
      transport =
          ((ClusterStoreFactory) LettuceRedis.using(client))
              .openTransport(environment, TransportTesting.LONG_TIMEOUT_OPTIONS);
      int before = topologies.get();
      assertThat(text(get(eval()).get(0))).isEqualTo("done");
      assertThat(received).containsExactly("owner EVAL", "other EVAL");
      waitUntil(() -> topologies.get() > before);
      transport.close();
    }
  }

  @Test
  void askRedirect_sendsAskingBeforeTheCommand() throws Exception {
    answering(n -> n == 0 ? "-ASK 1 127.0.0.1:" + otherPort + "\r\n" : DONE);
    assertThat(text(get(eval()).get(0))).isEqualTo("done");
    assertThat(received).containsExactly("owner EVAL", "other ASKING", "other EVAL");
  }

  @Test
  void eval_answeredWithAskThenTryAgain_isRetriedOnTheTargetWithNumkeysOne() throws Exception {
    answering(n ->
        switch (n) {
          case 0 -> "-ASK 1 127.0.0.1:" + otherPort + "\r\n";
          case 1 -> "-TRYAGAIN Multiple keys request during rehashing of slot\r\n";
          default -> DONE;
        });
    assertThat(text(get(eval()).get(0))).isEqualTo("done");
    assertThat(received)
        .containsExactly("owner EVAL", "other ASKING", "other EVAL", "other ASKING", "other EVAL");
    assertThat(lastEval.subList(2, lastEval.size())).containsExactly("1", "v{t}", "l{t}");
  }

  @Test
  void movedRedirect_toAnUnreachableNode_retriesOnTheKnownNode() throws Exception {
    answeringTheImpatient(n -> n == 0 ? "-MOVED 1 127.0.0.1:1\r\n" : DONE);
    // The MOVED reply names an unknown, unreachable node, so the command is retried on the original
    // node.
    assertThat(text(get(eval()).get(0))).isEqualTo("done");
  }

  @Test
  void connectionLostBeforeTheReply_commandIsResent() throws Exception {
    answering(n -> {
      if (n == 0) {
        throw new IllegalStateException("the connection ends");
      }
      return DONE;
    });
    assertThat(text(get(eval()).get(0))).isEqualTo("done");
    assertThat(evals).hasValue(2);
  }

  @Test
  void serverDownPastTheReconnectGracePeriod_commandsFailAsNotSent() throws Exception {
    answeringTheImpatient(n -> DONE);
    assertThat(text(get(eval()).get(0))).isEqualTo("done");
    server.close();
    ClusterNode node = requireNonNull(transport.node("127.0.0.1:" + port));
    waitUntil(() -> !node.gate().isUp());
    for (int i = 0; i < 3; i++) {
      assertThat(awaitFailure(eval()))
          .isInstanceOfSatisfying(
              StoreException.class, e -> assertThat(e.mayHaveHappened()).isFalse());
    }
    assertThat(node.gate().pendingCount()).isZero();
  }

  @Test
  void close_failsCommandsWaitingToBeRetried() throws Exception {
    answering(n -> "-TRYAGAIN later\r\n");
    CompletableFuture<List<byte[]>> reply = eval();
    waitUntil(() -> transport.pendingRetryCount() == 1);
    transport.close();
    assertThat(awaitFailure(reply))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("closed");
    assertThat(transport.pendingRetryCount()).isZero();
  }
}
