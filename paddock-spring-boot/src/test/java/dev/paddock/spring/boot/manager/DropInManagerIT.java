/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.manager;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.CodecException;
import dev.paddock.Codecs;
import dev.paddock.spring.boot.PaddockCacheManager;
import dev.paddock.spring.boot.ValueCodecs;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.NullValue;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager.RedisCacheManagerBuilder;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/** Tests Paddock's own manager in an application that was written for {@code RedisCacheManager}. */
@ExtendWith(OutputCaptureExtension.class)
@Timeout(120)
@Tag("ci")
final class DropInManagerIT {
  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

  record Basket(List<String> items) {}

  static class Filter {
    final int size;

    Filter(int size) {
      this.size = size;
    }
  }

  static final class NamedFilter extends Filter {
    NamedFilter(int size) {
      super(size);
    }

    @Override
    public String toString() {
      return "size-" + size;
    }
  }

  @BeforeEach
  void flush() {
    redis.console().command("FLUSHALL");
  }

  private static ApplicationContextRunner runner(String... properties) {
    return Contexts.runner(redis.port())
        .withPropertyValues("paddock.command-timeout=1m", "paddock.connect-timeout=1m")
        .withPropertyValues(properties);
  }

  private static void withCache(ApplicationContextRunner runner, Consumer<Cache> test) {
    runner.run(context -> test.accept(context.getBean(CacheManager.class).getCache("c")));
  }

  private static long ttl(String key) {
    return (Long) redis.console().command("TTL", key);
  }

  @Test
  void springCacheProperties_applyUnlessAPaddockPropertyOverridesThem() {
    runner(
            "spring.cache.redis.key-prefix=app:",
            "spring.cache.redis.time-to-live=10h",
            "spring.cache.redis.cache-null-values=false",
            "paddock.caches.own.key-prefix=p:",
            "paddock.caches.own.time-to-live=1h")
        .run(context -> {
          CacheManager manager = context.getBean(CacheManager.class);
          manager.getCache("c").put(1, "a");
          manager.getCache("c").get(2, () -> null);
          manager.getCache("own").put(1, "a");
          assertThat(ttl("app:c:1")).isBetween(35_800L, 36_000L);
          assertThat(ttl("p:own:1")).isBetween(3_000L, 3_600L);
          assertThat(manager.getCache("c").get(2)).isNull();
        });
  }

  private static RedisCacheConfiguration serializingWith(RedisSerializer<?> serializer) {
    return RedisCacheConfiguration.defaultCacheConfig()
        .serializeValuesWith(SerializationPair.fromSerializer(serializer));
  }

  @Test
  void serializerForValues_failsTheStartup_andTheMessageNamesBothCures() {
    // The second serializer throws if it is given text.
    for (RedisSerializer<?> serializer :
        List.of(RedisSerializer.string(), RedisSerializer.byteArray())) {
      runner()
          .withBean(RedisCacheConfiguration.class, () -> serializingWith(serializer))
          .run(context ->
              assertThat(context)
                  .getFailure()
                  .rootCause()
                  .hasMessageContainingAll(
                      "The default RedisCacheConfiguration",
                      "spring.cache.type=redis",
                      "remove serializeValuesWith"));
    }
  }

  @Test
  void serializerForOneCache_failsTheStartup_andTheMessageNamesTheCache() {
    withManagerCustomizer(builder ->
            builder.withCacheConfiguration("cards", serializingWith(RedisSerializer.string())))
        .run(context ->
            assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("of cache \"cards\" has a serializer"));
  }

  /** Uses a proxy, because the customizer's interface has moved in Spring Boot 4. */
  @SuppressWarnings("unchecked")
  private static ApplicationContextRunner withManagerCustomizer(
      Consumer<RedisCacheManagerBuilder> customizer) {
    Class<?> type =
        Stream.of("cache.autoconfigure", "autoconfigure.cache")
            .map(each -> "org.springframework.boot." + each + ".RedisCacheManagerBuilderCustomizer")
            .filter(name -> ClassUtils.isPresent(name, null))
            .map(name -> ClassUtils.resolveClassName(name, null))
            .findFirst()
            .orElseThrow();
    MethodInterceptor customize =
        call -> {
          customizer.accept((RedisCacheManagerBuilder) call.getArguments()[0]);
          return null;
        };
    return runner().withBean((Class<Object>) type, () -> ProxyFactory.getProxy(type, customize));
  }

