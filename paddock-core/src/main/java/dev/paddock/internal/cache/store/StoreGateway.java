/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.CacheEvent;
import dev.paddock.StoreException;
import dev.paddock.internal.DeadlineTimer;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends commands to the store, each with a timeout. A command's callback runs exactly once, with
 * either the reply or a {@link StoreException}.
 */
public final class StoreGateway {

  /**
   * A bulk read gets one extra timeout for this many keys, because Redis is silent while it builds
   * a large reply.
   */
  private static final int KEYS_PER_EXTRA_TIMEOUT = 125;

  private static final int MAX_EXTRA_TIMEOUTS = 4;

  private final Environment env;
  private final FillStore store;
  private final DeadlineTimer deadlines;
  final CircuitBreaker breaker;
  final StoreHealth health;
  private final EventDispatcher<CacheEvent> events;
  private final OptionWording wording;
  private final long timeoutMillis;
  private final Map<String, PendingInvalidations> pendingByCache = new ConcurrentHashMap<>();
  private volatile @Nullable Long lastFailureNanos;
  private volatile boolean stopped;

  StoreGateway(
      Environment env,
      FillStore store,
      DeadlineTimer deadlines,
      CircuitBreaker breaker,
      StoreHealth health,
      EventDispatcher<CacheEvent> events,
      OptionWording wording,
      long timeoutMillis) {
    this.env = env;
    this.store = store;
    this.deadlines = deadlines;
    this.breaker = breaker;
    this.health = health;
    this.events = events;
    this.wording = wording;
    this.timeoutMillis = timeoutMillis;
  }

  public FillStore store() {
    return store;
  }

  public long timeoutMillis() {
    return timeoutMillis;
  }

  public long nanoTime() {
    return env.nanoTime();
  }

  public @Nullable Duration timeSinceLastFailure() {
    Long failed = lastFailureNanos;
    return failed == null ? null : Duration.ofNanos(env.nanoTime() - failed);
  }

  public boolean hasTimeoutElapsed(long sentNanos) {
    return env.nanoTime() - sentNanos >= timeoutMillis * 1_000_000L;
  }

  /**
   * Sends a command that the caller can do without, such as a read. If the circuit breaker is open,
   * the command fails immediately without being sent.
   */
  public <T> void callIfAvailable(
      String cache,
      String operation,
      StoreKey key,
      Supplier<CompletionStage<T>> send,
      StoreCallback<T> callback,
      @Nullable Consumer<T> onLateReply) {
    if (breaker.isOpen(key)) {
      reportFailure(
          cache,
          operation,
          key,
          callback,
          StoreFailures.noEffect(
              operation
                  + " of "
                  + key
                  + " was not sent: the circuit breaker is open because the store stopped responding"),
          true);
    } else {
      call(cache, operation, key, prependReplay(cache, key, send), callback, onLateReply);
    }
  }

  public <T> void call(
      String cache,
      String operation,
      StoreKey key,
      Supplier<CompletionStage<T>> send,
      StoreCallback<T> callback) {
    call(cache, operation, key, send, callback, null);
  }

  /**
   * Sends a command, even if the circuit breaker is open.
   *
   * @param onLateReply receives a reply that arrives after the timeout
   */
  public <T> void call(
      String cache,
      String operation,
      StoreKey key,
      Supplier<CompletionStage<T>> send,
      StoreCallback<T> callback,
      @Nullable Consumer<T> onLateReply) {
    send(new Command<>(cache, operation, key, callback, onLateReply), send);
  }

  /**
   * Passes the reply for one key of a {@link #readAll} to the callback, with a timeout. Larger
   * batches get more time, because a server sends nothing while it builds a large reply.
   */
  public void receiveBatchReply(
      String cache,
      StoreKey key,
      int batchSize,
      Supplier<CompletionStage<ReadReply>> reply,
      StoreCallback<ReadReply> callback) {
    if (breaker.isOpen(key)) {
      callIfAvailable(cache, "MGET", key, reply, callback, null);
      return;
    }
    Command<ReadReply> command = new Command<>(cache, "MGET", key, callback, null);
    command.extraTimeoutPeriods = Math.min(batchSize / KEYS_PER_EXTRA_TIMEOUT, MAX_EXTRA_TIMEOUTS);
    command.sentNanos = env.nanoTime();
    send(command, prependReplay(cache, key, reply));
  }

  private <T> void send(Command<T> command, Supplier<CompletionStage<T>> send) {
    CompletionStage<T> stage;
    try {
      deadlines.start(command.key, command);
      stage = send.get();
    } catch (RuntimeException e) {
      command.accept(null, e);
      return;
    }
    stage.whenComplete(command);
  }

  /** Starts a bulk read without a timeout, and returns a function that gives each key's reply. */
  public Function<StoreKey, CompletionStage<ReadReply>> readAll(List<StoreKey> keys) {
    List<PendingInvalidations> queues =
        pendingByCache.values().stream().filter(pending -> !pending.queue().isEmpty()).toList();
    List<StoreKey> batched =
        keys.stream()
            .filter(key -> !breaker.isOpen(key))
            .filter(key ->
                queues.isEmpty() || queues.stream().noneMatch(queue -> queue.isKeyQueued(key)))
            .toList();
    Map<StoreKey, CompletionStage<ReadReply>> replies = new HashMap<>();
    try {
      List<CompletionStage<ReadReply>> all = batched.isEmpty() ? List.of() : store.readAll(batched);
      for (int i = 0; i < batched.size(); i++) {
        replies.put(batched.get(i), all.get(i));
      }
    } catch (RuntimeException e) {
      return key -> CompletableFuture.failedFuture(e);
    }
    // Read a key separately if an open circuit or a queued invalidation kept it out of the batch.
    return key -> Objects.requireNonNullElseGet(replies.get(key), () -> store.read(key));
  }

