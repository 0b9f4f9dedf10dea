/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.world.RedisText.bytes;
import static dev.paddock.simulation.world.RedisText.text;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.paddock.AsyncLoader;
import dev.paddock.Cache;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Deleter.ClearGuard;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.internal.cache.adopt.miss.AppKey.Found;
import dev.paddock.internal.cache.adopt.miss.AppKey.SharingScope;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import dev.paddock.simulation.cache.EvictingCallers;
import dev.paddock.simulation.claims.SimulatedKey;
import dev.paddock.simulation.claims.Transaction;
import dev.paddock.simulation.claims.Transaction.Behavior;
import dev.paddock.simulation.claims.Transaction.Change;
import dev.paddock.simulation.fleet.Pod;
import dev.paddock.simulation.traffic.TrafficCall.Arrival;
import dev.paddock.simulation.traffic.TrafficCall.LoadStatus;
import dev.paddock.simulation.traffic.TrafficCall.PlannedOutcome;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Scheduler;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One process with a cached method. After a miss it runs {@link ClaimLoop}, as the Spring module
 * does, unless it has one of Paddock's own caches. In the control run, it simply loads and stores
 * the value, as plain Spring does. All continue without Redis if a command fails.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Pod.call checks that calls are answered.
final class TrafficApp {
  static final Duration TTL = Duration.ofMinutes(30);
  private static final KeyRange ALL_KEYS = new KeyRange("c::*", true);
  private static final CompletableFuture<Boolean> DONE = completedFuture(true);

  private final TrafficWorld world;
  private final Pod pod;
  private final List<Protector> caches;
  private final TrafficConnection redis;
  private final TrafficConnection deleteWatcher;
  private final WriteSequencer writes;

  /** Null in the control run, and if the cache is adopted. */
  private final @Nullable Cache<String, String> ownCache;

  /** When Redis last executed a lease request from this process, by key. */
  final Map<String, Long> lastLeaseRequests = new HashMap<>();

  private boolean lastReadSucceeded = true;

  TrafficApp(
      TrafficWorld world,
      Pod pod,
      List<Protector> caches,
      @Nullable Cache<String, String> ownCache) {
    this.ownCache = ownCache;
    this.world = world;
    this.pod = pod;
    this.caches = caches;
    this.redis = new TrafficConnection(world, pod, false);
    this.deleteWatcher = new TrafficConnection(world, pod, true);
    // Write through the first cache. Only Incident runs have several caches, and they never write.
    this.writes = caches.getFirst().writeSequencer();
  }

  CompletableFuture<?> call(Arrival arrival) {
    return new Invocation(arrival, null).run();
  }

  /** Runs a transaction, which optionally changes the key's row and then makes the calls. */
  void runTransaction(Behavior behavior, String key, List<Arrival> arrivals) {
    Transaction transaction = new Transaction(behavior);
    CompletableFuture<?> steps = changeRow(transaction, key);
    for (Arrival arrival : arrivals) {
      steps =
          steps
              .thenCompose(
                  before -> behavior.pauseNanos() == 0 ? DONE : pause(behavior.pauseNanos()))
              .thenCompose(paused -> new Invocation(arrival, transaction).run());
    }
    steps.thenCompose(read -> pause(behavior.endDelayNanos())).thenRun(() -> end(transaction));
    pod.call("transaction on " + key, transaction.committed);
  }

  private CompletableFuture<?> changeRow(Transaction transaction, String key) {
    if (transaction.behavior.change() == Change.NONE) {
      return DONE;
    }
    transaction.changes.put(key, world.writer.nextVersion());
    transaction.changedAt = now();
    pod.trace(
        () -> "a transaction changes the row, and " + transaction.behavior.change() + " " + key);
    if (transaction.behavior.change() == Change.DELETES) {
      world.writer.delete(key);
      return DONE;
    }
    return transaction.behavior.change() == Change.DELETES_ON_OWN_CLIENT
        ? deleteOnOwnClient(key)
        : evict(key);
  }

  CompletableFuture<?> evict(String key) {
    if (world.isControl) {
      return ignoreFailure(redis.del(bytes(key)));
    }
    if (ownCache != null) {
      return ownCache.invalidateAsync(key);
    }
    evictInBackground(new KeyRange(key, false));
    return awaitPendingWrites(key);
  }

  void clear() {
    if (world.isControl) {
      redis.scanAndDeleteMatching(ALL_KEYS.bytes(), new ClearGuard() {});
    } else if (ownCache != null) {
      ownCache.clearAsync();
    } else {
      evictInBackground(ALL_KEYS);
    }
  }

