/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.traffic.TrafficHistory.TOLERANCE_NANOS;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toMap;

import dev.paddock.simulation.traffic.TrafficCall.LoadStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Compares traffic runs with their controls, and names the main cause where Paddock did worse. */
public final class TrafficReport {
  private enum Measure {
    LOADS(call -> call.ranLoad() ? 1 : 0),
    ERRORS(call -> call.awaitedResult() && call.answer instanceof Throwable ? 1 : 0),
    LATENCY(call -> Math.min(call.cancelledAt, call.answeredAt) - call.start);

    // The enum is still immutable, because these functions are stateless.
    @SuppressWarnings("ImmutableEnumChecker")
    private final ToLongFunction<TrafficCall> perCall;

    Measure(ToLongFunction<TrafficCall> perCall) {
      this.perCall = perCall;
    }

    long total(List<TrafficCall> calls) {
      return calls.stream().mapToLong(perCall).sum();
    }

    /** Compares the totals. Mean latency must exceed the control's by 10% plus 2 ms to be worse. */
    boolean isWorse(List<TrafficCall> calls, List<TrafficCall> control) {
      long margin = this == LATENCY ? total(control) / 10 + calls.size() * TOLERANCE_NANOS / 5 : 0;
      return total(calls) > total(control) + margin;
    }
  }

  /** Why a call did worse than the same call in the control. The first that applies counts. */
  private enum Cause {
    LIMIT("met the load limit"),
    OVERLOAD("got another caller's failure under overload"),
    OUTDATED("missed where the control read an outdated value"),
    REDIS("met a fault of Redis"),
    TENANT("waited for another tenant's load"),
    COMMIT("waited for a commit"),
    LOST("waited for a load that was invalidated or left"),
    FAILED("waited for a load that failed"),
    UNSTORED("waited for a vetoed result or a null"),
    SLOWER("waited for a slower load than its own"),
    LATER("missed where the control had stored a value sooner"),
    SOURCE("found the source busier");

    private final String text;

    Cause(String text) {
      this.text = text;
    }
  }

  private record Regression(Measure measure, Cause cause) implements Comparable<Regression> {
    @Override
    public int compareTo(Regression other) {
      return measure != other.measure
          ? measure.compareTo(other.measure)
          : cause.compareTo(other.cause);
    }
  }

  private record Seeds(long count, long first) {
    Seeds plus(Seeds other) {
      return new Seeds(count + other.count, Math.min(first, other.first));
    }
  }

  /** The totals over all runs, either with Paddock or of the control. */
  static final class Totals {
    long calls;
    long loads;
    long errors;
    private long totalLatencyNanos;

    /** The number of calls per latency in milliseconds. Timeouts limit the number of entries. */
    private final TreeMap<Long, Long> latencies = new TreeMap<>();

    private void add(List<TrafficCall> run) {
      calls += run.size();
      loads += Measure.LOADS.total(run);
      errors += Measure.ERRORS.total(run);
      totalLatencyNanos += Measure.LATENCY.total(run);
      for (TrafficCall call : run) {
        latencies.merge(Measure.LATENCY.perCall.applyAsLong(call) / 1_000_000L, 1L, Long::sum);
      }
    }

    long meanMillis() {
      return totalLatencyNanos / Math.max(1, calls) / 1_000_000L;
    }

    private long millisAt(double quantile) {
      long seen = 0;
      for (Map.Entry<Long, Long> each : latencies.entrySet()) {
        seen += each.getValue();
        if ((double) seen >= quantile * (double) calls) {
          return each.getKey();
        }
      }
      return 0;
    }

    private String columns() {
      return String.format(
          Locale.ROOT,
          "%,11d %,11d %,11d %,8d %,8d %,8d",
          calls,
          loads,
          errors,
          meanMillis(),
          millisAt(0.9),
          millisAt(0.99));
    }

    private ObjectNode json() {
      return JsonNodeFactory.instance
          .objectNode()
          .put("calls", calls)
          .put("loads", loads)
          .put("errors", errors)
          .put("meanMillis", meanMillis())
          .put("p90Millis", millisAt(0.9))
          .put("p99Millis", millisAt(0.99));
    }
  }

  final Totals paddock = new Totals();
  final Totals control = new Totals();
  private final Staleness staleness = new Staleness();
  private final Map<Regression, Seeds> regressions = new TreeMap<>();
  private long runs;
  private long incidents;

  /** The incidents that exceeded the {@link TypicalBounds}. */
  private Seeds atypical = new Seeds(0, Long.MAX_VALUE);

  public boolean isEmpty() {
    return runs == 0;
  }

  public Staleness staleness() {
    return staleness;
  }

