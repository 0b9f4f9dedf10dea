/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.redis.lettuce.internal.ThreadEndGuard;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.ThreadUtils;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.codec.ByteArrayCodec;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionProvider;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;

/**
 * A connection for pub/sub, opened outside the application's pool. Redis can refuse an UNSUBSCRIBE,
 * and a pooled connection would then return to the pool still subscribed. Jedis can also return a
 * connection while another thread still writes to it.
 *
 * @param lingers whether the connection is worth keeping open between two waits
 * @param disconnect closes the socket, or is null if the client needs an orderly close
 */
record SubscriberConnection(RedisConnection redis, boolean lingers, @Nullable Runnable disconnect) {

  /** Thrown if a Jedis client does not reveal how it connects. Retrying cannot help. */
  static final class HiddenPoolException extends IllegalStateException {}

  static SubscriberConnection open(RedisConnectionFactory factory, boolean plain) {
    if (FactoryTraits.isLettuce(factory)) {
      return plain
          ? UnpooledLettuce.open(factory)
          : new SubscriberConnection(factory.getConnection(), true, null);
    }
    RedisConnection borrowed = factory.getConnection();
    Object client = FactoryTraits.nativeClientOrNull(borrowed);
    return FactoryTraits.isJedis(factory) || FactoryTraits.isJedisClient(client)
        ? JedisPools.openSubscriber(borrowed, client)
        : new SubscriberConnection(borrowed, false, null);
  }

  /** Opens pub/sub connections directly on a Lettuce client. */
  private record UnpooledLettuce(Object client) implements LettuceConnectionProvider {
    static SubscriberConnection open(RedisConnectionFactory factory) {
      var lettuce = (LettuceConnectionFactory) SpringInternals.unwrapProxy(factory);
      // With a static list of replicas, the client has no address, and Spring refuses to subscribe.
      if (FactoryAddress.isStaticList(lettuce)) {
        return new SubscriberConnection(factory.getConnection(), true, null);
      }
      Object client = lettuce.getRequiredNativeClient();
      if (client instanceof RedisClient original) {
        SideClient side = SideClient.copyOf(original);
        Runnable disconnect =
            () -> ThreadUtils.awaitQuietly(side.shutDown(), ThreadEndGuard.SHUTDOWN_TIMEOUT);
        return new SubscriberConnection(connectionOn(side.client(), lettuce), true, disconnect);
      }
      boolean pooled =
          lettuce.getClientConfiguration() instanceof LettucePoolingClientConfiguration;
      return new SubscriberConnection(
          pooled ? connectionOn(client, lettuce) : factory.getConnection(), true, null);
    }

    private static RedisConnection connectionOn(Object client, LettuceConnectionFactory factory) {
      return new LettuceConnection(null, new UnpooledLettuce(client), factory.getTimeout(), 0);
    }

    @Override
    public <T extends StatefulConnection<?, ?>> CompletionStage<T> getConnectionAsync(
        Class<T> type) {
      return CompletableFuture.completedFuture(
          type.cast(
              client instanceof RedisClusterClient cluster
                  ? cluster.connectPubSub(ByteArrayCodec.INSTANCE)
                  : ((RedisClient) client).connectPubSub(ByteArrayCodec.INSTANCE)));
    }
  }
}
