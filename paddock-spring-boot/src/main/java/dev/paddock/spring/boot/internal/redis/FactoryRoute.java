/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.redis.internal.RedisDeleter;
import dev.paddock.spi.Environment;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.redis.dispatch.CallerThreadScope;
import dev.paddock.spring.boot.internal.redis.dispatch.Command;
import dev.paddock.spring.boot.internal.redis.dispatch.Command.ConnectionKind;
import dev.paddock.spring.boot.internal.redis.dispatch.Command.Pool;
import dev.paddock.spring.boot.internal.redis.dispatch.CommandDispatcher;
import dev.paddock.spring.boot.internal.redis.dispatch.CommandPools;
import dev.paddock.spring.boot.internal.redis.dispatch.ShardFinder;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ReactiveRedisConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import reactor.core.publisher.Mono;

/**
 * Sends commands through the application's connection factory, so that they share its server,
 * timeout and lifecycle. Each command borrows a connection only for its own round trip.
 *
 * <p>The {@link CommandDispatcher} runs a command on one of the {@link CommandPools}, or on the
 * caller's thread inside {@link #openCallerThreadScope}.
 */
public final class FactoryRoute {
  private final RedisConnectionFactory factory;
  private final boolean isFactoryPlain;
  private final boolean isJedis;
  private final AtomicBoolean signalKeysInUse;
  final AtomicBoolean warnedOfSkippedPrimary = new AtomicBoolean();
  public final CommandDispatcher dispatcher;
  private final RedisDeleter.ServerState serverState;
  private final ClosingConnections closingConnections = new ClosingConnections();
  private final LeaseConnectionSelector leaseConnectionSelector = new LeaseConnectionSelector();
  private final boolean supportsReactiveConnection;
  private final Runnable resolverReset;
  private volatile @Nullable FactorySubscriptions subscriptions;
  private final AddressChangeDetector addressChanges;
  private volatile boolean followsAddressChanges;

  static FactoryRoute newAddressFollowingRoute(RedisConnectionFactory factory, boolean plain) {
    FactoryRoute route = new FactoryRoute(factory, plain, new AtomicBoolean());
    route.followAddressChanges();
    return route;
  }

  /**
   * Creates a route. The routes of all adopted caches share {@code signalKeysInUse}, because a
   * write through one factory may have to revoke a load through another. See {@link
   * #expectSignalledLoads}.
   */
  public FactoryRoute(
      RedisConnectionFactory factory, boolean plain, AtomicBoolean signalKeysInUse) {
    this.signalKeysInUse = signalKeysInUse;
    this.factory = factory;
    this.dispatcher =
        new CommandDispatcher(
            factory, FactoryTraits.lettuceTimeoutOrZero(factory), this::isRetired);
    this.serverState = new RedisDeleter.ServerState(FactoryTraits.mayBeCluster(factory));
    this.isFactoryPlain = plain;
    this.isJedis = FactoryTraits.isJedis(factory);
    this.resolverReset = FactoryTraits.isLettuce(factory) ? new ResolverReset(factory) : () -> {};
    this.addressChanges = new AddressChangeDetector(factory, plain, () -> {});
    this.supportsReactiveConnection = isFactoryPlain && FactoryTraits.isLettuce(factory);
    if (FactoryTraits.isKnownCluster(factory)) {
      reserveThreadsForShards(
          isJedis ? new JedisSlots() : (connection, _) -> ClusterPrimaries.of(connection));
    }
  }

  public RedisConnectionFactory factory() {
    return factory;
  }

  public RedisDeleter.ServerState serverState() {
    return serverState;
  }

  public ClosingConnections closingConnections() {
    return closingConnections;
  }

  public boolean hasPlainFactory() {
    return isFactoryPlain;
  }

  /**
   * Records that the application has a custom cache writer, or a template or factory that is not
   * {@linkplain Interception plain}. Loads through these are <em>signalled</em>: they lease a
   * signal key instead of the value's key. From now on, writes must also revoke that lease.
   */
  public void expectSignalledLoads() {
    if (!signalKeysInUse.get()) {
      signalKeysInUse.set(true);
    }
  }

  public boolean hasSignalledLoads() {
    return signalKeysInUse.get();
  }

  public boolean hasAddressChanged() {
    return addressChanges.hasAddressChanged();
  }

