/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.world;

import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.HintSubscription;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A process's connection to a server. Replies run as tasks on its {@link Machine}, so they wait
 * while the process is frozen.
 */
public final class ProcessConnection implements RedisTransport {
  private final Machine machine;
  private final RedisTransport delegate;

  public ProcessConnection(Machine machine, RedisTransport delegate) {
    this.machine = machine;
    this.delegate = delegate;
  }

  private <T extends @Nullable Object> CompletionStage<T> completeOnMachine(
      CompletionStage<T> stage) {
    CompletableFuture<T> future = new CompletableFuture<>();
    stage.whenComplete((value, error) ->
        machine.receive(() -> {
          if (error == null) {
            future.complete(value);
          } else {
            future.completeExceptionally(error);
          }
        }));
    return future.minimalCompletionStage();
  }

  @Override
  public CompletionStage<byte @Nullable []> get(byte[] key) {
    return completeOnMachine(delegate.get(key));
  }

  @Override
  public List<CompletionStage<byte @Nullable []>> getAll(List<byte[]> keys) {
    List<CompletionStage<byte @Nullable []>> all = new ArrayList<>();
    delegate.getAll(keys).forEach(each -> all.add(completeOnMachine(each)));
    return all;
  }

  @Override
  public CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args) {
    return completeOnMachine(delegate.evalsha(sha1, keys, args));
  }

  @Override
  public CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args) {
    return completeOnMachine(delegate.eval(script, keys, args));
  }

  @Override
  public CompletionStage<Long> timeMicros(byte[] key) {
    return completeOnMachine(delegate.timeMicros(key));
  }

  @Override
  public Object nodeOf(byte[] key) {
    return delegate.nodeOf(key);
  }

  @Override
  public boolean shardedChannels() {
    return delegate.shardedChannels();
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    HintSubscription subscription =
        delegate.subscribe(channel, message -> machine.receive(() -> onMessage.accept(message)));
    CompletionStage<Boolean> ready = completeOnMachine(subscription.ready());
    return new HintSubscription() {
      @Override
      public CompletionStage<Boolean> ready() {
        return ready;
      }

      @Override
      public void close() {
        subscription.close();
      }
    };
  }

  @Override
  public void close() {
    delegate.close();
  }
}
