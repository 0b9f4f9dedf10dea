/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.contenders;

import dev.paddock.spring.boot.PaddockAutoConfiguration;
import io.lettuce.core.RedisURI;
import java.util.List;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.serializer.GenericJacksonJsonRedisSerializer;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;

/** Stores an {@link Order} as JSON, in Paddock's own cache manager or in a RedisCacheManager. */
public final class OrderWriter implements AutoCloseable {
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final Service service;
  private final Order order;
  private int lastKey;

  static class Service {
    @Cacheable(cacheNames = "orders", key = "#p0")
    public Order find(int key, Order order) {
      return order;
    }

    @CachePut(cacheNames = "orders", key = "#p0")
    public Order save(int key, Order order) {
      return order;
    }
  }

  public OrderWriter(String uri, boolean ownManager, int items) {
    RedisURI address = RedisURI.create(uri);
    context.registerBean(
        LettuceConnectionFactory.class,
        () -> new LettuceConnectionFactory(address.getHost(), address.getPort()));
    if (!ownManager) {
      var json = GenericJacksonJsonRedisSerializer.builder().enableUnsafeDefaultTyping().build();
      context.registerBean(
          RedisCacheConfiguration.class,
          () ->
              RedisCacheConfiguration.defaultCacheConfig()
                  .serializeValuesWith(SerializationPair.fromSerializer(json)));
    }
    List.of(
            Service.class,
            ownManager ? PaddockAutoConfiguration.class : AnnotatedReader.Application.class)
        .forEach(context::register);
    context.refresh();
    service = context.getBean(Service.class);
    order = Order.containing(Payload.value(), items);
  }

  /** Stores the order under a new key, with a put or a miss. */
  public void write(boolean put) {
    lastKey++;
    var _ = put ? service.save(lastKey, order) : service.find(lastKey, order);
  }

  @Override
  public void close() {
    context.close();
  }
}