  @Test
  void javaSerialization_orASerializerBesideValueCodecs_letsTheApplicationStart() {
    ValueCodecs codecs = type -> Codecs.string();
    for (ApplicationContextRunner runner :
        List.of(
            runner()
                .withBean(
                    RedisCacheConfiguration.class,
                    () -> serializingWith(RedisSerializer.java(getClass().getClassLoader()))),
            runner()
                .withBean(ValueCodecs.class, () -> codecs)
                .withBean(
                    RedisCacheConfiguration.class,
                    () -> serializingWith(RedisSerializer.string())))) {
      runner.run(context -> assertThat(context).hasSingleBean(PaddockCacheManager.class));
    }
  }

  @Test
  void computedPrefixAndTtl_applyToEachCall() {
    RedisCacheConfiguration configuration =
        RedisCacheConfiguration.defaultCacheConfig()
            .computePrefixWith(name -> requireNonNull(TENANT.get()))
            .entryTtl((key, value) -> Duration.ofHours((Integer) key));
    withCache(
        runner().withBean(RedisCacheConfiguration.class, () -> configuration),
        cache -> {
          for (String tenant : List.of("a", "b")) {
            TENANT.set(tenant);
            assertThat(cache.<String>get(1, () -> tenant)).isEqualTo(tenant);
            assertThat(cache.retrieve(2, () -> CompletableFuture.completedFuture(tenant)).join())
                .isEqualTo(tenant);
            cache.put(3, tenant);
          }
          cache.evict(1);
          assertThat(cache.get(1)).isNull();
          TENANT.set("a");
          for (int key = 1; key <= 3; key++) {
            assertThat(cache.get(key, String.class)).isEqualTo("a");
            assertThat(ttl("c:(a)" + key)).isBetween(key * 3_600L - 200, key * 3_600L);
          }
        });
  }

  @Test
  @SuppressWarnings("unchecked")
  void clear_removesOnlyKeysWithTheCallingTenantsPrefix_evenWhenDeferredToTheCommit() {
    Contexts.withDatabase(runner())
        .withBean(
            RedisCacheConfiguration.class,
            () ->
                RedisCacheConfiguration.defaultCacheConfig()
                    .computePrefixWith(name -> TENANT.get()))
        .run(context -> {
          Cache cache = context.getBean(CacheManager.class).getCache("c");
          var engine = (dev.paddock.Cache<Object, Object>) cache.getNativeCache();
          List<String> tenants = List.of("a", "b", "c", "kept");
          for (String tenant : tenants) {
            TENANT.set(tenant);
            cache.put(1, tenant);
            cache.get(2, () -> tenant);
            engine.get(3, key -> tenant);
            engine.refresh(4, (key, load) -> tenant).join();
            context
                .getBean(TransactionTemplate.class)
                .executeWithoutResult(_ -> cache.put(5, tenant));
          }
          TENANT.set("a");
          cache.clear();
          context
              .getBean(TransactionTemplate.class)
              .executeWithoutResult(status -> {
                for (String tenant : List.of("b", "c")) {
                  TENANT.set(tenant);
                  cache.clear();
                }
                TENANT.set("kept");
              });
          for (String tenant : tenants) {
            TENANT.set(tenant);
            for (int key = 1; key <= 5; key++) {
              assertThat(cache.get(key, String.class))
                  .isEqualTo(tenant.equals("kept") ? tenant : null);
            }
          }
        });
  }

  @Test
  void valueLoadedInAnOutage_isNotKeptByDefault() {
    withCache(
        runner(),
        cache -> {
          redis.console().command("CONFIG", "SET", "maxmemory", "1");
          try {
            cache.get(1, () -> "old");
            assertThat(cache.<String>get(1, () -> "new")).isEqualTo("new");
          } finally {
            redis.console().command("CONFIG", "SET", "maxmemory", "0");
          }
        });
  }

  @Test
  void callersOfOneLoad_getTheirOwnCopies() {
    withCache(
        runner(),
        cache -> {
          CompletableFuture<Basket> source = new CompletableFuture<>();
          List<CompletableFuture<Basket>> callers =
              Stream.generate(() -> cache.retrieve(1, () -> source)).limit(10).toList();
          await().atMost(Duration.ofMinutes(1)).until(() -> source.getNumberOfDependents() > 0);
          source.complete(new Basket(new ArrayList<>()));
          for (CompletableFuture<Basket> caller : callers) {
            assertThat(caller.join().items()).isEmpty();
            caller.join().items().add("mine");
          }
        });
  }

  @Test
  void cacheNamesWithColonsOrLongNames_doNotCollide() {
    runner()
        .run(context -> {
          CacheManager manager = context.getBean(CacheManager.class);
          manager.getCache("a").put("b:1", "outer");
          for (String name : List.of("a:b", "x".repeat(150), "x".repeat(151))) {
            assertThat(manager.getCache(name).getName()).isEqualTo(name);
            assertThat(manager.getCache(name).<String>get(1, () -> name)).isEqualTo(name);
          }
          assertThat(manager.getCache("a").get("b:1", String.class)).isEqualTo("outer");
        });
  }

