/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.ThreadUtils;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ClusterSlotHashUtil;
import org.springframework.data.redis.connection.RedisClusterNode;

/**
 * Keeps a dead Cluster shard from holding up the commands for other shards. Its commands keep their
 * threads until the client gives up, so they soon fill the shared pool.
 *
 * <p>Each shard therefore has a <em>reserve</em> of a few threads. Every command goes to the shared
 * pool. If it has to wait there, it also goes to its shard's reserve, and the first free thread
 * runs it. A wrong or missing topology thus never makes a command wait longer. The price is that a
 * slow shard can tie up four more of the application's connections.
 *
 * <p>A shard is <em>silent</em> once none of its commands has succeeded for three seconds. Its
 * further commands then make this class read the topology once a second, to notice a failover.
 */
public final class ShardWorkers {
  static final int THREADS_PER_RESERVE = 4;
  private static final long USUAL_REFRESH_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long BUSY_REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final ThreadPoolExecutor shared;
  private final int queueCapacity;
  private final Function<Set<String>, List<RedisClusterNode>> primaries;
  private final LongSupplier nanoTime;
  private final ThreadPoolExecutor topologyReader =
      ThreadUtils.newDaemonPool("paddock-redis-topology-", 1, 1);

  /** Includes a replaced reserve until its last command has ended. */
  private final List<ThreadPoolExecutor> pools =
      new CopyOnWriteArrayList<>(List.of(topologyReader));

  private final AtomicInteger unfinishedCommands = new AtomicInteger();
  private final AtomicLong refreshedNanos;
  private volatile List<Shard> shards = List.of();
  private volatile long lastSharedReplyNanos;
  private volatile boolean warnedOfDenial;

  /** Takes a way to {@linkplain ShardFinder list the primaries}, which runs in the background. */
  public ShardWorkers(
      ThreadPoolExecutor shared,
      Function<Set<String>, List<RedisClusterNode>> primaries,
      LongSupplier nanoTime) {
    this.shared = shared;
    this.queueCapacity = shared.getQueue().remainingCapacity();
    this.primaries = primaries;
    this.nanoTime = nanoTime;
    this.lastSharedReplyNanos = nanoTime.getAsLong();
    this.refreshedNanos = new AtomicLong(lastSharedReplyNanos - USUAL_REFRESH_NANOS);
  }

  /**
   * Runs a command for a key. It completes {@code reply}, and may block until then.
   *
   * @throws RejectedExecutionException if neither the shared pool nor a reserve can take it
   */
  public void execute(byte @Nullable [] key, Runnable command, CompletableFuture<?> reply) {
    Task task = new Task(key, command, reply);
    watchForSilence(key);
    unfinishedCommands.incrementAndGet();
    boolean queued = offer(shared, task);
    // Check after queuing, so that the count includes every command ahead of this one.
    Shard shard = shardIfBusy(key);
    if (shard != null) {
      queued |= offer(shard.reserve, () -> task.runOnce(true));
      refreshIfOlderThan(BUSY_REFRESH_NANOS);
    }
    if (!queued) {
      unfinishedCommands.decrementAndGet();
      throw new RejectedExecutionException();
    }
  }

  /**
   * Returns the time since the last reply from the key's shard or to the shared pool, or 0 if no
   * command waits for that pool. Replies to the other reserves must not prolong a wait for a dead
   * shard. Replies to the shared pool do, so that a brief stall of one shard fails nothing.
   */
  public long silentNanos(byte[] key) {
    Shard shard = shardIfBusy(key);
    long now = nanoTime.getAsLong();
    return shard == null ? 0 : Math.min(now - shard.lastReplyNanos, now - lastSharedReplyNanos);
  }

  /** Returns the pools that must be shut down after the shared one. */
  public List<ThreadPoolExecutor> pools() {
    return pools;
  }

  private static boolean offer(ThreadPoolExecutor pool, Runnable task) {
    try {
      pool.execute(task);
      return true;
    } catch (RejectedExecutionException fullOrClosed) {
      return false;
    }
  }

  private @Nullable Shard shardIfBusy(byte @Nullable [] key) {
    boolean busy = unfinishedCommands.get() > shared.getMaximumPoolSize() && !shared.isShutdown();
    return busy ? shardOf(key) : null;
  }

  private @Nullable Shard shardOf(byte @Nullable [] key) {
    if (key != null) {
      int slot = ClusterSlotHashUtil.calculateSlot(key);
      for (Shard shard : shards) {
        if (shard.slots.get(slot)) {
          return shard;
        }
      }
    }
    return null;
  }

  private void watchForSilence(byte @Nullable [] key) {
    Shard shard = shardOf(key);
    if (shard != null) {
      shard.unansweredSinceNanos.compareAndSet(null, nanoTime.getAsLong());
      if (shard.isSilent()) {
        refreshIfOlderThan(BUSY_REFRESH_NANOS);
      }
    }
  }

