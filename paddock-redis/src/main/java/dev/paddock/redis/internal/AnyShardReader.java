/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.redis.RedisReplyException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;

/**
 * Sends a read that any shard can answer. If one shard fails or is slow, the next is asked too, so
 * that a dead shard does not hold up the read. Thread-safe.
 */
public final class AnyShardReader {
  /**
   * Dummy keys to send with keyless scripts, because proxies need a key to route a script. They
   * hash to the first, the last and the middle slot, and are never read or written.
   */
  public static final List<String> ROUTING_KEYS =
      List.of("pdk:probe:{1bz}", "pdk:probe:{hia}", "pdk:probe:{fjl}");

  private static final long HEDGE_DELAY_NANOS = 250_000_000;

  private final List<String> routingKeys;
  private final ObjLongConsumer<Runnable> scheduler;
  private volatile int lastAnsweringShard;

  /** Takes one key for each shard to try, and a timer whose delays are in nanoseconds. */
  public AnyShardReader(List<String> routingKeys, ObjLongConsumer<Runnable> scheduler) {
    this.routingKeys = routingKeys;
    this.scheduler = scheduler;
  }

  /**
   * Returns the first successful reply. An error reply that is unrelated to cluster routing fails
   * the read immediately. If every shard fails, the read fails with the last error.
   */
  public <T> CompletionStage<T> send(Function<byte[], CompletionStage<T>> command) {
    HedgedRead<T> request = new HedgedRead<>(command);
    request.askNextShard();
    return request.answer;
  }

  private static boolean isNonRoutingError(Throwable error) {
    return error instanceof RedisReplyException reply
        && ClusterError.of(reply).kind() == ClusterError.Kind.OTHER;
  }

  private final class HedgedRead<T> {
    final CompletableFuture<T> answer = new CompletableFuture<>();
    private final Function<byte[], CompletionStage<T>> command;
    private final int firstShard = lastAnsweringShard;
    private final AtomicInteger attemptCount = new AtomicInteger();
    private final AtomicInteger failureCount = new AtomicInteger();

    HedgedRead(Function<byte[], CompletionStage<T>> command) {
      this.command = command;
    }

    void askNextShard() {
      int attempt = attemptCount.getAndIncrement();
      if (attempt >= routingKeys.size() || answer.isDone()) {
        return;
      }
      int shard = (firstShard + attempt) % routingKeys.size();
      try {
        command
            .apply(routingKeys.get(shard).getBytes(US_ASCII))
            .whenComplete((reply, error) -> {
              if (error == null) {
                lastAnsweringShard = shard;
                answer.complete(reply);
              } else {
                onFailure(FutureErrors.unwrapAll(error));
              }
            });
        if (attempt + 1 < routingKeys.size() && !answer.isDone()) {
          scheduler.accept(this::askNextShard, HEDGE_DELAY_NANOS);
        }
      } catch (RuntimeException e) {
        answer.completeExceptionally(e);
      }
    }

    private void onFailure(Throwable error) {
      if (isNonRoutingError(error) || failureCount.incrementAndGet() == routingKeys.size()) {
        answer.completeExceptionally(error);
      } else {
        askNextShard();
      }
    }
  }
}
