/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption.programs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.spring.boot.adoption.programs.Program.Call;
import dev.paddock.spring.boot.adoption.programs.Program.Step;
import dev.paddock.spring.boot.adoption.programs.Program.Transaction;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.SimpleCacheErrorHandler;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.data.redis.serializer.SerializationException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

/** An application with or without Paddock, each on a Redis database of its own. */
@SuppressWarnings("UnnecessaryStringBuilder") // The cached values have to be mutable.
final class Application implements AutoCloseable {
  static final String LOADED = "loaded ";
  static final String MISSING = "not cached ";

  private static final String UNWRITABLE = "unwritable";
  private static final TransactionTemplate TRANSACTION =
      new TransactionTemplate(
          new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final List<String> events = new ArrayList<>();
  private final boolean paddock;
  private final boolean transactionAware;

  /** The results of the current step's loads. */
  private final Set<String> loadedValues = new HashSet<>();

  private final Notes notes;
  private final Cache cache;
  private final StringRedisTemplate redis;

  @EnableCaching
  static class Caching {}

  @ImportAutoConfiguration(PaddockAutoConfiguration.class)
  static class WithPaddock {}

  /** The values are mutable, so that a method can change the result of its nested call. */
  static class Notes {
    @Cacheable(cacheNames = "notes", key = "#p0")
    public @Nullable StringBuilder find(String key, Supplier<@Nullable StringBuilder> body) {
      return body.get();
    }

    @Cacheable(cacheNames = "notes", key = "#p0", sync = true)
    public @Nullable StringBuilder findSync(String key, Supplier<@Nullable StringBuilder> body) {
      return body.get();
    }

    @Cacheable(cacheNames = "notes", key = "#p0", unless = "('' + #result).endsWith('draft')")
    public @Nullable StringBuilder findUnlessDraft(
        String key, Supplier<@Nullable StringBuilder> body) {
      return body.get();
    }

    @CachePut(cacheNames = "notes", key = "#p0")
    public StringBuilder save(String key, StringBuilder text) {
      return text;
    }

    @CacheEvict("notes")
    public void delete(String key) {}

    @CacheEvict(cacheNames = "notes", allEntries = true)
    public void deleteAll() {}
  }

  private static final class TextSerializer implements RedisSerializer<Object> {
    @Override
    public byte[] serialize(@Nullable Object value) {
      String text = String.valueOf(value);
      if (text.equals(UNWRITABLE)) {
        throw new SerializationException(text);
      }
      return text.getBytes(UTF_8);
    }

    @Override
    public @Nullable Object deserialize(byte @Nullable [] bytes) {
      return bytes == null ? null : new StringBuilder(new String(bytes, UTF_8));
    }
  }

  private final class LenientHandler extends SimpleCacheErrorHandler {
    @Override
    public void handleCachePutError(
        RuntimeException error, Cache failed, Object key, @Nullable Object value) {
      events.add("ignored " + error.getClass().getSimpleName() + " for " + key);
    }
  }

  Application(int redisPort, CacheSetup setup, boolean paddock) {
    this.paddock = paddock;
    this.transactionAware = setup == CacheSetup.TRANSACTION_AWARE;
    RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", redisPort);
    server.setDatabase(paddock ? 1 : 0);
    // The timeouts are long, so that a slow machine does not look like an outage.
    LettuceClientConfiguration client =
        LettuceClientConfiguration.builder().commandTimeout(Duration.ofMinutes(1)).build();
    Map<String, Object> timeouts =
        Map.of("paddock.command-timeout", "1m", "paddock.connect-timeout", "1m");
    context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", timeouts));
    context.registerBean(
        LettuceConnectionFactory.class, () -> new LettuceConnectionFactory(server, client));
    context.registerBean(
        CacheManager.class, () -> manager(setup, context.getBean(RedisConnectionFactory.class)));
    context.register(Caching.class, Notes.class);
    if (paddock) {
      context.register(WithPaddock.class);
    }
    context.refresh();
    if (setup == CacheSetup.LENIENT) {
      context.getBean(CacheInterceptor.class).setErrorHandler(new LenientHandler());
    }
    notes = context.getBean(Notes.class);
    cache = requireNonNull(context.getBean(CacheManager.class).getCache("notes"));
    redis = new StringRedisTemplate(context.getBean(RedisConnectionFactory.class));
    redis.delete(requireNonNull(redis.keys("*")));
  }

  private static CacheManager manager(CacheSetup setup, RedisConnectionFactory factory) {
    RedisCacheWriter writer = RedisCacheWriter.nonLockingRedisCacheWriter(factory);
    // Background writes would race with the next call. Only Spring Data Redis 4 has them.
    Field background = ReflectionUtils.findField(writer.getClass(), "asynchronousWrites");
    if (background != null) {
      ReflectionUtils.makeAccessible(background);
      ReflectionUtils.setField(background, writer, false);
    }
    RedisCacheConfiguration defaults =
        RedisCacheConfiguration.defaultCacheConfig()
            .serializeValuesWith(SerializationPair.fromSerializer(new TextSerializer()));
    RedisCacheManager manager =
        RedisCacheManager.builder(writer)
            .cacheDefaults(
                setup == CacheSetup.LENIENT ? defaults.disableCachingNullValues() : defaults)
            .build();
    manager.setTransactionAware(setup == CacheSetup.TRANSACTION_AWARE);
    return manager;
  }

  /** Returns the step's loads, results and errors, and then the cached values of the keys. */
  List<String> run(Step step, List<String> keys) {
    events.clear();
    loadedValues.clear();
    if (step.transaction() == Transaction.NONE) {
      step.calls().forEach(this::makeAndRecord);
    } else {
      TRANSACTION.executeWithoutResult(status -> {
        step.calls().forEach(this::makeAndRecord);
        if (step.transaction() == Transaction.ROLLS_BACK) {
          status.setRollbackOnly();
        }
      });
    }
    for (String key : keys) {
      // Unlike a template, the cache waits for the eviction that a rollback has started.
      Cache.ValueWrapper hit = cache.get(key);
      if (!paddock
          && step.transaction() == Transaction.ROLLS_BACK
          && hit != null
          && loadedValues.contains(key + "=" + hit.get())) {
        // Do by hand what Paddock must do: remove the value that a rolled-back load has stored.
        cache.evict(key);
        hit = null;
      }
      events.add(hit == null ? MISSING + key : "cached " + key + "=" + hit.get());
    }
    return List.copyOf(events);
  }

  private @Nullable StringBuilder makeAndRecord(Call call) {
    try {
      StringBuilder result = make(call);
      events.add(call.action() + " returned " + result);
      return result;
    } catch (RuntimeException e) {
      events.add(call.action() + " threw " + e);
      return null;
    }
  }

  private @Nullable StringBuilder make(Call call) {
    String key = call.key();
    switch (call.action()) {
      case FIND -> {
        return notes.find(key, () -> load(call));
      }
      case FIND_SYNC -> {
        return notes.findSync(key, () -> load(call));
      }
      case FIND_UNLESS_DRAFT -> {
        return notes.findUnlessDraft(key, () -> load(call));
      }
      case SAVE -> notes.save(key, new StringBuilder(call.text()));
      case DELETE -> notes.delete(key);
      case DELETE_ALL -> notes.deleteAll();
      case DIRECT_PUT -> cache.put(key, new StringBuilder(call.text()));
      case DIRECT_EVICT -> cache.evict(key);
    }
    return null;
  }

  private @Nullable StringBuilder load(Call call) {
    StringBuilder result = runMethod(call);
    loadedValues.add(call.key() + "=" + result);
    return result;
  }

  private @Nullable StringBuilder runMethod(Call call) {
    events.add(LOADED + call.text());
    StringBuilder draft = new StringBuilder(call.text());
    for (Call nested : call.nested()) {
      StringBuilder result = makeAndRecord(nested);
      if (transactionAware && call.action() != Program.Action.FIND_SYNC) {
        // As in plain Spring, a rollback may leave a value nested in a load whose put is deferred.
        loadedValues.remove(nested.key() + "=" + result);
      }
      draft = result == null ? draft : result;
    }
    return switch (call.result()) {
      case TEXT -> new StringBuilder(call.text());
      case DRAFT -> draft.append(" draft");
      case EXCEPTION -> throw new ArithmeticException(call.text());
      case NULL -> null;
      case UNWRITABLE -> new StringBuilder(UNWRITABLE);
    };
  }

  /** Fails unless a load holds a lease, because the comparison would then prove nothing. */
  void requireAdoptedCache() {
    List<String> leases = new ArrayList<>();
    notes.find(
        "adopted",
        () -> {
          leases.addAll(requireNonNull(redis.keys("pdk:*adopted*")));
          return new StringBuilder();
        });
    if (leases.stream().noneMatch(key -> key.contains("notes::adopted"))) {
      throw new AssertionError("Paddock does not protect the cache: " + leases);
    }
  }

  @Override
  public void close() {
    context.close();
  }
}
