/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.CommandStats;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Marks;
import dev.paddock.spring.boot.fixture.RedisKeys;
import dev.paddock.spring.boot.internal.actuator.PaddockHealth;
import dev.paddock.testkit.RedisServerProcess;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.Cache;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Tests the ordering of an adopted cache's loads, puts, evictions and clears. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class AdoptedWritesIT {
  private static final String CLIENT = "spring.data.redis.client-type=";

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final List<Instance> started = new ArrayList<>();

  @AfterEach
  void stop() {
    started.forEach(Instance::close);
    redis.close();
  }

  private Instance start(String... properties) {
    Instance instance =
        new Instance(
            redis.port(),
            context -> {
              TestPropertyValues.of(ADOPTED).applyTo(context);
              context.register(LenientErrors.class);
            },
            properties);
    started.add(instance);
    return instance;
  }

  private List<?> keys(String pattern) {
    return (List<?>) redis.console().command("KEYS", pattern);
  }

  private static String cached(Instance instance, String key) {
    return instance.cache("books").get(key, String.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void methodThatEvictsOrPutsItsOwnKey_hasItsResultCached_unlessAnotherCallerEvictsIt(
      String client) {
    Instance app = start(CLIENT + client);
    Library library = app.library;
    List<Consumer<String>> changes =
        List.of(
            library::evict,
            id -> library.evictAll(),
            id -> library.save(id, "put"),
            id -> app.cache("books").invalidate(),
            id -> Instance.TRANSACTION.executeWithoutResult(status -> library.evict(id)));
    for (Consumer<String> change : changes) {
      String own = UUID.randomUUID().toString();
      library.find(
          own,
          () -> {
            change.accept(own);
            return "loaded";
          });
      app.awaitIdle();
      assertThat(cached(app, own)).isEqualTo("loaded");

      String contested = UUID.randomUUID().toString();
      library.find(
          contested,
          () -> {
            later(() -> app.cache("books").evictIfPresent(contested)).join();
            change.accept(contested);
            return "old";
          });
      assertThat(library.find(contested, () -> "new")).isIn("new", "put");
    }
  }

  @ParameterizedTest
  @CsvSource({"lettuce, false", "lettuce, true", "jedis, false", "jedis, true"})
  void evictionInATransaction_discardsLoadsThatBeganBeforeTheCommit(String client, boolean all) {
    Instance writer = start(CLIENT + client);
    Instance reader = start(CLIENT + client);
    HeldQuery old = new HeldQuery(() -> "old");

    var load =
        Instance.TRANSACTION.execute(status -> {
          assertThat(
                  all
                      ? writer.cache("books").invalidate()
                      : writer.cache("books").evictIfPresent("1"))
              .isFalse();
          writer.library.save("2", "put");
          var started = later(() -> reader.library.find("1", old));
          old.awaitRuns(1);
          return started;
        });

    assertThat(writer.library.find("1", () -> "new")).isEqualTo("new");
    old.release();
    assertThat(load.join()).isEqualTo("old");
    assertThat(reader.library.find("1", () -> "new")).isEqualTo("new");
    writer.awaitIdle();
    assertThat(cached(reader, "2")).isEqualTo("put");
  }

  /** Wraps a factory in a proxy, so that Paddock cannot tell which server it connects to. */
  private static RedisConnectionFactory opaque(RedisConnectionFactory factory) {
    return (RedisConnectionFactory)
        Proxy.newProxyInstance(
            factory.getClass().getClassLoader(),
            new Class<?>[] {RedisConnectionFactory.class},
            (proxy, method, args) -> method.invoke(factory, args));
  }

  private long commands() {
    return CommandStats.calls(redis, "del", "unlink", "exists");
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void evictionsInATransaction_sendOneCommandEach_andEvictIfPresentIsFalseForALoadingKey(
      String client) {
    Instance app = start(CLIENT + client);
    Cache books = app.cache("books");
    redis.console().command("SET", "books::stored", "x");
    HeldQuery old = new HeldQuery(() -> "old");
    var load = later(() -> app.library.find("loading", old));
    old.awaitRuns(1);
    // In Spring Data Redis 3, RedisCache inherits an evictIfPresent that always returns false.
    boolean reports =
        Arrays.stream(RedisCache.class.getDeclaredMethods())
            .anyMatch(method -> method.getName().equals("evictIfPresent"));

    Instance.TRANSACTION.executeWithoutResult(status -> {
      assertThat(books.evictIfPresent("stored")).isEqualTo(reports);
      assertThat(books.evictIfPresent("loading")).isFalse();
      assertThat(Marks.otherKeys(redis.console())).isEmpty();
    });
    old.release();
    load.join();
    long before = commands();
    Instance.TRANSACTION.executeWithoutResult(status -> {
      for (int id = 0; id < 100; id++) {
        assertThat(books.evictIfPresent("absent" + id)).isFalse();
        books.evict("evicted" + id);
      }
    });

    assertThat(cached(app, "evicted99")).isNull();
    assertThat(commands() - before).isBetween(100L, 205L);
  }

  @ParameterizedTest
  @CsvSource({"lettuce, true", "lettuce, false", "jedis, true", "jedis, false"})
  void evictOrPutThroughAStandardCacheWriter_discardsLoadsThroughACustomOne_andViceVersa(
      String client, boolean directWrite) {

    Instance direct =
        start(CLIENT + client, "spring.cache.redis.time-to-live=" + Instance.SHORT_TTL);
    Instance signalled =
        new Instance(
            redis.port(),
            Instance.manager(factory -> RedisCacheManager.builder(opaque(factory)).build()),
            CLIENT + client);
    started.add(signalled);
    Instance reader = directWrite ? signalled : direct;
    Cache books = (directWrite ? direct : signalled).cache("books");
    List<Consumer<String>> writes =
        List.of(
            books::evict,
            books::evictIfPresent,
            id -> books.put(id, "new"),
            id -> books.invalidate());
    for (Consumer<String> write : writes) {
      String id = UUID.randomUUID().toString();
      HeldQuery old = new HeldQuery(() -> "old");
      var load = later(() -> reader.library.find(id, old));
      old.awaitRuns(1);

      write.accept(id);
      eventually(() -> RedisKeys.withoutMarks(redis, "pdk:*" + id).isEmpty());
      old.release();

      assertThat(load.join()).isEqualTo("old");
      assertThat(reader.library.find(id, () -> "new")).isEqualTo("new");
    }
  }

  @Test
  void slowTransaction_cachesItsLoadedValueAtCommit_unlessAnotherCallerEvictedTheKey() {
    Instance app = start().allowHedges();
    app.context.getBean(RedisCacheManager.class).setTransactionAware(true);

    Instance.TRANSACTION.executeWithoutResult(status -> {
      app.library.find("kept", () -> "loaded");
      app.library.find("evicted", () -> "old");
      // This read returns only once the slow transaction has given up its lease, so the
      // eviction below finds the key unleased.
      later(() -> app.library.unless("evicted", () -> null)).join();
      later(() -> app.cache("books").evictIfPresent("evicted")).join();
    });

    app.awaitIdle();
    assertThat(cached(app, "kept")).isEqualTo("loaded");
    assertThat(app.library.find("evicted", () -> "new")).isEqualTo("new");
  }

  @ParameterizedTest
  @CsvSource({"lettuce, false", "lettuce, true", "jedis, false", "jedis, true"})
  void transactionThatLoadsAKeyTwice_cachesItsLastValue(String client, boolean evicts) {
    Instance app = start(CLIENT + client);
    app.context.getBean(RedisCacheManager.class).setTransactionAware(true);

    Instance.TRANSACTION.executeWithoutResult(status -> {
      for (String key : List.of("kept", "evicted")) {
        app.library.find(key, () -> "first");
        if (evicts) {
          app.cache("books").evictIfPresent(key);
        }
        app.library.find(key, () -> "second");
        app.library.find(key, () -> "last");
      }
      later(() -> app.cache("books").evictIfPresent("evicted")).join();
    });

    assertThat(app.library.find("kept", () -> "new")).isEqualTo("last");
    assertThat(app.library.find("evicted", () -> "new")).isEqualTo("new");
  }

  @ParameterizedTest
  @EnumSource(names = {"SYNC", "SYNC_FUTURE", "SYNC_MONO"})
  void cacheableSyncMethod_returnsOnlyAfterItsValueIsStored(Library.Shape shape) {
    Library library = start().library;

    for (int id = 0; id < 50; id++) {
      shape.read(library, String.valueOf(id), () -> "Tides");

      assertThat(redis.console().command("EXISTS", "books::" + id)).isEqualTo(1L);
    }
  }

  @Test
  void putDuringALongClear_isKept_andClearedValuesAreNeverRead() {
    Instance app = start();
    Cache books = app.cache("books");
    books.put("old", "old");
    app.awaitIdle();
    assertThat(keys("books::old")).isNotEmpty();
    redis
        .console()
        .command("EVAL", "for i = 1, 30000 do redis.call('SET', 'books::' .. i, 'x') end", "0");

    books.clear();
    books.put("7", "put");

    assertThat(cached(app, "old")).isNull();
    assertThat(cached(app, "7")).isEqualTo("put");
    app.awaitIdle();
    assertThat(keys("books::*")).hasSize(1);
    assertThat(cached(app, "7")).isEqualTo("put");
  }

  @Test
  void clearOfAPattern_leavesOtherKeysReadable() {
    RedisCache books = (RedisCache) start().cache("books");
    books.put("1-eu", "eu");
    books.put("1-us", "us");

    books.clear("*-eu");

    assertThat(books.get("1-us", String.class)).isEqualTo("us");
    assertThat(books.get("1-eu")).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  void retryOfAFailedClear_removesOnlyOlderValues(String client) {
    Instance app = start(CLIENT + client);
    Cache books = app.cache("books");
    books.put("old", "old");
    app.awaitIdle();
    assertThat(keys("books::old")).isNotEmpty();
    redis.console().command("ACL", "SETUSER", "default", "-keys", "-scan");

    app.library.evictAll();
    books.put("new", "put");
    eventually(() -> PaddockHealth.of(app.context.getBeanFactory()).toString().contains("QUEUED"));
    assertThat(cached(app, "new")).isEqualTo("put");

    redis.console().command("ACL", "SETUSER", "default", "+scan");
    app.awaitIdle();
    assertThat(redis.console().command("EXISTS", "books::old")).isEqualTo(0L);
    assertThat(cached(app, "new")).isEqualTo("put");
  }

  @ParameterizedTest
  @ValueSource(strings = {ADOPTED, "spring.data.redis.client-type=jedis"})
  void uncachedNullResults_leaveNoKeysInRedis(String setting) {
    Library library = start(setting).library;

    IntStream.range(0, 50).forEach(id -> library.unless(String.valueOf(id % 10), () -> null));

    eventually(() -> keys("*").isEmpty());
  }

  @ParameterizedTest
  @EnumSource(names = {"SYNC", "SYNC_FUTURE", "SYNC_MONO"})
  void undeserializableValue_withSyncTrue_isReplacedByOneLoad(Library.Shape shape) {
    Instance app = start();
    redis.console().command("SET", "books::1", "from an older release");
    HeldQuery query = new HeldQuery(() -> "Tides");

    var calls = Instance.herd(4, query, library -> shape.read(library, "1", query), app);
    query.release();

    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(shape.read(app.library, "1", query)).isEqualTo("Tides");
    assertThat(query.runs()).isEqualTo(1);
  }

  @Test
  void putAndGet_onACustomCache_neverCallTheCacheObjectsHashCode() {
    class Unhashable extends ConcurrentMapCache {
      Unhashable(String name) {
        super(name);
      }

      @Override
      public int hashCode() {
        throw new AssertionError("it may cover every entry");
      }
    }
    Instance app =
        new Instance(
            redis.port(),
            Instance.manager(factory -> new HomeMade.Manager(Unhashable::new)),
            "paddock.caches.books.coordinate=true");
    started.add(app);

    app.cache("books").put("1", "put");

    assertThat(app.library.find("1", () -> "loaded")).isEqualTo("put");
  }
}
