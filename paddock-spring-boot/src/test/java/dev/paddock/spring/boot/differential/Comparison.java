/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Runs one scenario with and without Paddock, and checks both runs. */
final class Comparison {
  private static final Duration TIMEOUT = Duration.ofMillis(300);
  private static final Duration CONFIRMING_TIMEOUT = Duration.ofSeconds(2);

  private final Application application;
  private final Schedule schedule;
  private final Path file;
  private final History control;
  private final History adopted;
  private final @Nullable BoundedWait bound;

  Comparison(Path file) throws IOException {
    Scenario scenario = Scenario.parse(Files.readString(file));
    this.file = file;
    this.bound = scenario.hangs() ? new BoundedWait() : null;
    this.application = scenario.application();
    this.schedule = scenario.schedule();
    this.control = new History(application, false);
    this.adopted = new History(application, true);
  }

  /** Throws an error with everything needed to understand and replay a violation. */
  void verify() {
    List<String> violations;
    try {
      violations = violations();
    } catch (RuntimeException e) {
      throw new AssertionError(report(List.of("the run broke: " + e)), e);
    }
    if (!violations.isEmpty()) {
      throw new AssertionError(report(violations));
    }
  }

  /** Whether any call ran an early refresh. */
  boolean refreshed() {
    return adopted.calls.stream().anyMatch(call -> call.refreshed);
  }

  /** How many calls in transactions missed a key. */
  long missesInTransactions() {
    return adopted.calls.stream()
        .filter(call -> OwnLoadInTransaction.appliesTo(adopted, call))
        .count();
  }

  /**
   * Counts the calls that could have waited for another transaction's commit. See {@link
   * NoWaitInTransaction#meetsAnotherCommit}.
   */
  long meetingsOfCommits() {
    return adopted.calls.stream()
        .filter(call -> NoWaitInTransaction.meetsAnotherCommit(adopted, call))
        .count();
  }

  boolean waitedForAHungLoad() {
    return bound != null && bound.wasChecked();
  }

  private List<String> violations() {
    List<String> violations = new ArrayList<>();
    Runner.run(schedule, control, TIMEOUT, bound);
    Invariant.checkAll(control)
        .forEach(each -> violations.add("WITHOUT PADDOCK, so the test is wrong: " + each));
    Runner.run(schedule, adopted, TIMEOUT, bound);
    violations.addAll(Invariant.checkAll(adopted));
    violations.addAll(extraTimeouts());
    violations.addAll(forbiddenWaits());
    if (bound != null) {
      bound.violation().ifPresent(violations::add);
    }
    return violations;
  }

  /**
   * Confirms suspected extra timeouts by running again with a longer timeout. A real extra timeout
   * grows with that setting, while the delays of a slow machine do not.
   */
  private Collection<String> extraTimeouts() {
    Set<String> suspects = NoExtraTimeout.suspects(control, adopted, TIMEOUT).keySet();
    if (suspects.isEmpty()) {
      return List.of();
    }
    History without = new History(application, false);
    History with = new History(application, true);
    Runner.run(schedule, without, CONFIRMING_TIMEOUT, null);
    Runner.run(schedule, with, CONFIRMING_TIMEOUT, null);
    Map<String, String> confirmed = NoExtraTimeout.suspects(without, with, CONFIRMING_TIMEOUT);
    confirmed.keySet().retainAll(suspects);
    return confirmed.values();
  }

  /**
   * Confirms suspected waits by running twice more. A call that is merely slow can look like a
   * waiter, but only a real waiter does so in every run.
   */
  private Set<String> forbiddenWaits() {
    Set<String> suspects = new TreeSet<>(adopted.suspectWaits);
    for (int run = 0; run < 2 && !suspects.isEmpty(); run++) {
      History again = new History(application, true);
      Runner.run(schedule, again, TIMEOUT, null);
      suspects.retainAll(again.suspectWaits);
    }
    return suspects;
  }

  private String report(List<String> violations) {
    return """
    %s:
      %s
    Replay: mvn -pl paddock-spring-boot -am test -Dtest='SchedulesIT#*saved*' \
    -DexcludedGroups= -Dsurefire.failIfNoSpecifiedTests=false -Dpaddock.schedule.file=%s
    %s
    Schedule:
    %s
    History with Paddock:
    %s
    History without Paddock:
    %s
    """
        .formatted(
            file.toAbsolutePath(),
            String.join("\n  ", violations),
            file,
            application,
            schedule,
            adopted,
            control);
  }
}