  /** Runs {@link FillStore#probe} in the background, and reports a problem if it fails. */
  public void probeKeyAccess(String cache, StoreKey key) {
    store
        .probe(key)
        .whenComplete((nothing, error) -> {
          if (error != null && !stopped) {
            health.recordFailure(cache, "PROBE", key, asStoreException("PROBE", key, error), false);
          }
        });
  }

  /** Makes {@link #callIfAvailable} and bulk reads replay a key's queued invalidation first. */
  public void registerReplayQueue(String cache, PendingInvalidations pending) {
    pendingByCache.putIfAbsent(cache, pending);
  }

  private <T> Supplier<CompletionStage<T>> prependReplay(
      String cache, StoreKey key, Supplier<CompletionStage<T>> send) {
    PendingInvalidations pending = pendingByCache.get(cache);
    return pending == null || !pending.isKeyQueued(key)
        ? send
        : () -> pending.sendAfterReplay(key, send);
  }

  boolean isCircuitOpen(StoreKey key) {
    return breaker.isOpen(key);
  }

  public int openCircuitCount() {
    return breaker.openCircuitCount();
  }

  public void setConnectionsStopped(boolean connectionsStopped) {
    health.connectionsStopped = connectionsStopped;
  }

  public void close() {
    stopped = true;
    breaker.stopProbing();
    deadlines.expireAll();
    store.close();
  }

  private final class Command<T> extends DeadlineTimer.Deadline
      implements BiConsumer<@Nullable T, @Nullable Throwable> {
    private final String cache;
    private final String operation;
    private final StoreKey key;
    private @Nullable StoreCallback<T> callback;
    private @Nullable Consumer<T> onLateReply;
    private int extraTimeoutPeriods;
    private long sentNanos;

    Command(
        String cache,
        String operation,
        StoreKey key,
        StoreCallback<T> callback,
        @Nullable Consumer<T> onLateReply) {
      this.cache = cache;
      this.operation = operation;
      this.key = key;
      this.callback = callback;
      this.onLateReply = onLateReply;
    }

    @Override
    public void accept(@Nullable T reply, @Nullable Throwable error) {
      if (!tryFinish()) {
        if (error == null) {
          breaker.recordReply(cache, key);
        }
        Consumer<T> tooLate = onLateReply;
        if (error == null && tooLate != null) {
          tooLate.accept(reply);
        }
        return;
      }
      StoreCallback<T> to = takeCallback();
      if (error == null) {
        breaker.recordReply(cache, key);
        health.recordReply(cache, key, reply);
        if (to != null) {
          to.accept(reply, null);
        }
      } else {
        reportFailure(cache, operation, key, to, asStoreException(operation, key, error), false);
      }
    }

    @Override
    protected long nanosSinceProgress() {
      long silent = store.silentNanos(key);
      if (extraTimeoutPeriods == 0 || silent == Long.MAX_VALUE) {
        return silent;
      }
      // A large batch gets extra time, during which it counts as making progress. The store can
      // postpone the timeout too. Measure the extra time from when the batch was sent, so that the
      // two extensions overlap instead of adding up.
      long allowance = extraTimeoutPeriods * timeoutMillis * 1_000_000L;
      return Math.min(silent, env.nanoTime() - sentNanos - allowance);
    }

    @Override
    protected void onExpired() {
      StoreCallback<T> to = callback;
      callback = null;
      breaker.recordTimeout(cache, key);
      reportFailure(
          cache,
          operation,
          key,
          to,
          StoreFailures.unknownOutcome(
              operation
                  + " of "
                  + key
                  + " had no answer within "
                  + timeoutMillis
                  + " ms: the store is slow or unreachable, or "
                  + wording.reword("commandTimeout is too short")),
          true);
    }

    /** Returns and clears the callback, so that the deadline queue does not keep it in memory. */
    private @Nullable StoreCallback<T> takeCallback() {
      StoreCallback<T> to = callback;
      callback = null;
      onLateReply = null;
      return to;
    }
  }

  <T> void reportFailure(
      String cache,
      String operation,
      StoreKey key,
      @Nullable StoreCallback<T> callback,
      StoreException error,
      boolean timedOut) {
    if (!stopped) {
      health.recordFailure(cache, operation, key, error, timedOut);
    }
    lastFailureNanos = env.nanoTime();
    if (events.hasListeners()) {
      events.emit(new CacheEvent.StoreFailed(cache, key.toString(), operation, error));
    }
    if (callback != null) {
      callback.accept(null, error);
    }
  }

  private static StoreException asStoreException(String operation, StoreKey key, Throwable error) {
    Throwable cause = FutureErrors.unwrap(error);
    return cause instanceof StoreException known
        ? known
        : StoreFailures.unknownOutcome(operation + " of " + key + " failed", cause);
  }
}