  @Test
  void directPuts_withObjectKeys_reachAnotherInstance() {
    Basket basket = new Basket(List.of("tea"));
    withCache(
        runner(),
        cache -> {
          cache.put(new Filter(1), basket);
          cache.put(new NamedFilter(1), NullValue.INSTANCE);
        });
    withCache(
        runner(),
        cache -> {
          assertThat(cache.get(new Filter(1), Basket.class)).isEqualTo(basket);
          assertThat(cache.get(new Filter(2))).isNull();
          assertThat(cache.get("size-1").get()).isNull();
        });
  }

  @Test
  void lambdaInACacheKey_alwaysMissesWithOneWarning(CapturedOutput log) {
    withCache(
        runner(),
        cache -> {
          for (String answer : List.of("a", "b")) {
            Callable<String> callback = () -> answer;
            assertThat(cache.get(new SimpleKey(1, callback), callback)).isEqualTo(answer);
          }
        });
    assertThat(log.getAll()).containsOnlyOnce("every call is a miss");
  }

  @Test
  void oversizedOrInvalidUnicodeKey_alwaysMisses_andWarnsOncePerKindOfProblem(CapturedOutput log) {
    record Search(Object token) {}
    List<Object> keys =
        List.of(
            Collections.nCopies(2_000, new UUID(1, 2)),
            "k".repeat(70_000),
            "🐎".substring(0, 1),
            new Search(new Object()));
    withCache(
        runner(),
        cache -> {
          for (Object key : keys) {
            cache.put(key, "old");
            assertThat(cache.get(key)).isNull();
            assertThat(cache.get(key, () -> "new")).isEqualTo("new");
            cache.evict(key);
          }
          assertThatThrownBy(() -> cache.get(new Object())).hasMessageContaining("no toString");
        });
    assertThat(log.getAll())
        .containsOnlyOnce("a miss, because a key has more than 65536 bytes")
        .containsOnlyOnce("has an unpaired surrogate");
  }

  @Test
  void unserializableValue_isReturnedButNotStored_andItsPutThrowsAndRemovesThePreviousValue(
      CapturedOutput log) {
    withCache(
        runner(),
        cache -> {
          Object value = Thread.currentThread();
          cache.put(1, "old");
          assertThatThrownBy(() -> cache.put(1, value))
              .isInstanceOf(CodecException.class)
              .hasMessageContaining("java.lang.Thread is not a supported value type");
          assertThat(cache.<Object>get(1, () -> value)).isSameAs(value);
          assertThat(cache.retrieve(1, () -> CompletableFuture.completedFuture(value)).join())
              .isSameAs(value);
          assertThat(cache.get(1)).isNull();
        });
    assertThat(log.getAll()).containsOnlyOnce("is returned but not stored");
  }

  @Test
  void mutatingAReturnedValue_doesNotChangeTheValueInTheNearCache() {
    withCache(
        runner("paddock.defaults.near-max-entries=10"),
        cache -> {
          for (int i = 0; i < 20; i++) {
            Basket basket = cache.get(1, () -> new Basket(new ArrayList<>()));
            assertThat(basket.items()).isEmpty();
            basket.items().add("mine");
            cache.get(1, Basket.class).items().add("mine too");
          }
        });
  }

  @Test
  void failedLoad_isNotCached_andANestedLoadOfTheSameKeyDoesNotDeadlock() {
    withCache(
        runner(),
        cache -> {
          assertThatThrownBy(() ->
                  cache.get(
                      1,
                      () -> {
                        throw new IOException("once");
                      }))
              .hasCauseInstanceOf(IOException.class);
          assertThat(cache.<String>get(1, () -> cache.get(1, () -> "inner"))).isEqualTo("inner");
        });
  }

  @Test
  void transaction_seesItsOwnEvictions_andWarnsThatLoadsAreNotCached(CapturedOutput log) {
    Contexts.withDatabase(runner())
        .run(context -> {
          Cache cache = context.getBean(CacheManager.class).getCache("c");
          cache.put(1L, "old");
          TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
          transaction.setName("Orders.place");
          transaction.executeWithoutResult(status -> {
            cache.evict(1);
            assertThat(cache.<String>get(1L, () -> "new")).isEqualTo("new");
            cache.get(2, () -> "uncommitted");
          });
          assertThat(cache.get(2)).isNull();
        });
    assertThat(log.getAll()).containsOnlyOnce("inside transaction Orders.place");
  }
}
