/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.claims;

import static dev.paddock.simulation.claims.AppConnection.BACKGROUND;
import static dev.paddock.simulation.claims.AppConnection.CALLER;
import static dev.paddock.simulation.world.RedisText.bytes;
import static dev.paddock.simulation.world.RedisText.text;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.paddock.Cache;
import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.EarlyRefresher;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.StaleValue;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.internal.cache.adopt.miss.AppKey.SharingScope;
import dev.paddock.internal.cache.adopt.miss.BulkClaimLoop;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.simulation.claims.ClaimHistory.Effect;
import dev.paddock.simulation.claims.ClaimHistory.Value;
import dev.paddock.simulation.claims.ClaimHistory.Write;
import dev.paddock.simulation.fleet.BlockingCallers;
import dev.paddock.simulation.fleet.Pod;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.world.Invariant;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One application with an adopted cache. It uses the engine as the Spring module does. */
@SuppressWarnings("FutureReturnValueIgnored") // Pod.call tracks whether each call is answered.
final class ClaimApp {
  private static final CompletableFuture<Boolean> DONE = completedFuture(true);
  private static final long REPEAT_TOLERANCE_NANOS = 20_000_000;
  private static final String BULK_READ = "CacheAside.getAll";

  /** A key that a call has to load or refresh, unless another call does. */
  private record Miss(
      String key,
      SharingScope reach,
      ClaimLoop<String> loop,
      CompletableFuture<Boolean> cancelled,
      StaleRules.Call call) {}

  /** A granted load, and the value that it read from the source. */
  private record Load(ActiveLoad open, Value value) {}

  final Pod pod;
  final Cache<?, ?> cache;
  final WriteSequencer writes;
  private final ClaimWorld world;
  private final ClaimHistory history;
  private final SplittableRandom random;
  private final Protector protector;
  final AppConnection redis;
  private final AppConnection deleteWatcher;
  private final Map<KeyRange, List<Write>> latestRepeats = new HashMap<>();

  ClaimApp(ClaimWorld world, Pod pod, Cache<?, ?> cache) {
    this.world = world;
    this.history = world.history;
    this.random = world.random;
    this.pod = pod;
    this.cache = cache;
    this.protector = Protector.of(cache);
    this.writes = protector.writeSequencer();
    this.redis = new AppConnection(world, pod, false);
    this.deleteWatcher = new AppConnection(world, pod, true);
  }

  void read(String key) {
    if (world.choices.shouldUseNew(BULK_READ)) {
      readPage(key);
    } else {
      pod.call("read " + key, lookUp(key, this::loadOrWait));
    }
  }

  /** Reads a key, and passes it on if it is missing or due for a refresh. */
  private CompletableFuture<Boolean> lookUp(
      String key, Function<Miss, CompletableFuture<Boolean>> onMiss) {
    long start = history.tick();
    WriteSequencer.Pending pending = writes.pending(bytes(key));
    CompletableFuture<Boolean> trusted =
        pending == null ? completedFuture(true) : pending.whenSettled();
    return trusted.thenCompose(
        yes -> yes ? get(key, start, onMiss) : onMiss.apply(missWithoutRedis(key, start)));
  }

  private CompletableFuture<Boolean> get(
      String key, long start, Function<Miss, CompletableFuture<Boolean>> onMiss) {
    return redis
        .read(key)
        .handle((stored, failure) -> {
          if (failure != null) {
            if (world.healthy) {
              world.reportViolation(
                  Invariant.I10, "a read on a healthy store failed with " + failure);
            }
            return onMiss.apply(missWithoutRedis(key, start));
          }
          byte[] found = stored.value();
          if (found != null && StaleValue.isStale(stored.millisLeft(), world.staleFor)) {
            protector.onRead(bytes(key), false);
            return onMiss.apply(newMiss(key, start, SharingScope.FLEET, null, stored));
          }
          protector.onRead(bytes(key), found != null);
          Miss miss =
              found == null
                  ? newMiss(key, start, SharingScope.FLEET, null, null)
                  : refreshIfDue(key, start, found);
          return miss == null ? DONE : onMiss.apply(miss);
        })
        .thenCompose(next -> next);
  }

  private @Nullable Miss refreshIfDue(String key, long start, byte[] found) {
    checkFound(key, start, found);
    EarlyRefresher refreshes = protector.earlyRefresher();
    return refreshes == null || !refreshes.isDue(bytes(key), null, random.nextInt(8) == 0)
        ? null
        : newMiss(
            key, start, SharingScope.FLEET, new AppKey.Hit<>(text(found), found, world.ttl), null);
  }

