/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.redis.internal.RedisDeleter;
import dev.paddock.spring.boot.internal.redis.ClusterPrimaries;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTransport;
import dev.paddock.spring.boot.internal.redis.KeyLister;
import dev.paddock.spring.boot.internal.redis.PipelinedDeletes;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ReactiveRedisConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.ReturnType;
import reactor.core.publisher.Mono;

/** Deletes keys and revokes their leases through the application's connection factory. */
public class KeyDeleter extends RedisDeleter {
  public final FactoryRoute route;
  protected final KeyLister lister;
  private final boolean isForReplay;

  public KeyDeleter(AdoptedStore store, FactoryRoute route) {
    this(store, route, KeyLister.SCAN);
  }

  protected KeyDeleter(AdoptedStore store, FactoryRoute route, KeyLister lister) {
    this(store.route().serverState(), route, lister, false);
  }

  private KeyDeleter(
      ServerState server, FactoryRoute route, KeyLister lister, boolean isForReplay) {
    super(server);
    this.route = route;
    this.lister = lister;
    this.isForReplay = isForReplay;
  }

  @Override
  public Deleter forReplay() {
    return knowsValueKeys() ? new KeyDeleter(route.serverState(), route, lister, true) : this;
  }

  /** Also fails while any shard is down, so that the healthy shards are not listed in vain. */
  @Override
  public CompletionStage<?> checkBeforeClear(KeyRange pattern) {
    return ClusterPrimaries.checkAll(route).thenCompose(up -> super.checkBeforeClear(pattern));
  }

  @Override
  public CompletionStage<?> checkAfterClear() {
    return ClusterPrimaries.checkNoneSkipped(route);
  }

  @Override
  public boolean usesSignalKeys() {
    return route.hasSignalledLoads();
  }

  @Override
  protected boolean isOutage(Throwable failure) {
    return Outages.isOutage(failure);
  }

  /** Returns whether the key may be on another shard than the one the application writes to. */
  protected final boolean isOffShard(byte[] key) {
    return (knowsValueKeys() && !isForReplay)
        ? route.serverState().mayBeOnOtherShard(key)
        : !route.serverState().isCrossSlotAtomic();
  }

  @Override
  protected CompletionStage<?> del(byte[]... keys) {
    return route.<@Nullable Long>sendUnordered(
        isOffShard(keys[0]),
        connection -> connection.keyCommands().del(keys),
        () -> connection -> Reactive.unlink(connection, keys));
  }

  @Override
  protected CompletionStage<?> eval(byte[] script, byte[][] keys, byte[]... args) {
    byte[][] all = FactoryTransport.concat(keys, args);
    return route.<@Nullable Object>sendUnordered(
        isOffShard(keys[0]),
        connection -> evalBlocking(connection, script, keys.length, all),
        () -> connection -> Reactive.eval(connection, script, keys.length, all));
  }

  /** Implements {@link #tryDelAndEval} for a Lettuce connection to one server. */
  protected final CompletionStage<?> delAndEvalOnLettuce(
      byte[][] deleted, byte[] script, byte[][] keys, byte[]... args) {
    byte[][] all = FactoryTransport.concat(keys, args);
    return route.<@Nullable Object>sendUnordered(
        false,
        connection ->
            PipelinedDeletes.<@Nullable Object>deleteAheadOf(
                connection, deleted, () -> evalBlocking(connection, script, keys.length, all)),
        () -> connection -> Reactive.unlinkAndEval(connection, deleted, script, keys.length, all));
  }

  private static @Nullable Object evalBlocking(
      RedisConnection connection, byte[] script, int keyCount, byte[][] keysAndArgs) {
    return connection.scriptingCommands().eval(script, ReturnType.VALUE, keyCount, keysAndArgs);
  }

  @Override
  protected CompletionStage<?> scanAndDeleteMatching(byte[] pattern, ClearGuard guard) {
    return new BatchDeleter(guard, false).deleteMatching(route, lister, pattern);
  }

  @Override
  public @Nullable CachePattern cachePatternOf(KeyRange range) {
    return null;
  }

  /** Isolates the Reactor calls, so that the outer class loads without Reactor. */
  private static final class Reactive {
    static Mono<Long> unlink(ReactiveRedisConnection connection, byte[][] keys) {
      return connection.keyCommands().mUnlink(List.of(FactoryTransport.toByteBuffers(keys)));
    }

    static Mono<Object> eval(
        ReactiveRedisConnection connection, byte[] script, int keyCount, byte[][] keysAndArgs) {
      return connection
          .scriptingCommands()
          .eval(
              ByteBuffer.wrap(script),
              ReturnType.VALUE,
              keyCount,
              FactoryTransport.toByteBuffers(keysAndArgs))
          .singleOrEmpty();
    }

    static Mono<Object> unlinkAndEval(
        ReactiveRedisConnection connection,
        byte[][] deleted,
        byte[] script,
        int keyCount,
        byte[][] keysAndArgs) {
      return Mono.when(unlink(connection, deleted), eval(connection, script, keyCount, keysAndArgs))
          .thenReturn(true);
    }
  }
}
