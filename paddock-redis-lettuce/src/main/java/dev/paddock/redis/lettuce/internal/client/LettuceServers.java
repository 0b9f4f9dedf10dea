/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static java.util.Objects.requireNonNull;

import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.redis.lettuce.internal.ThreadEndGuard;
import dev.paddock.spi.StoreOptions;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.lettuce.core.sentinel.api.StatefulRedisSentinelConnection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Connects to the individual servers behind a URI, for diagnostic tools. URIs and error messages
 * are the same as in {@link LettuceRedis}.
 *
 * <p>The connections are plain Lettuce connections that do not reconnect. Each connection attempt
 * blocks for at most the timeout, and {@link #close} closes all connections. Thread-safe.
 *
 * @since 0.1.0
 */
public final class LettuceServers implements AutoCloseable {
  private static final int THREADS_PER_POOL = 2;

  private final Duration timeout;
  private final ThreadEndGuard guard = new ThreadEndGuard(new NettyCustomizer() {});
  private final RedisClient client;

  private LettuceServers(Duration timeout, ClientOptions options) {
    this.timeout = timeout;
    ClientResources resources =
        ClientResources.builder()
            .ioThreadPoolSize(THREADS_PER_POOL)
            .computationThreadPoolSize(THREADS_PER_POOL)
            .nettyCustomizer(guard)
            .build();
    this.client = RedisClient.create(resources);
    client.setOptions(
        options
            .mutate()
            .autoReconnect(false)
            .socketOptions(SocketOptions.builder().connectTimeout(timeout).build())
            .timeoutOptions(TimeoutOptions.enabled(timeout))
            .build());
  }

  /** Creates a client without connecting. The timeout applies to connects and to commands. */
  public static LettuceServers create(Duration timeout) {
    return create(timeout, ClientOptions.create());
  }

  /** Like {@link #create(Duration)}, with further options, such as the certificates for TLS. */
  public static LettuceServers create(Duration timeout, ClientOptions options) {
    return new LettuceServers(requireNonNull(timeout, "timeout"), options);
  }

  /**
   * Splits a URI into one URI for each server that it names.
   *
   * @param uri as for {@link LettuceRedis#connect(String)}, or as for {@link
   *     LettuceRedis#redlock(String)}
   * @return a single server, a Sentinel-managed primary, cluster seed nodes or Redlock servers
   * @throws IllegalArgumentException if the URI is malformed; the message contains no credentials
   */
  public static List<RedisURI> named(String uri) {
    if (RedisUriText.hasRedlockScheme(requireNonNull(uri, "uri"))) {
      return RedisUris.parseRedlock(uri);
    }
    return RedisUriText.listsClusterSeeds(uri)
        ? RedisUris.parseSeedList(uri)
        : List.of(RedisUris.parse(uri));
  }

  /**
   * Formats a server's address for messages.
   *
   * @param uri the server, or Sentinels
   * @return host and port, or the name of the primary and the Sentinels; no credentials
   */
  public static String address(RedisURI uri) {
    return RedisUris.address(uri);
  }

  /**
   * Connects to a server, or to the primary that Sentinels name.
   *
   * @param uri the server; its timeout is ignored
   * @throws StoreException if connecting fails; the message never contains a password
   * @throws PaddockInterruptedException if the thread is interrupted; its flag is set
   */
  public StatefulRedisConnection<byte[], byte[]> connect(RedisURI uri) {
    RedisURI target =
        RedisUris.copyWithTimeout(uri, RedisUris.connectTimeoutPerServer(uri, timeout));
    StatefulRedisConnection<byte[], byte[]> connection =
        awaitConnection(
            target,
            connectErrorsFor(target)::translate,
            () -> client.connectAsync(ByteArrayCodec.INSTANCE, target).toCompletableFuture());
    connection.setTimeout(timeout);
    return connection;
  }

  /**
   * Connects to one Sentinel.
   *
   * @param uri the Sentinel, one of {@link RedisURI#getSentinels()}
   * @throws StoreException if connecting fails; the message never contains a password
   * @throws PaddockInterruptedException if the thread is interrupted; its flag is set
   */
  public StatefulRedisSentinelConnection<byte[], byte[]> connectSentinel(RedisURI uri) {
    RedisURI target = RedisUris.copyWithTimeout(uri, timeout);
    StatefulRedisSentinelConnection<byte[], byte[]> connection =
        awaitConnection(
            target,
            connectErrorsFor(target)::translateSentinelError,
            () -> client.connectSentinelAsync(ByteArrayCodec.INSTANCE, target));
    connection.setTimeout(timeout);
    return connection;
  }

  private <C> C awaitConnection(
      RedisURI target,
      Function<Exception, RuntimeException> explain,
      Supplier<CompletableFuture<C>> connect) {
    try {
      return ConnectionUtils.retryIfClosedEarly(
          () -> connect.get().get(timeout.toNanos(), TimeUnit.NANOSECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new PaddockInterruptedException(
          "interrupted while connecting to " + RedisUris.address(target), e);
    } catch (ExecutionException e) {
      throw explain.apply(e.getCause() instanceof Exception cause ? cause : e);
    } catch (Exception e) {
      throw explain.apply(e);
    }
  }

  private ConnectErrors connectErrorsFor(RedisURI target) {
    return RedisUris.connectErrorsFor(
        target, RedisUris.redactorFor(target), new StoreOptions(timeout, timeout));
  }

  @Override
  public void close() {
    LettuceTransport.awaitShutdown(guard.shutDown(client));
  }
}