  private AppKey.Found<String> checkFound(String key, long start, byte[] found) {
    pod.trace(() -> "finds " + text(found) + " in " + key);
    history.checkRead(pod, key, start, text(found));
    return new AppKey.Found<>(text(found));
  }

  private Miss missWithoutRedis(String key, long start) {
    return newMiss(
        key,
        start,
        random.nextInt(4) == 0 ? SharingScope.CALLER : SharingScope.PROCESS_IN_OUTAGE,
        null,
        null);
  }

  private Miss newMiss(
      String key,
      long start,
      SharingScope reach,
      AppKey.@Nullable Hit<String> hit,
      AppConnection.@Nullable Stored stale) {
    Claimant caller =
        Claimant.of(random.nextInt(8) == 0 ? "another method" : "the method", null)
            .withDbConnection(random.nextInt(3) == 0)
            .withMayWrite(hit == null && world.choices.shouldUseNew("Transaction.readWrite"));
    long waited = random.nextInt(8) == 0 ? world.choices.zeroOrMillis(1, 6_000).toNanos() : 0;
    Claimant claimant =
        (random.nextInt(40) == 0 ? caller.withoutWaiting() : caller).withWaitedNanos(waited);
    // A call that has already waited began that much earlier.
    long began = waited == 0 ? start : Math.min(start, history.tickBefore(waited));
    CompletableFuture<Boolean> cancelled =
        random.nextInt(12) == 0 ? pauseUpTo(3) : new CompletableFuture<>();
    StaleRules.Call call = world.staleRules.beginMiss(key);
    StaleValue staleValue = null;
    if (stale != null) {
      call.onStaleRead(text(requireNonNull(stale.value())), stale.millisLeft());
      // Spring withholds the bytes from a blocking transaction, and the engine from a reactive one.
      boolean blockingTransaction = random.nextInt(8) == 0;
      call.inTransaction =
          blockingTransaction || claimant.mayWrite() || claimant.holdsDbConnection();
      staleValue =
          protector.newStaleValue(
              blockingTransaction ? null : stale.value(), stale.millisLeft(), world.staleFor);
    }
    SimulatedKey missed =
        new SimulatedKey(
            random.nextBoolean() ? protector : BlockingCallers.of(protector),
            key,
            reach,
            random.nextBoolean(),
            found -> checkFound(key, began, found),
            null,
            null,
            () -> {},
            staleValue);
    return new Miss(
        key, reach, new ClaimLoop<>(missed, () -> claimant, null, hit), cancelled, call);
  }

  private CompletableFuture<Boolean> loadOrWait(Miss miss) {
    return checkFailure(
        miss.loop
            .getAsync(
                open -> miss.call.trackLoad(load(open, miss)).thenApply(ended -> "its own value"),
                miss.cancelled)
            .whenComplete((result, _) -> end(miss, result)));
  }

  private void end(Miss miss, @Nullable String result) {
    miss.call.checkResult(pod, cache.configuration(), result);
    miss.call.end();
  }

  /** Reads a key and some others in any order, as {@code CacheAside.getAll} does. */
  private void readPage(String key) {
    SplittableRandom pages = world.choices.streamOf(BULK_READ);
    List<String> keys = new ArrayList<>(ClaimWorld.KEYS);
    keys.removeIf(other -> !other.equals(key) && pages.nextInt(4) == 0);
    Collections.shuffle(keys, pages);
    List<Miss> misses = new ArrayList<>();
    List<Miss> refreshes = new ArrayList<>();
    Function<Miss, CompletableFuture<Boolean>> collect =
        miss -> completedFuture((miss.loop.isRefresh() ? refreshes : misses).add(miss));
    pod.call(
        "read " + keys,
        CompletableFuture.allOf(
                keys.stream().map(each -> lookUp(each, collect)).toArray(CompletableFuture[]::new))
            .thenCompose(read -> loadOrWaitTogether(misses))
            .thenCompose(loaded -> loadOrWaitTogether(refreshes)));
  }

  private CompletableFuture<Boolean> loadOrWaitTogether(List<Miss> misses) {
    if (misses.isEmpty()) {
      return DONE;
    }
    Map<Miss, ClaimLoop<String>> loops = new LinkedHashMap<>();
    misses.forEach(miss -> loops.put(miss, miss.loop));
    BulkClaimLoop<Miss, String> claims = new BulkClaimLoop<>(loops, false);
    return checkFailure(
        DONE.thenCompose(begun -> advance(claims))
            .whenComplete((_, _) -> {
              claims.close();
              misses.forEach(miss -> miss.call.end());
            }));
  }

