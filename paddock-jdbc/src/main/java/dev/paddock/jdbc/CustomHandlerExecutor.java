/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import dev.paddock.spi.Environment;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the blocking {@link Outbox.CustomHandler} on a few threads. Queued calls with equal
 * arguments share one run. A call never joins a run in progress, because that run may have started
 * before the caller's transaction committed.
 */
final class CustomHandlerExecutor {
  static final int MAX_RUNNING_CALLS = 8;

  private static final int MAX_WAITING_CALLS = 10_000;
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private record Arguments(String cache, ByteBuffer payload) {}

  private record Call(Arguments arguments, CompletableFuture<Boolean> done) {}

  private final Outbox.CustomHandler handler;
  private final Environment env;
  private final Object lock = new Object();
  private final Map<Arguments, Call> waiting = new LinkedHashMap<>();
  private final Set<Arguments> running = new HashSet<>();

  CustomHandlerExecutor(Outbox.CustomHandler handler, Environment env) {
    this.handler = handler;
    this.env = env;
  }

  /**
   * Queues a call. The future fails if the queue is full, Paddock is closed, or the handler throws
   * or has not returned a minute after the call was queued.
   */
  CompletableFuture<Boolean> submit(String cache, byte[] payload) {
    Call call = new Call(new Arguments(cache, ByteBuffer.wrap(payload)), new CompletableFuture<>());
    Environment.Timer limit =
        env.schedule(
            () ->
                call.done.completeExceptionally(
                    new TimeoutException("the customHandler did not return")),
            TIMEOUT_NANOS);
    Call queued = enqueue(call);
    if (!call.equals(queued)) {
      limit.cancel();
      return queued != null
          ? queued.done
          : CompletableFuture.failedFuture(
              new RejectedExecutionException("too many calls are waiting for the customHandler"));
    }
    var _ =
        call.done.whenComplete((result, error) -> {
          limit.cancel();
          removeFromQueue(call);
        });
    startWaitingCalls();
    return call.done;
  }

  /**
   * Queues the call and returns it. If a call with equal arguments is already queued, returns that
   * call instead. If there is no such call and the queue is full, returns null.
   */
  private @Nullable Call enqueue(Call call) {
    synchronized (lock) {
      return waiting.size() < MAX_WAITING_CALLS
          ? waiting.computeIfAbsent(call.arguments, arguments -> call)
          : waiting.get(call.arguments);
    }
  }

  private void removeFromQueue(Call call) {
    synchronized (lock) {
      waiting.remove(call.arguments, call);
    }
  }

  private void startWaitingCalls() {
    for (Call next = takeStartableCall(); next != null; next = takeStartableCall()) {
      Call call = next;
      try {
        env.executor().execute(() -> run(call));
      } catch (RejectedExecutionException paddockClosed) {
        freeSlot(call);
        call.done.completeExceptionally(paddockClosed);
      }
    }
  }

  private @Nullable Call takeStartableCall() {
    synchronized (lock) {
      if (running.size() < MAX_RUNNING_CALLS) {
        for (Call call : waiting.values()) {
          if (running.add(call.arguments)) {
            return waiting.remove(call.arguments);
          }
        }
      }
      return null;
    }
  }

  private void freeSlot(Call call) {
    synchronized (lock) {
      running.remove(call.arguments);
    }
  }

  private void run(Call call) {
    // This also runs on a timeout, so a hung handler stops counting toward MAX_RUNNING_CALLS.
    var _ =
        call.done.whenComplete((result, error) -> {
          freeSlot(call);
          startWaitingCalls();
        });
    try {
      if (!call.done.isDone()) {
        // Copy the payload, because it is part of a map key and the handler might modify it.
        byte[] payload = new byte[call.arguments.payload.remaining()];
        call.arguments.payload.get(0, payload);
        handler.deliver(call.arguments.cache, payload);
        call.done.complete(true);
      }
    } catch (Throwable e) {
      call.done.completeExceptionally(e);
    }
  }
}
