/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.testkit.RedisServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The Redis servers of one topology, with operations that inject faults. */
interface Deployment extends AutoCloseable {
  long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(90);

  /**
   * The delay before a failover is requested again. Sentinel and Cluster abandon an unfinished
   * failover after half this time.
   */
  long FAILOVER_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Starts the servers and waits until they are ready.
   *
   * @param program the server executable, or null for the test kit's default
   */
  static Deployment start(Topology topology, @Nullable Path program) {
    return switch (topology) {
      case SINGLE -> SentinelDeployment.start(program);
      case REDLOCK -> RedlockDeployment.start(program);
      case CLUSTER -> ClusterDeployment.start(program);
    };
  }

  List<String> uris();

  /** Returns the data servers, without Sentinels. */
  List<RedisServerProcess> servers();

  /** Returns all processes, including Sentinels and stopped servers. */
  List<RedisServerProcess> processes();

  default List<Long> pids() {
    return processes().stream().map(RedisServerProcess::pid).toList();
  }

  /** Returns one proxy group per server if the workers share proxies, or else an empty list. */
  default List<ProxyGroup> sharedProxies() {
    return List.of();
  }

  /** Returns the faults that this topology does not support, each with the reason. */
  Map<Fault, String> unsupportedFaults();

  RedisServerProcess randomPrimary(SplittableRandom random);

  /** Returns a description of the current primaries, which changes after a failover. */
  String describePrimaries();

  void awaitStable();

  /** Kills a primary, waits for any failover, and restarts the killed server. */
  void killPrimary(SplittableRandom random);

  void failOver(SplittableRandom random);

  void moveSlot(SplittableRandom random);

  @Override
  void close();

  /** Polls until the condition is true, treating Redis errors as false. */
  static void await(String what, BooleanSupplier condition) throws InterruptedException {
    long start = System.nanoTime();
    while (!isTrue(condition)) {
      if (System.nanoTime() - start > TIMEOUT_NANOS) {
        throw new SoakException("timed out waiting for " + what);
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  /** Repeats a failover request until it takes effect, since servers may silently abandon it. */
  static void retryFailover(Runnable ask, BooleanSupplier happened) {
    long[] nextNanos = {System.nanoTime()};
    try {
      await(
          "a replica to take over",
          () -> {
            if (happened.getAsBoolean()) {
              return true;
            }
            if (System.nanoTime() - nextNanos[0] >= 0) {
              ask.run();
              nextNanos[0] = System.nanoTime() + FAILOVER_RETRY_NANOS;
            }
            return false;
          });
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SoakException("interrupted", e);
    }
  }

  private static boolean isTrue(BooleanSupplier condition) {
    try {
      return condition.getAsBoolean();
    } catch (StoreException | RedisReplyException | IllegalStateException e) {
      return false;
    }
  }

  static void pause(long millis) {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SoakException("interrupted", e);
    }
  }
}