  private CompletableFuture<Boolean> advance(BulkClaimLoop<Miss, String> claims) {
    if (claims.isDone()) {
      return DONE;
    }
    Map<Miss, ActiveLoad> loads = claims.advance();
    checkResults(claims);
    CompletableFuture<?> step =
        loads.isEmpty() ? claims.whenChanged() : loadTogether(loads, claims);
    // The engine's executor still runs a task after the process has closed.
    return step.thenComposeAsync(ended -> advance(claims), protector.executor());
  }

  private void checkResults(BulkClaimLoop<Miss, String> claims) {
    claims
        .values()
        .forEach((miss, result) -> miss.call.checkResult(pod, cache.configuration(), result));
  }

  private CompletableFuture<?> loadTogether(
      Map<Miss, ActiveLoad> loads, BulkClaimLoop<Miss, String> claims) {
    List<CompletableFuture<?>> keys = new ArrayList<>();
    loads.forEach((miss, open) -> keys.add(miss.call.trackLoad(load(open, miss))));
    CompletableFuture<?> query = CompletableFuture.allOf(keys.toArray(CompletableFuture[]::new));
    return query
        .handle((loaded, thrown) -> {
          if (thrown == null) {
            return ignoreResult(claims.onLoaded(Map.of()));
          }
          Throwable failure = FutureErrors.unwrap(thrown);
          loads.keySet().forEach(miss -> miss.call.loadFailed = true);
          CompletableFuture<Boolean> closed =
              claims.onFailed(failure, failure instanceof CancellationException);
          checkResults(claims);
          return closed.thenCompose(recovered -> recovered ? DONE : ignoreResult(query));
        })
        .thenCompose(next -> next);
  }

  private CompletableFuture<Boolean> checkFailure(CompletableFuture<?> call) {
    return call.handleAsync(
        (value, failure) -> {
          if (failure != null && !isExpected(FutureErrors.unwrap(failure))) {
            world.reportViolation(Invariant.I13, "a call failed with " + failure);
          }
          return true;
        },
        pod.machine.executor());
  }

  private static boolean isExpected(Throwable failure) {
    return failure instanceof CancellationException
        || failure instanceof SQLException
        || failure instanceof ClaimLoop.SharedFailureException
        || failure instanceof FillTimeoutException
        || failure instanceof TooManyLoadsException
        || (failure instanceof LoadFailedException
            && !String.valueOf(failure.getMessage()).contains("inside Paddock"));
  }

  private CompletableFuture<Boolean> load(ActiveLoad open, Miss miss) {
    String key = miss.key;
    SharingScope reach = miss.reach;
    boolean refresh = miss.loop.isRefresh();
    if (!open.isGranted()) {
      return pauseUpTo(20);
    }
    Value value = history.newValue(pod, key, null);
    value.fromEarlyRefresh = refresh;
    value.unshared = open.grant().isUnshared();
    pod.trace(() -> "loads " + value.text + " for " + key + " in reach of " + reach);
    if (reach == SharingScope.PROCESS_IN_OUTAGE) {
      // Exempt the value from other processes' writes, which a load cannot see while Redis is down.
      value.unprotected = true;
      return pauseUpTo(world.loadMillis)
          .thenCompose(
              loaded -> ignoreResult(open.fill(bytes(value.text), world.ttl, DONE, false)));
    }
    if ((refresh || miss.call.foundStaleValue()) && random.nextInt(4) == 0) {
      pod.trace(() -> "deletes " + key + " without Paddock");
      pauseUpTo(world.loadMillis).thenRun(() -> redis.remove(new KeyRange(key, false)));
    }
    Load load = new Load(open, value);
    int millis = world.shouldInject(Kind.LONG_LOAD) ? 4_000 : world.loadMillis;
    return pauseUpTo(millis)
        .thenCompose(loaded -> world.loadChangesItsKey() ? writeDuringLoad(load) : DONE)
        .thenCompose(changed -> random.nextBoolean() ? pauseUpTo(world.loadMillis) : DONE)
        .thenCompose(ended -> finishLoad(load, miss.cancelled));
  }

  private CompletableFuture<Boolean> writeDuringLoad(Load load) {
    KeyRange key = new KeyRange(load.value.key, false);
    return switch (random.nextInt(5)) {
      case 0 -> put(key.text(), load);
      case 1 -> evict(ClaimWorld.ALL, load);
      case 2 -> transaction(key, load);
      default -> evict(key, load);
    };
  }

