/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.paddock.StoreException;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.AnyShardReader;
import dev.paddock.redis.internal.KeyScanner;
import dev.paddock.redis.internal.ScriptFiles;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spring.boot.internal.redis.dispatch.Command.ConnectionKind;
import dev.paddock.spring.boot.internal.redis.dispatch.Disconnects;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.data.redis.connection.ReactiveRedisConnection;
import org.springframework.data.redis.connection.ReactiveScriptingCommands;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.util.ByteUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

public final class FactoryTransport implements RedisTransport, KeyScanner {
  /** A renewal is never dropped, because even a late one keeps the lock. */
  private static final byte[] RENEWAL = ScriptFiles.read("lease_extend.lua").getBytes(UTF_8);

  private static final String RENEWAL_SHA1 = RawValues.digest(RENEWAL);

  /** Reads the time in a script, because twemproxy closes the connection on a plain TIME. */
  private static final byte[] TIME_SCRIPT =
      "local t = redis.call('TIME') return t[1] .. string.sub('00000' .. t[2], -6)".getBytes(UTF_8);

  private final FactoryRoute route;
  private final boolean ownsRoute;

  /**
   * The reply type to request for scripts. With VALUE, Lettuce keeps only one element of an array.
   * With MULTI, Jedis rejects a single value.
   */
  private final ReturnType blockingReturnType;

  private final AnyShardReader anyShardReader;
  private volatile boolean timeScriptDenied;
  private volatile boolean clearsJedisPool;
  private volatile @Nullable Disconnects disconnects;
  private volatile @Nullable LettuceFailovers lettuceFailovers;
  private volatile @Nullable JedisRenewals jedisRenewals;

  /**
   * Returns a transport that reports reconnects, so that a resent release is not seen as a loss.
   * When a command gets no reply, it also {@linkplain JedisPools#clear clears a Jedis pool}. It
   * drops stale commands, and follows {@linkplain LettuceFailovers failovers that Lettuce misses}.
   * On Jedis, {@linkplain JedisRenewals renewals} have their own connections.
   */
  static FactoryTransport forLocks(
      RedisConnectionFactory bean, Environment environment, Duration commandTimeout) {
    RedisConnectionFactory factory = RefreshScopedFactory.lender(bean);
    FactoryTransport transport =
        new FactoryTransport(
            factory,
            environment,
            FactoryTraits.isLettuce(factory) ? new LettuceFailovers(factory) : null);
    transport.route.dispatcher.dropStaleCommands(commandTimeout);
    if (FactoryTraits.isLettuce(factory)) {
      transport.disconnects = new LettuceDisconnects(factory);
    } else if (FactoryTraits.isKnownCluster(factory)) {
      transport.disconnects = new JedisClusterDisconnects();
    } else {
      transport.clearsJedisPool = true;
    }
    if (FactoryTraits.isJedis(factory)) {
      transport.jedisRenewals = new JedisRenewals(bean, commandTimeout);
    }
    return transport;
  }

  public FactoryTransport(RedisConnectionFactory factory, Environment environment) {
    this(factory, environment, null);
  }

  private FactoryTransport(
      RedisConnectionFactory factory,
      Environment environment,
      @Nullable LettuceFailovers lettuceFailovers) {
    this(FactoryRoute.newAddressFollowingRoute(factory, true), true);
    this.lettuceFailovers = lettuceFailovers;
    route.enableSubscriptions(environment);
    if (lettuceFailovers != null && FactoryTraits.isKnownCluster(factory)) {
      route.reserveThreadsForShards(lettuceFailovers);
    }
  }

  public FactoryTransport(FactoryRoute route, boolean ownsRoute) {
    this.route = route;
    this.ownsRoute = ownsRoute;
    this.anyShardReader =
        new AnyShardReader(
            FactoryTraits.mayBeCluster(route.factory())
                ? AnyShardReader.ROUTING_KEYS
                : AnyShardReader.ROUTING_KEYS.subList(0, 1),
            (task, nanos) ->
                CompletableFuture.delayedExecutor(nanos, NANOSECONDS, Runnable::run).execute(task));
    // A transport that does not own its route serves adopted caches. Their scripts never return an
    // array, so VALUE works for them even with Lettuce.
    this.blockingReturnType =
        ownsRoute && FactoryTraits.isLettuce(route.factory()) ? ReturnType.MULTI : ReturnType.VALUE;
  }