  public void add(TrafficWorld run, TrafficWorld without) {
    runs++;
    if (run.shape.incident != null) {
      incidents++;
    }
    if (run.exceededBound != null) {
      atypical = atypical.plus(new Seeds(1, run.seed));
    }
    paddock.add(run.plannedCalls());
    control.add(without.plannedCalls());
    staleness.add(run.rounds.outcomes, without.rounds.outcomes);
    Map<TrafficCall.Arrival, TrafficCall> controlCalls =
        without.plannedCalls().stream().collect(toMap(call -> call.arrival, call -> call));
    for (Measure measure : Measure.values()) {
      if (!measure.isWorse(run.plannedCalls(), without.plannedCalls())) {
        continue;
      }
      Map<Cause, Long> excess = new EnumMap<>(Cause.class);
      for (TrafficCall call : run.plannedCalls()) {
        TrafficCall controlCall = requireNonNull(controlCalls.get(call.arrival));
        long more = measure.perCall.applyAsLong(call) - measure.perCall.applyAsLong(controlCall);
        if (more > 0) {
          excess.merge(cause(run, call, without, controlCall), more, Long::sum);
        }
      }
      Cause main = Collections.max(excess.entrySet(), Map.Entry.comparingByValue()).getKey();
      regressions.merge(new Regression(measure, main), new Seeds(1, run.seed), Seeds::plus);
    }
  }

  private static Cause cause(
      TrafficWorld run, TrafficCall call, TrafficWorld without, TrafficCall controlCall) {
    if (run.shortages.mayHaveDelayed(call)) {
      return Cause.LIMIT;
    }
    if (call.isRejected()) {
      return Cause.OVERLOAD;
    }
    TrafficHistory.KeyHistory plain = without.history.forKey(call.arrival.key());
    if (!controlCall.ranLoad()
        && plain.loads().stream()
            .filter(load ->
                controlCall.answer != null && controlCall.answer.equals(load.ownLoadOutcome))
            .anyMatch(load -> plain.isWritten(load.loadStart, controlCall.start))) {
      return Cause.OUTDATED;
    }
    if (!run.history.isFaultFree(call.answeredAt) && call.start < run.history.faultsEnd) {
      return Cause.REDIS;
    }
    if (call.waitEnd() - call.missedAt <= TOLERANCE_NANOS) {
      return controlCall.ranLoad() ? Cause.SOURCE : Cause.LATER;
    }
    TrafficHistory.KeyHistory key = run.history.forKey(call.arrival.key());
    long end = call.waitEnd();
    List<TrafficCall> awaited = key.otherLoads(call, call.missedAt, end - TOLERANCE_NANOS).toList();
    Map<Cause, Predicate<TrafficCall>> causes = new EnumMap<>(Cause.class);
    causes.put(
        Cause.TENANT, load -> load.loadStatus == LoadStatus.VALUE && !load.sharesTenant(call));
    causes.put(
        Cause.COMMIT, load -> load.loadEnd + TOLERANCE_NANOS < Math.min(load.releasedAt, end));
    causes.put(
        Cause.LOST,
        load -> load.loadStatus == LoadStatus.CANCELLED || key.mayBeInvalidated(load, end));
    causes.put(Cause.FAILED, TrafficCall::hasFailed);
    causes.put(Cause.UNSTORED, TrafficCall::yieldedNoValue);
    causes.values().removeIf(test -> awaited.stream().noneMatch(test));
    return causes.keySet().stream()
        .findFirst()
        .orElse(awaited.isEmpty() ? Cause.REDIS : Cause.SLOWER);
  }

  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add("Traffic in " + runs + " runs, beside a control that gets, loads and sets:");
    lines.add("                calls       loads      errors  mean ms   p90 ms   p99 ms");
    lines.add("  Paddock " + paddock.columns());
    lines.add("  control " + control.columns());
    if (!regressions.isEmpty()) {
      lines.add("  worse in     runs    first seed  mostly because a call");
    }
    regressions.forEach((kind, seeds) ->
        lines.add(
            String.format(
                Locale.ROOT,
                "  %-8s %,8d %13d  %s",
                label(kind.measure),
                seeds.count,
                seeds.first,
                kind.cause.text)));
    if (incidents > 0) {
      lines.add(
          "Incidents beyond a load limit's typical bounds: %s of %s%s"
              .formatted(
                  atypical.count,
                  incidents,
                  atypical.count == 0 ? "" : ", first with seed " + atypical.first));
    }
    if (!staleness.isEmpty()) {
      lines.addAll(staleness.lines());
    }
    return lines;
  }

  public ObjectNode json() {
    ObjectNode report = JsonNodeFactory.instance.objectNode().put("runs", runs);
    report.set("paddock", paddock.json());
    report.set("control", control.json());
    ArrayNode worse = report.putArray("worse");
    regressions.forEach((kind, seeds) ->
        worse
            .addObject()
            .put("measure", label(kind.measure))
            .put("cause", label(kind.cause))
            .put("runs", seeds.count)
            .put("firstSeed", seeds.first));
    if (!staleness.isEmpty()) {
      report.set("staleness", staleness.json());
    }
    if (incidents > 0) {
      report.putObject("incidents").put("runs", incidents).put("atypical", atypical.count);
    }
    return report;
  }

  private static String label(Enum<?> name) {
    return name.name().toLowerCase(Locale.ROOT);
  }
}
