/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.InMemoryRedis.Command;
import dev.paddock.testkit.InMemoryRedis.ExecutionResult;
import dev.paddock.testkit.RequestFate.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One client's connection to an {@link InMemoryRedis}. It delays, repeats or drops each request and
 * reply as its {@link RequestFate} says. Thread-safe.
 */
final class InMemoryConnection implements RedisTransport {
  private final InMemoryRedis server;
  private final InMemoryChannels channels;
  private final String clientName;
  private final Environment env;
  // Sorted by request number, so that a disconnect fails requests in the order they were sent.
  private final NavigableMap<Long, CompletableFuture<?>> pendingRequests =
      new ConcurrentSkipListMap<>();
  private volatile boolean closed;

  InMemoryConnection(
      InMemoryRedis server, InMemoryChannels channels, String clientName, Environment env) {
    this.server = server;
    this.channels = channels;
    this.clientName = requireNonNull(clientName, "client");
    this.env = requireNonNull(env, "env");
  }

  @Override
  public CompletionStage<byte @Nullable []> get(byte[] key) {
    return send("GET", new byte[][] {key}, reply -> (byte[]) reply);
  }

  @Override
  public List<CompletionStage<byte @Nullable []>> getAll(List<byte[]> keys) {
    byte[][] names = keys.toArray(new byte[0][]);
    return RedisTransport.each(
        send("MGET", names, InMemoryConnection::decodeNullableBulkStrings), names.length);
  }

