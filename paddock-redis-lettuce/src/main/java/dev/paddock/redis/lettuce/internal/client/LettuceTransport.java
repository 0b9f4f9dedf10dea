/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.ConnectionPolicy;
import dev.paddock.redis.internal.KeyScanner;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.SubscriptionLog;
import dev.paddock.redis.internal.Subscriptions;
import dev.paddock.redis.internal.store.ReplicaAcks;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.output.ValueListOutput;
import io.lettuce.core.output.ValueOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The transport for a standalone or Sentinel-managed primary, optionally with replica reads. */
final class LettuceTransport implements RedisTransport, KeyScanner, ReplicaAcks {

  private static final long CLOSE_TIMEOUT_SECONDS = 5;

  private final Environment environment;
  private final PrimaryConnection primary;
  private final @Nullable OwnedClient ownedClient;
  private final CommandGate gate;
  private final Subscriptions subscriptions;
  private final AtomicBoolean closing = new AtomicBoolean();
  private final CompletableFuture<Void> closeCompletion = new CompletableFuture<>();
  private final ConnectionPolicy connectionPolicy;
  private volatile @Nullable ReplicaReader replicaReader;

  /**
   * Creates a transport that owns the primary's connection.
   *
   * @param client opens the connection for subscriptions
   * @param ownedClient the same client, if it is to be shut down with the transport
   */
  LettuceTransport(
      RedisClient client,
      @Nullable OwnedClient ownedClient,
      RedisURI uri,
      Redactor redactor,
      PrimaryConnection primary,
      Environment environment,
      StoreOptions options) {
    this.environment = environment;
    this.primary = primary;
    this.ownedClient = ownedClient;
    String address = RedisUris.address(uri);
    long commandNanos = options.commandTimeout().toNanos();
    this.gate =
        new CommandGate(
            environment,
            address,
            redactor,
            commandNanos,
            ConnectionPolicy.MAX_PENDING_COMMANDS,
            call -> primary.connection().dispatch(call),
            this::reconnectIfAllowed);
    this.subscriptions =
        new Subscriptions(
            environment,
            commandNanos,
            new SubscriptionLog(
                environment, "Redis at " + address, redactor, LettuceErrors.INSTANCE),
            events ->
                LettucePubSub.open(
                    environment,
                    false,
                    events,
                    () -> {
                      ConnectionUtils.requireClientRunning(primary.connection());
                      return client.connectPubSubAsync(ByteArrayCodec.INSTANCE, primary.uri());
                    },
                    () -> {}));
    this.connectionPolicy = new ConnectionPolicy(environment);
    primary.startReportingTo(gate, subscriptions::reconnect);
  }

  /** Sends later reads through a master/replica connection, which closes with this transport. */
  void enableReplicaReads(StatefulConnection<byte[], byte[]> source, long timeoutNanos) {
    replicaReader = new ReplicaReader(environment, source, gate, timeoutNanos);
  }

  @Override
  public CompletionStage<byte @Nullable []> get(byte[] key) {
    return read(owner -> newGetCall(owner, key));
  }

  @Override
  public List<CompletionStage<byte @Nullable []>> getAll(List<byte[]> keys) {
    return RedisTransport.each(read(owner -> newMgetCall(owner, keys)), keys.size());
  }

  private <T> CompletionStage<T> read(Function<RedisCall.Owner, RedisCall<T>> command) {
    ReplicaReader reader = replicaReader;
    return reader == null ? gate.send(command.apply(gate)) : reader.read(command);
  }

  static RedisCall<byte @Nullable []> newGetCall(RedisCall.Owner owner, byte[] key) {
    return new RedisCall<>(
        owner,
        CommandType.GET,
        new ValueOutput<>(ByteArrayCodec.INSTANCE),
        RedisCall.newArgs().addKey(key));
  }

  static RedisCall<List<byte @Nullable []>> newMgetCall(RedisCall.Owner owner, List<byte[]> keys) {
    return new RedisCall<>(
        owner,
        CommandType.MGET,
        new ValueListOutput<>(ByteArrayCodec.INSTANCE),
        RedisCall.newArgs().addKeys(keys));
  }

