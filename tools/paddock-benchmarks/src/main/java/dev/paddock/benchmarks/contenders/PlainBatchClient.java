/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import io.lettuce.core.KeyValue;
import io.lettuce.core.LettuceFutures;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.codec.StringCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Sends one command for all keys, or a pipeline of SETs. It protects nothing. */
public final class PlainBatchClient implements BatchClient {
  private final RedisClient client;
  private final StatefulRedisConnection<String, byte[]> redis;
  private final LettuceConnectionFactory connections;
  private final StringRedisTemplate template;

  public PlainBatchClient(String uri) {
    RedisURI address = RedisURI.create(uri);
    client = RedisClient.create(address);
    redis = client.connect(RedisCodec.of(StringCodec.UTF8, ByteArrayCodec.INSTANCE));
    connections = new LettuceConnectionFactory(address.getHost(), address.getPort());
    connections.start();
    template = new StringRedisTemplate(connections);
  }

  @Override
  public int getAll(List<String> keys) {
    SetArgs expiry = SetArgs.Builder.px(LuaScript.TTL_MILLIS);
    List<Future<?>> writes = new ArrayList<>();
    for (KeyValue<String, byte[]> stored : redis.sync().mget(keys.toArray(String[]::new))) {
      if (!stored.hasValue()) {
        writes.add(redis.async().set(stored.getKey(), Payload.value(), expiry));
      }
    }
    LettuceFutures.awaitAll(Duration.ofMinutes(1), writes.toArray(Future<?>[]::new));
    return writes.size();
  }

  @Override
  public void invalidateAll(List<String> keys) {
    redis.sync().unlink(keys.toArray(String[]::new));
  }

  @Override
  public void deleteAll(List<String> keys) {
    template.delete(keys);
  }

  @Override
  public void close() {
    connections.destroy();
    client.close();
  }
}
