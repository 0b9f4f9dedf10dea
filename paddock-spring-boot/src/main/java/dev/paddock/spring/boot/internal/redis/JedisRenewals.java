/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.internal.RedisError;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.SpringInternals.FieldReference;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.redis.dispatch.ShardWorkers;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Function;
import org.apache.commons.pool2.BaseKeyedPooledObjectFactory;
import org.apache.commons.pool2.PooledObject;
import org.apache.commons.pool2.impl.DefaultPooledObject;
import org.apache.commons.pool2.impl.GenericKeyedObjectPool;
import org.apache.commons.pool2.impl.GenericKeyedObjectPoolConfig;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ClusterSlotHashUtil;
import org.springframework.data.redis.connection.RedisClusterNode;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionPool;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisAskDataException;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisRedirectionException;
import redis.clients.jedis.providers.ClusterConnectionProvider;

/**
 * Renews locks without waiting for the application's Jedis pool, which the locked job itself may
 * have emptied. Renewals have their own threads too, because the route's threads do wait for it.
 *
 * <p>Each renewal looks up the pool that the application would use now, and so follows a failover
 * or a refresh of the factory. That pool's object factory opens the connections. A thread uses one
 * connection at a time, so the number of threads limits the connections to each server.
 *
 * <p>Taking and releasing a lock always use the pool, because a delay there cannot create a second
 * holder. Renewals wait for the pool too if the application wraps Jedis in a class that hides it.
 */
final class JedisRenewals {
  private static final int THREADS = 4;
  private static final int MAX_QUEUED_RENEWALS = 500_000;
  private static final int MAX_REDIRECTS = 5;
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  /** Identifies a server. An old Sentinel pool stays the same when its primary changes. */
  private record Server(Object pool, @Nullable HostAndPort primary, @Nullable Integer database) {
    Server(Object pool) {
      this(pool, null, null);
    }
  }

  private final RedisConnectionFactory factory;
  private final ThreadPoolExecutor workers =
      ThreadUtils.newDaemonPool("paddock-renewal-", THREADS, MAX_QUEUED_RENEWALS);
  private final @Nullable ShardWorkers shardWorkers;
  private final GenericKeyedObjectPool<Server, Connection> connections;

  /** Takes a Jedis factory, or its refresh scope's proxy. Opens no connection. */
  JedisRenewals(RedisConnectionFactory factory, Duration commandTimeout) {
    this.factory = factory;
    JedisSlots slots = new JedisSlots();
    this.shardWorkers =
        currentFactory().isRedisClusterAware()
            ? new ShardWorkers(workers, silentIds -> primaries(slots, silentIds), System::nanoTime)
            : null;
    var config = new GenericKeyedObjectPoolConfig<Connection>();
    config.setMaxTotalPerKey(-1);
    config.setMinEvictableIdleDuration(IDLE_TIMEOUT);
    config.setTimeBetweenEvictionRuns(IDLE_TIMEOUT);
    config.setNumTestsPerEvictionRun(-1);
    config.setJmxEnabled(false);
    this.connections = new GenericKeyedObjectPool<>(new Opener(commandTimeout), config);
  }

  private JedisConnectionFactory currentFactory() {
    return (JedisConnectionFactory)
        SpringInternals.unwrapProxy(RefreshScopedFactory.currentBean(factory));
  }

  private List<RedisClusterNode> primaries(JedisSlots slots, Set<String> silentIds) {
    try (RedisConnection connection = currentFactory().getConnection()) {
      return slots.primaries(connection, silentIds);
    }
  }

  /** Sends EVAL or EVALSHA, which fails if the factory has no pool, hides it, or has stopped. */
  CompletableFuture<Object> send(String command, byte[] script, byte[][] keys, byte[][] args) {
    byte[][] head = {script, Integer.toString(keys.length).getBytes(US_ASCII)};
    byte[][] words = FactoryTransport.concat(head, FactoryTransport.concat(keys, args));
    CompletableFuture<Object> reply = new CompletableFuture<>();
    Runnable task =
        () -> {
          try {
            reply.complete(sendToPrimary(keys[0], Protocol.Command.valueOf(command), words));
          } catch (Exception | LinkageError e) {
            reply.completeExceptionally(e);
          }
        };
    try {
      if (shardWorkers == null) {
        workers.execute(task);
      } else {
        // The very first renewal may go to a dead shard, so do not wait for a reply to read this.
        shardWorkers.refreshTopologyIfDue();
        shardWorkers.execute(keys[0], task, reply);
      }
    } catch (RejectedExecutionException e) {
      reply.completeExceptionally(e);
    }
    return reply;
  }