  /** Returns whether commands are rejected because the factory's server or database changed. */
  public boolean isRetired() {
    return !followsAddressChanges && hasAddressChanged();
  }

  public void followAddressChanges() {
    followsAddressChanges = true;
  }

  public void enableSubscriptions(Environment environment) {
    if (subscriptions == null) {
      subscriptions = new FactorySubscriptions(factory, isFactoryPlain, environment);
    }
  }

  /** Sets how a Cluster's shards are found. Call it before the first command. */
  void reserveThreadsForShards(ShardFinder finder) {
    dispatcher.pools.reserveThreadsForShards(
        silentIds -> withConnection(connection -> finder.primaries(connection, silentIds)));
  }

  FactorySubscriptions subscriptions() {
    return requireNonNull(subscriptions);
  }

  /**
   * Releases the pub/sub connection while the application is stopped, because an open connection
   * prevents a JVM checkpoint.
   */
  public void setPaused(boolean paused) {
    if (subscriptions != null) {
      subscriptions.setPaused(paused);
    }
    if (!paused) {
      dispatcher.replies.allowConnects();
    }
  }

  public void abortConnects() {
    dispatcher.replies.abortConnects();
    resolverReset.run();
  }

  /** Uses the reactive connection if possible, as the application's background writes do. */
  public void preferReactiveConnection() {
    dispatcher.setPrefersReactive(supportsReactiveConnection);
  }

  /** Requests a lease, on the connection that {@link LeaseConnectionSelector} describes. */
  public <T> T requestLease(boolean callerBlocks, boolean refresh, Supplier<T> claim) {
    if (callerBlocks && (refresh || sendsReactively()) && ThreadUtils.isLettuceIoThread()) {
      return leaseConnectionSelector.runOnIoThread(claim);
    }
    if (!refresh) {
      return claim.get();
    }
    return leaseConnectionSelector.runOnConnection(
        callerBlocks && supportsReactiveConnection
            ? ConnectionKind.REACTIVE
            : ConnectionKind.BLOCKING,
        claim);
  }

  /**
   * Sends the reads and lease requests of a page. With Lettuce, they use the reactive connection,
   * where they travel together. On the blocking one, each would hold a thread for its round trip.
   */
  public <T> T sendForPage(Supplier<T> commands) {
    return !sendsReactively() && canSendPagesReactively()
        ? leaseConnectionSelector.runOnConnection(ConnectionKind.REACTIVE, commands)
        : commands.get();
  }

  /** Returns how many of a page's commands can be in flight without waiting for a thread. */
  public int maxConcurrentPageCommands() {
    return sendsReactively() || canSendPagesReactively()
        ? Integer.MAX_VALUE
        : CommandPools.THREADS_PER_POOL;
  }

  private boolean canSendPagesReactively() {
    return supportsReactiveConnection
        && FactoryTraits.sharesOneConnection(factory)
        && !ThreadUtils.isLettuceIoThread();
  }

  ConnectionKind connectionKindOfRead(byte[] key) {
    return leaseConnectionSelector.selectForRead(key);
  }

  ConnectionKind connectionKindOf(byte[][] scriptArgs) {
    return leaseConnectionSelector.selectForScript(scriptArgs);
  }

  /**
   * Returns the time since the last reply, so that the engine does not time out a command while
   * Redis is answering others. If the key may be on another cluster shard than the one that
   * replied, returns {@link Long#MAX_VALUE}.
   */
  long silentNanos(byte[] key) {
    if (serverState.mayBeOnOtherShard(key) && FactoryTraits.isKnownCluster(factory)) {
      return Long.MAX_VALUE;
    }
    return Math.max(dispatcher.replies.silentNanos(), dispatcher.pools.silentNanos(key));
  }

  /**
   * Sends a command, which fails with the exception that the application would get.
   *
   * @param key if not null, the command is ordered after the previous one for this key
   * @param nonBlocking the reactive form of the command; created lazily, because creating it fails
   *     without Reactor
   */
  public <T extends @Nullable Object> CompletableFuture<T> send(
      byte @Nullable [] key,
      Function<RedisConnection, T> blocking,
      Supplier<Function<ReactiveRedisConnection, Mono<T>>> nonBlocking) {
    return send(key, key, ConnectionKind.DEFAULT, false, blocking, nonBlocking);
  }