  private CompletableFuture<Boolean> finishLoad(Load load, CompletableFuture<Boolean> cancelled) {
    if (world.shouldInject(Kind.FAILING_LOAD)) {
      return failedFuture(new SQLException("the source failed"));
    }
    return switch (random.nextInt(20)) {
      case 0, 1 -> DONE;
      case 2 -> {
        cancelled.complete(true);
        yield failedFuture(new CancellationException());
      }
      case 3, 4, 5, 6 -> {
        load.open.deferUntilCommit();
        yield pauseUpTo(random.nextInt(4) == 0 ? 4_000 : 400)
            .thenCompose(
                ended -> random.nextInt(4) == 0 ? ignoreResult(load.open.skip()) : fill(load));
      }
      default -> fill(load);
    };
  }

  private CompletableFuture<Boolean> fill(Load load) {
    Value value = load.value;
    return load.open
        .fill(bytes(value.text), world.ttl, DONE, false)
        .thenCompose(fill -> {
          pod.trace(() -> "the fill of " + value.text + " is " + fill);
          if (fill != Grant.Fill.UNPROTECTED && fill != Grant.Fill.FAILED) {
            return DONE;
          }
          if (world.healthy) {
            world.reportViolation(Invariant.I10, "a fill on a healthy store is " + fill);
          }
          if (value.fromEarlyRefresh) {
            return DONE;
          }
          value.unprotected = true;
          return redis.set(CALLER, value.key, value.text).handle((ignored, failure) -> true);
        });
  }

  void put(String key) {
    put(key, null);
  }

  void evict(KeyRange range) {
    if (!range.isPattern() && world.choices.shouldUseNew("Client.delete")) {
      deleteOnOwnClient(range);
    } else {
      evict(range, null);
    }
  }

  /** Sends a plain DEL, which Paddock sees on the application's client and follows with a mark. */
  private void deleteOnOwnClient(KeyRange key) {
    history.changeRows(key);
    List<Write> begun = history.beginWrites(pod, Effect.FENCE, key, null);
    writes.revokeLeases(List.of(key), deleteWatcher, List.of());
    pod.call(
        "delete " + key.text() + " on its own client",
        redis
            .remove(key)
            .handle((deleted, failure) -> true)
            .thenCompose(sent -> afterWrite(begun)));
  }

  void transaction(KeyRange range) {
    transaction(range, null);
  }

  private CompletableFuture<Boolean> put(String key, @Nullable Load own) {
    KeyRange range = new KeyRange(key, false);
    history.changeRows(range);
    Write put = history.beginWrites(pod, Effect.PUT, range, own == null ? null : own.value).get(0);
    String value = history.newValue(pod, key, put).text;
    WriteSequencer.Change change = newChange(range, bytes(value), own);
    if (!world.writesInBackground()) {
      put.sent = true;
      return pod.call(
          "put " + value + " in " + key,
          writeInOrder(change, List.of(put), () -> redis.set(CALLER, key, value)));
    }
    pod.trace(() -> "puts " + value + " in " + key + " in the background");
    writes.putInBackground(
        change,
        () -> {
          put.sent = true;
          return redis
              .inBackground(() -> redis.set(BACKGROUND, key, value))
              .whenComplete((ignored, failure) -> recordOutcome(List.of(put), failure));
        });
    return afterWrite(List.of(put));
  }

  private CompletableFuture<Boolean> evict(KeyRange range, @Nullable Load own) {
    history.changeRows(range);
    repeatLater(range);
    return remove(range, own);
  }

  /** If the source lags, has an eviction repeated after twice the lag, and records when that is. */
  private void repeatLater(KeyRange range) {
    Duration delay = world.replicaLag().multipliedBy(2);
    if (delay.isZero()) {
      return;
    }
    pod.trace(() -> "will evict " + range.text() + " again after " + delay);
    List<Write> repeats = history.beginWrites(pod, Effect.REPEAT, range, null);
    latestRepeats.put(range, repeats);
    pause(delay.minusMillis(1).toNanos())
        .thenRun(() -> repeats.forEach(repeat -> repeat.dueAt = history.tick()))
        // Pause twice, because a freeze can end one pause together with the engine's timer.
        .thenCompose(due -> pause(REPEAT_TOLERANCE_NANOS))
        .thenCompose(late -> pause(REPEAT_TOLERANCE_NANOS))
        .thenRun(() -> {
          // A later eviction replaces the repeat, and a shutdown sends it early.
          if (latestRepeats.remove(range, repeats) && world.pods.contains(pod)) {
            repeats.forEach(repeat -> repeat.returnedAt = history.tick());
          }
        });
    writes.evictAgainAfter(range, redis, delay);
  }

