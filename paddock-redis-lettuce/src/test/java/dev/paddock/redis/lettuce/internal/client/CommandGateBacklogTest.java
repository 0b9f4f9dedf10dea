/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.redis.internal.ConnectionPolicy;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CommandGateBacklogTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final VirtualEnvironment environment = new VirtualEnvironment(1);
  private final List<RedisCall<?>> wired = new ArrayList<>();
  private final CommandGate gate =
      new CommandGate(
          environment,
          "h:1",
          Redactor.noOp(),
          TIMEOUT.toNanos(),
          ConnectionPolicy.MAX_PENDING_COMMANDS,
          wired::add,
          () -> {});
  private final List<RedisCall<?>> sent = new ArrayList<>();

  private void send(int count) {
    for (int i = 0; i < count; i++) {
      sent.add(gate.send(RedisCall.of(gate, "PING")));
    }
  }

  @Test
  void slowServer_getsEveryCommandInOrder_withinTheInFlightLimit() {
    send(2 * CommandGate.MAX_IN_FLIGHT);
    for (int answered = 0; answered < sent.size(); answered++) {
      assertThat(wired.size() - answered).isBetween(1, CommandGate.MAX_IN_FLIGHT);
      gate.onReplyBytesReceived();
      wired.get(answered).complete();
      send(answered < CommandGate.MAX_IN_FLIGHT ? 1 : 0);
      environment.advance(Duration.ofMillis(10));
    }

    assertThat(wired).isEqualTo(sent).noneMatch(RedisCall::isCompletedExceptionally);
    assertThat(environment.pendingTimers()).isZero();
  }

  @Test
  void unresponsiveServer_queuedCommandsFailAsNotSent() {
    send(CommandGate.MAX_IN_FLIGHT + 10);
    environment.advance(TIMEOUT);
    assertThat(sent).noneMatch(RedisCall::isDone);

    environment.advance(TIMEOUT);

    assertThat(gate.pendingCount())
        .isEqualTo(wired.size())
        .isEqualTo(CommandGate.MAX_IN_FLIGHT + 1);
    assertThatThrownBy(sent.get(sent.size() - 1)::join).hasMessageContaining("not sent");
  }
}
