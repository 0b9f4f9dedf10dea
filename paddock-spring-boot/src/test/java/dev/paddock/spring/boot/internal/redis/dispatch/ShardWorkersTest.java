/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.internal.ThreadUtils;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.RedisClusterNode;
import org.springframework.data.redis.connection.RedisClusterNode.SlotRange;

/** Tests two shards, of which the upper one hangs, on a shared pool of two threads. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ShardWorkersTest {
  private static final byte[] LOWER = "{1bz}".getBytes(UTF_8);
  private static final byte[] UPPER = "{hia}".getBytes(UTF_8);
  private static final int SHARED_THREADS = 2;
  private static final int QUEUE_CAPACITY = 10;
  private static final int THREADS_FOR_A_SHARD = SHARED_THREADS + ShardWorkers.THREADS_PER_RESERVE;

  private final ThreadPoolExecutor shared =
      ThreadUtils.newDaemonPool("shared-", SHARED_THREADS, QUEUE_CAPACITY);
  private final AtomicLong now = new AtomicLong();
  private final AtomicInteger startedOnUpper = new AtomicInteger();
  private final CompletableFuture<Boolean> recovery = new CompletableFuture<>();
  private final ShardWorkers workers = new ShardWorkers(shared, this::primaries, now::get);
  private volatile String upperPrimary = "upper";
  private volatile String failure = "no node answers";
  private volatile Set<String> silentIds = Set.of();

  private List<RedisClusterNode> primaries(Set<String> silent) {
    silentIds = silent;
    if (upperPrimary == null) {
      throw new IllegalStateException(failure);
    }
    return List.of(primary("lower", 0, 8191), primary(upperPrimary, 8192, 16383));
  }

  private static RedisClusterNode primary(String id, int firstSlot, int lastSlot) {
    return RedisClusterNode.newRedisClusterNode()
        .withId(id)
        .serving(new SlotRange(firstSlot, lastSlot))
        .build();
  }

  @BeforeEach
  void readTopology() {
    run(LOWER);
    awaitTopologyReads(1);
  }

  @AfterEach
  void recoverAndClose() {
    recovery.complete(true);
    shared.shutdown();
    workers.pools().forEach(ThreadPoolExecutor::shutdown);
  }

  /** Runs a command that gets a reply, and returns the name of its thread. */
  private String run(byte[] key) {
    long before = completedCommands();
    CompletableFuture<String> reply = new CompletableFuture<>();
    workers.execute(key, () -> reply.complete(Thread.currentThread().getName()), reply);
    eventually(() -> completedCommands() > before);
    return reply.join();
  }

  /** Runs a command that the client gives up on. */
  private void timeOut(byte[] key) {
    long before = completedCommands();
    CompletableFuture<String> reply = new CompletableFuture<>();
    workers.execute(key, () -> reply.completeExceptionally(new TimeoutException()), reply);
    eventually(() -> completedCommands() > before);
  }

  private long completedCommands() {
    return Stream.concat(Stream.of(shared), workers.pools().stream().skip(1))
        .mapToLong(ThreadPoolExecutor::getCompletedTaskCount)
        .sum();
  }

  private void awaitTopologyReads(int count) {
    eventually(() -> workers.pools().get(0).getCompletedTaskCount() == count);
  }

  private void hang(int commands) {
    for (int i = 0; i < commands; i++) {
      CompletableFuture<Boolean> reply = new CompletableFuture<>();
      Runnable command =
          () -> {
            startedOnUpper.incrementAndGet();
            reply.complete(recovery.join());
          };
      int expected = Math.min(startedOnUpper.get() + 1, THREADS_FOR_A_SHARD);
      workers.execute(UPPER, command, reply);
      eventually(() -> startedOnUpper.get() >= expected);
    }
  }

  private void advance(Duration time) {
    now.addAndGet(time.toNanos());
  }

  @Test
  void oneCommandAtATime_startsNoReserve_andReadsTheTopologyOnceAMinute() {
    for (int second = 1; second <= 60; second++) {
      assertThat(workers.pools().get(0).getTaskCount()).isOne();
      advance(Duration.ofSeconds(1));
      assertThat(run(UPPER)).startsWith("shared-");
    }

    awaitTopologyReads(2);
    assertThat(workers.pools()).filteredOn(pool -> pool.getPoolSize() > 0).hasSize(1);
  }

  @Test
  void shardWithoutAReplyForThreeSeconds_isReportedOnceASecond_untilItReplies() {
    timeOut(UPPER);
    advance(Duration.ofSeconds(3));
    timeOut(UPPER);
    assertThat(workers.pools().get(0).getTaskCount()).isOne();

    advance(Duration.ofMillis(1));
    timeOut(UPPER);
    awaitTopologyReads(2);
    assertThat(silentIds).containsExactly("upper");

    advance(Duration.ofMillis(999));
    timeOut(UPPER);
    assertThat(workers.pools().get(0).getTaskCount()).isEqualTo(2);
    advance(Duration.ofMillis(1));
    timeOut(UPPER);
    awaitTopologyReads(3);

    run(UPPER);
    advance(Duration.ofMinutes(1));
    run(LOWER);
    awaitTopologyReads(4);
    assertThat(silentIds).isEmpty();
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void deniedTopology_warnsOnce(CapturedOutput output) {
    failure = "NOPERM this user has no permissions to run the 'cluster|nodes' command";
    upperPrimary = null;
    for (int reads = 2; reads <= 3; reads++) {
      advance(Duration.ofMinutes(1));
      run(LOWER);
      awaitTopologyReads(reads);
    }

    assertThat(output).containsOnlyOnce("may not run CLUSTER NODES");
  }

  @Test
  void hungShard_leavesTheOtherItsReserve_andEachCommandRunsOnce() {
    hang(10);

    assertThat(run(LOWER)).startsWith("paddock-redis-shard-");
    assertThat(startedOnUpper).hasValue(THREADS_FOR_A_SHARD);

    recoverAndClose();
    eventually(() ->
        shared.isTerminated()
            && workers.pools().stream().allMatch(ThreadPoolExecutor::isTerminated));
    assertThat(startedOnUpper).hasValue(10);
  }

  @Test
  void fullQueues_rejectOnlyTheCommandsOfTheHungShard() {
    hang(THREADS_FOR_A_SHARD + QUEUE_CAPACITY);

    assertThatThrownBy(() -> hang(1)).isInstanceOf(RejectedExecutionException.class);
    assertThat(run(LOWER)).startsWith("paddock-redis-shard-");
  }

  @Test
  void commandsThatAReserveHasRun_leaveTheStuckQueue() {
    hang(SHARED_THREADS);
    for (int i = 0; i < 5; i++) {
      run(LOWER);
    }
    assertThat(shared.getQueue()).hasSize(5);

    advance(Duration.ofSeconds(1));
    run(LOWER);

    assertThat(shared.getQueue()).hasSizeLessThanOrEqualTo(1);
  }

  @Test
  void failover_givesTheShardANewReserve_andKeepsTheOldOneForTheClose() {
    hang(THREADS_FOR_A_SHARD);
    upperPrimary = "promoted";
    advance(Duration.ofSeconds(1));
    run(LOWER);
    awaitTopologyReads(2);

    assertThat(run(UPPER)).startsWith("paddock-redis-shard-");
    assertThat(workers.pools())
        .filteredOn(ThreadPoolExecutor::isShutdown)
        .singleElement()
        .returns(ShardWorkers.THREADS_PER_RESERVE, ThreadPoolExecutor::getActiveCount);
  }

  @Test
  void unreadableTopology_keepsTheKnownOne() {
    hang(THREADS_FOR_A_SHARD);
    upperPrimary = null;
    advance(Duration.ofSeconds(1));
    run(LOWER);

    awaitTopologyReads(2);
    assertThat(run(LOWER)).startsWith("paddock-redis-shard-");
  }

  @Test
  void repliesToAnotherReserve_doNotHideAShardsSilence() {
    hang(THREADS_FOR_A_SHARD);
    advance(Duration.ofSeconds(3));
    run(LOWER);

    assertThat(workers.silentNanos(UPPER)).isEqualTo(Duration.ofSeconds(3).toNanos());
    assertThat(workers.silentNanos(LOWER)).isZero();
  }

  @Test
  void replyToANonBlockingCommand_endsAShardsSilence() {
    CompletableFuture<String> reply = new CompletableFuture<>();
    long before = completedCommands();
    workers.execute(UPPER, () -> {}, reply);
    eventually(() -> completedCommands() > before);
    advance(Duration.ofSeconds(3));

    reply.complete("answered");

    hang(THREADS_FOR_A_SHARD);
    assertThat(workers.silentNanos(UPPER)).isZero();
  }

  @Test
  void failedCommands_doNotEndAShardsSilence() {
    hang(1);
    advance(Duration.ofSeconds(3));
    timeOut(UPPER);
    hang(THREADS_FOR_A_SHARD);

    assertThat(workers.silentNanos(UPPER)).isEqualTo(Duration.ofSeconds(3).toNanos());
  }

  @Test
  void shardsSilence_countsOnlyWhileTheSharedPoolIsFull_andSinceItsLastReply() {
    hang(1);
    advance(Duration.ofSeconds(3));
    assertThat(workers.silentNanos(UPPER)).isZero();

    assertThat(run(LOWER)).startsWith("shared-");
    hang(THREADS_FOR_A_SHARD);
    advance(Duration.ofSeconds(1));

    assertThat(workers.silentNanos(UPPER)).isEqualTo(Duration.ofSeconds(1).toNanos());
  }
}
