/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.SpringInternals.FieldReference;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.BiConsumer;
import org.apache.commons.pool2.PooledObject;
import org.apache.commons.pool2.PooledObjectFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import redis.clients.jedis.util.RedisOutputStream;

/**
 * Reports the commands of a Jedis pool's connections, on the thread that sends them.
 *
 * <p>Jedis has no listeners. So this wraps the pool's object factory, and reads along on the output
 * stream of each connection that is borrowed. The original factory still opens the connections,
 * which therefore keep their protocol, login and token renewal.
 */
final class JedisPoolTap implements PooledObjectFactory<Object> {
  private final PooledObjectFactory<Object> original;
  private final BiConsumer<WatchedCommand, List<String>> listener;
  private final Set<PooledObject<Object>> tapped = ConcurrentHashMap.newKeySet();

  private JedisPoolTap(
      PooledObjectFactory<Object> original, BiConsumer<WatchedCommand, List<String>> listener) {
    this.original = original;
    this.listener = listener;
  }

  /** Taps the pools of a started factory, and returns false if they are out of reach. */
  static boolean attach(
      RedisConnectionFactory factory, BiConsumer<WatchedCommand, List<String>> listener)
      throws IllegalAccessException {
    FieldReference sentinelPool = SpringInternals.jedisSentinelPool(factory);
    if (sentinelPool != null) {
      return attachToSentinelPool(sentinelPool, listener);
    }
    FieldReference field = SpringInternals.jedisClusterPools(factory);
    if (field == null) {
      return attachToPool(SpringInternals.jedisPool(factory), listener);
    }
    @SuppressWarnings("unchecked") // Only Jedis's own nodes and pools go into the map.
    var pools = (Map<Object, Object>) requireNonNull(field.get());
    for (Object pool : List.copyOf(pools.values())) {
      if (!attachToPool(pool, listener)) {
        return false;
      }
    }
    if (!(pools instanceof ClusterPools)) {
      field.set(new ClusterPools(pools, listener));
    }
    return true;
  }

  private static boolean attachToSentinelPool(
      FieldReference pool, BiConsumer<WatchedCommand, List<String>> listener)
      throws IllegalAccessException {
    FieldReference field = SpringInternals.jedisSentinelLock(pool);
    if (field == null || !(field.get() instanceof Lock lock)) {
      return false;
    }
    // Hold the lock, so that no failover falls between these two steps.
    lock.lock();
    try {
      if (!(lock instanceof FailoverLock)) {
        field.set(new FailoverLock(lock, pool, listener));
      }
      return field.get() instanceof FailoverLock && attachToPool(pool.get(), listener);
    } finally {
      lock.unlock();
    }
  }

  @SuppressWarnings("unchecked") // The pool gives its factory only that factory's own objects.
  private static boolean attachToPool(
      @Nullable Object pool, BiConsumer<WatchedCommand, List<String>> listener)
      throws IllegalAccessException {
    FieldReference field = SpringInternals.jedisObjectFactory(pool);
    if (field == null) {
      return false;
    }
    var current = (PooledObjectFactory<Object>) requireNonNull(field.get());
    if (!(current instanceof JedisPoolTap)) {
      field.set(new JedisPoolTap(current, listener));
    }
    return true;
  }

  @Override
  public void activateObject(PooledObject<Object> pooled) throws Exception {
    original.activateObject(pooled);
    if (tapped.add(pooled)) {
      FieldReference field = SpringInternals.jedisOutputStream(pooled.getObject());
      if (field != null && field.get() instanceof RedisOutputStream stream) {
        field.replace(new RedisOutputStream(new ParsingStream(stream, listener)));
      }
    }
  }

  @Override
  public void destroyObject(PooledObject<Object> pooled) throws Exception {
    tapped.remove(pooled);
    original.destroyObject(pooled);
  }

  @Override
  public PooledObject<Object> makeObject() throws Exception {
    return original.makeObject();
  }

  @Override
  public void passivateObject(PooledObject<Object> pooled) throws Exception {
    original.passivateObject(pooled);
  }

  @Override
  public boolean validateObject(PooledObject<Object> pooled) {
    return original.validateObject(pooled);
  }

  /** A view of a Cluster's pools by node, which taps the pool of each node that joins. */
  private static final class ClusterPools extends AbstractMap<Object, Object> {
    private final Map<Object, Object> pools;
    private final BiConsumer<WatchedCommand, List<String>> listener;

    ClusterPools(Map<Object, Object> pools, BiConsumer<WatchedCommand, List<String>> listener) {
      this.pools = pools;
      this.listener = listener;
    }

    @Override
    public @Nullable Object put(Object node, Object pool) {
      try {
        attachToPool(pool, listener);
      } catch (IllegalAccessException e) {
        Logs.of(JedisPoolTap.class).debug("Cannot watch a new node of the Cluster", e);
      }
      return pools.put(node, pool);
    }

    @Override
    public @Nullable Object get(Object node) {
      return pools.get(node);
    }

    @Override
    public Set<Entry<Object, Object>> entrySet() {
      return pools.entrySet();
    }
  }

  /** Taps a new primary's pool. The Sentinel client has no other hook for a failover. */
  private record FailoverLock(
      Lock original, FieldReference pool, BiConsumer<WatchedCommand, List<String>> listener)
      implements Lock {
    @Override
    public void unlock() {
      try {
        attachToPool(pool.get(), listener);
      } catch (IllegalAccessException e) {
        Logs.of(JedisPoolTap.class).debug("Cannot watch the new primary", e);
      } finally {
        original.unlock();
      }
    }

    @Override
    public void lock() {
      original.lock();
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      original.lockInterruptibly();
    }

    @Override
    public boolean tryLock() {
      return original.tryLock();
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
      return original.tryLock(time, unit);
    }

    @Override
    public Condition newCondition() {
      return original.newCondition();
    }
  }

  private static final class ParsingStream extends FilterOutputStream {
    private final CommandParser parser;

    ParsingStream(OutputStream target, BiConsumer<WatchedCommand, List<String>> listener) {
      super(target);
      this.parser = new CommandParser(listener);
    }

    @Override
    public void write(int next) throws IOException {
      write(new byte[] {(byte) next}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      parser.parse(bytes, offset, length);
      out.write(bytes, offset, length);
    }
  }
}
