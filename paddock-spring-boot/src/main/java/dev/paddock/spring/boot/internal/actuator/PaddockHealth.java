/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.CacheProblem;
import dev.paddock.Paddock;
import dev.paddock.PaddockState;
import dev.paddock.jdbc.OutboxState;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.cache.outbox.Outboxes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * The result of the health indicator, in a form that serves Spring Boot 3 and 4.
 *
 * <p>Reporting DOWN in a Redis outage would take out all instances, although they can still answer
 * requests. Problems are therefore reported as {@link #DEGRADED}, which Spring Boot maps to HTTP
 * 200 and leaves out of the overall status. Only a closed Paddock, whose caches throw, is out of
 * service.
 *
 * @param status {@code UP}, {@code DEGRADED} or {@code OUT_OF_SERVICE}
 * @param details numbers, names and fixed reasons; never an address, a key or an error message
 */
public record PaddockHealth(String status, Map<String, Object> details) {
  public static final String UP = "UP";
  public static final String DEGRADED = "DEGRADED";
  static final String OUT_OF_SERVICE = "OUT_OF_SERVICE";

  /** How long a failure degrades health, even if commands to other shards succeed meanwhile. */
  private static final Duration RECENT_FAILURE_WINDOW = Duration.ofSeconds(10);

  private static final Duration MAX_OUTBOX_LAG = Duration.ofSeconds(30);

  public static PaddockHealth of(ConfigurableListableBeanFactory beans) {
    return of(ProtectionContext.engines(beans), ProtectionContext.problems(beans))
        .withOutboxes(Outboxes.states(beans));
  }

  PaddockHealth withOutboxes(Map<String, OutboxState> outboxes) {
    if (outboxes.isEmpty()) {
      return this;
    }
    boolean lagging =
        outboxes.values().stream()
            .anyMatch(state ->
                !state.databaseAvailable() || state.oldestAge().compareTo(MAX_OUTBOX_LAG) > 0);
    Map<String, Object> all = new LinkedHashMap<>(details);
    all.put("outbox", describeOutboxes(outboxes));
    return new PaddockHealth(lagging && status.equals(UP) ? DEGRADED : status, all);
  }

  static Map<String, Object> describeOutboxes(Map<String, OutboxState> outboxes) {
    Map<String, Object> all = new LinkedHashMap<>();
    outboxes.forEach((name, state) ->
        all.put(
            name,
            Map.of(
                "backlog",
                state.backlog(),
                "oldestAge",
                state.oldestAge().toString(),
                "databaseAvailable",
                state.databaseAvailable())));
    return all;
  }

  public static PaddockHealth of(List<Paddock> engines, List<CacheProblem> known) {
    if (engines.isEmpty()) {
      return new PaddockHealth(UP, Map.of());
    }
    PaddockHealth health = of(combinedState(engines));
    // Omit each problem's message, which may name a server. The log and the endpoint show it.
    List<Map<String, String>> problems =
        known.stream()
            .map(problem -> Map.of("cache", problem.cache(), "kind", problem.kind().name()))
            .distinct()
            .toList();
    if (problems.isEmpty()) {
      return health;
    }
    Map<String, Object> details = new LinkedHashMap<>(health.details);
    details.put("problems", problems);
    return new PaddockHealth(health.status.equals(UP) ? DEGRADED : health.status, details);
  }

  static PaddockState combinedState(List<Paddock> engines) {
    return mergeStates(engines.stream().map(Paddock::state).toList());
  }

  static PaddockState mergeStates(List<PaddockState> states) {
    return new PaddockState(
        states.stream().allMatch(PaddockState::open),
        !states.isEmpty() && states.stream().allMatch(PaddockState::connected),
        states.stream().mapToInt(PaddockState::silentShards).sum(),
        states.stream()
            .flatMap(state -> Stream.ofNullable(state.sinceStoreFailure()))
            .min(Duration::compareTo)
            .orElse(null),
        states.stream().mapToInt(PaddockState::flights).sum(),
        states.stream().mapToInt(PaddockState::leasesHeld).sum(),
        states.stream().mapToInt(PaddockState::overdueLoads).sum(),
        states.stream()
            .map(PaddockState::longestLoad)
            .max(Duration::compareTo)
            .orElse(Duration.ZERO),
        states.stream()
            .flatMap(state -> Stream.ofNullable(state.clockOffset()))
            .max(Comparator.comparing(Duration::abs))
            .orElse(null));
  }

  public static PaddockHealth of(PaddockState state) {
    List<String> reasons = new ArrayList<>();
    if (!state.open()) {
      reasons.add("closed: caches throw");
    } else if (!state.connected()) {
      reasons.add("store not reached since the start: loads are not shared in the fleet");
    }
    Duration sinceFailure = state.sinceStoreFailure();
    if (state.silentShards() > 0) {
      reasons.add("store does not answer: loads are not shared in the fleet");
    } else if (state.connected()
        && sinceFailure != null
        && sinceFailure.compareTo(RECENT_FAILURE_WINDOW) < 0) {
      reasons.add("store fails commands: loads may not be shared in the fleet");
    }
    if (state.overdueLoads() > 0) {
      reasons.add("loads hang: they run past max-load-time");
    }
    Map<String, Object> details = new LinkedHashMap<>();
    if (!reasons.isEmpty()) {
      details.put("reasons", reasons);
    }
    details.put("connected", state.connected());
    details.put("silentShards", state.silentShards());
    if (sinceFailure != null) {
      details.put("sinceStoreFailure", sinceFailure.toString());
    }
    details.put("overdueLoads", state.overdueLoads());
    details.put("longestLoad", state.longestLoad().toString());
    details.put("leasesHeld", state.leasesHeld());
    if (state.clockOffset() != null) {
      details.put("clockOffset", state.clockOffset().toString());
    }
    String trouble = state.open() ? DEGRADED : OUT_OF_SERVICE;
    return new PaddockHealth(reasons.isEmpty() ? UP : trouble, details);
  }
}