  /** Sends a plain DEL. Paddock sees it, and revokes the key's leases without making it wait. */
  CompletableFuture<?> deleteOnOwnClient(String key) {
    if (!world.isControl) {
      writes.revokeLeases(List.of(new KeyRange(key, false)), deleteWatcher, List.of());
    }
    return ignoreFailure(redis.del(bytes(key)));
  }

  /** Deletes the key if a listing finds it. Paddock sees the listing, and marks the cache. */
  void listAndDelete(String key) {
    if (!world.isControl) {
      redis.markClear(ALL_KEYS.clearMark(caches.get(0).name()));
    }
    redis
        .get(key)
        .thenCompose(found -> found == null ? DONE : ignoreFailure(deleteOnOwnClient(key)));
  }

  private void end(Transaction transaction) {
    boolean commits = transaction.behavior.commits();
    CompletableFuture<?> fenced = DONE;
    if (commits) {
      transaction.changes.forEach(world.writer::commit);
      for (String key : transaction.changes.keySet()) {
        fenced = afterCommit(transaction, key);
      }
    } else {
      for (var step : transaction.rollbackSteps.values()) {
        var _ = step.get();
      }
    }
    fenced.thenRun(() -> {
      transaction.endedAt = now();
      transaction.committed.complete(commits);
    });
  }

  /** Repeats an eviction, or only revokes the key's leases if the transaction has stored it. */
  private CompletableFuture<?> afterCommit(Transaction transaction, String key) {
    if (world.isControl
        || transaction.behavior.change() != Change.EVICTS
        || transaction.storedKeys.contains(key)) {
      return revokeLeasesIfEvicted(transaction, key);
    }
    return writes
        .evictInBackground(
            List.of(new KeyRange(key, false)), redis, List.copyOf(transaction.deferredGrants))
        .whenSettled();
  }

  private void evictInBackground(KeyRange range) {
    writes.evictInBackground(new WriteSequencer.Change(range, null, redis, List.of()));
  }

  private CompletableFuture<?> revokeLeasesIfEvicted(
      @Nullable Transaction transaction, String key) {
    return transaction == null || !transaction.hasEvicted(key) || world.isControl
        ? DONE
        : writes
            .revokeLeases(
                List.of(new KeyRange(key, false)),
                transaction.behavior.change() == Change.EVICTS ? redis : deleteWatcher,
                List.copyOf(transaction.deferredGrants))
            .whenSettled();
  }

  /** Waits for this process's pending writes to a key. Completes with false if one has failed. */
  private CompletableFuture<Boolean> awaitPendingWrites(String key) {
    WriteSequencer.Pending pending = writes.pending(bytes(key));
    return pending == null ? DONE : pending.whenSettled();
  }

