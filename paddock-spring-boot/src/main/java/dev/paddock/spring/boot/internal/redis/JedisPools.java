/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.SpringInternals.FieldReference;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.apache.commons.pool2.impl.GenericObjectPool;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.RedisConnectionFailureException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.jedis.JedisConnection;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisCluster;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.providers.ConnectionProvider;
import redis.clients.jedis.util.Pool;

/**
 * Keeps subscriptions and failed scans from damaging the application's Jedis pools, and rids them
 * of dead connections.
 */
final class JedisPools {
  private JedisPools() {}

  /** Trades a borrowed connection for one that belongs to no pool. */
  static SubscriberConnection openSubscriber(RedisConnection borrowed, @Nullable Object client) {
    if (client instanceof Jedis jedis && isUnpooled(jedis)) {
      SpringInternals.detachJedisTokenManager(jedis);
      return subscriberOn(jedis, borrowed::close);
    }
    Object pool;
    try (borrowed) {
      pool = findPool(client);
    } catch (JedisException e) {
      throw newConnectFailure(e);
    }
    if (pool == null) {
      throw new SubscriberConnection.HiddenPoolException();
    }
    return subscriberOn(openUnpooled(pool), () -> {});
  }

  /**
   * Opens a connection with a pool's address, credentials and TLS settings. It takes no part in the
   * renewal of login tokens, because Jedis would reopen it at every renewal, long after it was
   * closed, and would refuse to subscribe under RESP2. Redis may close it when its token expires.
   */
  static Jedis openUnpooled(Object pool) {
    try {
      Object opened = commonsPoolOf(pool).getFactory().makeObject().getObject();
      SpringInternals.detachJedisTokenManager(opened);
      return opened instanceof Jedis jedis ? jedis : new Jedis((Connection) opened);
    } catch (Exception e) {
      throw newConnectFailure(e);
    }
  }

  private static RuntimeException newConnectFailure(Exception cause) {
    return new RedisConnectionFailureException("Cannot open a connection outside the pool", cause);
  }

  @SuppressWarnings("removal") // Older versions of Spring Data Redis have no alternative.
  private static SubscriberConnection subscriberOn(Jedis jedis, Runnable afterDisconnect) {
    return new SubscriberConnection(
        new JedisConnection(jedis, null, jedis.getDB()),
        true,
        () -> {
          try {
            jedis.disconnect();
          } finally {
            afterDisconnect.run();
          }
        });
  }

  private static boolean isUnpooled(Jedis jedis) {
    // A subclass may be a proxy, whose own fields are empty.
    return jedis.getClass() == Jedis.class
        && SpringInternals.jedisPoolField(jedis) != null
        && poolOf(jedis) == null;
  }

  private static @Nullable Object poolOf(Jedis jedis) {
    FieldReference field = SpringInternals.jedisPoolField(jedis);
    return field == null ? null : field.get();
  }

  @SuppressWarnings("deprecation") // Spring Data Redis uses JedisCluster before 4.1.
  private static @Nullable Object findPool(@Nullable Object client) {
    if (client instanceof Jedis jedis) {
      return poolOf(jedis);
    }
    if (client instanceof JedisCluster cluster) {
      // Any node will do, because a Cluster forwards messages to all of them. Pick one at random,
      // so that a retry can avoid a node that is down.
      List<?> pools = List.copyOf(cluster.getClusterNodes().values());
      return pools.get(ThreadLocalRandom.current().nextInt(pools.size()));
    }
    Object provider = client == null ? null : SpringInternals.readJedisField(client, "provider");
    if (provider == null) {
      return null;
    }
    try (Connection sample = ((ConnectionProvider) provider).getConnection()) {
      return SpringInternals.readJedisField(sample, "memberOf");
    }
  }

  /** Clears the pool of a client for one primary, if it has a pool. Opens no connection. */
  @SuppressWarnings("deprecation") // Spring Data Redis uses JedisCluster before 4.1.
  static void clearPoolOf(Object client) {
    Object pool = null;
    if (client instanceof Jedis jedis) {
      pool = poolOf(jedis);
    } else if (!(client instanceof JedisCluster)) {
      Object provider = SpringInternals.readJedisField(client, "provider");
      pool = provider == null ? null : SpringInternals.readJedisField(provider, "pool");
    }
    if (pool != null) {
      clear(pool);
    }
  }

  /**
   * Closes a pool's idle connections, after one of its connections has failed. The others are
   * probably dead too, and each would fail one more attempt to take or release a lock.
   */
  static void clear(Object pool) {
    commonsPoolOf(pool).clear();
  }

  static GenericObjectPool<?> commonsPoolOf(Object pool) {
    return (GenericObjectPool<?>) pool;
  }

  /**
   * Opens Spring's scan cursor so that a failed page destroys the connection. The cursor would
   * otherwise return it to the pool, and the borrower's own close would then disconnect it there.
   * Its next user would reconnect without AUTH and SELECT.
   */
  static Iterator<byte[]> openCursor(@Nullable Object client, Supplier<Iterator<byte[]>> scan) {
    if (!(client instanceof Jedis jedis)) {
      return scan.get(); // The other clients borrow a connection for each command.
    }
    Object pool = poolOf(jedis);
    return pool == null ? scan.get() : new GuardedCursor(jedis, pool, scan);
  }

  private static final class GuardedCursor implements Iterator<byte[]> {
    private final Jedis jedis;
    private final Pool<Jedis> pool;
    private final FieldReference poolField;
    private final Iterator<byte[]> cursor;

    @SuppressWarnings("unchecked") // It is the pool that lent this Jedis.
    GuardedCursor(Jedis jedis, Object pool, Supplier<Iterator<byte[]>> scan) {
      this.jedis = jedis;
      this.pool = (Pool<Jedis>) pool;
      this.poolField = requireNonNull(SpringInternals.jedisPoolField(jedis));
      this.cursor = withPoolHidden(scan);
    }

    @Override
    public boolean hasNext() {
      return withPoolHidden(cursor::hasNext);
    }

    @Override
    public byte[] next() {
      return withPoolHidden(cursor::next);
    }

    private <T> T withPoolHidden(Supplier<T> step) {
      poolField.replace(null);
      try {
        return step.get();
      } finally {
        if (jedis.isConnected()) {
          poolField.replace(pool);
        } else {
          pool.returnBrokenResource(jedis);
        }
      }
    }
  }
}
