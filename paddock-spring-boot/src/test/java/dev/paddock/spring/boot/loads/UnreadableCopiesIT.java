/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.serializer.JdkSerializationRedisSerializer;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.serializer.SerializationException;

/** Tests callers that wait for a value that can be serialized but not deserialized. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class UnreadableCopiesIT {
  private static final String UNREADABLE = "unreadable";
  private static final int WAITERS = 3;

  private static final JdkSerializationRedisSerializer SERIALIZER =
      new JdkSerializationRedisSerializer() {
        @Override
        public Object deserialize(byte[] bytes) {
          return checked(super.deserialize(bytes));
        }
      };

  private final RedisServerProcess redis = RedisServerProcess.start();

  @AfterEach
  void stop() {
    redis.close();
  }

  private static Object checked(Object value) {
    if (String.valueOf(value).contains(UNREADABLE)) {
      throw new SerializationException("unknown type");
    }
    return value;
  }

  private Instance start(CacheKind kind) {
    var values =
        RedisCacheConfiguration.defaultCacheConfig()
            .serializeValuesWith(SerializationPair.fromSerializer(SERIALIZER));
    return new Instance(
        redis.port(),
        Instance.manager(factory ->
            RedisCacheManager.builder(
                    kind == CacheKind.CUSTOM_WRITER
                        ? new TemplateWriter(factory)
                        : RedisCacheWriter.nonLockingRedisCacheWriter(factory))
                .cacheDefaults(values)
                .build()),
        "spring.data.redis.client-type=" + (kind == CacheKind.JEDIS ? "jedis" : "lettuce"));
  }

  /**
   * Checks that the waiters run their own methods concurrently, and returns the call that loaded
   * the unreadable value.
   */
  private static CompletableFuture<String> assertWaitersRunTogether(
      Instance app, Function<Query, String> read) {
    HeldQuery first = new HeldQuery(() -> UNREADABLE);
    HeldQuery own = new HeldQuery(() -> "own");
    var loader = later(() -> read.apply(first));
    first.awaitRuns(1);
    var waiters = Stream.generate(() -> later(() -> read.apply(own))).limit(WAITERS).toList();
    Instance.awaitWaiters(WAITERS, app);

    first.release();

    Instance.eventually(
        () -> own.runs() == WAITERS || waiters.stream().anyMatch(CompletableFuture::isDone));
    own.release();
    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("own");
    return loader;
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "JEDIS", "CUSTOM_WRITER"})
  void undeserializableResult_waitersRunTheirOwnMethods_butAHitStillThrows(CacheKind kind) {
    try (Instance app = start(kind)) {
      for (Shape shape : Shape.values()) {
        if (kind == CacheKind.LETTUCE || List.of(Shape.PLAIN, Shape.SYNC).contains(shape)) {
          var loader =
              assertWaitersRunTogether(app, query -> shape.read(app.library, shape.name(), query));
          // Spring deserializes the result of a sync method, so that caller fails without Paddock
          // too.
          if (shape != Shape.SYNC) {
            assertThat(loader.join()).isEqualTo(UNREADABLE);
          }
        }
      }

      app.library.save("hit", UNREADABLE);
      for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC)) {
        assertThatThrownBy(() -> shape.read(app.library, "hit", () -> "own"))
            .isInstanceOf(SerializationException.class);
      }
    }
  }

  @Test
  void undeserializableResult_cacheAsideWaitersRunTheirOwnLoaders() {
    try (Instance app = start(CacheKind.LETTUCE)) {
      for (StringRedisTemplate template :
          List.of(Templates.plain(app), Templates.intercepted(app))) {
        template.setValueSerializer(SERIALIZER);
        var aside = Templates.aside(app, template);

        assertWaitersRunTogether(app, query -> aside.get("user", query::get)).join();

        aside.delete("user");
      }
    }
  }

  @Test
  void undeserializableResult_customCacheWaitersRunTheirOwnMethods() {
    Map<Object, Object> values = new ConcurrentHashMap<>();
    Function<String, Cache> caches =
        name ->
            new HomeMade.InMap(name, values) {
              @Override
              protected Object lookup(Object key) {
                return checked(super.lookup(key));
              }
            };
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(factory -> new HomeMade.Manager(caches)),
            "paddock.defaults.coordinate=true")) {
      assertWaitersRunTogether(app, query -> app.library.find("1", query)).join();
    }
  }
}