  private CompletableFuture<Boolean> pause(long nanos) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    pod.machine.schedule(() -> over.complete(true), nanos);
    return over;
  }

  private long now() {
    return world.scheduler.now();
  }

  private final class Invocation implements AppKey.SignalledValue<String> {
    private final Arrival arrival;
    private final Protector protector;
    private final TrafficCall call;
    private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    private final String redisKey;
    private boolean readFailed;
    private boolean followsUnseenDelete;

    Invocation(Arrival arrival, @Nullable Transaction transaction) {
      this.arrival = arrival;
      this.protector = caches.get(world.limit == null ? 0 : world.limit.cacheOf(arrival.key()));
      this.call = new TrafficCall(arrival, transaction, now());
      this.redisKey = world.redisKey(arrival.key(), arrival.tenant());
    }

    CompletableFuture<?> run() {
      world.history.add(call);
      boolean leaves =
          arrival.fate() == PlannedOutcome.LEAVES || arrival.fate() == PlannedOutcome.INTERRUPT;
      if (leaves && call.transaction == null) {
        world.scheduler.after(arrival.leavesAfterNanos(), this::cancel);
      }
      CompletableFuture<@Nullable String> answer =
          ownCache == null
              ? read().handle(this::afterRead).thenCompose(next -> next)
              : readOwnCache(ownCache);
      return pod.call(arrival.name() + " for " + redisKey, answer)
          .handleAsync(
              (value, thrown) -> {
                Throwable failure = thrown == null ? null : FutureErrors.unwrap(thrown);
                failure =
                    failure instanceof ClaimLoop.SharedFailureException passed
                        ? passed.failure()
                        : failure;
                call.answeredAt = now();
                call.answer = failure == null ? value : failure;
                return true;
              },
              pod.machine.executor());
    }

    private CompletableFuture<@Nullable String> readOwnCache(Cache<String, String> own) {
      AsyncLoader<String, String> loader = (key, context) -> runMethod(null);
      return mayHaveChange()
          ? EvictingCallers.get(own, pod.machine, redisKey, loader, own.options())
          : own.getAsync(redisKey, loader);
    }

    /** Outside Spring's transactions, Paddock knows only of the thread's recent eviction. */
    private boolean mayHaveChange() {
      Transaction transaction = call.transaction;
      return (transaction != null && transaction.behavior.change() == Change.EVICTS_UNMANAGED)
          ? now() - transaction.changedAt < TrafficWorld.MARK_LIFETIME.toNanos()
          : call.mayWrite();
    }

    private CompletableFuture<byte @Nullable []> read() {
      return awaitPendingWrites(redisKey)
          .thenCompose(
              trusted -> trusted ? redis.get(redisKey) : failedFuture(new TimeoutException()));
    }

    private void cancel() {
      if (call.answeredAt == Scheduler.NEVER) {
        pod.trace(() -> arrival.name() + " leaves");
        call.cancelledAt = now();
        cancelled.complete(true);
      }
    }

    private CompletableFuture<@Nullable String> afterRead(
        byte @Nullable [] found, @Nullable Throwable failure) {
      readFailed = failure != null;
      lastReadSucceeded = !readFailed;
      SimulatedKey key = key();
      if (!readFailed && !world.isControl) {
        protector.onRead(key.engineKey(), found != null);
      }
      if (found != null) {
        return CompletableFuture.<@Nullable String>completedFuture(text(found));
      }
      call.missedAt = now();

      // If the transaction has evicted this key, revoke the key's leases before asking to load it.
      // The Spring module does that inside ClaimLoop, by blocking, which the simulation cannot do.
      return world.isControl
          ? load(null)
          : (hasDeferredPut() ? DONE : revokeLeasesIfEvicted(call.transaction, redisKey))
              .thenCompose(fenced ->
                  new ClaimLoop<>(key, this::claimant, null, null).getAsync(this::load, cancelled));
    }

    private Claimant claimant() {
      return Claimant.of("the method", List.of(arrival.key(), arrival.user()))
          .withDbConnection(call.transaction != null)
          .withLockCheck(call::mayWrite)
          .withMayWrite(mayHaveChange())
          .withDeferredPuts(call.hasDeferredPuts);
    }

    private boolean hasDeferredPut() {
      return call.transaction != null && call.transaction.deferredKeys.contains(redisKey);
    }

    private SimulatedKey key() {
      if (world.shape.hasTenants) {
        SharingScope reach = readFailed ? SharingScope.CALLER : SharingScope.FLEET;
        return new SimulatedKey(
            protector,
            arrival.key(),
            reach,
            false,
            signal -> readAgain(),
            this,
            call.transaction,
            this::remove,
            null);
      }
      SharingScope reach =
          hasDeferredPut()
              ? SharingScope.CALLER
              : readFailed ? SharingScope.PROCESS_IN_OUTAGE : SharingScope.FLEET;
      return new SimulatedKey(
          protector,
          redisKey,
          reach,
          false,
          got -> new Found<>(text(got)),
          null,
          call.transaction,
          this::evictAgain,
          null);
    }

    /** Without a sign of its own change, a transaction may evict only at a rollback (I43). */
    private void evictAgain() {
      if (call.mayWrite()
          && requireNonNull(call.transaction).behavior.commits()
          && !call.hasEvicted()
          && !followsUnseenDelete) {
        world.reportViolation(Invariant.I43, call + " evicted another load's value");
      }
      evictInBackground(new KeyRange(redisKey, false));
    }

    /** Reads the value directly, in place of the Spring module's blocking read. */
    @Override
    public @Nullable Found<String> readAgain() {
      String value = world.valueAt(redisKey);
      return value == null ? null : new Found<>(value);
    }

    private void remove() {
      world.command("DEL", redisKey);
    }

    private CompletableFuture<@Nullable String> load(@Nullable ActiveLoad load) {
      return runMethod(load)
          .thenCompose(value ->
              (call.loadStatus == LoadStatus.VALUE ? put(load, requireNonNull(value)) : DONE)
                  .<@Nullable String>thenApply(put -> value));
    }

    private CompletableFuture<@Nullable String> runMethod(@Nullable ActiveLoad load) {
      if (call.ranLoad()) {
        world.reportViolation(Invariant.I25, call + " ran its method twice");
      }
      call.loadStart = now();
      call.earliestLeaseAt = world.shortages.queuedSince(now());
      call.askedForLease =
          lastLeaseRequests.getOrDefault(redisKey, -1L) >= now() - TrafficHistory.TOLERANCE_NANOS;
      call.lastReadSucceeded = lastReadSucceeded;
      followsUnseenDelete = load != null && load.isGranted() && load.grant().followsUnseenDelete();
      call.isSecondLoad = load != null && load.isGranted() && load.grant().isSecondLoad();
      pod.trace(() -> arrival.name() + " LOADS " + redisKey);
      CompletableFuture<Boolean> query = world.source.query(arrival.workNanos(), this::readRow);
      boolean goesOn = arrival.fate() == PlannedOutcome.LEAVES && load != null && load.isGranted();
      cancelled
          .thenCompose(
              gone -> goesOn ? ignoreFailure(requireNonNull(load).grant().whenUnneeded()) : DONE)
          .thenRun(() -> query.cancel(false));
      return query.<@Nullable String>handleAsync(
          (done, failure) -> finishLoad(failure), pod.machine.executor());
    }

    private void readRow() {
      int committed = world.writer.read(arrival);
      call.rowVersion =
          call.transaction == null
              ? committed
              : call.transaction.changes.getOrDefault(arrival.key(), committed);
    }

    /** Runs the rest of the cached method after its query, and records the outcome. */
    private @Nullable String finishLoad(@Nullable Throwable queryFailure) {
      Throwable failure =
          queryFailure != null
              ? queryFailure
              : switch (arrival.fate()) {
                case FAILURE -> new IllegalStateException();
                case REFUSAL -> new SecurityException(new SQLTimeoutException());
                case CANCELLATION -> new CancellationException();
                default -> null;
              };
      String value = arrival.fate() == PlannedOutcome.NULL ? null : arrival.name();
      if (failure instanceof CancellationException && !call.awaitedResult()) {
        call.loadStatus = LoadStatus.CANCELLED;
      } else if (failure != null) {
        call.loadStatus = queryFailure != null ? LoadStatus.TIMED_OUT : LoadStatus.FAILED;
      } else {
        call.loadStatus =
            value == null || arrival.fate() == PlannedOutcome.VETO
                ? LoadStatus.UNSTORED
                : LoadStatus.VALUE;
      }
      call.loadEnd = now();
      call.releasedAt = now();
      call.ownLoadOutcome = failure == null ? value : failure;
      pod.trace(() -> "the load of " + arrival.name() + " ENDS: " + call.loadStatus);
      if (failure != null) {
        throw new CompletionException(failure);
      }
      return value;
    }

    private CompletableFuture<Boolean> put(@Nullable ActiveLoad load, String value) {
      if (hasDeferredPut()) {
        // Skip this put, because the transaction's earlier deferred put will store the same row.
        return DONE;
      }
      Transaction transaction = call.transaction;
      if (transaction != null && transaction.behavior.mayWrite()) {
        transaction.committed.thenRun(() ->
            world.scheduler.after(
                TrafficHistory.TOLERANCE_NANOS,
                () -> call.cachedAfterTransaction = world.valueAt(redisKey)));
      }
      if (transaction == null || !transaction.behavior.defersPuts()) {
        return store(load, value);
      }
      transaction.deferredKeys.add(redisKey);
      if (load != null && load.isGranted()) {
        load.deferUntilCommit();
        transaction.deferredGrants.add(load.grant());
      }
      transaction.committed.thenAccept(commits -> {
        call.releasedAt = now();
        pod.trace(() -> "the put of " + value + (commits ? " COMMITS" : " ROLLS BACK"));
        if (commits) {
          store(load, value);
        } else {
          call.loadStatus = LoadStatus.FAILED;
          if (load != null) {
            load.skip();
          }
        }
      });
      return DONE;
    }

    private CompletableFuture<Boolean> store(@Nullable ActiveLoad load, String value) {
      world.scheduler.after(
          TrafficHistory.TOLERANCE_NANOS, () -> call.stored = world.valueAt(redisKey) != null);
      if (call.transaction != null) {
        call.transaction.storedKeys.add(redisKey);
      }
      if (load == null || !load.isGranted()) {
        return set(value);
      }
      if (world.shape.hasTenants) {
        return writeAndNotify(load, value);
      }
      return load.fill(bytes(value), TTL, DONE, false)
          .thenCompose(fill ->
              !readFailed && (fill == Fill.UNPROTECTED || fill == Fill.FAILED) ? set(value) : DONE);
    }

    /** Does the same as {@link ActiveLoad#writeAndNotify}, without blocking. */
    private CompletableFuture<Boolean> writeAndNotify(ActiveLoad load, String value) {
      call.discarded = load.grant().willBeRepeated();
      boolean writes = load.grant().isStorable() && !call.discarded;
      return (writes ? set(value) : DONE)
          .thenCompose(written -> notifyWaiters(load.grant()))
          .thenApply(fill -> {
            if (writes && fill == Fill.REFUSED) {
              remove();
            }
            return true;
          });
    }

    private CompletableFuture<Boolean> set(String value) {
      return ignoreFailure(redis.set(redisKey, value));
    }
  }

  private static CompletableFuture<Boolean> ignoreFailure(CompletableFuture<?> step) {
    return step.handle((ended, failure) -> true);
  }
}
