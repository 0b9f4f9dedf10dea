/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.CacheWrapper;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.SimpleCacheErrorHandler;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests what is stored when only a nested call for the same key has a result to store. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class NestedResultsIT {
  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();
  private static final String BLOCKING_PUTS = "spring.data.redis.client-type=jedis";

  static class Shelves {
    @Cacheable(cacheNames = "lists", key = "#p0", unless = "true")
    public List<String> lookUp(String id, Supplier<List<String>> body) {
      return body.get();
    }

    @CachePut(cacheNames = "local", key = "'latest'")
    public String remember(String id) {
      return id;
    }
  }

  static class BooksSubclass extends RedisCache {
    BooksSubclass(RedisConnectionFactory factory) {
      super(
          "books",
          RedisCacheWriter.nonLockingRedisCacheWriter(factory),
          RedisCacheConfiguration.defaultCacheConfig());
    }
  }

  static class RecordedErrors implements CachingConfigurer {
    final List<@Nullable Object> unstored = new ArrayList<>();

    @Override
    public CacheErrorHandler errorHandler() {
      return new SimpleCacheErrorHandler() {
        @Override
        public void handleCachePutError(
            RuntimeException error, Cache cache, Object key, @Nullable Object value) {
          unstored.add(value);
        }
      };
    }
  }

  /** Returns what is cached after an outer method has run its body and stored nothing. */
  private static @Nullable String cachedAfter(Instance app, Consumer<String> body) {
    String id = UUID.randomUUID().toString();
    app.library.unless(
        id,
        () -> {
          body.accept(id);
          return "draft";
        });
    app.awaitIdle();
    return app.cache("books").get(id, String.class);
  }

  private static Consumer<String> readThen(Library library, Consumer<String> change) {
    return id -> {
      library.find(id, () -> "nested");
      change.accept(id);
    };
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "CUSTOM_WRITER", "COORDINATED"})
  void nestedResult_isStored_unlessItsKeyIsWrittenAfterwards(CacheKind kind) {
    try (Instance app = kind.start(redis.port(), context -> {})) {
      Library library = app.library;
      Cache books = app.cache("books");

      assertThat(cachedAfter(app, readThen(library, id -> {}))).isEqualTo("nested");
      assertThat(cachedAfter(app, readThen(library, id -> library.evict("other"))))
          .isEqualTo("nested");
      assertThat(
              cachedAfter(
                  app,
                  id -> {
                    library.evict(id);
                    library.find(id, () -> "nested");
                  }))
          .isEqualTo("nested");

      assertThat(cachedAfter(app, readThen(library, library::evict))).isNull();
      assertThat(cachedAfter(app, readThen(library, books::evict))).isNull();
      assertThat(cachedAfter(app, readThen(library, id -> library.evictAll()))).isNull();
      assertThat(cachedAfter(app, readThen(library, id -> library.save(id, "put"))))
          .isEqualTo("put");
      assertThat(
              cachedAfter(
                  app, readThen(library, id -> later(() -> books.evictIfPresent(id)).join())))
          .isNull();
    }
  }

  @Test
  void nestedResult_thatACacheAsideDeletesBeforeTheOuterMethodThrows_staysDeleted() {
    try (Instance app = new Instance(redis.port(), Instance.ADOPTED)) {
      var aside =
          app.context
              .getBean(CacheAsideFactory.class)
              .create("raw", app.context.getBean(StringRedisTemplate.class));
      List<Consumer<String>> deletes =
          List.of(
              id -> aside.delete("books::" + id),
              id -> aside.deleteAll(List.of("books::" + id)),
              id -> aside.deleteMatching("books::*"));
      for (Consumer<String> delete : deletes) {
        String id = UUID.randomUUID().toString();
        Library.Query expired =
            () -> {
              readThen(app.library, delete).accept(id);
              throw new NoSuchElementException();
            };

        assertThatThrownBy(() -> app.library.find(id, expired))
            .isInstanceOf(NoSuchElementException.class);
        app.awaitIdle();
        assertThat(app.cache("books").get(id)).isNull();
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "CUSTOM_WRITER"})
  void nestedResult_thatTheOuterMethodChanges_isStoredUnchanged(CacheKind kind) {
    try (Instance app = kind.start(redis.port(), context -> context.register(Shelves.class))) {
      assertThat(nextAnswer(app, Runnable::run, id -> readAndChange(app, id)))
          .containsExactly("Tides");
    }
  }

  private static List<String> readAndChange(Instance app, String id) {
    List<String> titles = app.library.list(id, () -> "Tides");
    titles.add("private note");
    return titles;
  }

  /** Runs an outer method that stores nothing, and returns what the next caller gets. */
  private static List<String> nextAnswer(
      Instance app, Consumer<Runnable> around, Function<String, List<String>> body) {
    String id = UUID.randomUUID().toString();
    around.accept(() -> app.context.getBean(Shelves.class).lookUp(id, () -> body.apply(id)));
    app.awaitIdle();
    return app.library.list(id, () -> "uncached");
  }

  private static void inTransaction(Runnable call) {
    TRANSACTION.executeWithoutResult(status -> call.run());
  }

  private static Instance startWith(UnaryOperator<Cache> decorator) {
    Consumer<AnnotationConfigApplicationContext> manager =
        Instance.manager(factory -> {
          CacheManager plain = RedisCacheManager.create(factory);
          return new HomeMade.Manager(name -> decorator.apply(plain.getCache(name)));
        });
    return new Instance(redis.port(), manager.andThen(context -> context.register(Shelves.class)));
  }

  @Test
  void nestedResult_thatTheOuterMethodChanges_isNotStoredInACoordinatedCache() {
    try (Instance app =
        CacheKind.COORDINATED.start(redis.port(), context -> context.register(Shelves.class))) {
      assertThat(nextAnswer(app, Runnable::run, id -> readAndChange(app, id)))
          .containsExactly("uncached");
    }
  }

  @Test
  void nestedResult_thatTheOuterMethodChanges_isNotStoredBehindACustomCache() {
    try (Instance app = startWith(CacheWrapper::new)) {
      assertThat(nextAnswer(app, Runnable::run, id -> readAndChange(app, id)))
          .containsExactly("uncached");
      assertThat(nextAnswer(app, NestedResultsIT::inTransaction, id -> readAndChange(app, id)))
          .containsExactly("uncached");
    }
  }

  @Test
  void changeableNestedResult_inATransactionAwareCache_isHeldOnlyUntilItsTransactionEnds() {
    try (Instance app = startWith(TransactionAwareCacheDecorator::new)) {
      Function<String, List<String>> read = id -> app.library.list(id, () -> "Tides");
      Function<String, List<String>> changeAfterCommit =
          id -> {
            List<String> titles = TRANSACTION.execute(status -> read.apply(id));
            titles.add("private note");
            return titles;
          };

      assertThat(nextAnswer(app, NestedResultsIT::inTransaction, read)).containsExactly("Tides");
      assertThat(nextAnswer(app, Runnable::run, changeAfterCommit)).containsExactly("uncached");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nestedResult_inATransactionAwareCache_yieldsToEvictionsAndRollbacks(boolean wrapped) {
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(factory -> {
              CacheManager aware = RedisCacheManager.builder(factory).transactionAware().build();
              return wrapped
                  ? new HomeMade.Manager(name -> new CacheWrapper(aware.getCache(name)))
                  : aware;
            }))) {
      Library library = app.library;

      assertThat(cachedAfterCommit(app, readThen(library, id -> {}))).isEqualTo("nested");
      assertThat(cachedAfterCommit(app, readThen(library, library::evict))).isNull();
      assertThat(
              cachedAfter(
                  app,
                  id ->
                      TRANSACTION.executeWithoutResult(status -> {
                        library.find(id, () -> "uncommitted");
                        status.setRollbackOnly();
                      })))
          .isNull();

      // Neither the nested nor the outer put may outlive another request's eviction.
      String id = UUID.randomUUID().toString();
      TRANSACTION.executeWithoutResult(status -> {
        library.find(id, () -> library.find(id, () -> "old"));
        later(() -> app.cache("books").evictIfPresent(id)).join();
      });
      app.awaitIdle();
      assertThat(app.cache("books").get(id)).isNull();
    }
  }

  private static @Nullable String cachedAfterCommit(Instance app, Consumer<String> body) {
    String id = UUID.randomUUID().toString();
    TRANSACTION.executeWithoutResult(status ->
        app.library.unless(
            id,
            () -> {
              body.accept(id);
              return "draft";
            }));
    app.awaitIdle();
    return app.cache("books").get(id, String.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nestedResult_inACacheThatSetsAnExpiryAfterItsPut_getsThatExpiry(boolean transactionAware) {
    Function<RedisConnectionFactory, CacheManager> manager =
        factory -> {
          Cache expiring =
              new BooksSubclass(factory) {
                @Override
                public void put(Object key, @Nullable Object value) {
                  super.put(key, value);
                  redis.console().command("EXPIRE", "books::" + key, 600);
                }
              };
          return new HomeMade.Manager(
              name -> transactionAware ? new TransactionAwareCacheDecorator(expiring) : expiring);
        };
    try (Instance app = new Instance(redis.port(), Instance.manager(manager), BLOCKING_PUTS)) {
      List<String> ids = new ArrayList<>();

      assertThat(cachedAfter(app, readThen(app.library, ids::add))).isEqualTo("nested");
      assertThat(app.context.getBean(StringRedisTemplate.class).getExpire("books::" + ids.get(0)))
          .isPositive();
    }
  }

  @Test
  void nestedResult_inASubclassThatWaitsForTheCommit_yieldsToAnotherRequestsEviction() {
    Function<RedisConnectionFactory, CacheManager> manager =
        factory -> {
          Cache deferring =
              new BooksSubclass(factory) {
                private final Cache aware =
                    new TransactionAwareCacheDecorator(new BooksSubclass(factory));

                @Override
                public void put(Object key, @Nullable Object value) {
                  aware.put(key, value);
                }
              };
          return new HomeMade.Manager(name -> deferring);
        };
    try (Instance app = new Instance(redis.port(), Instance.manager(manager), BLOCKING_PUTS)) {
      String id = UUID.randomUUID().toString();
      TRANSACTION.executeWithoutResult(status -> {
        app.library.find(id, () -> app.library.find(id, () -> "old"));
        later(() -> app.cache("books").evictIfPresent(id)).join();
      });
      app.awaitIdle();

      assertThat(app.cache("books").get(id)).isNull();
    }
  }

  @Test
  void nestedResult_thatRedisRefuses_goesToTheErrorHandler() {
    try (Instance app =
        CacheKind.CUSTOM_WRITER.start(
            redis.port(), context -> context.register(RecordedErrors.class))) {
      String id = UUID.randomUUID().toString();
      Consumer<String> readThenFillRedis =
          readThen(app.library, key -> redis.console().command("CONFIG", "SET", "maxmemory", 1));
      try {
        assertThat(cachedAfter(app, readThenFillRedis)).isNull();
        redis.console().command("CONFIG", "SET", "maxmemory", 0);
        Library.Query failing =
            () -> {
              readThenFillRedis.accept(id);
              throw new NoSuchElementException();
            };
        assertThatThrownBy(() -> app.library.find(id, failing))
            .isInstanceOf(NoSuchElementException.class);
      } finally {
        redis.console().command("CONFIG", "SET", "maxmemory", 0);
      }

      assertThat(app.context.getBean(RecordedErrors.class).unstored)
          .containsExactly("nested", "nested");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nestedResult_inATransaction_survivesAWriteToAnUnrelatedCache(boolean booksWrapped) {
    Cache local = new ConcurrentMapCache("local");
    Function<RedisConnectionFactory, CacheManager> manager =
        factory -> {
          Cache books = RedisCacheManager.create(factory).getCache("books");
          // If either of the two caches is known to write immediately, the writes keep their order.
          return new HomeMade.Manager(name ->
              name.equals("books")
                  ? (booksWrapped ? new CacheWrapper(books) : books)
                  : (booksWrapped ? local : new CacheWrapper(local)));
        };
    try (Instance app =
        new Instance(
            redis.port(),
            Instance.manager(manager).andThen(context -> context.register(Shelves.class)))) {
      Shelves shelves = app.context.getBean(Shelves.class);

      assertThat(cachedAfterCommit(app, readThen(app.library, shelves::remember)))
          .isEqualTo("nested");
    }
  }
}
