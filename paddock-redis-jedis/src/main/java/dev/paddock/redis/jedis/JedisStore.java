/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static java.util.Objects.requireNonNull;

import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.redis.internal.ConnectionPolicy;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.ServerCheck;
import dev.paddock.redis.internal.StoreOpener;
import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spi.StoreOptions;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.authentication.AuthXManager;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.util.Pool;

/**
 * A store factory for Jedis, with its pool limits. Create it with {@link JedisRedis}.
 *
 * <p>Immutable, thread-safe and reusable. Each store that it opens has its own connections and
 * threads, which are closed with it. {@code toString} shows no credentials.
 *
 * @since 0.1.0
 */
public final class JedisStore implements StoreFactory {
  /** The default maximum number of connections to each server. */
  public static final int CONNECTIONS_MAX_DEFAULT = 64;

  /** The default maximum number of worker threads of a store. */
  public static final int THREADS_MAX_DEFAULT = 16;

  private final @Nullable RedisTarget target;
  private final @Nullable Pool<Connection> applicationPool;
  private final int connectionsMax;
  private final int threadsMax;

  private JedisStore(
      @Nullable RedisTarget target,
      @Nullable Pool<Connection> applicationPool,
      int connectionsMax,
      int threadsMax) {
    this.target = target;
    this.applicationPool = applicationPool;
    this.connectionsMax = connectionsMax;
    this.threadsMax = threadsMax;
  }

  static JedisStore of(RedisTarget target) {
    return new JedisStore(target, null, CONNECTIONS_MAX_DEFAULT, THREADS_MAX_DEFAULT);
  }

  static JedisStore of(Pool<Connection> client) {
    return new JedisStore(
        null, requireNonNull(client, "client"), CONNECTIONS_MAX_DEFAULT, THREADS_MAX_DEFAULT);
  }

  /**
   * Limits the connections to each server, not counting those for pub/sub. Each concurrent blocking
   * read uses one, and commands wait if none is free. An application's client keeps its own limit.
   * Other commands use up to four connections. In a pool that Paddock has created, idle connections
   * close within about 90 seconds.
   *
   * @param limit at least 1; {@value #CONNECTIONS_MAX_DEFAULT} by default
   * @return a copy
   * @throws IllegalArgumentException if the limit is less than 1
   */
  public JedisStore connectionsMax(int limit) {
    return new JedisStore(
        target, applicationPool, requirePositive("connectionsMax", limit), threadsMax);
  }

  /**
   * Limits the worker threads that send commands for asynchronous calls, loads and timers. Commands
   * wait if none is free. Idle workers end after 10 seconds.
   *
   * <p>A Cluster shard that goes silent holds four of these threads until its commands time out, so
   * allow more than four for each shard that may fail at the same time.
   *
   * <p>Each pub/sub connection has its own thread besides these. With Sentinel, there is also one
   * thread for each Sentinel, and one more.
   *
   * @param limit at least 1; {@value #THREADS_MAX_DEFAULT} by default
   * @return a copy
   * @throws IllegalArgumentException if the limit is less than 1
   */
  public JedisStore threadsMax(int limit) {
    return new JedisStore(
        target, applicationPool, connectionsMax, requirePositive("threadsMax", limit));
  }

