/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.traffic;

import static dev.paddock.simulation.world.RedisText.bytes;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.RedisDeleter;
import dev.paddock.simulation.fleet.Pod;
import dev.paddock.simulation.world.ProcessConnection;
import dev.paddock.spi.StoreKey;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

final class TrafficConnection extends RedisDeleter {
  private static final byte[] SET =
      bytes(
          """
          -- APP_SET: a plain command
          redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
          return 'OK'
          """);
  private static final byte[] DEL =
      bytes(
          """
          -- APP_DEL: a plain command
          redis.call('DEL', unpack(KEYS))
          return 'OK'
          """);

  private final TrafficWorld world;
  private final RedisTransport connection;
  private final boolean keepsReceipts;

  /** Creates a connection. One that follows the application's own deletes keeps receipts. */
  TrafficConnection(TrafficWorld world, Pod pod, boolean keepsReceipts) {
    // Delete keys as on a Redis Cluster, because InMemoryRedis rejects cross-slot scripts.
    super(new ServerState(true));
    this.world = world;
    this.keepsReceipts = keepsReceipts;
    this.connection = new ProcessConnection(pod.machine, pod.connection());
  }

  CompletableFuture<byte @Nullable []> get(String key) {
    return withTimeout(connection.get(bytes(key)));
  }

  CompletableFuture<?> set(String key, String value) {
    byte[][] keys = {bytes(key)};
    return eval(SET, keys, bytes(value), bytes("" + TrafficApp.TTL.toMillis()));
  }

  @Override
  protected CompletableFuture<?> del(byte[]... keys) {
    return withTimeout(connection.eval(DEL, keys, new byte[0][]));
  }

  @Override
  protected CompletableFuture<?> eval(byte[] script, byte[][] keys, byte[]... args) {
    return withTimeout(connection.eval(script, keys, args));
  }

  @Override
  protected boolean keepsReceipts() {
    return keepsReceipts;
  }

  /** Lists the keys in one batch, which takes a round trip. */
  @Override
  protected CompletableFuture<?> scanAndDeleteMatching(byte[] pattern, ClearGuard sweep) {
    Predicate<KeyRange> matcher = KeyRange.pattern(pattern).matcher();
    return withTimeout(connection.get(pattern))
        .thenApply(answered ->
            world.server().snapshot().keySet().stream()
                .map(StoreKey::bytes)
                .filter(key -> matcher.test(KeyRange.key(key)))
                .sorted(Arrays::compare)
                .toList())
        .thenCompose(found ->
            CompletableFuture.allOf(
                    sweep.beginBatch(found).stream()
                        .map(this::del)
                        .toArray(CompletableFuture[]::new))
                .whenComplete((deleted, failure) -> sweep.endBatch()));
  }

  @Override
  protected boolean isOutage(Throwable failure) {
    return !(FutureErrors.unwrap(failure) instanceof RedisReplyException);
  }

  @Override
  public @Nullable CachePattern cachePatternOf(KeyRange range) {
    return null;
  }

  private <T extends @Nullable Object> CompletableFuture<T> withTimeout(CompletionStage<T> sent) {
    CompletableFuture<T> reply = sent.toCompletableFuture();
    world.scheduler.after(
        world.settings.commandTimeout.toNanos(),
        () -> reply.completeExceptionally(new TimeoutException()));
    return reply;
  }
}
