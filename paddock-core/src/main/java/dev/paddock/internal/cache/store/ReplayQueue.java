/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.Environment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue that retries idempotent commands, one per target, until they succeed. Every cache
 * keeps its failed invalidations in one.
 *
 * <p>Every 250 to 750 ms, each shard gets a batch of 64 commands, those with the fewest failures
 * first. Further batches follow 10 ms apart until a whole batch fails. An empty queue has no timer.
 * Thread-safe, and never blocks.
 *
 * @param <T> what a command applies to, such as a key
 */
public final class ReplayQueue<T> {
  private static final int BATCH_SIZE = 64;
  private static final long BATCH_PAUSE_NANOS = 10_000_000L;
  private static final long RETRY_INTERVAL_NANOS = 500_000_000L;

  /**
   * A queued command. Each {@code add} creates a new instance. If an attempt of the target's
   * previous command then succeeds, the new command stays queued.
   */
  private final class QueuedCommand {
    final T target;
    final int rank;
    final Supplier<? extends CompletionStage<?>> send;
    final long sequence = nextSequence++;
    long failures;
    @Nullable CompletableFuture<@Nullable Void> runningAttempt;

    QueuedCommand(T target, int rank, Supplier<? extends CompletionStage<?>> send) {
      this.target = target;
      this.rank = rank;
      this.send = requireNonNull(send, "send");
    }
  }

  private final Environment env;
  private final int capacity;
  private final Function<T, Object> shardOf;

  /** Guards all changes to the queue and its entries. */
  private final Object lock = new Object();

  private final Map<T, QueuedCommand> entries = new ConcurrentHashMap<>();
  private final Set<Object> busyShards = new HashSet<>();
  private Environment.@Nullable Timer timer;
  private long nextSequence;
  private boolean closed;

  /**
   * Creates an empty queue.
   *
   * @param capacity the maximum number of targets; at least 1
   * @param shardOf groups targets that tend to fail together; groups never wait for each other
   */
  public ReplayQueue(Environment env, int capacity, Function<T, Object> shardOf) {
    if (capacity < 1) {
      throw new IllegalArgumentException("capacity must be at least 1, is " + capacity);
    }
    this.env = requireNonNull(env, "env");
    this.capacity = capacity;
    this.shardOf = requireNonNull(shardOf, "shardOf");
  }

  /**
   * Queues a command, replacing any other for the same target.
   *
   * @param send starts one attempt without blocking; its stage must eventually complete
   * @return false if the queue is full or closed
   */
  public boolean add(T target, Supplier<? extends CompletionStage<?>> send) {
    return add(target, 0, send);
  }

  /** Like {@link #add(Object, Supplier)}, but never replaces a command of higher {@code rank}. */
  public boolean add(T target, int rank, Supplier<? extends CompletionStage<?>> send) {
    synchronized (lock) {
      QueuedCommand old = entries.get(target);
      if (closed || (old == null && entries.size() >= capacity)) {
        return false;
      }
      entries.put(
          target,
          old != null && old.rank > rank
              ? new QueuedCommand(target, old.rank, old.send)
              : new QueuedCommand(target, rank, send));
      updateTimer();
      return true;
    }
  }

  /** Replaces all commands with one that covers them; returns false if the queue is closed. */
  public boolean replaceAll(T target, Supplier<? extends CompletionStage<?>> send) {
    synchronized (lock) {
      if (closed) {
        return false;
      }
      // Add before removing, so that readers never see an empty queue.
      entries.put(target, new QueuedCommand(target, 0, send));
      entries.keySet().removeIf(other -> !other.equals(target));
      updateTimer();
      return true;
    }
  }

  /**
   * Lets a command that is about to be sent directly replace the target's queued command.
   *
   * @return a callback to run if the command succeeds; it removes the command that was queued
   *     before this call
   */
  public Runnable supersede(T target) {
    return supersede(target, 0);
  }

  /** Like {@link #supersede(Object)}, but keeps a command that was added with a higher rank. */
  public Runnable supersede(T target, int rank) {
    QueuedCommand entry = entries.get(target);
    return entry == null || entry.rank > rank ? () -> {} : () -> onAttemptEnded(entry, true);
  }

  /** Returns whether nothing is queued. Takes no lock. */
  public boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Returns whether a command for the target has yet to succeed. Takes no lock. */
  public boolean contains(T target) {
    return entries.containsKey(target);
  }

  public int size() {
    return entries.size();
  }

