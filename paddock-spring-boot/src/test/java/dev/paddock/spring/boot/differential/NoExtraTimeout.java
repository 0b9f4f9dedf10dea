/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.spring.boot.differential.History.Outage;
import dev.paddock.spring.boot.differential.Step.Trait;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that while Redis stalls, a call waits through no more timeouts with Paddock than without
 * it. One extra timeout is allowed at the start of a stall.
 *
 * <p>This rule uses the real clock. A slow machine can break it, so a violation counts only if it
 * recurs with a much longer timeout.
 */
final class NoExtraTimeout {
  private NoExtraTimeout() {}

  /** Describes each call that took nearly a timeout longer with Paddock, keyed by call name. */
  static Map<String, String> suspects(History control, History adopted, Duration timeout) {
    Map<String, String> suspects = new TreeMap<>();
    if (!control.application.impatient()) {
      return suspects;
    }
    for (Call call : stalled(adopted)) {
      Duration allowed = beginsOutage(adopted, call, timeout) ? timeout : Duration.ZERO;
      Duration margin = allowed.plus(timeout.multipliedBy(3).dividedBy(4));
      stalled(control).stream()
          .filter(plain -> plain.action.cache().equals(call.action.cache()))
          .filter(plain -> plain.is(call.action.kind()))
          .map(plain -> plain.took)
          .max(Comparator.naturalOrder())
          .filter(longest -> call.took.compareTo(longest.plus(margin)) > 0)
          .filter(longest -> !mayWaitAtGate(adopted, call))
          .ifPresent(longest ->
              suspects.put(
                  call.name,
                  "extra timeout: %s took %d ms instead of %d ms, with a timeout of %d ms"
                      .formatted(
                          call, call.took.toMillis(), longest.toMillis(), timeout.toMillis())));
    }
    return suspects;
  }

  /** Whether a call started before any call of its instance had timed out in the same stall. */
  private static boolean beginsOutage(History history, Call call, Duration timeout) {
    long since =
        history.outages.stream()
            .filter(outage -> outage.overlaps(call.start, call.start))
            .mapToLong(Outage::start)
            .min()
            .orElseThrow();
    return history.calls.stream()
        .filter(other -> other.action.instance() == call.action.instance())
        .filter(other -> since < other.start && other.end < call.start)
        .noneMatch(other -> other.took.compareTo(timeout) >= 0);
  }

  private static List<Call> stalled(History history) {
    List<Outage> stalls =
        history.outages.stream().filter(outage -> outage.fault() == Fault.STALL).toList();
    return history.calls.stream()
        .filter(call -> stalls.stream().anyMatch(stall -> stall.overlaps(call.start, call.start)))
        .toList();
  }

  /**
   * Whether the call overlaps a held load or an open transaction. Either can delay the call for any
   * length of time.
   */
  private static boolean mayWaitAtGate(History history, Call call) {
    Ordering order = new Ordering(history);
    return history.calls.stream()
        .filter(other -> other.step.is(Trait.HELD) || other.inTransaction())
        .anyMatch(other -> other.start < call.end && call.start < order.committed(other));
  }
}
