/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.testkit.VirtualEnvironment;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.ValueOutput;
import io.lettuce.core.protocol.CommandType;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class CommandGateTest {
  private static final Duration BRIDGE = Duration.ofSeconds(1);
  private static final int MAX_PENDING = 3;

  private final VirtualEnvironment environment = new VirtualEnvironment(1);
  private final List<RedisCall<?>> wired = new ArrayList<>();
  private final AtomicInteger readOnly = new AtomicInteger();
  private Consumer<RedisCall<?>> wire = wired::add;
  private final CommandGate gate =
      new CommandGate(
          environment,
          "h:1",
          RedisUris.redactorFor(RedisUris.parse("redis://:hunter22@h:1")),
          BRIDGE.toNanos(),
          MAX_PENDING,
          call -> wire.accept(call),
          readOnly::incrementAndGet);

  private RedisCall<byte[]> call() {
    return new RedisCall<>(
        gate,
        CommandType.GET,
        new ValueOutput<>(ByteArrayCodec.INSTANCE),
        RedisCall.newArgs().add("k"));
  }

  private RedisCall<byte[]> send() {
    return gate.send(call());
  }

  private static void encode(RedisCall<?> call) {
    call.encode(Unpooled.buffer());
  }

  private static Throwable failure(RedisCall<?> call) {
    assertThat(call).isCompletedExceptionally();
    return call.handle((value, thrown) -> thrown).join();
  }

  private static StoreException storeFailure(RedisCall<?> call) {
    assertThat(failure(call)).isInstanceOf(StoreException.class);
    return (StoreException) failure(call);
  }

  @Test
  void command_whileConnected_isSentImmediately() {
    RedisCall<byte[]> call = send();

    assertThat(wired).containsExactly(call);
    assertThat(environment.pendingTimers()).isZero();
  }

  @Test
  void command_soonAfterADisconnect_isSentAfterTheReconnect() {
    gate.onDisconnected();
    RedisCall<byte[]> first = send();
    environment.advance(BRIDGE.minusMillis(1));
    RedisCall<byte[]> second = send();
    assertThat(wired).isEmpty();
    gate.onConnected();

    assertThat(wired).containsExactly(first, second);
    assertThat(first).isNotDone();
    assertThat(environment.pendingTimers()).isZero();
  }

  @Test
  void queuedCommand_reconnectGracePeriodEnds_failsAsNotSent() {
    gate.onDisconnected();
    RedisCall<byte[]> call = send();
    environment.advance(BRIDGE);

    assertThat(storeFailure(call).mayHaveHappened()).isFalse();
    gate.onConnected();
    assertThat(wired).isEmpty();
  }

  @Test
  void command_longAfterADisconnect_failsImmediately() {
    gate.onDisconnected();
    environment.advance(BRIDGE);
    RedisCall<byte[]> call = send();

    assertThat(storeFailure(call).mayHaveHappened()).isFalse();
    assertThat(call).isCompletedExceptionally();
    assertThat(storeFailure(call)).hasMessageContaining("h:1");
  }

  @Test
  void failedHandshake_duringAnOutage_doesNotRestartTheReconnectGracePeriod() {
    gate.onDisconnected();
    environment.advance(BRIDGE);
    gate.onDisconnected();

    assertThat(send()).isCompletedExceptionally();
  }

  @Test
  void secondDisconnect_getsAFullReconnectGracePeriod() {
    gate.onDisconnected();
    environment.advance(BRIDGE.dividedBy(2));
    gate.onConnected();
    gate.onDisconnected();
    environment.advance(BRIDGE.dividedBy(2).plusMillis(1));
    RedisCall<byte[]> call = send();

    assertThat(call).isNotDone();
    environment.advance(BRIDGE.dividedBy(2));
    assertThat(call).isCompletedExceptionally();
  }

  @Test
  void command_afterALongOutageEnds_isSent() {
    gate.onDisconnected();
    environment.advance(BRIDGE.multipliedBy(100));
    gate.onConnected();

    assertThat(wired).containsExactly(send());
  }

  @Test
  void close_permanentlyFailsQueuedAndLaterCommands() {
    gate.onDisconnected();
    RedisCall<byte[]> waiting = send();
    gate.close();
    RedisCall<byte[]> later = send();
    gate.onConnected();
    RedisCall<byte[]> last = send();

    assertThat(List.of(waiting, later, last))
        .allSatisfy(call -> assertThat(storeFailure(call).mayHaveHappened()).isFalse());
    assertThat(wired).isEmpty();
    assertThat(environment.pendingTimers()).isZero();
  }

  @Test
  void pendingCommandLimit_countsBothSentAndQueuedCommands() {
    RedisCall<byte[]> first = send();
    RedisCall<byte[]> second = send();
    gate.onDisconnected();
    RedisCall<byte[]> third = send();
    RedisCall<byte[]> tooMany = send();

    assertThat(storeFailure(tooMany).mayHaveHappened()).isFalse();
    assertThat(storeFailure(tooMany)).hasMessageContaining("3 commands");
    assertThat(gate.pendingCount()).isEqualTo(3);
    assertThat(List.of(first, second, third)).noneMatch(RedisCall::isDone);
    first.complete();
    assertThat(gate.pendingCount()).isEqualTo(2);
    assertThat(send()).isNotDone();
  }

  @Test
  void pendingCount_commandCompletedRepeatedly_dropsOnlyOnce() {
    RedisCall<byte[]> call = send();
    call.complete();
    call.complete();
    call.cancel();
    call.completeExceptionally(new RedisException("late"));
    send().cancel(true);
    send().completeExceptionally(new RedisException("lost"));

    assertThat(gate.pendingCount()).isZero();
  }

  @Test
  void reply_completesTheCommandWithItsValue() {
    RedisCall<byte[]> call = send();
    encode(call);
    call.getOutput().set(ByteBuffer.wrap(new byte[] {7}));
    call.complete();

    assertThat(call.join()).containsExactly(7);
  }

  @Test
  void errorReply_isTheServersMessage_notWrapped() {
    RedisCall<byte[]> call = send();
    encode(call);
    call.getOutput().setError("NOSCRIPT No matching script.");
    call.complete();

    assertThat(failure(call))
        .isInstanceOf(RedisReplyException.class)
        .hasMessage("NOSCRIPT No matching script.")
        .hasNoCause();
    assertThat(readOnly).hasValue(0);
  }

  @Test
  void errorReply_containingReadOnly_notifiesTheReadOnlyListener() {
    RedisCall<byte[]> call = send();
    call.getOutput().setError("ERR Error running script: -READONLY You can't write. @user:12");
    call.complete();

    assertThat(readOnly).hasValue(1);
  }

  @Test
  void connectionLostBeforeSending_failsAsNotExecuted() {
    RedisCall<byte[]> call = send();
    call.completeExceptionally(new RedisException("Connection is closed"));

    assertThat(storeFailure(call).mayHaveHappened()).isFalse();
    assertThat(storeFailure(call)).hasCauseInstanceOf(RedisException.class);
  }

  @Test
  void connectionLostAfterSending_failsWithAnUnknownOutcome() {
    RedisCall<byte[]> call = send();
    encode(call);
    call.completeExceptionally(new RedisException("Connection closed"));

    assertThat(storeFailure(call).mayHaveHappened()).isTrue();
  }

  @Test
  void cancelledByLettuceAfterSending_failsWithAnUnknownOutcome() {
    RedisCall<byte[]> call = send();
    encode(call);
    call.cancel();

    assertThat(storeFailure(call).mayHaveHappened()).isTrue();
    assertThat(call.isCancelled()).isFalse();
  }

  @Test
  void handshakeError_failsTheCommandAsNotExecuted() {
    RedisCall<byte[]> call = send();
    call.completeExceptionally(new RedisCommandExecutionException("WRONGPASS invalid"));

    assertThat(storeFailure(call).mayHaveHappened()).isFalse();
  }

  @Test
  void errorMessageContainingThePassword_isRedacted() {
    RedisCall<byte[]> call = send();
    call.completeExceptionally(
        new RedisCommandExecutionException("ERR unknown command `AUTH`, with args: `hunter22`"));

    assertThat(storeFailure(call)).hasNoCause().hasMessageNotContaining("hunter22");
  }

  @Test
  void send_whenLettuceThrowsSynchronously_failsTheCommandAsNotExecuted() {
    wire =
        call -> {
          throw new IllegalStateException("event loop is shut down");
        };

    assertThat(storeFailure(send()).mayHaveHappened()).isFalse();
    assertThat(gate.pendingCount()).isZero();
  }

  @Test
  void commandFailedByLettuce_chainedStageGetsAStoreExceptionAsTheCause() {
    RedisCall<byte[]> call = send();
    call.completeExceptionally(new RedisException("x"));

    assertThat(call.thenApply(value -> 1).handle((value, thrown) -> thrown).join())
        .isInstanceOf(CompletionException.class)
        .hasCauseInstanceOf(StoreException.class);
  }

  @Test
  void connectionId_changesOnlyOnReconnect() {
    Object before = gate.connectionId();
    gate.onDisconnected();
    assertThat(gate.connectionId()).isEqualTo(before);
    gate.onConnected();

    assertThat(gate.connectionId()).isNotEqualTo(before).isEqualTo(gate.connectionId());
  }
}
