/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.miss;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.ClaimBatch;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link ClaimLoop}s of one caller's keys side by side, so that one query loads all the
 * keys that the caller is granted. Each loop still makes every decision about its own key.
 *
 * <p>The caller repeats these steps until {@link #isDone}:
 *
 * <ol>
 *   <li>It calls {@link #advance}, which returns the loads that can start now.
 *   <li>If there are any, it runs its query, stores the values, and calls {@link #onLoaded} or
 *       {@link #onFailed}. Otherwise it waits for {@link #whenChanged}.
 * </ol>
 *
 * <p>A caller therefore never waits while it has a key to load, and callers with overlapping keys
 * cannot deadlock. All keys must belong to one engine. Not thread-safe, and only {@link #await}
 * waits for other callers.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A grant's futures never fail.
public final class BulkClaimLoop<K, V> implements AutoCloseable {
  private final Map<K, ClaimLoop<V>> loops;
  private final boolean blocking;
  private final ClaimBatch batch;

  // A key is in exactly one of these four collections.
  private final List<K> unclaimed;
  private final Map<K, Claim> claims = new LinkedHashMap<>();
  private final Map<K, ActiveLoad> loads = new LinkedHashMap<>();
  private final Map<K, @Nullable V> values = new HashMap<>();

  /** For each group of grants that {@link #advance} has yet to see, the release of its permit. */
  private final Queue<Runnable> grantedGroups = new ConcurrentLinkedQueue<>();

  private final List<Runnable> permitReleases = new ArrayList<>(1);
  private boolean hasDeferredPuts;
  private volatile CompletableFuture<Boolean> changed = new CompletableFuture<>();
  private volatile boolean closed;

  /** Creates the loop for at least one key. */
  public BulkClaimLoop(Map<K, ClaimLoop<V>> loops, boolean blocking) {
    this.loops = loops;
    this.blocking = blocking;
    this.unclaimed = new ArrayList<>(loops.keySet());
    this.batch = loops.values().iterator().next().protector().newClaimBatch(this::onGranted);
  }

  private void onGranted(Runnable permitRelease) {
    grantedGroups.add(permitRelease);
    changed.complete(true);
    if (closed) {
      grantedGroups.forEach(Runnable::run);
    }
  }

  public boolean isDone() {
    return values.size() == loops.size();
  }

  /** Returns the value of each key that has one by now, which may be null. */
  public Map<K, @Nullable V> values() {
    return values;
  }

  /**
   * Sends the claims that are due, and acts on their answers. Returns the loads that the caller
   * must now run together, if any. Throws if the call must fail, as after {@code maxWait}.
   */
  public Map<K, ActiveLoad> advance() {
    changed = new CompletableFuture<>();
    batch.collect(this::sendClaims);
    for (Runnable release = grantedGroups.poll(); release != null; release = grantedGroups.poll()) {
      permitReleases.add(release);
    }
    boolean granted = !permitReleases.isEmpty();
    for (K key : List.copyOf(claims.keySet())) {
      CompletableFuture<Claim.Answer> answer = requireNonNull(claims.get(key)).answer();
      // Leave a grant alone until its group is complete.
      if (answer.isDone() && (granted || !isGrant(answer))) {
        handleAnswer(key, claims.remove(key));
      }
    }
    if (loads.isEmpty()) {
      releasePermit();
    }
    if (!unclaimed.isEmpty() || isDone()) {
      changed.complete(true);
    }
    if (loops.size() - values.size() > 1) {
      loads.values().forEach(ActiveLoad::markCallerHoldsOtherKeys);
    }
    // A load that needs no grant joins the group that is about to be granted.
    return granted || claims.values().stream().allMatch(claim -> claim.whenWaitStarts().isDone())
        ? new LinkedHashMap<>(loads)
        : Collections.emptyMap();
  }

  private static boolean isGrant(CompletableFuture<Claim.Answer> answer) {
    return !answer.isCompletedExceptionally() && answer.join() instanceof Grant;
  }

  private void sendClaims() {
    List<K> keys = List.copyOf(unclaimed);
    unclaimed.clear();
    for (K key : keys) {
      Claim claim = loopOf(key).claim(blocking, this::addBatch);
      if (claim == null) {
        handleAnswer(key, null);
      } else {
        claims.put(key, claim);
        claim.answer().whenComplete((_, _) -> changed.complete(true));
        claim.whenWaitStarts().thenRun(() -> changed.complete(true));
      }
    }
  }

  private Claimant addBatch(Claimant claimant) {
    return (hasDeferredPuts ? claimant.withDeferredPuts(true) : claimant).inBatch(batch);
  }

  private void handleAnswer(K key, @Nullable Claim claim) {
    ClaimLoop.LoadOrValue<V> step = loopOf(key).handleAnswer(claim, blocking);
    if (step == null) {
      unclaimed.add(key);
    } else if (step.load() == null) {
      values.put(key, step.value());
    } else {
      loads.put(key, step.load());
    }
  }

  private ClaimLoop<V> loopOf(K key) {
    return requireNonNull(loops.get(key));
  }

  /** Completes when {@link #advance} should be called again, after it has returned no loads. */
  public CompletableFuture<?> whenChanged() {
    return changed;
  }

  /**
   * Blocks until {@link #whenChanged}. An interrupt withdraws all claims, and its flag stays set.
   */
  public void await() {
    try {
      changed.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      claims.values().forEach(claim -> claim.answer().cancel(false));
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** See {@link AppKey#maxConcurrentCommands}. */
  public int maxConcurrentFills() {
    return loops.values().iterator().next().maxConcurrentCommands();
  }

  /** Releases the load limit's permit. Call it as soon as the query has returned. */
  public void releasePermit() {
    permitReleases.forEach(Runnable::run);
    permitReleases.clear();
  }

  /** Ends the loads, after the caller has stored those of their results that it can store. */
  public CompletableFuture<?> onLoaded(Map<K, ? extends @Nullable V> results) {
    loads.values().forEach(ActiveLoad::afterOtherFillsStarted);
    loads.forEach(
        (key, load) -> values.put(key, loopOf(key).valueToReturn(load, results.get(key))));
    if (!hasDeferredPuts && loads.values().stream().anyMatch(ActiveLoad::isDeferredUntilCommit)) {
      // Claim the other keys again, so that the engine knows that this caller now keeps others
      // waiting for its commit. Two transactions could otherwise wait for each other.
      hasDeferredPuts = true;
      claims.forEach((key, claim) -> {
        if (!loopOf(key).asksOnlyForPermit()) {
          claim.answer().cancel(false);
        }
      });
    }
    return closeLoads(null, false);
  }

  /**
   * Ends the loads as failed. The future yields true if they were all early refreshes, whose old
   * values the caller can return. Otherwise the call must fail.
   */
  public CompletableFuture<Boolean> onFailed(Throwable failure, boolean callerLeft) {
    loads.forEach((key, load) -> {
      AppKey.Hit<V> oldHit = loopOf(key).fallbackAfterFailure(load, failure);
      if (oldHit != null) {
        values.put(key, oldHit.value());
      }
    });
    boolean recovered = values.keySet().containsAll(loads.keySet());
    return closeLoads(failure, callerLeft).thenApply(_ -> recovered);
  }

  private CompletableFuture<?> closeLoads(@Nullable Throwable failure, boolean callerLeft) {
    releasePermit();
    CompletableFuture<?>[] ends =
        loads.values().stream()
            .map(load -> load.close(failure, callerLeft))
            .toArray(CompletableFuture[]::new);
    loads.clear();
    return CompletableFuture.allOf(ends);
  }

  /** Withdraws the claims and gives up the loads that are left, so that other callers take over. */
  @Override
  public void close() {
    closed = true;
    for (Claim claim : claims.values()) {
      CompletableFuture<Claim.Answer> answer = claim.answer();
      if (!answer.cancel(false) && isGrant(answer)) {
        ((Grant) answer.join()).giveUp();
      }
    }
    batch.close();
    if (!loads.isEmpty()) {
      closeLoads(new CancellationException(), true);
    }
    releasePermit();
    grantedGroups.forEach(Runnable::run);
  }
}