  /** Sends a command that needs no ordering and may be {@linkplain CommandPools off-shard}. */
  public <T extends @Nullable Object> CompletableFuture<T> sendUnordered(
      boolean offShard,
      Function<RedisConnection, T> blocking,
      @Nullable Supplier<Function<ReactiveRedisConnection, Mono<T>>> nonBlocking) {
    Pool pool = offShard ? Pool.OFF_SHARD : Pool.SHARED;
    return submit(new Command<>(pool, () -> withConnection(blocking), nonBlocking));
  }

  /** Like {@link #send}, but allows extra time for a series of commands, such as a scan. */
  public <T extends @Nullable Object> CompletableFuture<T> sendScan(
      Function<RedisConnection, T> blocking,
      Supplier<Function<ReactiveRedisConnection, Mono<T>>> nonBlocking) {
    return submit(new Command<>(Pool.SCAN, () -> withConnection(blocking), nonBlocking));
  }

  /** Returns whether background commands use Lettuce's reactive connection. */
  public boolean sendsReactively() {
    return dispatcher.prefersReactive();
  }

  /** Works like {@link #sendScan}, for a route that {@link #sendsReactively}. */
  public <T> CompletableFuture<T> sendReactiveScan(
      Function<ReactiveRedisConnection, Mono<T>> command) {
    Supplier<T> blocking =
        () -> {
          throw new IllegalStateException("a reactive command is never sent by a blocking caller");
        };
    return submit(
        new Command<>(
            Pool.SCAN, null, null, ConnectionKind.REACTIVE, false, blocking, () -> command));
  }

  /**
   * Sends a command to the shard of {@code shardKey}. Only {@code key} affects its order.
   *
   * @param droppable whether {@link CommandDispatcher#dropStaleCommands} applies to the command
   */
  <T extends @Nullable Object> CompletableFuture<T> send(
      byte @Nullable [] key,
      byte @Nullable [] shardKey,
      ConnectionKind kind,
      boolean droppable,
      Function<RedisConnection, T> blocking,
      Supplier<Function<ReactiveRedisConnection, Mono<T>>> nonBlocking) {
    Pool pool = key != null && serverState.mayBeOnOtherShard(key) ? Pool.OFF_SHARD : Pool.SHARED;
    return submit(
        new Command<>(
            pool, key, shardKey, kind, droppable, () -> withConnection(blocking), nonBlocking));
  }

  private <T extends @Nullable Object> T withConnection(Function<RedisConnection, T> command) {
    try (RedisConnection connection = factory.getConnection()) {
      return command.apply(connection);
    }
  }

  /**
   * Checks that a key's server responds, by sending EXISTS on the blocking or the reactive
   * connection. It sends from the calling thread instead of the pool, whose queue may be long in an
   * outage.
   */
  public CompletableFuture<?> probe(byte[] key, boolean onReactive) {
    return onReactive
        ? dispatcher.probeReactively(key)
        : completedFuture(
            withConnection(redis -> Boolean.TRUE.equals(redis.keyCommands().exists(key))));
  }

  /** Returns whether a PING finishes in time, to distinguish a long scan from a stalled server. */
  public boolean answersPingWithin(Duration limit) {
    CompletableFuture<?> ping = submitTask(() -> withConnection(RedisConnection::ping));
    ThreadUtils.awaitQuietly(ping, limit);
    return ping.isDone();
  }

  /** Runs a task that borrows its own connection. */
  public CompletableFuture<?> submitTask(Runnable task) {
    Supplier<Boolean> blocking =
        () -> {
          task.run();
          return true;
        };
    return submit(new Command<>(Pool.SHARED, blocking, null));
  }

  private <T extends @Nullable Object> CompletableFuture<T> submit(Command<T> command) {
    if (dispatcher.admit(command) && !CallerThreadScope.collect(dispatcher, command)) {
      dispatcher.sendInBackground(command);
    }
    return command.reply;
  }

  public CallerThreadScope openCallerThreadScope() {
    return new CallerThreadScope(dispatcher, isFactoryPlain);
  }

  public CompletableFuture<?> whenCommandsFinish() {
    return dispatcher.whenCommandsFinish();
  }

  public void close() {
    if (subscriptions != null) {
      subscriptions.close();
    }
    dispatcher.pools.close(isJedis);
    resolverReset.run();
  }
}
