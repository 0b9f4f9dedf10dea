/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ReactiveRedisConnection;
import reactor.core.publisher.Mono;

/** A command for Redis, in a blocking form and possibly a reactive one, and its reply. */
public final class Command<T extends @Nullable Object> {
  /** One of a Lettuce factory's two shared connections, or the one that cache writes use. */
  public enum ConnectionKind {
    DEFAULT,
    BLOCKING,
    REACTIVE
  }

  /** One of the {@link CommandPools}. */
  public enum Pool {
    SHARED,
    SCAN,
    OFF_SHARD
  }

  public final CompletableFuture<T> reply = new CompletableFuture<>();

  /** Completes after the reply's callbacks have run, which may send further commands. */
  final CompletableFuture<Boolean> callbacksFinished = new CompletableFuture<>();

  final Pool pool;
  final @Nullable ByteBuffer key;
  final byte @Nullable [] shardKey;
  final ConnectionKind connectionKind;
  final boolean droppable;
  final Supplier<T> blockingCall;
  final @Nullable Supplier<Function<ReactiveRedisConnection, Mono<T>>> reactiveCall;
  final long queuedNanos = System.nanoTime();

  public Command(
      Pool pool,
      Supplier<T> blockingCall,
      @Nullable Supplier<Function<ReactiveRedisConnection, Mono<T>>> reactiveCall) {
    this(pool, null, null, ConnectionKind.DEFAULT, false, blockingCall, reactiveCall);
  }

  public Command(
      Pool pool,
      byte @Nullable [] key,
      byte @Nullable [] shardKey,
      ConnectionKind connectionKind,
      boolean droppable,
      Supplier<T> blockingCall,
      @Nullable Supplier<Function<ReactiveRedisConnection, Mono<T>>> reactiveCall) {
    this.pool = pool;
    this.key = key == null ? null : ByteBuffer.wrap(key);
    this.shardKey = shardKey;
    this.connectionKind = connectionKind;
    this.droppable = droppable;
    this.blockingCall = blockingCall;
    this.reactiveCall = reactiveCall;
  }
}
