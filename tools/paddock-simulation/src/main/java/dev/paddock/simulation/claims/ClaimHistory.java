/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.claims;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.simulation.fleet.Pod;
import dev.paddock.simulation.world.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records the writes and loads of a {@link ClaimWorld}, and checks each read and overwrite against
 * them. Times are ticks of a logical clock that orders all events of a run.
 */
final class ClaimHistory {
  private static final long NEVER = Long.MAX_VALUE;

  enum Effect {
    PUT,
    EVICTION,
    /** The revocation of leases at a commit or a plain DEL, which leaves stored values alone. */
    FENCE,
    /** The second eviction of {@code evict-again-after}, recorded when its delay begins. */
    REPEAT
  }

  /** A put, eviction or revocation of one key. A clear is recorded as one eviction per key. */
  final class Write {
    final Pod pod;
    final Effect effect;
    final String key;
    final int version;

    /** The load whose method made this write, or null. */
    final @Nullable Value madeByLoad;

    final long begunAt = tick();

    long returnedAt = NEVER;

    /** When Redis acknowledged the write. */
    long confirmedAt = NEVER;

    /** The first time after the write returned at which its process had no pending writes. */
    long processIdleAt = NEVER;

    /** When the delay of a repeat ended. */
    long dueAt = NEVER;

    long failedAt = NEVER;
    boolean sent;

    /** Whether Redis may have lost the write, or refused to delete the key's lease for it. */
    boolean lost;

    private Write(Pod pod, Effect effect, String key, @Nullable Value madeByLoad) {
      this.pod = pod;
      this.effect = effect;
      this.key = key;
      this.version = version(key);
      this.madeByLoad = madeByLoad;
    }

    @Override
    public String toString() {
      return "the " + effect + " of " + key + " at version " + version + " by " + pod.name;
    }
  }

  /** The result of one load or put. */
  final class Value {
    final Pod pod;
    final String key;
    final int version;
    final @Nullable Write put;
    final long begunAt = tick();
    final long begunMillis = world.server().clockMillis();
    final String text;

    /**
     * The version that the load has read, which is behind {@code version} while the replica lags.
     */
    final int replicaVersion;

    long firstStoredAt = NEVER;

    /** Whether no lease protects this value, so only its own process's writes can invalidate it. */
    boolean unprotected;

    boolean fromEarlyRefresh;

    /** Whether the caller may have an uncommitted change, and so takes no stored value. */
    boolean unshared;

    boolean overlappedPut;

    /** Whether this load may be stored after a later put, for example if the key was deleted. */
    boolean mayIgnorePuts;

    private Value(Pod pod, String key, @Nullable Write put) {
      this.pod = pod;
      this.key = key;
      this.version = version(key);
      this.replicaVersion = replicaVersions.getOrDefault(key, 0);
      this.put = put;
      this.text = (put == null ? "load" : "put") + begunAt + "-of-version" + version;
    }
  }

  private final ClaimWorld world;
  private final Map<String, Integer> versions = new HashMap<>();
  private final Map<String, Integer> replicaVersions = new HashMap<>();
  private final Map<String, Value> values = new HashMap<>();
  private final Map<String, Long> lastPutStored = new HashMap<>();
  private final Map<String, Long> lastDeleted = new HashMap<>();
  private final List<Write> writes = new ArrayList<>();
  private final List<Long> tickNanos = new ArrayList<>();

  ClaimHistory(ClaimWorld world) {
    this.world = world;
  }

  long tick() {
    tickNanos.add(world.scheduler.now());
    return tickNanos.size();
  }

  /** Returns the last tick that is more than this long ago, or 0. */
  long tickBefore(long nanos) {
    return tickNanos.stream().filter(at -> at < world.scheduler.now() - nanos).count();
  }

  private int version(String key) {
    return versions.getOrDefault(key, 0);
  }

