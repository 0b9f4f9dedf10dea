/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.CommandRouter;
import dev.paddock.redis.internal.KeyScanner;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import redis.clients.authentication.core.Token;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.authentication.AuthXManager;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * Sends commands through Jedis. A blocking read runs on the caller's thread if a connection is
 * idle. All other commands run on worker threads.
 */
final class JedisTransport implements RedisTransport, KeyScanner {
  private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

  private final Environment environment;
  private final JedisExecutor workers;
  private final Routes routes;
  private final CommandRouter<Node> router;
  private final @Nullable AuthXManager authManager;
  private final Consumer<Token> onTokenRenewal = this::reauthenticate;
  private final AtomicBoolean closing = new AtomicBoolean();

  JedisTransport(StoreContext context, Routes routes, @Nullable AuthXManager authManager) {
    this.environment = context.environment();
    this.workers = context.workers();
    this.routes = routes;
    this.authManager = authManager;
    this.router =
        new CommandRouter<>(environment, routes, context.options().commandTimeout().toNanos());
    if (authManager != null) {
      authManager.addPostAuthenticationHook(onTokenRenewal);
    }
  }

  private void reauthenticate(Token unused) {
    for (Node node : routes.nodes()) {
      workers.trySubmit(() -> {
        node.nodePool().reauthenticate(requireNonNull(authManager).get());
        // Under RESP2, a pub/sub connection cannot send AUTH, so replace those connections.
        routes.resubscribe(node);
      });
    }
  }

  /** Reads over an idle connection. Leaves connecting, waiting and retrying to {@link #get}. */
  @Override
  public CompletionStage<byte @Nullable []> getHere(byte[] key) {
    Node node = closing.get() || Thread.currentThread().isInterrupted() ? null : primary(key);
    Connection connection = node == null ? null : node.tryBorrowIdle();
    if (node == null || connection == null) {
      return get(key);
    }
    try {
      connection.sendCommand(Command.GET, key);
      Object reply = node.nodePool().readReply(connection);
      if (!(reply instanceof JedisDataException error)) {
        return CompletableFuture.completedFuture(JedisReplies.asBytes(reply));
      }
      node.onErrorReply(connection, error);
    } catch (RuntimeException | Error e) {
      StoreException failure = node.onConnectionLost(connection, e);
      if (Node.isTimeout(e) || e instanceof Error) {
        return CompletableFuture.failedFuture(failure);
      }
    } finally {
      node.nodePool().giveBack(connection);
    }
    return get(key);
  }

  private @Nullable Node primary(byte[] key) {
    return routes.primary(routes.slotOf(key));
  }

  @Override
  public CompletionStage<byte @Nullable []> get(byte[] key) {
    return router.send(
        key, newRouterCommand(key, Command.GET, mode -> new byte[][] {key}, JedisReplies::asBytes));
  }

  @Override
  public List<CompletionStage<byte @Nullable []>> getAll(List<byte[]> keys) {
    return router.getAll(
        keys,
        this,
        names ->
            newRouterCommand(
                names.get(0),
                Command.MGET,
                mode -> names.toArray(byte[][]::new),
                JedisReplies::asBytesList));
  }

  @Override
  public CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args) {
    return sendScript(Command.EVALSHA, sha1.getBytes(US_ASCII), keys, args);
  }

  @Override
  public CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args) {
    return sendScript(Command.EVAL, script, keys, args);
  }

  private CompletionStage<List<byte[]>> sendScript(
      Command type, byte[] script, byte[][] keys, byte[][] args) {
    Function<CommandRouter.SendMode, byte[][]> words =
        mode -> {
          int declared =
              mode == CommandRouter.SendMode.ASKING_ONE_KEY && keys.length == 2 ? 1 : keys.length;
          byte[][] all = new byte[2 + keys.length + args.length][];
          all[0] = script;
          all[1] = Integer.toString(declared).getBytes(US_ASCII);
          System.arraycopy(keys, 0, all, 2, declared);
          System.arraycopy(args, 0, all, 2 + declared, args.length);
          System.arraycopy(keys, declared, all, 2 + declared + args.length, keys.length - declared);
          return all;
        };
    return router.send(keys[0], newRouterCommand(keys[0], type, words, JedisReplies::flatten));
  }

  @Override
  public CompletionStage<List<byte[]>> scan(byte[] key, byte[][] args) {
    return router.sendKeyless(
        key,
        newRouterCommand(key, Command.GET, mode -> new byte[][] {key}, JedisReplies::asBytes),
        newRouterCommand(key, Command.SCAN, mode -> args, JedisReplies::flatten));
  }

  @Override
  public CompletionStage<Long> timeMicros(byte[] key) {
    return router.send(
        key,
        newRouterCommand(key, Command.TIME, mode -> new byte[0][], JedisReplies::parseTimeMicros));
  }

  private static <T extends @Nullable Object> CommandRouter.Command<Node, T> newRouterCommand(
      byte[] key,
      Command type,
      Function<CommandRouter.SendMode, byte[][]> args,
      Function<@Nullable Object, T> decoder) {
    return (node, slot, mode) ->
        node.pipelineFor(key)
            .send(type, args.apply(mode), mode != CommandRouter.SendMode.PLAIN, decoder);
  }

  @Override
  public Object nodeOf(byte[] key) {
    Node node = primary(key);
    return node == null ? this : node.serverIdentity();
  }

  @Override
  public long silentNanos(byte[] key) {
    Node node = primary(key);
    return node == null ? Long.MAX_VALUE : node.nodePool().silentNanos();
  }

  @Override
  public boolean allowsScriptsAcrossSlots() {
    return !(routes instanceof ClusterRoutes);
  }

  @Override
  public boolean shardedChannels() {
    return routes.isAtLeastVersion7();
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return routes.subscribe(channel, onMessage);
  }

  @Override
  public HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    return routes.subscribeUnsharded(channel, onMessage);
  }

  /** Returns the number of pipelined commands that are queued, in flight or awaiting a retry. */
  int pendingCount() {
    return routes.nodes().stream().mapToInt(Node::pendingCount).sum() + router.awaitingRetryCount();
  }

  @Override
  public void close() {
    if (closing.compareAndSet(false, true)) {
      if (authManager != null) {
        authManager.removePostAuthenticationHook(onTokenRenewal);
      }
      router.close();
      workers.close();
      routes.close();
    }
    if (JedisExecutor.isOnWorkerThread()) {
      // A worker must not wait for its own termination.
      return;
    }
    try {
      workers.awaitTermination(environment, CLOSE_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
