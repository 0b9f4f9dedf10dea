/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.redis.dispatch.Command.Pool;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisClusterNode;

/**
 * The thread pools that run a route's commands.
 *
 * <p>An <em>off-shard</em> command, such as the retry of a failed write, may go to a shard that the
 * caller does not need. An outage of that shard must not delay the caller, so these commands always
 * run on a separate pool. Scans have a third pool, because each holds its thread for a long time.
 */
public final class CommandPools {
  public static final int THREADS_PER_POOL = 16;
  private static final int MAX_QUEUED_COMMANDS = 500_000;
  public static final int MAX_OFF_SHARD_COMMANDS = 10_000;

  public final ThreadPoolExecutor scanWorkers =
      ThreadUtils.newDaemonPool("paddock-redis-scan-", THREADS_PER_POOL, MAX_QUEUED_COMMANDS);
  private final ThreadPoolExecutor workers =
      ThreadUtils.newDaemonPool("paddock-redis-", THREADS_PER_POOL, MAX_QUEUED_COMMANDS);
  private final ThreadPoolExecutor offShardWorkers =
      ThreadUtils.newDaemonPool(
          "paddock-redis-off-shard-", THREADS_PER_POOL, MAX_OFF_SHARD_COMMANDS);
  private volatile @Nullable ShardWorkers shardWorkers;

  /** Keeps a dead Cluster shard from taking every thread. Call it before the first command. */
  public void reserveThreadsForShards(Function<Set<String>, List<RedisClusterNode>> primaries) {
    shardWorkers = new ShardWorkers(workers, primaries, System::nanoTime);
  }

  void execute(Command<?> command, Runnable task) {
    if (command.pool != Pool.SHARED) {
      (command.pool == Pool.SCAN ? scanWorkers : offShardWorkers).execute(task);
    } else if (shardWorkers == null) {
      workers.execute(task);
    } else {
      shardWorkers.execute(command.shardKey, task, command.reply);
    }
  }

  /** Reads the topology if that is due, because the pools may get no command before an outage. */
  void onReplyToCaller() {
    if (shardWorkers != null) {
      shardWorkers.refreshTopologyIfDue();
    }
  }

  /** Returns {@link ShardWorkers#silentNanos}, or 0 if no threads are reserved for shards. */
  public long silentNanos(byte[] key) {
    return shardWorkers == null ? 0 : shardWorkers.silentNanos(key);
  }

  /**
   * Drops the queued commands. With Jedis, it also interrupts those that wait for a connection,
   * because a closed Jedis pool can leave them waiting forever. With Lettuce, an interrupt would
   * abandon a connection that is being opened.
   */
  public void close(boolean isJedis) {
    List.of(workers, offShardWorkers, scanWorkers).forEach(pool -> shutDown(pool, isJedis));
    if (shardWorkers != null) {
      shardWorkers.pools().forEach(pool -> shutDown(pool, isJedis));
    }
  }

  private static void shutDown(ThreadPoolExecutor pool, boolean isJedis) {
    if (isJedis) {
      pool.shutdownNow();
    } else {
      pool.shutdown();
      pool.getQueue().clear();
    }
  }
}