  @Override
  public CompletionStage<byte @Nullable []> get(byte[] key) {
    return this.<byte @Nullable []>send(
        null,
        key,
        route.connectionKindOfRead(key),
        false,
        connection -> connection.stringCommands().get(key),
        () ->
            connection ->
                connection.stringCommands().get(ByteBuffer.wrap(key)).map(ByteUtils::getBytes));
  }

  @Override
  public CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args) {
    return sha1.equals(RENEWAL_SHA1)
        ? renew("EVALSHA", sha1.getBytes(UTF_8), keys, args, () -> evalsha(sha1, keys, args, false))
        : evalsha(sha1, keys, args, true);
  }

  private CompletionStage<List<byte[]>> evalsha(
      String sha1, byte[][] keys, byte[][] args, boolean droppable) {
    byte[][] all = concat(keys, args);
    return sendScript(
        keys,
        args,
        droppable,
        (redis, successor) ->
            successor != null
                ? PrimaryCommand.EVALSHA.runScript(
                    route.factory(), redis, successor, sha1.getBytes(UTF_8), keys, args)
                : redis.scriptingCommands().evalSha(sha1, blockingReturnType, keys.length, all),
        () ->
            commands -> commands.evalSha(sha1, ReturnType.VALUE, keys.length, toByteBuffers(all)));
  }

  @Override
  public CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args) {
    return Arrays.equals(script, RENEWAL)
        ? renew("EVAL", script, keys, args, () -> eval(script, keys, args, false))
        : eval(script, keys, args, true);
  }

  private CompletionStage<List<byte[]>> eval(
      byte[] script, byte[][] keys, byte[][] args, boolean droppable) {
    byte[][] all = concat(keys, args);
    return sendScript(
        keys,
        args,
        droppable,
        (redis, successor) ->
            successor != null
                ? PrimaryCommand.EVAL.runScript(
                    route.factory(), redis, successor, script, keys, args)
                : redis.scriptingCommands().eval(script, blockingReturnType, keys.length, all),
        () ->
            commands ->
                commands.eval(
                    ByteBuffer.wrap(script), ReturnType.VALUE, keys.length, toByteBuffers(all)));
  }

  /**
   * Prefers a connection for renewals. If that fails, the application's connections may still work,
   * as when Redis has reached {@code maxclients} or a password has changed.
   */
  private CompletionStage<List<byte[]>> renew(
      String command,
      byte[] script,
      byte[][] keys,
      byte[][] args,
      Supplier<CompletionStage<List<byte[]>>> throughFactory) {
    if (jedisRenewals == null) {
      return throughFactory.get();
    }
    return jedisRenewals
        .send(command, script, keys, args)
        .thenApply(FactoryTransport::flattenReply)
        .exceptionallyCompose(failure ->
            RedisError.of(failure) == RedisError.NO_SCRIPT
                ? CompletableFuture.failedFuture(translateException(failure, true))
                : throughFactory.get());
  }

  private CompletionStage<List<byte[]>> sendScript(
      byte[][] keys,
      byte[][] args,
      boolean droppable,
      BiFunction<RedisConnection, @Nullable String, @Nullable Object> blocking,
      Supplier<Function<ReactiveScriptingCommands, Flux<ByteBuffer>>> reactive) {
    return send(
        keys[0],
        keys[0],
        route.connectionKindOf(args),
        droppable,
        connection -> flattenReply(blocking.apply(connection, successorFor(keys[0]))),
        () ->
            connection ->
                reactive
                    .get()
                    .apply(connection.scriptingCommands())
                    .map(ByteUtils::getBytes)
                    .collectList());
  }

  private @Nullable String successorFor(byte[] key) {
    return lettuceFailovers == null ? null : lettuceFailovers.successorFor(key);
  }

  @Override
  public @Nullable CompletionStage<List<byte[]>> scan(byte[] key, byte[][] args) {
    RedisConnectionFactory factory = route.factory();
    if (FactoryTraits.mayBeCluster(factory)) {
      // Do not scan a cluster, because Spring cannot resume a SCAN on a chosen primary.
      return null;
    }
    return send(
        null,
        null,
        ConnectionKind.BLOCKING,
        false,
        redis -> flattenReply(PrimaryScan.send(factory, redis, null, args)),
        () -> {
          throw new IllegalStateException("SCAN uses the blocking connection");
        });
  }

  /** Reads the clock of any shard, because this transport treats all servers as one node. */
  @Override
  public CompletionStage<Long> timeMicros(byte[] key) {
    return anyShardReader.send(
        probe -> timeScriptDenied ? readTimeByCommand() : readTimeByScript(probe));
  }

  private CompletionStage<Long> readTimeByScript(byte[] probe) {
    return eval(TIME_SCRIPT, new byte[][] {probe}, new byte[0][])
        .thenApply(reply -> Long.parseLong(new String(reply.get(0), UTF_8)))
        .exceptionallyCompose(failure -> {
          if (RedisError.of(failure) != RedisError.KEY_DENIED) {
            return CompletableFuture.failedFuture(failure);
          }
          timeScriptDenied = true;
          return readTimeByCommand();
        });
  }

  /** Sends a plain TIME. It reads milliseconds, the only precision that all clients agree on. */
  private CompletionStage<Long> readTimeByCommand() {
    return send(
        null,
        null,
        ConnectionKind.DEFAULT,
        false,
        connection -> requireNonNull(connection.serverCommands().time()) * 1_000,
        () -> connection -> connection.serverCommands().time().map(millis -> millis * 1_000));
  }

  @Override
  public Object nodeOf(byte[] key) {
    return disconnects == null ? this : "RedisConnectionFactory#" + disconnects.count();
  }

  @Override
  public long silentNanos(byte[] key) {
    return route.silentNanos(key);
  }

  @Override
  public boolean shardedChannels() {
    return false;
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return route.subscriptions().subscribe(channel, onMessage);
  }

  @Override
  public void close() {
    if (disconnects != null) {
      disconnects.close();
    }
    if (jedisRenewals != null) {
      jedisRenewals.close();
    }
    if (ownsRoute) {
      route.close();
    }
  }

  private <T extends @Nullable Object> CompletionStage<T> send(
      byte @Nullable [] key,
      byte @Nullable [] shardKey,
      ConnectionKind kind,
      boolean droppable,
      Function<RedisConnection, T> blocking,
      Supplier<Function<ReactiveRedisConnection, Mono<T>>> reactive) {
    CompletableFuture<T> result = new CompletableFuture<>();
    AtomicBoolean connected = new AtomicBoolean();
    var _ =
        route
            .<T>send(
                key,
                shardKey,
                kind,
                droppable,
                connection -> {
                  if (connection == null) {
                    throw StoreFailures.noEffect(
                        "the RedisConnectionFactory returns no connection; is it a mock?");
                  }
                  connected.set(true);
                  return sendBlocking(connection, blocking);
                },
                () ->
                    connection -> {
                      connected.set(true);
                      return reactive.get().apply(connection);
                    })
            .whenComplete((value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(translateException(failure, connected.get()));
              }
            });
    return result;
  }

  private <T extends @Nullable Object> T sendBlocking(
      RedisConnection connection, Function<RedisConnection, T> command) {
    try {
      return disconnects == null
          ? command.apply(connection)
          : disconnects.send(connection, command);
    } catch (RuntimeException e) {
      if (clearsJedisPool && isUnanswered(e)) {
        Object client = FactoryTraits.nativeClientOrNull(connection);
        if (client != null && FactoryTraits.isJedisClient(client)) {
          JedisPools.clearPoolOf(client);
        }
      }
      throw e;
    }
  }

  static boolean isUnanswered(Throwable failure) {
    return RedisError.replyOf(NestedExceptionUtils.getMostSpecificCause(failure)) == null;
  }

  /**
   * Converts a client's exception to Paddock's. Redisson's messages include the command's
   * arguments, which may be sensitive, so only Redis's error reply is copied from a message.
   */
  static RuntimeException translateException(Throwable failure, boolean sent) {
    if (failure instanceof StoreException own) {
      return own;
    }
    Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
    String reply = RedisError.replyOf(cause);
    return reply != null
        ? new RedisReplyException(reply.replaceFirst("\\. channel: .*", ""))
        : new StoreException(
            "the RedisConnectionFactory failed with " + cause.getClass().getName(), null, sent);
  }

  private static List<byte[]> flattenReply(@Nullable Object reply) {
    return reply instanceof List<?> parts
        ? parts.stream().flatMap(part -> flattenReply(part).stream()).toList()
        : List.of((byte[]) requireNonNull(reply));
  }

  public static ByteBuffer[] toByteBuffers(byte[][] arrays) {
    return Arrays.stream(arrays).map(ByteBuffer::wrap).toArray(ByteBuffer[]::new);
  }

  public static byte[][] concat(byte[][] keys, byte[][] args) {
    byte[][] all = Arrays.copyOf(keys, keys.length + args.length);
    System.arraycopy(args, 0, all, keys.length, args.length);
    return all;
  }
}
