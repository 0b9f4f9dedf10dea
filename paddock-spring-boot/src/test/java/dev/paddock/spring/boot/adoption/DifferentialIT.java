/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.adoption.programs.CacheSetup;
import dev.paddock.spring.boot.adoption.programs.RandomPrograms;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.testkit.RedisServerProcess;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.data.redis.cache.CacheStatistics;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Makes the same random calls to an application with and without Paddock, and compares answers,
 * exceptions, loads, statistics, and the keys, bytes and TTLs in Redis after each of them.
 * Paddock's protection is switched between on, observe and off at random moments, also within
 * calls. {@link RandomPrograms} adds nested calls, and several calls in one transaction.
 *
 * <p>The end of a transaction evicts some keys only while protection is on, so these tests delete
 * such keys in both runs. {@code RandomPrograms} switches nothing, and demands those evictions.
 */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class DifferentialIT {
  private static final int STEPS = 120;
  private static final String ROLLS_BACK = "rolls back";
  private static final String ALONE = "alone";
  private static final long SEED = Long.getLong("paddock.seed", 1);
  private static final List<ProtectionMode> MODES =
      List.of(ProtectionMode.ON, ProtectionMode.OBSERVE, ProtectionMode.ON, ProtectionMode.OFF);
  private static final String DUMP =
      """
      local rows = {}
      for _, key in ipairs(redis.call('KEYS', '*')) do
        if key:sub(1, 4) ~= 'pdk:' then
          local hours = math.ceil(redis.call('TTL', key) / 3600)
          rows[#rows + 1] = key .. ' ' .. hours .. 'h ' .. redis.sha1hex(redis.call('GET', key))
        end
      end
      table.sort(rows)
      return table.concat(rows, ', ')
      """;

  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();

  enum Setup {
    DEFAULTS,
    TENANTS_WITH_TTL_FUNCTION,
    TEXT_WITHOUT_NULLS,
    LENIENT_WITHOUT_NULLS,
    TRANSACTION_AWARE,
    TIME_TO_IDLE,
    JEDIS
  }

  private static CacheManager manager(Setup setup, RedisConnectionFactory factory) {
    RedisCacheConfiguration defaults = RedisCacheConfiguration.defaultCacheConfig();
    RedisCacheConfiguration configuration =
        switch (setup) {
          case TENANTS_WITH_TTL_FUNCTION ->
              defaults
                  .computePrefixWith(name -> Library.TENANT.get() + "/" + name + "/")
                  .entryTtl((key, value) -> Duration.ofHours(String.valueOf(value).length()));
          case TEXT_WITHOUT_NULLS ->
              defaults
                  .disableCachingNullValues()
                  .serializeValuesWith(SerializationPair.fromSerializer(RedisSerializer.string()));
          case LENIENT_WITHOUT_NULLS -> defaults.disableCachingNullValues();
          case TIME_TO_IDLE -> defaults.entryTtl(Duration.ofHours(2)).enableTimeToIdle();
          default -> defaults;
        };
    RedisCacheWriter writer = RedisCacheWriter.nonLockingRedisCacheWriter(factory);
    if (ReflectionUtils.findField(writer.getClass(), "asynchronousWrites") != null) {
      // Background writes would race with the next call. Spring Data Redis 3 has no API for this
      // setting, so use reflection.
      ReflectionTestUtils.setField(writer, "asynchronousWrites", false);
    }
    RedisCacheManager manager =
        RedisCacheManager.builder(writer).cacheDefaults(configuration).enableStatistics().build();
    manager.setTransactionAware(setup == Setup.TRANSACTION_AWARE);
    return manager;
  }

  @ParameterizedTest
  @EnumSource
  void randomCacheCalls_giveTheSameResultsWithAndWithoutPaddock(Setup setup) {
    assertSame(trace(setup, false), trace(setup, true));
  }

  @ParameterizedTest
  @EnumSource
  void nestedCallsAndTransactions_giveTheSameResultsWithAndWithoutPaddock(CacheSetup setup) {
    RandomPrograms.compare(redis.port(), setup, SEED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void cacheAside_behavesLikeHandWrittenTemplateCode(String client) {
    try (Instance instance =
        new Instance(redis.port(), "spring.data.redis.client-type=" + client)) {
      for (boolean transactionSupport : new boolean[] {false, true}) {
        RedisTemplate<String, Object> template = new RedisTemplate<>();
        template.setConnectionFactory(instance.context.getBean(RedisConnectionFactory.class));
        template.setKeySerializer(RedisSerializer.string());
        template.setEnableTransactionSupport(transactionSupport);
        template.afterPropertiesSet();
        var aside = instance.context.getBean(CacheAsideFactory.class).create("books", template);
        assertSame(
            trace(instance, new AsideCalls(template, null, () -> {})),
            trace(instance, new AsideCalls(template, aside, switcher(instance))));
      }
    }
  }

  private static List<String> trace(Instance instance, AsideCalls calls) {
    redis.console().command("FLUSHALL");
    List<String> trace = new ArrayList<>();
    Random random = new Random(SEED);
    for (int i = 0; i < STEPS; i++) {
      int count = random.nextBoolean() ? 1 : 2 + random.nextInt(2);

      AsideCalls.Touched touched = new AsideCalls.Touched();
      int start = trace.size();
      sometimesInTransaction(
          random,
          () -> {
            for (int call = 0; call < count; call++) {
              calls.makeNext(random, trace, touched);
            }
            return null;
          },
          trace);
      if (!trace.get(start).equals(ALONE)) {
        instance.awaitIdle();
        (trace.get(start).equals(ROLLS_BACK) ? touched.loaded : touched.lostAtCommit)
            .forEach(DifferentialIT::delete);
      }
      trace.add(dump());
    }
    return trace;
  }

  private static ProtectionMode firstMode(Setup setup) {
    return switch (setup) {
      case TENANTS_WITH_TTL_FUNCTION, JEDIS -> ProtectionMode.OBSERVE;
      case TRANSACTION_AWARE -> ProtectionMode.OFF;
      default -> ProtectionMode.ON;
    };
  }

  /**
   * Returns a task that sometimes switches the protection mode. It has its own {@code Random}, so
   * that the runs with and without Paddock make the same calls.
   */
  private static Runnable switcher(Instance instance) {
    PaddockSwitch protection = instance.context.getBean(PaddockSwitch.class);
    Random random = new Random(~SEED);
    return () -> {
      if (random.nextInt(8) == 0) {
        protection.set("books", MODES.get(random.nextInt(MODES.size())));
      }
    };
  }

  private static Set<String> keys() {
    return ((List<?>) redis.console().command("KEYS", "*"))
        .stream()
            .map(key -> new String((byte[]) key, UTF_8))
            .filter(key -> !key.startsWith("pdk:"))
            .collect(toSet());
  }

  private static void delete(String key) {
    redis.console().command("DEL", key);
  }

  private static String dump() {
    return new String((byte[]) redis.console().command("EVAL", DUMP, 0), UTF_8);
  }

  private static void assertSame(List<String> expected, List<String> actual) {
    for (int i = 0; i < expected.size(); i++) {
      assertThat(actual.get(i))
          .as("seed %d, after %s", SEED, expected.subList(Math.max(0, i - 14), i))
          .isEqualTo(expected.get(i));
    }
  }

  private static List<String> trace(Setup setup, boolean paddock) {
    redis.console().command("FLUSHALL");
    List<String> trace = new CopyOnWriteArrayList<>();
    try (Instance instance =
        new Instance(
            redis.port(),
            Instance.manager(factory -> manager(setup, factory)),
            "paddock.enabled=" + paddock,
            "paddock.defaults.protection=" + firstMode(setup),
            "spring.data.redis.client-type=" + (setup == Setup.JEDIS ? "jedis" : "lettuce"))) {
      if (setup == Setup.LENIENT_WITHOUT_NULLS) {
        instance.context.getBean(CacheInterceptor.class).setErrorHandler(recording(trace));
      }
      Random random = new Random(SEED);
      Runnable maybeSwitch = paddock ? switcher(instance) : () -> {};
      Runnable awaitEvictions = paddock ? instance::awaitIdle : () -> {};
      for (int i = 0; i < STEPS; i++) {
        Library.TENANT.set(random.nextBoolean() ? "north" : "south");
        Supplier<Object> call = nextCall(instance, setup, random, trace, maybeSwitch);
        Set<String> before = keys();
        int start = trace.size();
        sometimesInTransaction(
            random,
            () -> {
              Object result = call.get();
              maybeSwitch.run();
              return result;
            },
            trace);
        if (trace.subList(start, trace.size()).containsAll(List.of(ROLLS_BACK, "loaded"))) {
          awaitEvictions.run();
          keys().stream().filter(key -> !before.contains(key)).forEach(DifferentialIT::delete);
        }
        trace.add(dump());
        trace.add(statistics(instance.cache("books")));
      }
      if (paddock) {
        Library.TENANT.remove();
        instance.context.getBean(PaddockSwitch.class).set("books", ProtectionMode.ON);
        instance.expireMarks();
        Instance.assertHerdLoadsOnce(Shape.UNLESS, instance);
      }
    }
    return trace;
  }

  private static void sometimesInTransaction(
      Random random, Supplier<Object> call, List<String> trace) {
    int transaction = random.nextInt(4);
    trace.add(List.of(ROLLS_BACK, "commits", ALONE, ALONE).get(transaction));
    try {
      trace.add(
          "returned "
              + (transaction > 1
                  ? call.get()
                  : Instance.TRANSACTION.execute(status -> {
                    if (transaction == 0) {
                      status.setRollbackOnly();
                    }
                    return call.get();
                  })));
    } catch (RuntimeException e) {
      trace.add(
          "threw "
              + e.getClass()
              + " for "
              + NestedExceptionUtils.getMostSpecificCause(e).getClass());
    }
  }

  private static Supplier<Object> nextCall(
      Instance instance, Setup setup, Random random, List<String> trace, Runnable maybeSwitch) {
    // Use asynchronous methods only in setups that need no thread-locals, because Spring may run
    // them on any thread.
    boolean asynchronous = setup == Setup.DEFAULTS || setup == Setup.JEDIS;
    List<Shape> shapes =
        Stream.of(Shape.values()).filter(each -> each.isBlocking() || asynchronous).toList();
    Shape shape = shapes.get(random.nextInt(shapes.size()));
    String id = List.of("a", "b", "{c}*", "index", "x".repeat(5_000)).get(random.nextInt(5));
    String result =
        Arrays.asList("Tides", "Dunes of Io", "", "draft", "fail", null).get(random.nextInt(6));
    Library.Query query =
        () -> {
          trace.add("loaded");
          maybeSwitch.run();
          if ("fail".equals(result)) {
            throw new ArithmeticException();
          }
          return result;
        };
    int action = random.nextInt(18);
    trace.add("action " + action + " " + shape + " " + id.charAt(0) + " " + result);
    Library library = instance.library;
    return () ->
        switch (action) {
          case 0, 1 -> {
            library.evict(id);
            yield null;
          }
          case 2, 3 -> {
            library.evictAll();
            yield null;
          }
          case 4 -> library.save(id, result);
          case 5 -> library.findAndPut(id, query);
          case 6 -> instance.cache("books").get(id, query::get);
          case 7 -> instance.cache("books").putIfAbsent(id, result);
          case 8 -> library.find(id, () -> library.save(id, "placeholder") + query.get());
          default -> shape.read(library, id, query);
        };
  }

  private static CacheErrorHandler recording(List<String> trace) {
    return (CacheErrorHandler)
        Proxy.newProxyInstance(
            CacheErrorHandler.class.getClassLoader(),
            new Class<?>[] {CacheErrorHandler.class},
            (proxy, method, args) -> {
              trace.add(method.getName() + " " + args[0].getClass() + " " + args[1].getClass());
              return null;
            });
  }

  private static String statistics(Cache cache) {
    CacheStatistics counts =
        ((RedisCache)
                (cache instanceof TransactionAwareCacheDecorator aware
                    ? aware.getTargetCache()
                    : cache))
            .getStatistics();
    return "hits, misses, puts, deletes: "
        + List.of(counts.getHits(), counts.getMisses(), counts.getPuts(), counts.getDeletes());
  }
}
