/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.CacheConfiguration;
import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The failed invalidations of one cache, which reads consult before they trust the store. */
public final class PendingInvalidations {
  /** The key of a value or, if {@code isTagOrClear} is set, of an invalidation timestamp. */
  public record Target(StoreKey key, boolean isTagOrClear) {}

  private final StoreGateway gateway;
  private final byte[] keyPrefix;
  private final ReplayQueue<Target> queue;
  private final DroppedInvalidations dropped;

  public PendingInvalidations(
      EngineContext engine, CacheConfiguration<?, ?> config, byte[] keyPrefix) {
    this.gateway = engine.gateway();
    this.keyPrefix = keyPrefix;
    // Retry tags and keys separately, because a full store or an ACL may refuse only one kind.
    this.queue =
        new ReplayQueue<>(
            engine.env(),
            config.maxQueuedInvalidations(),
            target -> List.of(engine.gateway().store().shardOf(target.key), target.isTagOrClear));
    this.dropped = new DroppedInvalidations(gateway, config);
  }

  public ReplayQueue<Target> queue() {
    return queue;
  }

  public DroppedInvalidations dropped() {
    return dropped;
  }

  boolean isKeyQueued(StoreKey key) {
    return !queue.isEmpty() && queue.contains(new Target(key, false));
  }

  <T> CompletionStage<T> sendAfterReplay(StoreKey key, Supplier<CompletionStage<T>> send) {
    return queue
        .replay(new Target(key, false))
        .handle((nothing, error) ->
            error == null
                ? send.get()
                : CompletableFuture.<T>failedFuture(toStoreException(error, false)))
        .thenCompose(reply -> reply);
  }

  /** Replays the key's queued invalidation, if any. {@code then} receives the failure, or null. */
  public void replayKey(StoreKey key, Consumer<@Nullable StoreException> then) {
    replay(isKeyQueued(key) ? List.of(new Target(key, false)) : List.of(), then);
  }

  /** Returns whether a clear, or the invalidation of one of these tags, is queued. */
  public boolean isAnyTagQueued(List<String> tags) {
    return !queue.isEmpty() && !queuedTags(tags).isEmpty();
  }

  /** Like {@link #replayKey}, but for a queued clear and the queued invalidations of these tags. */
  public void replayTags(List<String> tags, Consumer<@Nullable StoreException> then) {
    List<Target> targets = queue.isEmpty() ? List.of() : queuedTags(tags);
    if (targets.stream().anyMatch(this::isUnreachable)) {
      then.accept(
          StoreFailures.noEffect("an invalidation is still queued: the circuit breaker is open"));
      return;
    }
    replay(targets, then);
  }

  /**
   * Returns whether an open circuit blocks a tag invalidation. The invalidation writes to two
   * shards: the tag's shard, and the shard that holds the cache's invalidation timestamp.
   */
  private boolean isUnreachable(Target tag) {
    return gateway.isCircuitOpen(tag.key)
        || gateway.isCircuitOpen(BarrierRequest.keyOf(keyPrefix, null));
  }

  private void replay(List<Target> targets, Consumer<@Nullable StoreException> then) {
    if (targets.isEmpty()) {
      then.accept(null);
      return;
    }
    CompletionStage<Void> all =
        CompletableFuture.allOf(
            targets.stream().map(queue::replay).toArray(CompletableFuture[]::new));
    all.whenComplete(
        (nothing, error) -> then.accept(error == null ? null : toStoreException(error, true)));
  }

  private List<Target> queuedTags(List<String> tags) {
    List<Target> queued = new ArrayList<>();
    // Check for a queued clear last. If the queue overflows during this loop, a clear is added
    // before the tags are removed. The loop therefore finds either the tags or the clear.
    for (int i = 0; i <= tags.size(); i++) {
      Target target =
          new Target(BarrierRequest.keyOf(keyPrefix, i < tags.size() ? tags.get(i) : null), true);
      if (queue.contains(target)) {
        queued.add(target);
      }
    }
    return queued;
  }

  /**
   * Creates the exception for a command that was not sent because a queued invalidation failed
   * again. The failed invalidation may still have changed the key. If the command is a write, the
   * exception therefore copies the invalidation's {@code mayHaveHappened}.
   */
  private static StoreException toStoreException(Throwable failure, boolean write) {
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    return new StoreException(
        "an invalidation is still queued: " + cause.getMessage(),
        new ReplayFailure(cause),
        write && cause instanceof StoreException failed && failed.mayHaveHappened());
  }

  /** Marks an error that a failed replay caused, so that the problem is not reported twice. */
  static final class ReplayFailure extends Exception {
    private static final long serialVersionUID = 1;

    ReplayFailure(Throwable cause) {
      super(cause);
    }
  }
}