  void changeRows(KeyRange range) {
    keysOf(range).forEach(key -> versions.merge(key, 1, Integer::sum));
    Runnable replicate =
        () -> keysOf(range).forEach(key -> replicaVersions.merge(key, 1, Integer::sum));
    if (world.replicaLag().isZero()) {
      replicate.run();
    } else {
      world.scheduler.after(world.replicaLag().toNanos(), replicate);
    }
  }

  private static List<String> keysOf(KeyRange range) {
    return ClaimWorld.KEYS.stream()
        .filter(key -> range.matcher().test(new KeyRange(key, false)))
        .toList();
  }

  List<Write> beginWrites(Pod pod, Effect effect, KeyRange range, @Nullable Value madeByLoad) {
    List<Write> begun =
        keysOf(range).stream().map(key -> new Write(pod, effect, key, madeByLoad)).toList();
    writes.addAll(begun);
    return begun;
  }

  Value newValue(Pod pod, String key, @Nullable Write put) {
    Value value = new Value(pod, key, put);
    values.put(value.text, value);
    return value;
  }

  void recordIdle(Pod pod) {
    for (Write write : writes) {
      if (write.pod.equals(pod) && write.returnedAt != NEVER && write.processIdleAt == NEVER) {
        write.processIdleAt = tick();
      }
    }
  }

  void onRollback() {
    writes.forEach(write -> write.lost = true);
  }

  /** Marks a key's pending writes as lost, because Redis may have refused to delete its lease. */
  void recordRejection(Pod pod, String key) {
    for (Write write : writes) {
      write.lost |=
          write.pod.equals(pod)
              && write.key.equals(key)
              && write.confirmedAt == NEVER
              && write.processIdleAt == NEVER;
    }
  }

  void checkRead(Pod reader, String key, long start, String text) {
    Value value = values.get(text);
    if (value == null || !value.key.equals(key)) {
      world.reportViolation(Invariant.I15, reader.name + " read " + text + " from " + key);
      return;
    }
    for (Write write : writes) {
      if (!write.key.equals(key) || write.lost) {
        continue;
      }
      if (write.effect == Effect.REPEAT) {
        boolean older = value.begunAt < write.dueAt || value.replicaVersion < write.version;
        if (older
            && value.put == null
            && write.processIdleAt < start
            && outdates(write, value, true)) {
          world.reportViolation(Invariant.I48, reader.name + " read " + text + " after " + write);
        }
        continue;
      }
      if (write.version <= value.version) {
        continue;
      }
      boolean everywhere = Math.min(write.confirmedAt, write.processIdleAt) < start;
      boolean here =
          write.pod.equals(reader)
              && write.returnedAt < start
              // With faults, a reader may give up waiting for a pending put, so exempt that put.
              && (write.effect != Effect.PUT || write.failedAt < start || world.healthy);
      if ((everywhere || here) && outdates(write, value, here || write.processIdleAt < start)) {
        world.reportViolation(
            everywhere ? Invariant.I9 : Invariant.I17,
            reader.name + " read " + text + " after " + write);
      }
    }
  }

  /**
   * Returns whether an older value must no longer be read after a write.
   *
   * @param inOrder whether the earlier writes of the same process must have taken effect too
   */
  private boolean outdates(Write write, Value value, boolean inOrder) {
    Write put = value.put;
    if (put != null) {
      return write.effect != Effect.FENCE
          && (Math.min(put.confirmedAt, put.processIdleAt) < write.begunAt
              || (inOrder && put.pod.equals(write.pod) && put.returnedAt < write.begunAt));
    }
    if (value.equals(write.madeByLoad) || (value.unprotected && !value.pod.equals(write.pod))) {
      return false;
    }
    return switch (write.effect) {
      case PUT -> !value.overlappedPut || (world.healthy && !value.mayIgnorePuts);
      // Under faults, exempt a load that overlapped a put. The put may have replaced the pending
      // eviction before the eviction revoked the load's lease.
      case EVICTION, REPEAT -> world.healthy || !value.overlappedPut;
      case FENCE -> world.healthy && value.firstStoredAt > write.processIdleAt;
    };
  }

