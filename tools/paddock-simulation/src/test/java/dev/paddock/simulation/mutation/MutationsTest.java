/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.mutation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.simulation.plan.WorldType;
import dev.paddock.simulation.world.Invariant;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the simulation's checks, by injecting bugs that they must catch. */
final class MutationsTest {
  private static final Path HOME = Path.of("../..");

  static Stream<Mutation> mutations() {
    return Mutation.all().stream();
  }

  @ParameterizedTest
  @MethodSource("mutations")
  void everyMutation_stillMatchesAndChangesItsSourceFile(Mutation mutation) throws Exception {
    assertThat(mutation.mutatedSource(HOME))
        .isNotEqualTo(Files.readString(HOME.resolve(mutation.file())));
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource("mutations")
  void everyBugInjectedIntoTheProtocol_makesTheSimulationViolateAnInvariant(Mutation mutation)
      throws Exception {
    List<String> caught =
        new MutationTable(HOME, new PrintWriter(System.out, true, UTF_8), false)
            .runUntilCaught(mutation, Runtime.getRuntime().availableProcessors());
    assertThat(caught)
        .as(
            "%s: %s, within %s worlds",
            mutation.name(), mutation.description(), MutationTable.MAX_RUNS)
        .isNotEmpty();
    assertThat(Invariant.values()).extracting(Enum::name).contains(caught.get(0));
  }

  @Test
  void mutation_whoseSourceTextIsMissing_isRejected() {
    Mutation stale =
        new Mutation(
            "stale",
            "nothing",
            "paddock-redis/src/main/resources/dev/paddock/redis/fill.lua",
            List.of(new Mutation.Edit("no such line", "")),
            List.of(WorldType.CACHE));
    assertThatThrownBy(() -> stale.mutatedSource(HOME))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("stale")
        .hasMessageContaining("no match");
  }
}
