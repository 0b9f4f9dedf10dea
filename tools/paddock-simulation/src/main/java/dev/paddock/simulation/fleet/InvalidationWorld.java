/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import dev.paddock.Cache;
import dev.paddock.CallOptions;
import dev.paddock.Paddock;
import dev.paddock.simulation.cache.VersionOracle;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Simulates invalidations while Redis evicts keys (I16) or is unavailable (I17). A process must see
 * its own write as soon as the call ends, even with an error. Other processes must see it once it
 * has succeeded, or after recovery.
 */
@SuppressWarnings("FutureReturnValueIgnored")
public // Callbacks check the results.
final class InvalidationWorld extends FleetWorld {
  private static final Duration RECOVERY_TIME = Duration.ofSeconds(5);

  private final Invariant invariant;
  private final Source source;
  private final List<QueuedWrite> queued = new ArrayList<>();

  /** A failed write whose invalidation its process still has to retry. */
  private record QueuedWrite(
      Pod pod, SourceRow row, VersionOracle.WriteStart begun, long version) {}

  public InvalidationWorld(Setup setup, boolean traced, Invariant invariant) {
    super(setup, traced);
    this.invariant = invariant;
    source = new Source(this, invariant);
    if (random.nextBoolean()) {
      // Drop notifications, because they could mask the loss of data in Redis.
      network.dropNotifications();
    }
  }

  @Override
  protected void build(Pod pod, Paddock paddock) {
    pod.caches.add(source.buildCache(pod, paddock.cache("c", codec)));
  }

  @Override
  protected void perform(Pod pod, Step step) {
    Cache<String, String> cache = pod.cache();
    Source.Change change = source.changeOf(step);
    SourceRow row = change.rows().get(0);
    switch (change.kind()) {
      case INVALIDATE -> write(pod, change, () -> cache.invalidateAsync(row.key));
      case INVALIDATE_ALL -> write(pod, change, () -> cache.invalidateAllAsync(change.keys()));
      case INVALIDATE_TAG -> write(pod, change, () -> cache.invalidateTagAsync(change.tag()));
      case CLEAR -> write(pod, change, cache::clearAsync);
      case PUT -> write(pod, change, () -> put(pod, row));
      // Call expire only to check that it does not replace a queued invalidation of the key.
      case EXPIRE -> pod.call("expire " + row.key, cache.expireAsync(row.key));
      default -> source.read(pod, step);
    }
    if (cache.queuedInvalidations() > cache.configuration().maxQueuedInvalidations()) {
      reportViolation(Invariant.I17, pod.name + " has queued more invalidations than its limit");
    }
  }

  private CompletableFuture<@Nullable Void> put(Pod pod, SourceRow row) {
    Cache<String, String> cache = pod.cache();
    int failedBefore = pod.failedPuts;
    VersionOracle.WriteStart put = row.oracle.beginPut();
    CallOptions<String, String> options =
        settings.tagged ? cache.options().tags(row.tags.toArray(String[]::new)) : cache.options();
    // Treat a failed put as pending until its deadline, because it may still reach Redis. With
    // returnWhenQueued, the call returns normally and only failedPuts shows the failure.
    return cache
        .putAsync(row.key, row.value(), options)
        .whenComplete((nothing, error) ->
            scheduler.after(
                error == null && pod.failedPuts == failedBefore
                    ? 0
                    : Duration.ofSeconds(4).toNanos(),
                () -> row.oracle.endPut(put)));
  }

  /** Changes the rows in the source, and then invalidates or updates the cache. */
  private void write(
      Pod pod, Source.Change change, Supplier<CompletableFuture<@Nullable Void>> send) {
    source.apply(change);
    int queuedBefore = pod.queuedInvalidations;
    boolean lenient = pod.cache().configuration().returnWhenQueued();
    CompletableFuture<@Nullable Void> done = pod.call(change.toString(), send.get());
    for (SourceRow row : change.rows()) {
      VersionOracle.WriteStart begun = row.oracle.beginWrite();
      done.whenComplete((nothing, error) -> {
        long version = row.oracle.endWriteAndGetMinVersion(begun);
        row.raiseOwnMinVersion(pod, begun, version);
        if (error == null && !(lenient && pod.queuedInvalidations > queuedBefore)) {
          scheduler.after(
              invalidationLag(pod, change.byTag()).toNanos(),
              () -> row.oracle.raiseMinVersion(begun, version));
        } else if (error == null || !pod.droppedInvalidation) {
          queued.add(new QueuedWrite(pod, row, begun, version));
        }
        if (pods.contains(pod) && random.nextInt(4) == 0) {
          source.get(pod, row, pod.cache().options());
        }
      });
    }
  }

  @Override
  protected void onDataLost(int server, boolean rolledBack) {
    if (rolledBack) {
      source.rows.forEach(SourceRow::onRedisRollback);
    }
  }

  @Override
  protected void checkRecovery(long healedNanos) {
    pause(RECOVERY_TIME.plus(invalidationLag(pods.get(0), settings.tagged)));
    for (QueuedWrite write : queued) {
      if (pods.contains(write.pod)) {
        write.row.oracle.raiseMinVersion(write.begun, write.version);
      }
    }
    source.readAll(pods);
    if (invariant == Invariant.I16 && !hasViolation()) {
      new MarkerLifetimes(this).check();
    }
  }
}