  private void recordReply(byte @Nullable [] key, boolean inReserve) {
    long now = nanoTime.getAsLong();
    if (!inReserve) {
      lastSharedReplyNanos = now;
    }
    Shard shard = shardOf(key);
    if (shard != null) {
      shard.lastReplyNanos = now;
      shard.unansweredSinceNanos.set(null);
    }
    // Read the topology in good times, because in an outage Jedis may ask the dead node for it.
    refreshTopologyIfDue();
  }

  /** Reads the topology in the background, unless that was done in the last minute. */
  public void refreshTopologyIfDue() {
    refreshIfOlderThan(USUAL_REFRESH_NANOS);
  }

  private void refreshIfOlderThan(long nanos) {
    long last = refreshedNanos.get();
    long now = nanoTime.getAsLong();
    if (now - last >= nanos && refreshedNanos.compareAndSet(last, now)) {
      // A stuck pool's queue would fill up with tasks that the reserves have run. Remove them on
      // this thread, because the topology's may be waiting for the dead node too.
      shared.getQueue().removeIf(each -> each instanceof Task task && task.hasStarted());
      offer(topologyReader, this::readTopology);
    }
  }

  private void readTopology() {
    Set<String> silentIds =
        shards.stream()
            .filter(Shard::isSilent)
            .map(shard -> String.valueOf(shard.nodeId))
            .collect(Collectors.toSet());
    List<Shard> current;
    try {
      current = primaries.apply(silentIds).stream().map(this::shardLedBy).toList();
    } catch (RuntimeException e) {
      logUnknownTopology(e);
      return;
    }
    List<Shard> replaced = new ArrayList<>(shards);
    replaced.removeAll(current);
    shards = current;
    replaced.forEach(shard -> shard.reserve.shutdown());
    pools.removeIf(ThreadPoolExecutor::isTerminated);
  }

  /**
   * Returns a primary's shard. After a failover or a move of slots, that is a new one, because
   * commands for a dead node may still hold the old one's reserve.
   */
  private Shard shardLedBy(RedisClusterNode primary) {
    BitSet slots = new BitSet();
    primary.getSlotRange().getSlots().forEach(slots::set);
    return shards.stream()
        .filter(shard -> Objects.equals(shard.nodeId, primary.getId()) && shard.slots.equals(slots))
        .findFirst()
        .orElseGet(() -> new Shard(primary.getId(), slots));
  }

  private void logUnknownTopology(RuntimeException failure) {
    if (!warnedOfDenial && String.valueOf(failure.getMessage()).contains("NOPERM")) {
      warnedOfDenial = true;
      Logs.of(ShardWorkers.class)
          .warn(
              "The Redis user may not run CLUSTER NODES, so one dead shard would hold up Paddock's"
                  + " commands for all others. Add +cluster|nodes to its ACL.");
    } else {
      Logs.of(ShardWorkers.class).debug("Cannot list the primaries of the Cluster", failure);
    }
  }

  private final class Shard {
    final @Nullable String nodeId;
    final BitSet slots;
    final ThreadPoolExecutor reserve =
        ThreadUtils.newDaemonPool("paddock-redis-shard-", THREADS_PER_RESERVE, queueCapacity);
    final AtomicReference<@Nullable Long> unansweredSinceNanos = new AtomicReference<>();
    volatile long lastReplyNanos = nanoTime.getAsLong();

    Shard(@Nullable String nodeId, BitSet slots) {
      this.nodeId = nodeId;
      this.slots = slots;
      pools.add(reserve);
    }

    boolean isSilent() {
      Long since = unansweredSinceNanos.get();
      return since != null && nanoTime.getAsLong() - since > SILENCE_NANOS;
    }
  }

  /** Runs its command once, even if it is in two queues. */
  private final class Task implements Runnable {
    private final byte @Nullable [] key;
    private final AtomicReference<@Nullable Runnable> unstarted;
    private final CompletableFuture<?> reply;

    Task(byte @Nullable [] key, Runnable command, CompletableFuture<?> reply) {
      this.key = key;
      this.unstarted = new AtomicReference<>(command);
      this.reply = reply;
    }

    boolean hasStarted() {
      return unstarted.get() == null;
    }

    @Override
    public void run() {
      runOnce(false);
    }

    void runOnce(boolean inReserve) {
      Runnable command = unstarted.getAndSet(null);
      if (command == null) {
        return;
      }
      try {
        command.run();
      } finally {
        unfinishedCommands.decrementAndGet();
      }
      var _ = reply.thenRun(() -> recordReply(key, inReserve));
    }
  }
}