  private CompletableFuture<Boolean> remove(KeyRange range, @Nullable Load own) {
    List<Write> begun =
        history.beginWrites(pod, Effect.EVICTION, range, own == null ? null : own.value);
    WriteSequencer.Change change = newChange(range, null, own);
    String what = "evict " + range.text() + (own == null ? "" : " in " + own.value.text);
    if (!world.writesInBackground()) {
      return pod.call(what, writeInOrder(change, begun, () -> redis.remove(range)));
    }
    pod.trace(() -> what + " in the background");
    writes.evictInBackground(change);
    return afterWrite(begun);
  }

  /** Evicts, and commits the change a little later. */
  private CompletableFuture<Boolean> transaction(KeyRange range, @Nullable Load own) {
    return pod.call(
        "transaction on " + range.text(),
        remove(range, own)
            .thenCompose(evicted -> pauseUpTo(30))
            .thenCompose(committing -> commit(range, own)));
  }

  /** Repeats the eviction. A transaction that has stored its key only revokes the other loads. */
  private CompletableFuture<Boolean> commit(KeyRange range, @Nullable Load own) {
    pod.trace(() -> "commits " + range.text());
    history.changeRows(range);
    repeatLater(range);
    boolean evicts = world.choices.shouldUseNew("Transaction.evictAtCommit");
    List<Write> begun =
        history.beginWrites(
            pod, evicts ? Effect.EVICTION : Effect.FENCE, range, own == null ? null : own.value);
    WriteSequencer.Change change = newChange(range, null, own);
    // Sometimes name each key of a pattern, as a bulk edit does, so that they go in one batch.
    List<KeyRange> ranges =
        evicts && random.nextBoolean()
            ? begun.stream().map(write -> new KeyRange(write.key, false)).toList()
            : List.of(range);
    WriteSequencer.Pending sent =
        evicts
            ? writes.evictInBackground(ranges, redis, change.ownGrants())
            : writes.revokeLeases(change);
    return world.writesInBackground()
        ? afterWrite(begun)
        : sent.whenSettled().thenCompose(settled -> afterWrite(begun));
  }

  private WriteSequencer.Change newChange(
      KeyRange range, byte @Nullable [] value, @Nullable Load own) {
    List<Grant> grants = own == null ? List.of() : List.of(own.open.grant());
    boolean revokes = value == null || writes.putMustRevokeLeases(world.ttl, redis, grants);
    return new WriteSequencer.Change(range, value, redis, grants, revokes);
  }

  private CompletableFuture<Boolean> writeInOrder(
      WriteSequencer.Change change, List<Write> begun, Supplier<CompletableFuture<?>> command) {
    WriteSequencer.Write write = writes.begin(change);
    return write
        .revoke()
        .thenCompose(revoked -> write.whenReadyToSend())
        .thenCompose(turn -> command.get())
        .handle((ignored, failure) -> {
          if (failure == null) {
            write.succeeded();
          } else {
            write.recordFailure(failure);
          }
          recordOutcome(begun, failure);
          return true;
        })
        .thenCompose(ended -> afterWrite(begun));
  }

  private void recordOutcome(List<Write> begun, @Nullable Throwable failure) {
    for (Write write : begun) {
      if (failure == null) {
        write.confirmedAt = history.tick();
      } else {
        write.failedAt = history.tick();
      }
    }
  }

  /** Records that a write has returned, and sometimes follows it with a read or put of the key. */
  private CompletableFuture<Boolean> afterWrite(List<Write> begun) {
    begun.forEach(write -> write.returnedAt = history.tick());
    String key = begun.get(random.nextInt(begun.size())).key;
    int next = random.nextInt(8);
    if (next < 3) {
      pod.call(
          "its next call",
          pauseUpTo(next == 0 ? 0 : 4)
              .thenRun(() -> {
                if (world.pods.contains(pod)) {
                  if (next == 2) {
                    put(key);
                  } else {
                    read(key);
                  }
                }
              }));
    }
    return DONE;
  }

  private static CompletableFuture<Boolean> ignoreResult(CompletableFuture<?> step) {
    return step.thenApply(ended -> true);
  }

  private CompletableFuture<Boolean> pauseUpTo(int millis) {
    return pause(random.nextLong(millis * 1_000_000L + 1));
  }

  private CompletableFuture<Boolean> pause(long nanos) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    pod.machine.schedule(() -> over.complete(true), nanos);
    return over;
  }
}