  /** Returns the queued targets in replay order. */
  public List<T> targets() {
    synchronized (lock) {
      return entries.values().stream()
          .sorted(
              Comparator.<QueuedCommand>comparingLong(entry -> entry.failures)
                  .thenComparingLong(entry -> entry.sequence))
          .map(entry -> entry.target)
          .toList();
    }
  }

  /**
   * Sends a target's command now, or joins the attempt in progress.
   *
   * @return the outcome of the attempt; already complete if the target is not queued
   */
  public CompletableFuture<@Nullable Void> replay(T target) {
    CompletableFuture<@Nullable Void> attempt = new CompletableFuture<>();
    QueuedCommand entry;
    synchronized (lock) {
      entry = entries.get(target);
      if (entry == null) {
        attempt.complete(null);
        return attempt;
      }
      if (entry.runningAttempt != null) {
        return entry.runningAttempt.copy();
      }
      entry.runningAttempt = attempt;
    }
    CompletionStage<?> sent;
    try {
      sent = entry.send.get();
    } catch (RuntimeException e) {
      sent = CompletableFuture.failedFuture(e);
    }
    sent.whenComplete((reply, error) -> {
      onAttemptEnded(entry, error == null);
      if (error == null) {
        attempt.complete(null);
      } else {
        attempt.completeExceptionally(error);
      }
    });
    return attempt.copy();
  }

  private void onAttemptEnded(QueuedCommand entry, boolean succeeded) {
    synchronized (lock) {
      entry.runningAttempt = null;
      if (succeeded) {
        entries.remove(entry.target, entry);
        updateTimer();
      } else {
        entry.failures++;
      }
    }
  }

  /**
   * Replays the queue now and without pauses, giving up on a shard when a whole batch fails.
   *
   * @return a future that completes normally after these attempts, even if commands remain queued
   */
  public CompletableFuture<Void> flush() {
    synchronized (lock) {
      // Resend the commands that still await a reply, because an outage may have lost them.
      entries.replaceAll((target, old) ->
          old.runningAttempt == null ? old : new QueuedCommand(target, old.rank, old.send));
    }
    List<CompletableFuture<?>> shards = new ArrayList<>();
    for (List<T> targets : targetsByShard().values()) {
      CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
      shards.add(done);
      sendBatch(targets, 0, 0, () -> done.complete(null));
    }
    return CompletableFuture.allOf(shards.toArray(CompletableFuture[]::new));
  }

  /** Stops retrying and accepting commands; returns how many have not succeeded. */
  public int close() {
    synchronized (lock) {
      closed = true;
      updateTimer();
      return entries.size();
    }
  }

  private void updateTimer() {
    boolean needed = !closed && !entries.isEmpty();
    if (needed && timer == null) {
      // Add jitter, so that processes do not all retry together.
      timer =
          schedule(
              this::retryIdleShards,
              RETRY_INTERVAL_NANOS / 2 + Math.floorMod(env.randomLong(), RETRY_INTERVAL_NANOS));
    } else if (!needed) {
      cancelTimer();
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private Environment.@Nullable Timer schedule(Runnable task, long nanos) {
    try {
      return env.schedule(task, nanos);
    } catch (RejectedExecutionException e) {
      return null;
    }
  }

  private void retryIdleShards() {
    Map<Object, List<T>> shards = targetsByShard();
    synchronized (lock) {
      cancelTimer();
      updateTimer();
      shards.keySet().removeIf(shard -> !busyShards.add(shard));
    }
    shards.forEach(
        (shard, targets) -> sendBatch(targets, 0, BATCH_PAUSE_NANOS, () -> markIdle(shard)));
  }

  private void markIdle(Object shard) {
    synchronized (lock) {
      busyShards.remove(shard);
    }
  }

  private Map<Object, List<T>> targetsByShard() {
    Map<Object, List<T>> shards = new LinkedHashMap<>();
    for (T target : targets()) {
      shards.computeIfAbsent(shardOf.apply(target), shard -> new ArrayList<>()).add(target);
    }
    return shards;
  }

  private void sendBatch(List<T> targets, int from, long pauseNanos, Runnable onDone) {
    int to = Math.min(targets.size(), from + BATCH_SIZE);
    List<CompletableFuture<?>> batch = new ArrayList<>();
    targets.subList(from, to).forEach(target -> batch.add(replay(target)));
    CompletionStage<Void> all = CompletableFuture.allOf(batch.toArray(CompletableFuture[]::new));
    all.whenComplete((nothing, error) -> {
      if (to == targets.size()
          || batch.stream().allMatch(CompletableFuture::isCompletedExceptionally)
          || schedule(() -> sendBatch(targets, to, pauseNanos, onDone), pauseNanos) == null) {
        onDone.run();
      }
    });
  }
}
