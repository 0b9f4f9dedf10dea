/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.world.Scheduler.NEVER;

import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Records the calls, writes and Redis faults of a {@link TrafficWorld}, for the final checks. */
final class TrafficHistory {
  /** The tolerance of timing checks in nanoseconds: a few round trips to a healthy Redis. */
  static final long TOLERANCE_NANOS = 10_000_000L;

  static final long SECOND = 1_000_000_000L;

  /** A put or an eviction. */
  record Write(long at, boolean isPut) {}

  /** A plain DEL, which leaves the key's lease in place, and the kind of value that it removed. */
  record Delete(long at, Removed removed) {
    /**
     * Returns whether this delete may have invalidated the load by the given time. For a confirming
     * load, a delete counts from when the lease was granted, shortly before the load started.
     */
    boolean mayInvalidate(TrafficCall load, long time) {
      long from = load.loadStart - (removed == Removed.UNCONFIRMED_VALUE ? TOLERANCE_NANOS : 0);
      return removed != Removed.NOTHING && from <= at && at <= time;
    }
  }

  enum Removed {
    NOTHING,
    VALUE,
    UNCONFIRMED_VALUE
  }

  /**
   * The history of one key. Calls are sorted by start and loads by end. {@code revocations} holds
   * the times at which a transaction revoked the key's leases, and {@code discards} those at which
   * Redis discarded a first load's value.
   */
  record KeyHistory(
      List<TrafficCall> calls,
      List<TrafficCall> loads,
      List<Write> writes,
      List<Delete> deletes,
      List<Long> revocations,
      List<Long> discards) {
    /**
     * Returns whether a transaction revoked the key's leases in the interval. After a revocation,
     * Redis no longer knows that the cached value needs a confirming load.
     */
    boolean isRevoked(long from, long to) {
      return revocations.stream().anyMatch(at -> from <= at && at <= to);
    }

    boolean isDeleted(long from, long to) {
      return deletes.stream().anyMatch(delete -> from <= delete.at && delete.at <= to);
    }

    boolean isWritten(long from, long to) {
      return writes.stream().anyMatch(write -> from <= write.at && write.at <= to);
    }

    /**
     * Returns whether a put or eviction outdated the load by the given time. Ignores a put whose
     * value another client deleted before the load's fill. A put does not revoke the lease, so
     * Paddock cannot detect it once its value is gone.
     */
    boolean isOutdated(TrafficCall load, long time) {
      return writes.stream()
          .filter(write -> load.loadStart <= write.at && write.at <= time)
          .anyMatch(
              write -> !write.isPut || !isDeleted(write.at, load.releasedAt + TOLERANCE_NANOS));
    }

    /** Returns whether a write or a discarded value may have invalidated the load by then. */
    boolean mayBeInvalidated(TrafficCall load, long time) {
      // Redis fixes the load's epoch before its reply lets the load start.
      long from = load.earliestLeaseAt - TOLERANCE_NANOS;
      return isWritten(from, time)
          || deletes.stream().anyMatch(delete -> delete.mayInvalidate(load, time))
          || discards.stream().anyMatch(at -> from <= at && at <= time);
    }

    Stream<TrafficCall> otherLoads(TrafficCall call, long from, long to) {
      return loads.stream().filter(load -> !load.equals(call) && load.runsWithin(from, to));
    }
  }

  final List<TrafficCall> calls = new ArrayList<>();

  /** The time from which Redis faults no longer have any effect. */
  long recoveredAt = NEVER;

  /** When all Redis faults that have been injected so far will have ended. */
  long faultsEnd;

  /** Whether Redis has answered throughout, although it may have refused writes. */
  boolean redisAlwaysAnswered = true;

  private long firstFaultAt = NEVER;
  private final Map<String, List<Long>> leaseGrants = new HashMap<>();
  private final Map<String, List<Write>> writes = new HashMap<>();
  private final Map<String, List<Delete>> deletes = new HashMap<>();
  private final Map<String, List<Long>> revocations = new HashMap<>();
  private final Map<String, List<Long>> discards = new HashMap<>();
  private final Map<String, TrafficCall> callsByName = new HashMap<>();

  void add(TrafficCall call) {
    calls.add(call);
    callsByName.put(call.arrival.name(), call);
  }

  void recordRevocation(String key, long time) {
    revocations.computeIfAbsent(key, any -> new ArrayList<>()).add(time);
  }

  void recordWrite(String key, Write write) {
    writes.computeIfAbsent(key, any -> new ArrayList<>()).add(write);
  }

  void recordDelete(String key, Delete delete) {
    deletes.computeIfAbsent(key, any -> new ArrayList<>()).add(delete);
  }

  /** Returns the call that loaded a value, or null if the argument is not a loaded value. */
  @Nullable TrafficCall loadOf(@Nullable Object value) {
    return value instanceof String name ? callsByName.get(name) : null;
  }

  void recordRedisFault(Step fault, long time) {
    firstFaultAt = Math.min(firstFaultAt, time);
    faultsEnd = Math.max(faultsEnd, time + fault.spanMicros() * 1_000);
    redisAlwaysAnswered &= fault.kind() == Kind.OOM || fault.kind() == Kind.READONLY;
  }

  /** Returns whether the time is before the first Redis fault, or after recovery. */
  boolean isFaultFree(long time) {
    return time + 2 * TOLERANCE_NANOS < firstFaultAt || time >= recoveredAt;
  }

  long inProgressAt(long time) {
    return calls.stream().filter(call -> call.start <= time && time < call.answeredAt).count();
  }

  List<String> keys() {
    return calls.stream().map(call -> call.arrival.key()).distinct().sorted().toList();
  }

  void recordLeaseGrant(String key, long now) {
    leaseGrants.computeIfAbsent(key, any -> new ArrayList<>()).add(now);
  }

  /** Records a lease's release, given when the same process last asked for that key's lease. */
  void recordRelease(int process, String key, long askedAt, long now) {
    long recently = now - TOLERANCE_NANOS;
    if (askedAt >= recently) {
      calls.stream()
          .filter(load -> load.arrival.process() == process && key.endsWith(load.arrival.key()))
          .filter(load ->
              load.loadStart < askedAt && recently <= load.releasedAt && load.releasedAt <= now)
          .forEach(load -> load.endedDuringLeaseRequest = true);
    }
  }

  /**
   * Records that Redis has discarded a first load's value, which stops the key's other loads too.
   */
  void recordDiscard(String key, long time) {
    discards.computeIfAbsent(key, any -> new ArrayList<>()).add(time);
  }

  boolean wasLeaseGranted(String key, long from, long to) {
    return leaseGrants.getOrDefault(key, List.of()).stream().anyMatch(at -> from < at && at <= to);
  }

  KeyHistory forKey(String key) {
    List<TrafficCall> ofKey = calls.stream().filter(c -> c.arrival.key().equals(key)).toList();
    return new KeyHistory(
        ofKey,
        ofKey.stream()
            .filter(TrafficCall::ranLoad)
            .sorted(Comparator.comparingLong(load -> load.releasedAt))
            .toList(),
        writes.getOrDefault(key, List.of()),
        deletes.getOrDefault(key, List.of()),
        revocations.getOrDefault(key, List.of()),
        discards.getOrDefault(key, List.of()));
  }
}
