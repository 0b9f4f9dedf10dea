/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.traffic.TrafficHistory.SECOND;
import static java.util.Objects.requireNonNull;

import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.simulation.claims.Transaction.Behavior;
import dev.paddock.simulation.claims.Transaction.Change;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.traffic.ExternalWriter.Pattern;
import dev.paddock.simulation.traffic.TrafficCall.Arrival;
import dev.paddock.simulation.traffic.TrafficShape.CacheKind;
import dev.paddock.simulation.world.RedisText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The workload of the {@code staleness} world, which has no faults. Each round changes the row of a
 * new key during a stream of calls, in one of the {@linkplain WriteKind ways} to do so. Half of the
 * keys are cold, so that the write meets a running load. One more call, long afterwards, shows
 * whether an old row has stayed.
 *
 * <p>Times scale with the median load time. One to six calls arrive during a load, and a source
 * that lags shows the change up to a third of a load time late, or sometimes one and a half. One
 * writing transaction in four rolls back.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The round's last call shows the result.
final class WriteRounds {
  private static final int ROUNDS = 12;
  private static final int STREAM_LOADS = 6;
  private static final long ROUND_NANOS = 60 * SECOND;

  /**
   * What a round has left behind.
   *
   * @param wasCached whether the key was loaded before the round's stream of calls
   * @param oldRow whether the last call got an old or rolled-back row
   * @param lostUpdate whether the writing transaction read the row without its own change
   */
  record Outcome(
      CacheKind cache, WriteKind write, boolean wasCached, boolean oldRow, boolean lostUpdate) {}

  /** The outcomes by the number of their round. */
  final Map<Integer, Outcome> outcomes = new TreeMap<>();

  private final TrafficWorld world;

  WriteRounds(TrafficWorld world) {
    this.world = world;
  }

  static Plan plan() {
    Plan plan = new Plan(List.of());
    for (int round = 0; round < ROUNDS; round++) {
      plan = plan.with(round * ROUND_NANOS / 1_000, Kind.SAVE, 0, 0, 0);
    }
    return plan;
  }

  void begin(int number, SplittableRandom random) {
    new Round(number, random).begin();
  }

  /** Draws from its generator only at times that are the same in the control run. */
  private final class Round {
    private final int number;
    private final String key;
    private final SplittableRandom random;
    private final WriteKind write;
    private final boolean cached;
    private final long loadNanos = world.shape.medianLoadMillis * 1_000_000L;
    private final List<Arrival> readsOfWriter = new ArrayList<>();
    private int calls;

    Round(int number, SplittableRandom random) {
      this.number = number;
      this.key = TrafficShape.key(number);
      this.random = random;
      this.write =
          TrafficShape.pick(
              random,
              Stream.of(WriteKind.values())
                  .filter(kind -> kind.appliesTo(world.shape.cacheKind))
                  .toList());
      this.cached = write.needsCachedKey() || (!write.deletesMissingKey() && random.nextBoolean());
    }

    void begin() {
      if (cached) {
        world.scheduleCall(0, plainCall());
      }
      if (write == WriteKind.UNSEEN_DELETE_AFTER_DELETE) {
        world.scheduler.after(3 * SECOND, () -> world.writer.delete(key));
        world.scheduleCall(4 * SECOND, plainCall());
        world.scheduler.after(7 * SECOND, this::expire);
      }
      long start = 10 * SECOND;
      double callsPerLoad = random.nextDouble(1, 6);
      for (long at = 0; at < STREAM_LOADS * loadNanos; ) {
        world.read(start + at, arrival(process()), random);
        at += (long) ((double) loadNanos * random.nextExponential() / callsPerLoad);
      }
      world.scheduler.after(start + random.nextLong(loadNanos), this::write);
      Arrival last = plainCall();
      world.scheduleCall(ROUND_NANOS - 10 * SECOND, last);
      world.scheduler.after(ROUND_NANOS - SECOND, () -> recordOutcome(last));
    }

