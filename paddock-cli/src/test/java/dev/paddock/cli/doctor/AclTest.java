/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.tool.Ran;
import dev.paddock.internal.cache.adopt.KeyRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class AclTest {
  @Test
  void redisOperationsDoc_listsTheAclRulesThatEachFeatureNeeds() throws IOException {
    List<String> lines =
        Files.readString(Path.of("../docs/operations/redis.md"))
            .replace("\\|", "|")
            .lines()
            .toList();
    assertThat(lines).contains("| common | always | `" + Feature.COMMON_RULES + "` |");
    assertThat(lines)
        .anyMatch(line ->
            line.startsWith("| spring,near-cache |")
                && line.endsWith("`" + Feature.TRACKING_RULES + "` |"));
    for (Feature feature : Feature.values()) {
      assertThat(lines)
          .as(feature.option())
          .anyMatch(line ->
              line.startsWith("| " + feature.option() + " |")
                  && line.endsWith("`" + feature.rules + "` |"));
    }
  }

  @Test
  void springRules_allowTheMarksOfClears() {
    List<KeyRange> allowed =
        Stream.of(Acl.rule(Feature.SPRING.rules, "a:").split(" ", -1))
            .filter(rule -> rule.startsWith("~"))
            .map(rule -> new KeyRange(rule.substring(1), true))
            .toList();

    for (String cleared : List.of("a:users::*", "a:custom-prefix-*")) {
      KeyRange mark = new KeyRange(cleared, true).clearMark("users");
      assertThat(allowed).as(mark.text()).anyMatch(pattern -> pattern.matcher().test(mark));
    }
  }

  @Test
  void printAcl_withNoFeatureOption_includesTheSpringOutboxAndLockRules() {
    Ran ran = Ran.run(new DoctorCommand(), "--print-acl", "--prefix=a:");

    assertThat(ran.out().strip().split(" ", -1))
        .contains(Acl.rule(Feature.SPRING.rules + " " + Feature.OUTBOX.rules, "a:").split(" ", -1))
        .contains("~a:*", "~pdk:lease:{*}", "~pdk:limit:{*}", "+eval", "+client|tracking");
  }

  @ParameterizedTest
  @EnumSource(names = {"CLUSTER", "SENTINEL", "DATABASE", "CLIENT_NAME", "TOOLS"})
  void printAcl_forATopologyOrTheCliTools_addsRulesToTheDefaults(Feature feature) {
    String defaults = Ran.run(new DoctorCommand(), "--print-acl", "--prefix=a:").out().strip();
    Ran ran =
        Ran.run(new DoctorCommand(), "--print-acl", "--prefix=a:", "--for=" + feature.option());

    assertThat(ran.out().strip().split(" ", -1))
        .contains(defaults.split(" ", -1))
        .contains(Acl.rule(feature.rules, "a:").split(" ", -1));
  }

  @Test
  void printAcl_needsNoServerAndGrantsOnlyTheChosenFeatures() {
    Ran ran =
        Ran.run(
            new DoctorCommand(), "--print-acl", "--for=tags", "--prefix=a:", "--prefix=b* +@all:");

    assertThat(ran.exitCode()).isZero();
    assertThat(ran.out().strip().split(" ", -1))
        .contains("~a:*", "~pdk:tag:a:*", "&pdk:changes:a:*", "~b\\*?+@all:*")
        .noneMatch(
            rule -> rule.startsWith("+@") || rule.contains("lease") || rule.contains("cluster"));
  }
}