  @Override
  public CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args) {
    return sendScript(CommandType.EVALSHA, RedisCall.newArgs().add(sha1), keys, args);
  }

  @Override
  public CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args) {
    return sendScript(CommandType.EVAL, RedisCall.newArgs().add(script), keys, args);
  }

  private CompletionStage<List<byte[]>> sendScript(
      ProtocolKeyword type, CommandArgs<byte[], byte[]> command, byte[][] keys, byte[][] args) {
    command.add(keys.length).addKeys(keys).addValues(args);
    return gate.send(new RedisCall<>(gate, type, new FlatListOutput(), command));
  }

  @Override
  public CompletionStage<List<byte[]>> scan(byte[] key, byte[][] args) {
    return gate.send(newScanCall(gate, args));
  }

  static RedisCall<List<byte[]>> newScanCall(RedisCall.Owner owner, byte[][] args) {
    return new RedisCall<>(
        owner, CommandType.SCAN, new FlatListOutput(), RedisCall.newArgs().addValues(args));
  }

  @Override
  public CompletionStage<Long> timeMicros(byte[] key) {
    return gate.send(
        new RedisCall<>(gate, CommandType.TIME, new ServerTimeOutput(), RedisCall.newArgs()));
  }

  @Override
  public CompletionStage<Long> awaitReplicas(int replicas, long millis) {
    return gate.send(
        new RedisCall<>(
            gate,
            CommandType.WAIT,
            new IntegerOutput<>(ByteArrayCodec.INSTANCE),
            RedisCall.newArgs().add(replicas).add(millis)));
  }

  CompletionStage<List<byte[]>> sendCommand(String... words) {
    return gate.send(RedisCall.of(gate, words));
  }

  @Override
  public long silentNanos(byte[] key) {
    return gate.silentNanos();
  }

  @Override
  public Object nodeOf(byte[] key) {
    return gate.connectionId();
  }

  @Override
  public boolean allowsScriptsAcrossSlots() {
    return replicaReader == null;
  }

  @Override
  public boolean shardedChannels() {
    return false;
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return subscriptions.subscribe(channel, onMessage::accept);
  }

  private void reconnectIfAllowed() {
    if (connectionPolicy.tryAcquireReconnectPermit()) {
      reconnect();
    }
  }

  /**
   * If Paddock owns the client, reconnects all connections. If the application owns the client,
   * sends QUIT, which makes only the command connection reconnect.
   */
  private void reconnect() {
    if (ownedClient != null) {
      ownedClient.reconnect();
      return;
    }
    try {
      primary
          .connection()
          .dispatch(
              new RedisCall<>(
                  gate.newUntrackedOwner(),
                  CommandType.QUIT,
                  new StatusOutput<>(ByteArrayCodec.INSTANCE),
                  RedisCall.newArgs()));
    } catch (RuntimeException e) {
      // Give up on reconnecting, because the application has shut its client down.
      System.getLogger("dev.paddock.redis.lettuce")
          .log(System.Logger.Level.DEBUG, () -> "can't reconnect: " + e.getClass().getName());
    }
  }

  CommandGate gate() {
    return gate;
  }

  int pendingReplicaReads() {
    ReplicaReader reader = replicaReader;
    return reader == null ? 0 : reader.pendingCount();
  }

  Subscriptions subscriptions() {
    return subscriptions;
  }

  @Override
  public void close() {
    if (closing.compareAndSet(false, true)) {
      gate.close();
      CompletionStage<Void> ended =
          CompletableFuture.allOf(
                  primary.close(),
                  subscriptions.close().toCompletableFuture(),
                  closeReplicaReader())
              .handle((nothing, failed) -> ownedClient)
              .thenCompose(client ->
                  client == null ? CompletableFuture.completedFuture(null) : client.shutdown());
      ended.whenComplete((nothing, failed) -> closeCompletion.complete(null));
    }
    // Do not block a Netty thread, because the shutdown itself runs on those threads.
    if (!(Thread.currentThread() instanceof FastThreadLocalThread)) {
      awaitShutdown(closeCompletion);
    }
  }

  private CompletableFuture<Void> closeReplicaReader() {
    ReplicaReader reader = replicaReader;
    return reader == null ? CompletableFuture.completedFuture(null) : reader.close();
  }

  static void awaitShutdown(CompletableFuture<?> closed) {
    try {
      closed.get(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // Closing is best effort. Only daemon threads remain, and they end with the process.
      System.getLogger("dev.paddock.redis.lettuce")
          .log(System.Logger.Level.DEBUG, "the Lettuce client did not close in time", e);
    }
  }
}
