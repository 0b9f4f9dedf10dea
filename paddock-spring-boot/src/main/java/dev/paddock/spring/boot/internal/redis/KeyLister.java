/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.RedisError;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import io.lettuce.core.api.async.BaseRedisAsyncCommands;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.DefaultStringRedisConnection;
import org.springframework.data.redis.connection.ReactiveKeyCommands;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.core.RedisConnectionUtils.RedisConnectionProxy;
import org.springframework.data.redis.core.ScanOptions;
import org.springframework.data.redis.util.ByteUtils;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import redis.clients.jedis.Jedis;

/**
 * Lists the keys that match a pattern, through the application's connection factory.
 *
 * <p>Where it can, this class sends SCAN to each primary itself, because Spring's cursor closes its
 * connection if a page fails. With Lettuce's replica reads, that cursor may also send each page to
 * another server and skip keys. On a Cluster, it fails as long as a replaced primary stays listed.
 * KEYS has no cursor, and goes where the application's own KEYS would go.
 *
 * @param batchSize the COUNT of each SCAN, or 0 to use KEYS
 * @param hasFallback whether the other of the two commands may replace a refused one
 */
public record KeyLister(int batchSize, boolean hasFallback) {
  /** Falls back to KEYS, because Jedis refuses SCAN on a Cluster, and an ACL may forbid it. */
  public static final KeyLister SCAN = new KeyLister(1_000, true);

  public static final KeyLister SCAN_ONLY = new KeyLister(SCAN.batchSize, false);

  private static final KeyLister KEYS_ONLY = new KeyLister(0, false);

  public boolean scans() {
    return batchSize > 0;
  }

  /**
   * Returns the lister to try next if the server, a proxy or the client does not allow this one's
   * command. A server that is loading, busy or unreachable would fail the other command too.
   */
  public @Nullable KeyLister fallbackAfter(Throwable failure) {
    if (!hasFallback || Outages.isOutage(failure) || !RedisError.isCommandRefused(failure)) {
      return null;
    }
    return scans() ? KEYS_ONLY : SCAN_ONLY;
  }

  /**
   * Lists keys on a blocking connection. It reads the first page before it returns.
   *
   * @param plain whether the connection is known not to {@linkplain Interception intercept}
   *     commands. If not, the application's wrappers are not bypassed, as they may change the keys.
   */
  public Iterator<byte[]> list(
      RedisConnectionFactory factory, boolean plain, RedisConnection connection, byte[] pattern) {
    if (!scans()) {
      return requireNonNull(connection.keyCommands().keys(pattern)).iterator();
    }
    RedisConnection target = withoutSpringWrappers(connection);
    if (canScanDirectly(factory, plain, target)) {
      return new PrimaryScan(factory, target, pattern, batchSize);
    }
    return listByCursor(factory, connection, pattern);
  }

  /**
   * Scans with Spring's cursor. The cursor stays open, because closing it would close the
   * connection too.
   */
  private Iterator<byte[]> listByCursor(
      RedisConnectionFactory factory, RedisConnection connection, byte[] pattern) {
    Supplier<Iterator<byte[]>> scan = () -> connection.keyCommands().scan(scanOptions(pattern));
    Object client = FactoryTraits.nativeClientOrNull(connection);
    boolean jedis = FactoryTraits.isJedisClient(client);
    if (!jedis && FactoryTraits.isJedis(factory)) {
      // The wrapper hides its Jedis, so nothing could protect the pool from a failed page.
      return KEYS_ONLY.list(factory, false, connection, pattern);
    }
    boolean canSendScan =
        FactoryTraits.mayBeCluster(factory)
            ? jedis && client instanceof Jedis
            : jedis || client instanceof BaseRedisAsyncCommands;
    if (canSendScan) {
      // Test SCAN first. If it is denied, the cursor would close the connection, which the fallback
      // to KEYS still needs.
      PrimaryScan.send(factory, connection, null, new byte[][] {{'0'}});
    }
    return jedis ? JedisPools.openCursor(client, scan) : scan.get();
  }

  private static boolean canScanDirectly(
      RedisConnectionFactory factory, boolean plain, RedisConnection connection) {
    if (FactoryTraits.isLettuce(factory)) {
      return (plain || connection instanceof LettuceConnection)
          && (connection instanceof RedisClusterConnection || !FactoryTraits.mayBeCluster(factory));
    }
    return !FactoryTraits.mayBeCluster(factory)
        && (plain || connection.getClass() == JedisConnection.class);
  }

  private ScanOptions scanOptions(byte[] pattern) {
    return ScanOptions.scanOptions().count(batchSize).match(pattern).build();
  }

  private static boolean isLettuceWithSeveralServers(RedisConnectionFactory factory) {
    return FactoryTraits.isLettuce(factory)
        && (FactoryTraits.mayBeCluster(factory) || FactoryTraits.mayReadFromReplicas(factory));
  }

  private static RedisConnection withoutSpringWrappers(RedisConnection connection) {
    if (connection.getClass() == DefaultStringRedisConnection.class) {
      return withoutSpringWrappers(((DefaultStringRedisConnection) connection).getDelegate());
    }
    return connection instanceof RedisConnectionProxy proxy
        ? withoutSpringWrappers(proxy.getTargetConnection())
        : connection;
  }

  /** Isolates the Reactor calls, so that the outer class loads without Reactor. */
  public static final class Reactive {
    private Reactive() {}

    /**
     * Lists keys without blocking the caller. A reactive connection cannot choose among several
     * servers, so a scan or a fallback then uses a blocking connection on the route's scan threads.
     */
    public static Flux<byte[]> list(
        KeyLister lister, FactoryRoute route, ReactiveKeyCommands redis, byte[] pattern) {
      RedisConnectionFactory factory = route.factory();
      if (isLettuceWithSeveralServers(factory) && (lister.scans() || !lister.hasFallback)) {
        Scheduler pool = Schedulers.fromExecutor(route.dispatcher.pools.scanWorkers);
        return Flux.using(
                factory::getConnection,
                connection -> toFlux(lister.list(factory, true, connection, pattern)),
                RedisConnection::close)
            .subscribeOn(pool)
            .cancelOn(pool); // Closing the connection may block too.
      }
      Flux<ByteBuffer> keys =
          lister.scans()
              ? redis.scan(lister.scanOptions(pattern))
              : redis.keys(ByteBuffer.wrap(pattern)).flatMapIterable(all -> all);
      return keys.map(ByteUtils::getBytes);
    }

    private static Flux<byte[]> toFlux(Iterator<byte[]> keys) {
      return Flux.fromIterable(() -> keys);
    }
  }
}
