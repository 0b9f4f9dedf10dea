/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis.dispatch;

import static dev.paddock.spring.boot.internal.redis.dispatch.CommandPools.MAX_OFF_SHARD_COMMANDS;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.StoreFailures;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.redis.dispatch.Command.ConnectionKind;
import dev.paddock.spring.boot.internal.redis.dispatch.Command.Pool;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.connection.ReactiveRedisConnection;
import org.springframework.data.redis.connection.ReactiveRedisConnectionFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import reactor.core.publisher.Mono;

/**
 * Sends a route's commands, in order for each key, and completes their replies.
 *
 * <p>A command uses the kind of connection that the application's own cache writes use: Lettuce's
 * reactive one for background writes, and otherwise a blocking one.
 */
@SuppressWarnings(
    "FutureReturnValueIgnored") // Failures reach the caller through the returned futures.
public final class CommandDispatcher {
  /**
   * How long a command waits for the previous command on its key. The wait is short, because
   * keeping these commands in order is only an optimization.
   */
  private static final Duration MAX_WAIT_FOR_PREVIOUS = Duration.ofMillis(100);

  public final CommandPools pools = new CommandPools();
  public final ReplyTracker replies = new ReplyTracker();
  private final RedisConnectionFactory factory;
  private final ReplyDeadlines deadlines;
  private final BooleanSupplier isRetired;
  private final Semaphore offShardPermits = new Semaphore(MAX_OFF_SHARD_COMMANDS);
  private final Set<Command<?>> pendingCommands = ConcurrentHashMap.newKeySet();
  private final Map<ByteBuffer, Command<?>> lastPooledCommandByKey = new ConcurrentHashMap<>();
  private volatile @Nullable StaleCommands staleCommands;
  private volatile boolean prefersReactive;

  public CommandDispatcher(
      RedisConnectionFactory factory, Duration clientTimeout, BooleanSupplier isRetired) {
    this.factory = factory;
    this.deadlines = new ReplyDeadlines(clientTimeout);
    this.isRetired = isRetired;
  }

  /**
   * Drops {@linkplain StaleCommands stale commands}, which is safe only on a lock store's route.
   */
  public void dropStaleCommands(Duration commandTimeout) {
    staleCommands = new StaleCommands(commandTimeout, System::nanoTime);
  }

  public void setPrefersReactive(boolean prefersReactive) {
    this.prefersReactive = prefersReactive;
  }

  public boolean prefersReactive() {
    return prefersReactive;
  }

  /** Counts a command as pending. Fails it and returns false if too many are off-shard. */
  public boolean admit(Command<?> command) {
    if (command.pool == Pool.OFF_SHARD) {
      if (!offShardPermits.tryAcquire()) {
        command.reply.completeExceptionally(
            new QueryTimeoutException(
                MAX_OFF_SHARD_COMMANDS + " Redis commands are still unanswered"));
        return false;
      }
      command.reply.whenComplete((_, _) -> offShardPermits.release());
    }
    pendingCommands.add(command);
    return true;
  }

  public CompletableFuture<?> whenCommandsFinish() {
    return pendingCommands.isEmpty()
        ? completedFuture(true)
        : CompletableFuture.allOf(
                pendingCommands.stream()
                    .map(command -> command.callbacksFinished)
                    .toArray(CompletableFuture[]::new))
            .thenCompose(ended -> whenCommandsFinish().thenApply(idle -> true));
  }

  boolean isReactive(Command<?> command) {
    return (command.connectionKind == ConnectionKind.DEFAULT
            ? prefersReactive
            : command.connectionKind == ConnectionKind.REACTIVE)
        && command.reactiveCall != null;
  }

  /** Starts the command on a pool, even if it is reactive, because connecting may block. */
  public void sendInBackground(Command<?> command) {
    sendOnPool(command, isReactive(command));
  }

  private void sendOnPool(Command<?> command, boolean reactive) {
    CompletableFuture<?> previous =
        reactive || command.key == null
            ? null
            : unlessStuck(lastPooledCommandByKey.put(command.key, command));
    Runnable send =
        reactive ? () -> sendReactive(command) : () -> sendBlocking(command, previous, false);
    try {
      pools.execute(
          command,
          () -> {
            if (!replies.sendUnlessAborted(send)) {
              complete(command, null, ReplyTracker.newShutdownException());
            }
          });
    } catch (RejectedExecutionException e) {
      complete(command, null, StoreFailures.noEffect("the Redis command queue is full or closed"));
    }
  }