  private static int requirePositive(String option, int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException(option + " must be at least 1, is " + limit);
    }
    return limit;
  }

  /**
   * Returns a factory for locks with the same settings.
   *
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   */
  public LeaseStoreFactory leases() {
    return (environment, options) ->
        open(
            environment,
            options,
            true,
            (transport, env, rest) -> RedisLeaseStore.open(transport, env, rest, 0));
  }

  @Override
  public FillStore open(Environment environment, StoreOptions options) {
    return open(environment, options, false, RedisFillStore::open);
  }

  private <S> S open(
      Environment environment, StoreOptions options, boolean forLocks, StoreOpener<S> opener) {
    long start = environment.nanoTime();
    JedisTransport transport = openTransport(environment, options, forLocks);
    return opener.openOrCloseTransport(
        transport,
        toString(),
        environment,
        StoreOpener.withRemainingConnectTimeout(environment, start, options));
  }

  /** Connects, and checks that the server is suitable for Paddock. Blocks. */
  JedisTransport openTransport(Environment environment, StoreOptions options, boolean forLocks) {
    if (Thread.currentThread().isInterrupted()) {
      throw new PaddockInterruptedException("interrupted while opening the store", null);
    }
    Redactor redactor = target == null ? Redactor.noOp() : target.newRedactor();
    ConnectErrors errors =
        new ConnectErrors(
            toString(),
            target == null ? 0 : target.clientConfig().getDatabase(),
            target != null
                && (target.clientConfig().isSsl() || target.clientConfig().getSslOptions() != null),
            redactor,
            options,
            JedisDataException.class::isInstance);
    AuthXManager authManager = target == null ? null : target.clientConfig().getAuthXManager();
    JedisExecutor workers = new JedisExecutor(threadsMax);
    StoreContext context =
        new StoreContext(environment, workers, options, redactor, connectionsMax);
    CompletableFuture<Routes> attempt = new CompletableFuture<>();
    // Connect on a worker, because a blocked socket ignores interrupts and the overall deadline.
    workers.trySubmit(() -> {
      try {
        if (authManager != null) {
          authManager.start();
        }
        Routes routes = connectRoutes(context, errors, forLocks);
        if (!attempt.complete(routes)) {
          routes.close();
        }
      } catch (RuntimeException | Error e) {
        attempt.completeExceptionally(e);
      }
    });
    try {
      Routes routes = attempt.get(options.connectTimeout().toNanos(), TimeUnit.NANOSECONDS);
      return new JedisTransport(context, routes, authManager);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      abandonConnect(attempt, workers, e);
      throw new PaddockInterruptedException("interrupted while opening the store", e);
    } catch (ExecutionException e) {
      workers.close();
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw errors.translate(e.getCause() instanceof Exception cause ? cause : e);
    } catch (Exception e) {
      abandonConnect(attempt, workers, e);
      throw errors.translate(e);
    }
  }

  /** Gives up on connecting, and closes the connections if the attempt succeeds anyway. */
  private static void abandonConnect(
      CompletableFuture<Routes> attempt, JedisExecutor workers, Exception why) {
    if (!attempt.completeExceptionally(why)) {
      CompletionStage<Routes> connected = attempt;
      connected.whenComplete((routes, failed) -> {
        if (failed == null) {
          routes.close();
        }
      });
    }
    workers.close();
  }

  private Routes connectRoutes(StoreContext context, ConnectErrors errors, boolean forLocks) {
    if (applicationPool != null) {
      try (Connection probe = applicationPool.getResource()) {
        if (checkServer(probe, errors).isCluster()) {
          throw errors.unexpectedCluster(
              "use JedisRedis.connectCluster, with some of the nodes and the settings of the client");
        }
      }
      return new StandaloneRoutes(context, new ApplicationPool(context, applicationPool, forLocks));
    }
    RedisTarget to = requireNonNull(target);
    if (to.primaryName() != null) {
      return new SentinelRoutes(context, to, errors);
    }
    if (!to.cluster()) {
      HostAndPort host = to.hosts().get(0);
      try (Connection probe =
          new NonReconnectingConnection(host, context.withStartupTimeouts(to.clientConfig(), 1))) {
        if (!checkServer(probe, errors).isCluster()) {
          return new StandaloneRoutes(
              context, new OwnedPool(context, host, to.clientConfig(), made -> {}));
        }
      }
    }
    return new ClusterRoutes(context, to, errors);
  }

  static ServerCheck checkServer(Connection connection, ConnectErrors errors) {
    return ServerCheck.run(
        words -> {
          connection.sendCommand(
              Protocol.Command.valueOf(words[0]), Arrays.copyOfRange(words, 1, words.length));
          try {
            return JedisReplies.flatten(connection.getOne());
          } catch (JedisDataException e) {
            // Jedis's handshake does not detect a missing password, so the error appears here.
            // Rethrow an authentication error unchanged, so that the whole connect fails.
            String text = String.valueOf(e.getMessage());
            throw ConnectionPolicy.isUnauthenticated(text) ? e : new RedisReplyException(text);
          }
        },
        errors);
  }

  @Override
  public String toString() {
    return target == null ? ApplicationPool.SERVER_DESCRIPTION : target.description();
  }
}
