/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.internal.RetryingStoreOpener;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.NoOpSubscription;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A transport that keeps trying to connect in the background, for a Redlock server that may be down
 * at startup. Commands wait for the first attempt. If that attempt fails, commands are rejected
 * without being sent until a later attempt succeeds.
 */
final class BackgroundConnectTransport implements RedisTransport {
  private final String address;
  private final RetryingStoreOpener<RedisTransport> opener;
  private final Runnable onClosed;
  private final AtomicBoolean closing = new AtomicBoolean();

  /**
   * Creates a transport without connecting.
   *
   * @param address the server's address, for messages
   * @param connector opens the transport; blocks, and runs on the environment's executor
   * @param onClosed runs once, after the connection was closed
   */
  BackgroundConnectTransport(
      String address,
      Environment environment,
      Supplier<? extends RedisTransport> connector,
      Runnable onClosed) {
    this.address = address;
    this.opener = new RetryingStoreOpener<>(environment, connector::get, RedisTransport::close);
    this.onClosed = onClosed;
  }

  void startConnecting() {
    opener.openQuietly();
  }

  private <T> CompletionStage<T> send(Function<RedisTransport, CompletionStage<T>> command) {
    // Read the flag before the transport. In the opposite order, a connect that succeeds between
    // the two reads would look like a failed attempt.
    boolean tried = opener.hasFirstAttemptEnded();
    RedisTransport connected = opener.openedStore();
    if (connected != null) {
      return command.apply(connected);
    }
    if (!tried) {
      return opener.startIfDeferred().thenCompose(ended -> send(command));
    }
    Throwable why = opener.lastFailure();
    return CompletableFuture.failedFuture(
        StoreFailures.noEffect(
            opener.isClosed()
                ? "the connection to " + address + " is closed"
                : "there is no connection to "
                    + address
                    + " yet"
                    + (why == null ? "" : ": " + why.getMessage()),
            why));
  }

  @Override
  public CompletionStage<byte @Nullable []> get(byte[] key) {
    return send(connected -> connected.get(key));
  }

  @Override
  public List<CompletionStage<byte @Nullable []>> getAll(List<byte[]> keys) {
    RedisTransport connected = opener.openedStore();
    return connected == null ? RedisTransport.super.getAll(keys) : connected.getAll(keys);
  }

  @Override
  public CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args) {
    return send(connected -> connected.evalsha(sha1, keys, args));
  }

  @Override
  public CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args) {
    return send(connected -> connected.eval(script, keys, args));
  }

  @Override
  public CompletionStage<Long> timeMicros(byte[] key) {
    return send(connected -> connected.timeMicros(key));
  }

  @Override
  public Object nodeOf(byte[] key) {
    RedisTransport connected = opener.openedStore();
    return connected == null ? this : connected.nodeOf(key);
  }

  @Override
  public boolean allowsScriptsAcrossSlots() {
    RedisTransport connected = opener.openedStore();
    return connected != null && connected.allowsScriptsAcrossSlots();
  }

  @Override
  public boolean shardedChannels() {
    RedisTransport connected = opener.openedStore();
    return connected != null && connected.shardedChannels();
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    RedisTransport connected = opener.openedStore();
    return connected == null ? NoOpSubscription.INSTANCE : connected.subscribe(channel, onMessage);
  }

  @Override
  public HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    RedisTransport connected = opener.openedStore();
    return connected == null
        ? NoOpSubscription.INSTANCE
        : connected.subscribeToAll(channel, onMessage);
  }

  @Override
  public void close() {
    if (!closing.compareAndSet(false, true)) {
      return;
    }
    RedisTransport connected = opener.stopRetrying();
    if (connected != null) {
      connected.close();
    }
    onClosed.run();
  }
}