  /** Sends the command, waits for its reply, and returns its failure, if any. */
  @Nullable RuntimeException sendOnCallerThread(Command<?> command) {
    replies.blockedCallers.incrementAndGet();
    try {
      CompletableFuture<?> previous =
          command.key == null ? null : unlessStuck(lastPooledCommandByKey.get(command.key));
      return sendBlocking(command, previous, true);
    } finally {
      replies.blockedCallers.decrementAndGet();
    }
  }

  private @Nullable CompletableFuture<?> unlessStuck(@Nullable Command<?> previous) {
    StaleCommands stale = staleCommands;
    return previous == null || (stale != null && stale.isStuck(previous.queuedNanos))
        ? null
        : previous.callbacksFinished;
  }

  /** Returns false until Redis has replied, because opening the store has a longer timeout. */
  private boolean shouldDrop(Command<?> command) {
    StaleCommands stale = staleCommands;
    return command.droppable
        && replies.hasRedisReplied()
        && stale != null
        && stale.shouldDrop(command.queuedNanos);
  }

  private <T extends @Nullable Object> @Nullable RuntimeException sendBlocking(
      Command<T> command, @Nullable CompletableFuture<?> previousCommand, boolean onCallerThread) {
    if (shouldDrop(command)) {
      complete(
          command,
          null,
          StoreFailures.noEffect("not sent, because earlier commands are unanswered"));
      return null;
    }
    if (previousCommand != null) {
      ThreadUtils.awaitQuietly(previousCommand, MAX_WAIT_FOR_PREVIOUS);
    }
    if (isRetired.getAsBoolean()) {
      complete(command, null, newAddressChangedException());
      return null;
    }
    T value;
    try {
      value = command.blockingCall.get();
    } catch (RuntimeException | LinkageError e) {
      if (onCallerThread && command.key != null && Thread.currentThread().isInterrupted()) {
        // The interrupt lost the reply to a lease script, which other callers may depend on. The
        // script is safe to repeat, and on the same connection it cannot overtake its first copy.
        sendOnPool(command, false);
        return null;
      }
      complete(command, null, e);
      return e instanceof RuntimeException failure ? failure : null;
    }
    if (onCallerThread) {
      pools.onReplyToCaller();
    }
    complete(command, value, null);
    return null;
  }

  <T extends @Nullable Object> void sendReactive(Command<T> command) {
    if (isRetired.getAsBoolean()) {
      complete(command, null, newAddressChangedException());
      return;
    }
    deadlines
        .withDeadline(
            ReactorSupport.send(factory, requireNonNull(command.reactiveCall).get()),
            command.pool == Pool.SCAN)
        .whenComplete((value, failure) -> complete(command, value, failure));
  }

  /**
   * Starts an asynchronous command, and fails it if the reply is overdue. Fails without starting it
   * if the route is retired.
   */
  public <T extends @Nullable Object> CompletableFuture<T> sendWithDeadline(
      Supplier<CompletableFuture<T>> command) {
    return isRetired.getAsBoolean()
        ? CompletableFuture.failedFuture(newAddressChangedException())
        : deadlines.withDeadline(command.get(), false);
  }

  /** Sends EXISTS on the reactive connection, from the calling thread. */
  public CompletableFuture<?> probeReactively(byte[] key) {
    return sendWithDeadline(() -> ReactorSupport.exists(factory, key));
  }

  private static IllegalStateException newAddressChangedException() {
    return new IllegalStateException("the connection factory has another server or database now");
  }

  @SuppressWarnings("NullAway") // A value is null only if T allows it, or after a failure.
  private <T extends @Nullable Object> void complete(
      Command<T> command, @Nullable T value, @Nullable Throwable failure) {
    if (failure == null) {
      replies.onReply();
      command.reply.complete(value);
    } else {
      command.reply.completeExceptionally(replies.explain(failure));
    }
    if (command.key != null) {
      lastPooledCommandByKey.remove(command.key, command);
    }
    pendingCommands.remove(command);
    command.callbacksFinished.complete(true);
  }

  /** Isolates the Reactor calls, so that the outer class loads without Reactor. */
  private static final class ReactorSupport {

    static CompletableFuture<?> exists(RedisConnectionFactory factory, byte[] key) {
      return send(factory, connection -> connection.keyCommands().exists(ByteBuffer.wrap(key)));
    }

    static <T> CompletableFuture<@Nullable T> send(
        RedisConnectionFactory factory, Function<ReactiveRedisConnection, Mono<T>> command) {
      ReactiveRedisConnectionFactory connections = (ReactiveRedisConnectionFactory) factory;
      return Mono.usingWhen(
              Mono.fromSupplier(connections::getReactiveConnection),
              command,
              ReactiveRedisConnection::closeLater)
          .toFuture();
    }
  }
}
