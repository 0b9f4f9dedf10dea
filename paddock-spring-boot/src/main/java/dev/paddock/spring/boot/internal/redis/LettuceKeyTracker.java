/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static io.lettuce.core.SetArgs.Builder.ex;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.springframework.core.NestedExceptionUtils.getMostSpecificCause;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.SpringInternals;
import io.lettuce.core.LettuceFutures;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisException;
import io.lettuce.core.TrackingArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.push.PushMessage;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.protocol.ProtocolVersion;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.util.ByteUtils;

/** Tracks keys on a {@link SideClient}, with the application's address, login and TLS. */
final class LettuceKeyTracker implements KeyTracker {
  private static final long ECHO_TTL_SECONDS = 60;

  private final FactoryRoute route;
  private final AtomicReference<@Nullable SideClient> openClient = new AtomicReference<>();
  private volatile @Nullable StatefulRedisConnection<byte[], byte[]> connection;
  private volatile boolean closed;

  LettuceKeyTracker(FactoryRoute route) {
    this.route = route;
  }

  static boolean isLimitedToResp2(RedisConnectionFactory factory) {
    return unwrap(factory)
        .getClientConfiguration()
        .getClientOptions()
        .filter(options -> options.getConfiguredProtocolVersion() == ProtocolVersion.RESP2)
        .isPresent();
  }

  private static LettuceConnectionFactory unwrap(RedisConnectionFactory factory) {
    return (LettuceConnectionFactory) SpringInternals.unwrapProxy(factory);
  }

  @Override
  public CompletableFuture<?> open(Consumer<KeyRange> onChange, Runnable onDisconnect) {
    return route.submitTask(() -> connect(onChange, onDisconnect));
  }

  private void connect(Consumer<KeyRange> onChange, Runnable onDisconnect) {
    SideClient side =
        SideClient.copyOf((RedisClient) unwrap(route.factory()).getRequiredNativeClient());
    openClient.set(side);
    if (closed) {
      close();
      throw new IllegalStateException("the tracker has closed");
    }
    StatefulRedisConnection<byte[], byte[]> opened;
    try {
      opened = side.client().connect(ByteArrayCodec.INSTANCE);
    } catch (RedisException e) {
      // Leave out the message, because a server's reply to a login can repeat the password.
      throw new IllegalStateException("could not connect (" + e.getClass().getSimpleName() + ")");
    }
    side.client().addListener(new DisconnectListener(onDisconnect));
    opened.addListener(message -> reportChanges(message, onChange));
    connection = opened;
    try {
      opened.sync().clientTracking(TrackingArgs.Builder.enabled());
    } catch (RedisCommandExecutionException e) {
      throw new IllegalStateException("Redis refused CLIENT TRACKING (" + e.getMessage() + ")");
    }
  }

  private static void reportChanges(PushMessage message, Consumer<KeyRange> onChange) {
    if (!message.getType().equals("invalidate")) {
      return;
    }
    if (message.getContent().get(1) instanceof List<?> keys && !keys.isEmpty()) {
      keys.forEach(key -> onChange.accept(KeyRange.key(ByteUtils.getBytes((ByteBuffer) key))));
    } else {
      onChange.accept(KeyRange.ALL);
    }
  }

  @Override
  public CompletableFuture<Long> watch(KeyRange key) {
    try {
      return requireNonNull(connection).async().pttl(key.bytes()).toCompletableFuture();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public CompletableFuture<?> writeEcho(KeyRange key, CompletableFuture<?> report) {
    return route.submitTask(() -> {
      LettuceConnectionFactory factory = unwrap(route.factory());
      try (var shared = (LettuceConnection) factory.getConnection()) {
        var reply =
            shared.getNativeConnection().set(key.bytes(), new byte[0], ex(ECHO_TTL_SECONDS));
        // The reply may queue behind large values, and this thread also sends fills.
        var _ = report.thenRun(() -> reply.toCompletableFuture().complete("OK"));
        LettuceFutures.awaitOrCancel(reply, factory.getTimeout(), MILLISECONDS);
      } catch (DataAccessException | RedisException e) {
        throw new IllegalStateException(
            "could not write pdk:near:* (" + getMostSpecificCause(e).getMessage() + ")");
      }
    });
  }

  @Override
  public void close() {
    closed = true;
    SideClient side = openClient.getAndSet(null);
    if (side != null) {
      route.closingConnections().add(side.shutDown());
    }
  }

  /** Listens on the client, because old versions of Lettuce have no listener per connection. */
  private record DisconnectListener(Runnable onDisconnect) implements RedisConnectionStateListener {
    @Override
    public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
      onDisconnect.run();
    }

    @Override
    public void onRedisExceptionCaught(RedisChannelHandler<?, ?> handler, Throwable cause) {}
  }
}
