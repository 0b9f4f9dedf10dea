/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.VirtualEnvironment;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.ValueOutput;
import io.lettuce.core.protocol.CommandType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class PrimaryCheckTest {
  private static final Duration BRIDGE = Duration.ofSeconds(1);
  private static final List<byte[]> PRIMARY = List.of(bytes("master"), bytes("1"));
  private static final List<byte[]> REPLICA = List.of(bytes("slave"), bytes("h"), bytes("1"));

  private final VirtualEnvironment environment = new VirtualEnvironment(1);
  private final List<RedisCall<?>> wired = new ArrayList<>();
  private final List<CompletableFuture<List<byte[]>>> asked = new ArrayList<>();
  private boolean closed;
  private final CommandGate gate =
      new CommandGate(
          environment,
          "m",
          RedisUris.redactorFor(RedisUris.parse("redis://h:1")),
          BRIDGE.toNanos(),
          100,
          wired::add,
          () -> {});
  private final PrimaryCheck check =
      new PrimaryCheck(environment, gate, BRIDGE.toNanos(), this::role);

  private CompletionStage<List<byte[]>> role() {
    if (closed) {
      throw new IllegalStateException("closed");
    }
    CompletableFuture<List<byte[]>> answer = new CompletableFuture<>();
    asked.add(answer);
    return answer;
  }

  private RedisCall<byte[]> send() {
    return gate.send(
        new RedisCall<>(
            gate,
            CommandType.GET,
            new ValueOutput<>(ByteArrayCodec.INSTANCE),
            RedisCall.newArgs().add("k")));
  }

  private void sendAndForget() {
    var _ = send();
  }

  private static void begin(PrimaryCheck check) {
    check.onDisconnected();
    check.onConnected();
  }

  private void answer(List<byte[]> role) {
    asked.get(asked.size() - 1).complete(role);
  }

  @Test
  void commands_waitUntilRoleConfirmsThePrimary() {
    begin(check);
    RedisCall<byte[]> early = send();
    assertThat(wired).isEmpty();
    answer(PRIMARY);

    assertThat(wired).containsExactly(early);
    assertThat(environment.pendingTimers()).isZero();
  }

  @Test
  void connectedToAReplica_commandsWaitForAConnectionToThePrimary() {
    begin(check);
    sendAndForget();
    answer(REPLICA);
    environment.advance(Duration.ofMillis(250));
    answer(REPLICA);
    assertThat(wired).isEmpty();
    check.onDisconnected();
    check.markVerified();
    environment.advance(Duration.ofMinutes(1));

    assertThat(wired).hasSize(1);
    assertThat(asked).hasSize(2);
  }

  @Test
  void connectionId_afterAReconnect_changesOnlyOnceThePrimaryIsConfirmed() {
    begin(check);
    answer(PRIMARY);
    Object node = gate.connectionId();
    check.onDisconnected();
    check.onConnected();
    assertThat(gate.connectionId()).isEqualTo(node);
    answer(PRIMARY);

    assertThat(gate.connectionId()).isNotEqualTo(node);
  }

  @Test
  void roleCheckTimesOut_commandsAreSentAnyway() {
    // Make the ROLE check time out first. Otherwise the queued command would fail when its wait for
    // a reconnect ends.
    Duration patience = BRIDGE.dividedBy(2);
    begin(new PrimaryCheck(environment, gate, patience.toNanos(), this::role));
    RedisCall<byte[]> waiting = send();

    environment.advance(patience.minusMillis(1));
    assertThat(wired).isEmpty();
    environment.advance(Duration.ofMillis(1));

    assertThat(wired).containsExactly(waiting);
    assertThat(waiting).isNotDone();
  }

  @Test
  void roleCheckOutlastsTheGracePeriod_failsTheQueuedCommandButSendsLaterOnes() {
    begin(check);
    RedisCall<byte[]> waiting = send();

    environment.advance(BRIDGE);
    RedisCall<byte[]> later = send();

    assertThat(waiting).isCompletedExceptionally();
    assertThat(wired).containsExactly(later);
    assertThat(later).isNotDone();
  }

  @Test
  void roleCommandDenied_commandsAreSentAnyway() {
    begin(check);
    RedisCall<byte[]> waiting = send();

    asked.get(0).completeExceptionally(new IllegalStateException("NOPERM"));

    assertThat(wired).containsExactly(waiting);
    assertThat(waiting).isNotDone();
  }

  @Test
  void roleCommandCannotBeSent_commandsAreSentAnyway() {
    closed = true;
    begin(check);
    RedisCall<byte[]> call = send();

    assertThat(wired).containsExactly(call);
    assertThat(call).isNotDone();
  }

  @Test
  void roleReplyFromAnEarlierConnection_isIgnored() {
    begin(check);
    check.onDisconnected();
    check.onConnected();
    asked.get(0).complete(REPLICA);
    asked.get(1).complete(PRIMARY);
    environment.advance(Duration.ofMinutes(1));

    assertThat(asked).hasSize(2);
    assertThat(send()).isNotDone();
    assertThat(wired).hasSize(1);
  }

  @Test
  void serverStillAReplicaAfterAllRetries_getsTheCommandsAnyway() {
    begin(check);
    for (int i = 1; i <= PrimaryCheck.MAX_RETRIES; i++) {
      answer(REPLICA);
      assertThat(gate.isUp()).isFalse();
      environment.advance(Duration.ofMillis(250));
    }
    answer(REPLICA);
    sendAndForget();

    assertThat(wired).hasSize(1);
  }
}