  void recordDelete(String key) {
    lastDeleted.put(key, tick());
  }

  void recordFill(String text, boolean stored, Duration maxLoadTime) {
    Value value = requireNonNull(values.get(text));
    value.overlappedPut |= lastPutStored.getOrDefault(value.key, 0L) > value.begunAt;
    value.mayIgnorePuts |=
        lastDeleted.getOrDefault(value.key, 0L) > value.begunAt
            || world.server().clockMillis() - value.begunMillis >= 2 * maxLoadTime.toMillis();
    if (stored) {
      value.firstStoredAt = Math.min(value.firstStoredAt, tick());
    }
  }

  /**
   * Checks that a load overwrote a put's value only if the load's own method made that put, or if
   * the load began after that put and is an early refresh, is unshared or replaces a stale value
   * (I22).
   */
  void checkFill(String before, String after, boolean wasStale) {
    Write put = requireNonNull(values.get(before)).put;
    Value value = requireNonNull(values.get(after));
    boolean isNewer =
        (value.fromEarlyRefresh || value.unshared || wasStale) && !value.overlappedPut;
    if (put != null && !value.equals(put.madeByLoad) && !isNewer) {
      world.reportViolation(Invariant.I22, "the fill of " + after + " replaced " + before);
    }
  }

  /** Checks that a load with nothing to store deleted no fresh put but its own (I22). */
  void checkDeleteByFill(String before) {
    Write put = requireNonNull(values.get(before)).put;
    if (put != null && put.madeByLoad == null && world.healthy) {
      world.reportViolation(Invariant.I22, "a load with nothing to store deleted " + before);
    }
  }

  /** Records a SET. A background SET must not overwrite a later put of the same process (I22). */
  void checkSet(String before, String after, boolean background) {
    Value value = requireNonNull(values.get(after));
    lastPutStored.put(value.key, tick());
    if (value.put != null && value.put.madeByLoad != null && !before.isEmpty()) {
      // Allow the load that made this put to store its result despite other puts. This put may have
      // overwritten a newer one, in which case Redis can no longer detect the conflict.
      value.put.madeByLoad.mayIgnorePuts = true;
    }
    Write replaced = putBy(value.pod, before);
    if (background && replaced != null && replaced.begunAt > value.begunAt) {
      world.reportViolation(Invariant.I22, after + " was put over the later " + before);
    }
  }

  /** Checks that a background delete did not remove its own process's latest put (I22). */
  void checkDelete(Pod pod, String before, boolean refusedBefore) {
    Write put = putBy(pod, before);
    if (put != null && !pod.replayQueueOverflowed && !refusedBefore && !isSuperseded(put)) {
      world.reportViolation(Invariant.I22, pod.name + " deleted its own latest write, " + before);
    }
  }

  /**
   * Checks that each put was sent, unless a later write superseded it, the replay queue overflowed,
   * or its lease revocation may have failed.
   */
  void checkPutsWereSent(Pod pod) {
    for (Write put : writes) {
      if (put.pod.equals(pod)
          && put.effect == Effect.PUT
          && !put.sent
          && (put.madeByLoad == null || world.healthy)
          && !pod.replayQueueOverflowed
          && !isSuperseded(put)) {
        world.reportViolation(Invariant.I22, put + " was never sent");
      }
    }
  }

  private @Nullable Write putBy(Pod pod, String text) {
    Value value = values.get(text);
    return value != null && value.pod.equals(pod) ? value.put : null;
  }

  private boolean isSuperseded(Write put) {
    return writes.stream()
        .anyMatch(other ->
            other.pod.equals(put.pod)
                && other.key.equals(put.key)
                && (other.effect == Effect.REPEAT ? other.returnedAt : other.begunAt) > put.begunAt
                && other.effect != Effect.FENCE);
  }
}