    /** Removes the value and its receipt, as their TTLs would. */
    private void expire() {
      world.command("DEL", key, AdoptedForm.leaseKey(RedisText.bytes(key)));
    }

    private void write() {
      int process = process();
      TrafficApp app = world.app(process);
      switch (write) {
        case EVICTION -> withLag(() -> app.evict(key));
        case CLEAR -> withLag(app::clear);
        case OWN_DELETE -> withLag(() -> app.deleteOnOwnClient(key));
        case LISTING -> withLag(() -> app.listAndDelete(key));
        case OLD_SNAPSHOT -> {
          for (int i = random.nextInt(1, 3); i > 0; i--) {
            Arrival reader = arrival(process());
            world.writer.takeSnapshot(reader);
            world.scheduleCall(random.nextLong(loadNanos), reader);
          }
          world.writer.commit(key);
          app.evict(key);
        }
        case TRANSACTION -> transaction(process, Change.EVICTS);
        case UNMANAGED_TRANSACTION -> transaction(process, Change.EVICTS_UNMANAGED);
        case OWN_DELETE_IN_TRANSACTION -> transaction(process, Change.DELETES_ON_OWN_CLIENT);
        case UNSEEN_DELETE_IN_TRANSACTION -> transaction(process, Change.DELETES);
        case BULK_EDIT -> {
          long rest = random.nextLong(4 * loadNanos);
          app.runTransaction(
              new Behavior(Change.EVICTS, true, false, 0, rest, true), key, List.of());
        }
        case UNSEEN_DELETE -> world.writer.startSaves(key, Pattern.BEFORE_COMMIT, random.split());
        case UNSEEN_DELETES ->
            world.writer.startSaves(
                key, random.nextBoolean() ? Pattern.TWICE : Pattern.BURST, random.split());
        case UNSEEN_DELETE_OF_MISSING_KEY, UNSEEN_DELETE_AFTER_DELETE ->
            world.writer.startSaves(key, Pattern.SINGLE, random.split());
      }
    }

    private void withLag(Runnable removal) {
      long longest = random.nextInt(4) == 0 ? 3 * loadNanos / 2 : loadNanos / 3;
      world.scheduler.after(random.nextLong(longest), () -> world.writer.commit(key));
      removal.run();
    }

    /** Changes the row, and reads it back once or twice. */
    private void transaction(int process, Change change) {
      for (int i = random.nextInt(1, 3); i > 0; i--) {
        readsOfWriter.add(arrival(process));
      }
      boolean defersPuts = world.shape.defersPuts && change != Change.EVICTS_UNMANAGED;
      long pause = random.nextLong(loadNanos / 2);
      long rest = random.nextLong(loadNanos / 2);
      Behavior behavior =
          new Behavior(change, true, defersPuts, pause, rest, random.nextInt(4) > 0);
      world.app(process).runTransaction(behavior, key, readsOfWriter);
    }

    private void recordOutcome(Arrival last) {
      TrafficCall from = world.history.loadOf(callOf(last).answer);
      boolean oldRow = requireNonNull(from).rowVersion != world.writer.version(key);
      boolean lostUpdate = readsOfWriter.stream().anyMatch(this::lacksOwnChange);
      outcomes.put(number, new Outcome(world.shape.cacheKind, write, cached, oldRow, lostUpdate));
      world.trace.add("world", () -> "round " + number + " ends: " + outcomes.get(number));
    }

    private boolean lacksOwnChange(Arrival read) {
      TrafficCall call = callOf(read);
      TrafficCall from = world.history.loadOf(call.answer);
      return from != null && from.transaction != call.transaction;
    }

    private TrafficCall callOf(Arrival arrival) {
      return requireNonNull(world.history.loadOf(arrival.name()));
    }

    private int process() {
      return random.nextInt(world.shape.processes);
    }

    private Arrival arrival(int process) {
      return world.shape.arrival(random, nextName(), process, number);
    }

    private Arrival plainCall() {
      return world.plainCall(nextName(), process(), key);
    }

    private String nextName() {
      return "call" + number + "." + calls++;
    }
  }
}
