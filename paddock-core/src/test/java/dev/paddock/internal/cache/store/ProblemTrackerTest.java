/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheProblem.Kind;
import dev.paddock.internal.StillEnvironment;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ProblemTrackerTest {
  @ParameterizedTest
  @EnumSource(names = {"STORE_UNAVAILABLE", "WRITES_REJECTED", "TAGS_UNAVAILABLE"})
  void advice_mentionsTheAcl_onlyAfterADenial(Kind kind) {
    assertThat(message(kind, "the server answered NOPERM no access")).contains("ACL");
    assertThat(message(kind, "ERR The user executing the script can't publish")).contains("ACL");
    assertThat(message(kind, "the server answered TRYAGAIN Multiple keys")).doesNotContain("ACL");
    assertThat(message(kind, "the connection was refused")).doesNotContain("ACL");
  }

  @Test
  void advice_ifScriptsCannotWriteAfterTime_saysThatRedisIsTooOld() {
    String reply =
        "ERR Error running script: Write commands not allowed after non deterministic commands";

    assertThat(message(Kind.WRITES_REJECTED, reply))
        .contains("too old", "upgrade it")
        .doesNotContain("memory", "replica");
    assertThat(message(Kind.WRITES_REJECTED, reply + ". Call redis.replicate_commands()"))
        .contains("too old", "lua-replicate-commands yes");
    assertThat(message(Kind.WRITES_REJECTED, "NOREPLICAS Not enough good replicas"))
        .contains("min-replicas-to-write")
        .doesNotContain("too old");
  }

  private static String message(Kind kind, String cause) {
    ProblemTracker problems = new ProblemTracker(new StillEnvironment());
    problems.report("books", kind, "shard", cause, null);
    return problems.current().get(0).message();
  }
}