  @Override
  public CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args) {
    return send(server.newEvalshaCommand(sha1), keys, args, InMemoryConnection::decodeBulkStrings);
  }

  @Override
  public CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args) {
    return send(server.newEvalCommand(script), keys, args, InMemoryConnection::decodeBulkStrings);
  }

  @Override
  public CompletionStage<Long> timeMicros(byte[] key) {
    return send(
        "TIME",
        new byte[0][],
        reply -> {
          List<byte[]> parts = decodeBulkStrings(reply);
          return Long.parseLong(new String(parts.get(0), UTF_8)) * 1_000_000
              + Long.parseLong(new String(parts.get(1), UTF_8));
        });
  }

  @Override
  public Object nodeOf(byte[] key) {
    return server;
  }

  @Override
  public boolean shardedChannels() {
    return channels.isSharded();
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return subscribe(channel, false, onMessage);
  }

  @Override
  public HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    return subscribe(channel, true, onMessage);
  }

  private HintSubscription subscribe(byte[] channel, boolean unsharded, Consumer<byte[]> listener) {
    Subscription subscription = new Subscription(channel.clone(), unsharded, listener);
    RequestFate fate =
        server.intercept(
            server.newRequest(
                clientName, "SUBSCRIBE", null, new byte[][] {channel}, new byte[0][]));
    if (closed) {
      runOnExecutor(() -> subscription.ready.complete(false));
      return subscription;
    }
    simulateDelivery(
        fate,
        () -> {
          server.countCommand("SUBSCRIBE");
          boolean accepted = channels.add(subscription);
          if (fate.answer() == Answer.REPLY) {
            runAfter(fate.replyDelay(), () -> subscription.ready.complete(accepted));
          }
        });
    if (fate.answer() == Answer.FAILURE || fate.answer() == Answer.UNKNOWN) {
      runAfter(
          fate.requestDelay().plus(fate.replyDelay()), () -> subscription.ready.complete(false));
    }
    return subscription;
  }

  @Override
  public void close() {
    closed = true;
    server.disconnect(this);
    channels.removeIf(each -> each instanceof Subscription own && own.belongsTo(this));
    failPending("the connection was closed");
  }

  private <T extends @Nullable Object> CompletionStage<T> send(
      String name, byte[][] keys, Function<@Nullable Object, T> decode) {
    return send(server.newKeysOnlyCommand(name), keys, new byte[0][], decode);
  }

  private <T extends @Nullable Object> CompletionStage<T> send(
      Command command, byte[][] keys, byte[][] args, Function<@Nullable Object, T> decode) {
    CompletableFuture<T> future = new CompletableFuture<>();
    if (closed) {
      runOnExecutor(
          () -> future.completeExceptionally(StoreFailures.noEffect("the connection is closed")));
      return future.minimalCompletionStage();
    }
    byte[][] ownKeys = copy(keys);
    byte[][] ownArgs = copy(args);
    RedisRequest request =
        server.newRequest(
            clientName, command.name(), command.scriptSource().get(), ownKeys, ownArgs);
    RequestFate fate = server.intercept(request);
    pendingRequests.put(request.number(), future);
    AtomicBoolean replied = new AtomicBoolean(fate.answer() != Answer.REPLY);
    simulateDelivery(
        fate,
        () -> {
          ExecutionResult result = server.executeAndPublish(request, command, ownKeys, ownArgs);
          // If a request arrives twice, only the first reply is delivered.
          if (replied.compareAndSet(false, true)) {
            runAfter(
                fate.replyDelay(),
                () -> {
                  pendingRequests.remove(request.number());
                  completeWithResult(future, result, decode);
                });
          }
        });
    if (fate.answer() == Answer.FAILURE || fate.answer() == Answer.UNKNOWN) {
      boolean unknown = fate.answer() == Answer.UNKNOWN;
      runAfter(
          fate.requestDelay().plus(fate.replyDelay()),
          () -> {
            pendingRequests.remove(request.number());
            future.completeExceptionally(
                new StoreException(
                    unknown ? "the connection was lost" : "there is no connection", null, unknown));
          });
    }
    return future.minimalCompletionStage();
  }

  private <T extends @Nullable Object> void completeWithResult(
      CompletableFuture<T> future, ExecutionResult result, Function<@Nullable Object, T> decode) {
    if (result.error() != null) {
      future.completeExceptionally(result.error());
      return;
    }
    T reply;
    try {
      reply = decode.apply(result.reply());
    } catch (RuntimeException e) {
      future.completeExceptionally(e);
      return;
    }
    future.complete(reply);
  }

  /** Fails all requests in progress with an unknown outcome. */
  void failPending(String reason) {
    for (Map.Entry<Long, CompletableFuture<?>> entry = pendingRequests.pollFirstEntry();
        entry != null;
        entry = pendingRequests.pollFirstEntry()) {
      CompletableFuture<?> future = entry.getValue();
      runOnExecutor(() -> future.completeExceptionally(StoreFailures.unknownOutcome(reason)));
    }
  }

  private void simulateDelivery(RequestFate fate, Runnable onServer) {
    if (!fate.executed()) {
      return;
    }
    if (fate.requestDelay().isZero()) {
      runWhenUnpaused(onServer);
    } else {
      schedule(() -> runWhenUnpaused(onServer), fate.requestDelay());
    }
    if (fate.repeatedAfter() != null) {
      schedule(() -> runWhenUnpaused(onServer), fate.requestDelay().plus(fate.repeatedAfter()));
    }
  }

  private void runWhenUnpaused(Runnable onServer) {
    long left = server.pauseLeftMillis();
    if (left > 0) {
      schedule(() -> runWhenUnpaused(onServer), Duration.ofMillis(left));
    } else {
      onServer.run();
    }
  }

  private void runAfter(Duration delay, Runnable task) {
    if (delay.isZero()) {
      runOnExecutor(task);
    } else {
      schedule(task, delay);
    }
  }

  private void schedule(Runnable task, Duration delay) {
    env.schedule(task, delay.toNanos());
  }

  private void runOnExecutor(Runnable task) {
    try {
      env.executor().execute(task);
    } catch (RejectedExecutionException e) {
      // The environment is already closed, so run the task on this thread.
      task.run();
    }
  }

  private static byte[][] copy(byte[][] words) {
    byte[][] copy = new byte[words.length][];
    for (int i = 0; i < copy.length; i++) {
      copy[i] = words[i].clone();
    }
    return copy;
  }

  private static List<byte @Nullable []> decodeNullableBulkStrings(@Nullable Object reply) {
    List<byte @Nullable []> all = new ArrayList<>();
    for (Object item : (List<?>) requireNonNull(reply)) {
      all.add((byte[]) item);
    }
    return all;
  }

  private static List<byte[]> decodeBulkStrings(@Nullable Object reply) {
    if (reply instanceof List<?> items) {
      List<byte[]> all = new ArrayList<>();
      for (Object item : items) {
        if (!(item instanceof byte[] bytes)) {
          throw new IllegalStateException("not an array of bulk strings: it holds " + item);
        }
        all.add(bytes);
      }
      return List.copyOf(all);
    }
    if (reply instanceof byte[] bytes) {
      return List.of(bytes);
    }
    throw new IllegalStateException("not a bulk string or an array of them but " + reply);
  }

  private final class Subscription implements HintSubscription, InMemoryChannels.Subscriber {
    private final byte[] channel;
    private final boolean usesUnshardedPubSub;
    private final Consumer<byte[]> onMessage;
    private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
    private volatile boolean unsubscribed;

    Subscription(byte[] channel, boolean usesUnshardedPubSub, Consumer<byte[]> onMessage) {
      this.channel = channel;
      this.usesUnshardedPubSub = usesUnshardedPubSub;
      this.onMessage = requireNonNull(onMessage, "onMessage");
    }

    boolean belongsTo(InMemoryConnection connection) {
      return connection == InMemoryConnection.this;
    }

    @Override
    public StoreKey channel() {
      return StoreKey.of(channel);
    }

    @Override
    public boolean isUnsharded() {
      return usesUnshardedPubSub;
    }

    @Override
    public boolean isClosed() {
      return unsubscribed || closed;
    }

    @Override
    public void send(byte[] message) {
      RequestFate fate =
          server.intercept(
              server.newRequest(
                  clientName, "MESSAGE", null, new byte[][] {channel}, new byte[0][]));
      simulateDelivery(
          fate,
          () ->
              runOnExecutor(() -> {
                if (!isClosed()) {
                  onMessage.accept(message);
                }
              }));
    }

    @Override
    public CompletionStage<Boolean> ready() {
      return ready.minimalCompletionStage();
    }

    @Override
    public void close() {
      unsubscribed = true;
      if (channels.remove(this)) {
        server.countCommand("UNSUBSCRIBE");
      }
    }
  }
}
