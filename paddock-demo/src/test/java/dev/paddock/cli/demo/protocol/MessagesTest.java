/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.process.Json;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class MessagesTest {
  private static final CacheSpec CELL = new CacheSpec("cell", 150, 0, 500);

  static Stream<Instruction> orders() {
    return Stream.of(
        new Instruction.Init(
            3, "redis://:geheim@localhost", "prefix:", List.of(4711L, 4712L), true),
        new Instruction.UpdateServerPids(List.of(4713L)),
        new Instruction.ConfigureSource(200, true, false, true, false, 5),
        new Instruction.UnblockLoads(List.of(1_000_001L)),
        new Instruction.InvalidationReturned(1_700_000_000_000_000L),
        new Instruction.StartRound(
            1, Strategy.PADDOCK_STALE, CELL, 50, 1_700_000_000_000_000L, 3, true, 60_000, null),
        new Instruction.StartRound(
            2,
            Strategy.PADDOCK_ASIDE,
            CELL,
            50,
            1,
            1,
            false,
            60_000,
            new Instruction.FixedRate(5000, 11_000)),
        new Instruction.EndLoad(1_000_001L, true),
        new Instruction.Put(Strategy.PADDOCK_EARLY_REFRESH, CELL),
        new Instruction.StopRound(1),
        new Instruction.Seed(Strategy.UNPROTECTED, CELL),
        new Instruction.Invalidate(Strategy.PADDOCK_FRESH, CELL),
        new Instruction.Peek(CELL),
        new Instruction.Exit());
  }

  static Stream<WorkerMessage> reports() {
    return Stream.of(
        new WorkerMessage.Ready(),
        new WorkerMessage.LoadBegan("cell", 1_000_001, 1, 2),
        new WorkerMessage.LoadEnded("cell", 1_000_001, 3, true),
        new WorkerMessage.FillEnded("cell", "STORED"),
        new WorkerMessage.ReadsStarted(1),
        new WorkerMessage.LockedWithoutTtl("cell"),
        new WorkerMessage.RoundEnded(
            1,
            List.of(
                new WorkerMessage.ReadResult(1, 2, 1_000_001, 1, null),
                new WorkerMessage.ReadResult(1, 2, 0, 0, "java.lang.IllegalStateException")),
            Map.of("Hit", 3L),
            12),
        new WorkerMessage.Seeded("cell", 1_000_001),
        new WorkerMessage.Invalidated("cell", 1, 2),
        new WorkerMessage.StoredVersion("cell", 0),
        new WorkerMessage.TimelineEvent("cell", "FillEnded", 3, 1, 1_000_001, "STORED"),
        new WorkerMessage.Failed("line one\nline two"),
        new WorkerMessage.Exited());
  }

  @ParameterizedTest
  @MethodSource("orders")
  void instruction_roundTripsAsOneJsonLine(Instruction instruction) {
    String line = Json.write(instruction);
    assertThat(line).doesNotContain("\n");
    assertThat(Json.read(line, Instruction.class)).isEqualTo(instruction);
  }

  @ParameterizedTest
  @MethodSource("reports")
  void workerMessage_roundTripsAsOneJsonLine(WorkerMessage message) {
    String line = Json.write(message);
    assertThat(line).doesNotContain("\n");
    assertThat(Json.read(line, WorkerMessage.class)).isEqualTo(message);
  }
}
