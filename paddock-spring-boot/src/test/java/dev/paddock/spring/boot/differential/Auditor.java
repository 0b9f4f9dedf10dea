/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks the contents of a cache after the last step of its {@link Scene}. */
record Auditor(History history, List<Node> nodes) {
  /**
   * How long to watch, after an outage, for a retried write that corrupts the cache. Too short a
   * time can miss a bug, but causes no false alarm.
   */
  private static final Duration REPLAY_TIME = Duration.ofMillis(700);

  /**
   * Records the values that each instance reads, and returns whether they satisfy the invariants.
   */
  boolean audit(Step.Audit step, boolean afterOutage) {
    if (afterOutage) {
      Waits.within(REPLAY_TIME, () -> !isRight(look(step)));
    }
    List<Call> looks = new ArrayList<>();
    boolean right =
        Waits.within(
            Waits.GRACE,
            () -> {
              looks.clear();
              looks.addAll(look(step));
              return isRight(looks);
            });
    for (Call look : looks) {
      history.log(look + " finds " + (look.thrown == null ? look.answer : look.thrown));
    }
    history.calls.addAll(looks);
    return right;
  }

  private boolean isRight(List<Call> looks) {
    return looks.stream()
        .allMatch(look ->
            look.thrown == null
                && NoStaleAnswer.check(history, look).isEmpty()
                && NoLostValue.check(history, look).isEmpty()
                && OwnLoadInTransaction.check(history, look).isEmpty()
                && OutboxRules.check(history, look).isEmpty());
  }

  private List<Call> look(Step.Audit step) {
    List<Call> looks = new ArrayList<>();
    for (int instance = 0; instance < nodes.size(); instance++) {
      for (int tenant : history.application.tenants()) {
        for (String key : step.keys()) {
          looks.add(look(new Action(Action.Kind.AUDIT, instance, tenant, step.cache(), key)));
        }
      }
    }
    return looks;
  }

  private Call look(Action action) {
    Call look = new Call("the audit", new Step.Start(-1, action, Set.of(), null), null);
    look.start = history.tick();
    try {
      look.answer = Tenants.as(action.tenant(), () -> find(nodes.get(action.instance()), action));
    } catch (RuntimeException e) {
      look.thrown = e;
    }
    look.end = history.tick();
    return look;
  }

  /**
   * Reads a value from the cache. After a fault, it also tries the cached method, which may read
   * from a different server.
   */
  private @Nullable String find(Node node, Action action) {
    String value = node.peek(action);
    return value != null || history.application.healthy() ? value : node.readWithoutLoading(action);
  }
}
