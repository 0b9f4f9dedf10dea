/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import dev.paddock.PaddockException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.AnyShardReader;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/** Opens a store on a transport. It reads the server's time, which also tests the connection. */
final class StoreHandshake {

  private StoreHandshake() {}

  static <S> S awaitOpen(
      RedisTransport transport,
      StoreOptions options,
      CompletionStage<S> stage,
      Consumer<S> closer) {
    CompletableFuture<S> opening = stage.toCompletableFuture();
    try {
      return opening.get(options.connectTimeout().toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      Throwable cause = FutureErrors.unwrapAll(e);
      boolean may = cause instanceof StoreException known && known.mayHaveHappened();
      throw new StoreException(String.valueOf(cause.getMessage()), cause, may);
    } catch (TimeoutException e) {
      throw abortOpen(
          opening, transport, closer, connectTimeoutException(options.connectTimeout()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw abortOpen(
          opening,
          transport,
          closer,
          new PaddockInterruptedException("interrupted while opening the Redis store", e));
    }
  }

  private static <S> PaddockException abortOpen(
      CompletableFuture<S> opening,
      RedisTransport transport,
      Consumer<S> closer,
      PaddockException why) {
    if (!opening.completeExceptionally(why)) {
      CompletionStage<S> opened = opening;
      opened.whenComplete((store, error) -> {
        if (error == null) {
          closer.accept(store);
        }
      });
    }
    transport.close();
    return why;
  }

  /** Opens without blocking; completes exceptionally with a {@link StoreException}. */
  static <S> CompletionStage<S> openAsync(
      RedisTransport transport,
      Environment environment,
      StoreOptions options,
      Function<ServerClocks, S> factory) {
    requireNonNull(transport, "transport");
    requireNonNull(environment, "environment");
    Duration timeout = options.connectTimeout();
    CompletableFuture<S> opening = new CompletableFuture<>();
    Environment.Timer deadline =
        environment.schedule(
            () -> {
              if (opening.completeExceptionally(connectTimeoutException(timeout))) {
                transport.close();
              }
            },
            timeout.toNanos());
    new AnyShardReader(keyOfEachServer(transport), environment::schedule)
        .send(key -> readClock(transport, environment, key))
        .whenComplete((clocks, error) -> {
          deadline.cancel();
          try {
            if (error != null) {
              throw StoreErrors.openFailure(FutureErrors.unwrapAll(error));
            }
            opening.complete(factory.apply(clocks));
          } catch (RuntimeException e) {
            if (opening.completeExceptionally(StoreErrors.openFailure(e))) {
              transport.close();
            }
          }
        });
    return opening;
  }

  private static List<String> keyOfEachServer(RedisTransport transport) {
    Map<Object, String> keys = new LinkedHashMap<>();
    AnyShardReader.ROUTING_KEYS.forEach(
        key -> keys.putIfAbsent(transport.nodeOf(key.getBytes(US_ASCII)), key));
    return List.copyOf(keys.values());
  }

  private static CompletionStage<ServerClocks> readClock(
      RedisTransport transport, Environment environment, byte[] key) {
    long sent = environment.nanoTime();
    return transport
        .timeMicros(key)
        .thenApply(micros -> {
          if (micros == null || micros < 0) {
            throw StoreFailures.noEffect(
                "the Redis store can't be opened: unexpected reply to TIME");
          }
          var first = ServerClocks.Sample.of(sent, environment.nanoTime(), micros, 1);
          return new ServerClocks(transport, environment, key, first, transport.nodeOf(key));
        });
  }

  private static StoreException connectTimeoutException(Duration left) {
    return StoreFailures.noEffect(
        "the Redis store can't be opened: no answer in the remaining "
            + left.toMillis()
            + " ms of connectTimeout; check the server, or raise connectTimeout");
  }
}