  private Object sendToPrimary(byte[] key, Protocol.Command command, byte[][] words)
      throws Exception {
    JedisConnectionFactory current = currentFactory();
    if (SpringInternals.jedisProvider(current) instanceof ClusterConnectionProvider table) {
      return sendToShard(table, key, command, words);
    }
    FieldReference sentinelPool = SpringInternals.jedisSentinelPool(current);
    Object pool = sentinelPool != null ? sentinelPool.get() : SpringInternals.jedisPool(current);
    if (pool == null || !current.isRunning()) {
      throw new IllegalStateException("the factory has no pool");
    }
    return exchange(serverOf(pool, current), redis -> run(redis, command, words));
  }

  /** Only the pools that lend a whole {@code Jedis} follow a change of the factory's database. */
  @SuppressWarnings("deprecation") // Spring Data Redis uses JedisSentinelPool before 4.1.
  private static Server serverOf(Object pool, JedisConnectionFactory factory) {
    return new Server(
        pool,
        pool instanceof JedisSentinelPool sentinels ? sentinels.getCurrentHostMaster() : null,
        pool instanceof ConnectionPool ? null : factory.getDatabase());
  }

  private Object sendToShard(
      ClusterConnectionProvider table, byte[] key, Protocol.Command command, byte[][] words)
      throws Exception {
    HostAndPort node = table.getNode(ClusterSlotHashUtil.calculateSlot(key));
    JedisRedirectionException redirect = null;
    for (int redirects = 0; node != null && redirects <= MAX_REDIRECTS; redirects++) {
      boolean asking = redirect instanceof JedisAskDataException;
      boolean moved = redirect != null && !asking;
      try {
        return exchange(
            new Server(JedisSlots.poolOf(table, node)),
            redis -> {
              if (moved) {
                table.renewSlotCache(redis);
              } else if (asking) {
                redis.executeCommand(Protocol.Command.ASKING);
              }
              return run(redis, command, words);
            });
      } catch (JedisRedirectionException e) {
        redirect = e;
        node = e.getTargetNode();
      }
    }
    throw new IllegalStateException("no known node serves the key");
  }

  private static Object run(Connection redis, Protocol.Command command, byte[][] words) {
    redis.sendCommand(command, words);
    return redis.getOne();
  }

  /** Tries once more if the connection was closed, as happens to idle ones. That is harmless. */
  private Object exchange(Server server, Function<Connection, Object> commands) throws Exception {
    for (boolean mayResend = true; ; mayResend = false) {
      Connection redis = connections.borrowObject(server);
      boolean reusable = false;
      try {
        Object reply = commands.apply(redis);
        reusable = true;
        return reply;
      } catch (JedisConnectionException e) {
        connections.clear(server);
        if (!mayResend || e.getCause() instanceof SocketTimeoutException) {
          throw e;
        }
      } catch (RuntimeException e) {
        // After any other error, such as READONLY, a new connection may reach a better server.
        RedisError error = RedisError.of(e);
        reusable = error == RedisError.NO_SCRIPT || error.isClusterRouting();
        throw e;
      } finally {
        if (reusable && !redis.isBroken()) {
          connections.returnObject(server, redis);
        } else {
          connections.invalidateObject(server, redis);
        }
      }
    }
  }

  /** Closes the idle connections now, and each busy one when its command ends. */
  void close() {
    workers.shutdownNow();
    if (shardWorkers != null) {
      shardWorkers.pools().forEach(ThreadPoolExecutor::shutdownNow);
    }
    connections.close();
  }

  private static final class Opener extends BaseKeyedPooledObjectFactory<Server, Connection> {
    private final int timeoutMillis;

    Opener(Duration commandTimeout) {
      this.timeoutMillis = Math.clamp(commandTimeout.toMillis(), 1, Integer.MAX_VALUE);
    }

    @Override
    public Connection create(Server server) {
      Jedis jedis = JedisPools.openUnpooled(server.pool());
      try {
        // Under a long timeout of the application's, dead connections would hold every thread
        // until the locks have expired.
        int inherited = jedis.getConnection().getSoTimeout();
        if (inherited == 0 || inherited > timeoutMillis) {
          jedis.getConnection().setSoTimeout(timeoutMillis);
        }
        if (server.database() != null && server.database() != jedis.getDB()) {
          jedis.select(server.database());
        }
      } catch (RuntimeException e) {
        jedis.disconnect();
        throw e;
      }
      return jedis.getConnection();
    }

    @Override
    public PooledObject<Connection> wrap(Connection redis) {
      return new DefaultPooledObject<>(redis);
    }

    @Override
    public void destroyObject(Server server, PooledObject<Connection> pooled) {
      try {
        pooled.getObject().disconnect();
      } catch (JedisConnectionException e) {
        // Jedis could not flush a broken connection, but has closed its socket.
      }
    }
  }
}
