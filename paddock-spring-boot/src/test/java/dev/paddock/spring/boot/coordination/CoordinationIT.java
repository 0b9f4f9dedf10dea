/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.coordination;

import static dev.paddock.spring.boot.coordination.CoordinatedCacheTck.COORDINATE;
import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Instance.awaitWaiters;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Instance.manager;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.support.NoOpCache;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Tests coordinated caches that store their values outside Redis or behave unusually. */
@Tag("ci")
@ExtendWith(OutputCaptureExtension.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CoordinationIT {
  private static RedisServerProcess redis;

  private final String id = UUID.randomUUID().toString();
  private final Map<Object, Object> values = new ConcurrentHashMap<>();
  private final List<Instance> instances = new ArrayList<>();

  @BeforeAll
  static void startRedis() {
    redis = RedisServerProcess.start();
  }

  @AfterAll
  static void stopRedis() {
    redis.close();
  }

  @AfterEach
  void stop() {
    instances.forEach(Instance::close);
  }

  private static CacheManager inMap(Map<Object, Object> values) {
    return new HomeMade.Manager(name -> new HomeMade.InMap(name, values));
  }

  private CacheManager onEachRead(Runnable action) {
    return new HomeMade.Manager(name ->
        new HomeMade.InMap(name, values) {
          @Override
          protected Object lookup(Object key) {
            action.run();
            return super.lookup(key);
          }
        });
  }

  private Instance start(Consumer<AnnotationConfigApplicationContext> beans, String... properties) {
    Instance instance = new Instance(redis.port(), beans, properties);
    instances.add(instance);
    return instance;
  }

  private Instance shared(String... properties) {
    return start(manager(factory -> inMap(values)), properties);
  }

  private static Map<String, Object> summary(Instance instance) {
    return instance.context.getBean(ProtectionContext.class).summary().describe();
  }

  @Test
  void customCache_withoutTheCoordinateProperty_isNotProxied_andTheLogSuggestsIt(
      CapturedOutput log) {
    Instance instance = shared("paddock.defaults.adopt=true", "paddock.caches.books.adopt=true");

    assertThat(instance.library.find(id, () -> "Tides")).isEqualTo("Tides");

    assertThat(AopUtils.isAopProxy(instance.context.getBean(CacheManager.class))).isFalse();
    assertThat(ProtectionContext.engines(instance.context.getBeanFactory())).isEmpty();
    assertThat(log.getAll()).contains("If it is shared, set paddock.caches.books.coordinate=true");
  }

  @Test
  void coordinateProperty_onOneCache_protectsOnlyThatCache(CapturedOutput log) {
    Instance instance =
        shared(
            "paddock.caches.books.coordinate=true",
            "paddock.caches.books.max-wait=1m",
            "paddock.caches.books.confirm-loads=always",
            "paddock.caches.books.time-to-live=1h");

    Instance.assertHerdLoadsOnce(Shape.PLAIN, instance);

    assertThat(summary(instance).get("caches"))
        .asString()
        .contains("books=coordinated", "lists=unprotected");
    assertThat(log.getAll())
        .contains("Library.future(String, Query): its cache is coordinated only for blocking")
        .contains("paddock.caches.books.time-to-live has no effect")
        .doesNotContain("paddock.caches.books.confirm-loads has no effect")
        .doesNotContain("Library.sync(", "max-wait has no effect", "coordinate has no effect");
    assertThat(AopUtils.isAopProxy(instance.cache("lists"))).isFalse();
    assertThat(((HomeMade.InMap) instance.cache("books")).isAllowNullValues()).isTrue();
  }

  @Test
  void coordinateProperty_onAConcurrentMapCacheOrRedisCache_doesNotProxyTheCache() {
    Instance local = start(manager(factory -> new ConcurrentMapCacheManager()), COORDINATE);
    Instance adopted = start(manager(RedisCacheManager::create), COORDINATE);

    assertThat(summary(local).get("caches")).asString().contains("books=unprotected");
    assertThat(summary(adopted).get("caches")).asString().contains("books=adopted");
    assertThat(AopUtils.isAopProxy(local.cache("books"))).isFalse();
    assertThat(AopUtils.isAopProxy(adopted.cache("books"))).isFalse();
    Instance.assertHerdLoadsOnce(Shape.FUTURE, adopted);
  }

  @Test
  void ambiguousConnectionFactory_failsStartupNamingTheCoordinateProperty() {
    Consumer<AnnotationConfigApplicationContext> beans =
        context -> {
          for (String name : List.of("first", "second")) {
            context.registerBean(
                name,
                RedisConnectionFactory.class,
                () -> new LettuceConnectionFactory("127.0.0.1", redis.port()));
          }
          context.registerBean("cacheManager", CacheManager.class, () -> inMap(values));
        };

    assertThatThrownBy(() -> start(beans, "paddock.caches.books.coordinate=true"))
        .hasStackTraceContaining("paddock.caches.books.coordinate: loads are coordinated in Redis");
  }

  @Test
  void tenants_withTheSameKey_getAndStoreTheirOwnValues() {
    Instance here = shared(COORDINATE);
    Instance there = shared(COORDINATE);
    for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC)) {
      HeldQuery query = new HeldQuery(Library.TENANT::get);
      AtomicInteger tenants = new AtomicInteger();
      var calls =
          Instance.herd(
              6,
              query,
              library -> {
                Library.TENANT.set("tenant" + tenants.incrementAndGet());
                return List.of(
                    Library.TENANT.get(),
                    shape.read(library, id + shape, query),
                    shape.read(library, id + shape, () -> "not stored"));
              },
              here,
              there);
      query.release();

      assertThat(calls)
          .extracting(CompletableFuture::join)
          .allSatisfy(seen -> assertThat(seen).containsOnly(seen.get(0)));
      assertThat(query.runs()).isEqualTo(6);
    }
  }

  @Test
  void customCacheThatDoesNotShareValues_isDetected_andInstancesStopWaitingForEachOther(
      CapturedOutput log) {
    Instance[] fleet =
        Stream.generate(() -> start(manager(any -> inMap(new ConcurrentHashMap<>())), COORDINATE))
            .limit(3)
            .toArray(Instance[]::new);
    for (int round = 0; round < 3; round++) {
      String key = id + round;
      HeldQuery first = new HeldQuery(() -> "Tides");
      HeldQuery others = new HeldQuery(() -> "Tides");
      var calls = new ArrayList<>(List.of(later(() -> fleet[0].library.find(key, first))));
      first.awaitRuns(1);
      for (Instance instance : List.of(fleet[1], fleet[1], fleet[2], fleet[2])) {
        calls.add(later(() -> instance.library.find(key, others)));
      }
      awaitWaiters(4, fleet);
      // Wait until both waiting instances have subscribed, so that neither misses the notification
      // that the load has ended.
      Instance.awaitSubscribers(2, redis);
      first.release();

      others.awaitRuns(2);
      awaitWaiters(2, fleet);
      others.release();
      assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
      assertThat(others.runs()).isEqualTo(2);
    }
    assertThat(log.getAll()).contains("Cache books does not return the values");

    HeldQuery held = new HeldQuery(() -> "Tides");
    var load = later(() -> fleet[0].library.find(id, held));
    held.awaitRuns(1);
    assertThat(fleet[1].library.find(id, () -> "own")).isEqualTo("own");
    held.release();
    load.join();
    assertThat(ProtectionContext.problems(fleet[1].context.getBeanFactory())).isEmpty();
  }

  @Test
  void valueThatExpiresRightAfterEachLoad_loadsOncePerExpiry_andLogsNoWarning(CapturedOutput log) {
    Instance here = shared(COORDINATE);
    Instance there = shared(COORDINATE);
    for (int round = 0; round < 5; round++) {
      HeldQuery query = new HeldQuery(() -> "Tides");
      var calls = new ArrayList<>(List.of(later(() -> here.library.find(id, query))));
      query.awaitRuns(1);
      for (Instance instance : List.of(here, there, there)) {
        calls.add(later(() -> instance.library.find(id, query)));
      }
      awaitWaiters(3, here, there);
      query.release();

      assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
      assertThat(query.runs()).isEqualTo(1);
      values.clear();
    }
    assertThat(log.getAll()).doesNotContain("does not return the values");
    assertThat(ProtectionContext.problems(there.context.getBeanFactory())).isEmpty();
  }

  /** A two-level cache whose local level is a manager bean, and which reports each put. */
  private Instance twoLevel(Consumer<Object> onPut) {
    return start(
        context -> {
          context.registerBean("local", CacheManager.class, () -> inMap(new ConcurrentHashMap<>()));
          context.registerBean(
              "cacheManager",
              CacheManager.class,
              () -> {
                CacheManager local = context.getBean("local", CacheManager.class);
                return new HomeMade.Manager(
                    name -> new Publishing(local.getCache(name), values, onPut));
              },
              definition -> definition.setPrimary(true));
        },
        COORDINATE);
  }

  static class Publishing extends HomeMade.InMap {
    private final Cache near;
    private final Consumer<Object> onPut;

    Publishing(Cache near, Map<Object, Object> values, Consumer<Object> onPut) {
      super(near.getName(), values);
      this.near = near;
      this.onPut = onPut;
    }

    @Override
    public void put(Object key, Object value) {
      super.put(key, value);
      onPut.accept(key);
    }

    public void evictLocal(Object key) {
      near.evict(key);
    }
  }

  @Test
  void peerEvictingOnlyItsLocalCopyAfterAPut_keepsTheSharedValue() {
    Instance peer = twoLevel(key -> {});
    Cache local = peer.context.getBean("local", CacheManager.class).getCache("books");
    List<Consumer<Object>> listeners =
        List.of(local::evict, key -> ((Publishing) peer.cache("books")).evictLocal(key));
    for (Consumer<Object> listener : listeners) {
      Instance here =
          twoLevel(key -> CompletableFuture.runAsync(() -> listener.accept(key)).join());
      for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC)) {
        String key = UUID.randomUUID().toString();
        shape.read(here.library, key, () -> "first");

        assertThat(shape.read(here.library, key, () -> "second")).isEqualTo("first");
      }
    }
  }

  @Test
  void evictionByAnIdlePeer_throughATwoLevelCache_discardsAnInFlightLoad() {
    Instance here = twoLevel(key -> {});
    Instance peer = twoLevel(key -> {});
    HeldQuery old = new HeldQuery(() -> "old");
    var load = later(() -> here.library.find(id, old));
    old.awaitRuns(1);

    peer.cache("books").evict(id);
    old.release();

    assertThat(load.join()).isEqualTo("old");
    assertThat(values).isEmpty();
  }

  @Test
  void syncHit_callsTheCachesGetWithLoader_soThatItCanRefresh() {
    CacheManager refreshing =
        new HomeMade.Manager(name ->
            new HomeMade.InMap(name, values) {
              @Override
              public <T> T get(Object key, Callable<T> loader) {
                evict(key);
                return super.get(key, loader);
              }
            });
    Library library = start(manager(factory -> refreshing), COORDINATE).library;

    assertThat(Stream.of("v1", "v2", "v3").map(version -> library.sync(id, () -> version)))
        .containsExactly("v1", "v2", "v3");
  }

  @Test
  void uncontendedMiss_readsTheCacheOnce() {
    AtomicInteger reads = new AtomicInteger();
    CacheManager counting = onEachRead(reads::incrementAndGet);
    Library library = start(manager(factory -> counting), COORDINATE).library;

    // Retry, because on a slow machine a delayed lease request makes Paddock read a second time.
    eventually(() -> {
      reads.set(0);
      library.find(UUID.randomUUID().toString(), () -> "Tides");
      return reads.get() == 1;
    });
  }

  static class Switchable extends HomeMade.Manager {
    volatile boolean enabled = true;

    Switchable(Map<Object, Object> values) {
      super(name -> new HomeMade.InMap(name, values));
    }

    @Override
    public Cache getCache(String name) {
      return enabled ? super.getCache(name) : new NoOpCache(name);
    }
  }

  @Test
  void cacheManagerWithANonPrivateMutableField_isNotProxied(CapturedOutput log) {
    Instance instance = start(manager(factory -> new Switchable(values)), COORDINATE);
    Instance.assertHerdLoadsOnce(Shape.PLAIN, instance);
    instance.library.find(id, () -> "first");

    ((Switchable) instance.context.getBean(CacheManager.class)).enabled = false;

    assertThat(instance.library.find(id, () -> "second")).isEqualTo("second");
    assertThat(log.getAll()).contains("Switchable", "field enabled");
  }

  private Instance transactionAware() {
    return start(
        manager(factory -> new TransactionAwareCacheManagerProxy(inMap(values))), COORDINATE);
  }

  @Test
  void transactionAwareCache_storesAtCommit_andKeepsNobodyWaitingUntilThen() {
    Instance here = transactionAware();
    Instance there = transactionAware();
    HeldQuery query = new HeldQuery(() -> null);

    var reader =
        TRANSACTION.execute(status -> {
          here.library.find(id, () -> "Tides");
          assertThat(values).isEmpty();
          // A second call must not wait for the commit of its own transaction.
          here.library.find(id, () -> "Tides");
          var other = later(() -> there.library.unless(id, query));
          query.awaitRuns(1);
          return other;
        });
    query.release();

    assertThat(reader.join()).isNull();
    assertThat(there.library.find(id, () -> "missed")).isEqualTo("Tides");
    assertThat(here.waits() + there.waits()).isZero();
  }

  @Test
  void transactionAwareCache_storesNothingAfterARollbackOrAnEviction() {
    Instance here = transactionAware();

    TRANSACTION.executeWithoutResult(status -> {
      here.library.find(id, () -> "rolled back");
      status.setRollbackOnly();
    });
    TRANSACTION.executeWithoutResult(status -> {
      assertThat(here.library.find(id, () -> "old")).isEqualTo("old");
      later(
              () -> {
                here.library.evict(id);
                return true;
              })
          .join();
    });
    assertThat(values).isEmpty();

    TRANSACTION.executeWithoutResult(status -> {
      here.library.evict(id);
      here.library.find(id, () -> "new");
    });
    assertThat(values.values()).containsExactly("new");
  }

  @Test
  void load_betweenAnEvictionAndItsCommit_isNotStored() {
    Instance here = shared(COORDINATE);
    HeldQuery old = new HeldQuery(() -> "old");

    var load =
        TRANSACTION.execute(status -> {
          here.library.evict(id);
          var started = later(() -> here.library.find(id, old));
          old.awaitRuns(1);
          return started;
        });
    old.release();

    assertThat(load.join()).isEqualTo("old");
    assertThat(values).isEmpty();
  }

  static class Searches {
    @Cacheable(cacheNames = "books", key = "#p0")
    public String find(Object criteria, Library.Query query) {
      return query.get();
    }
  }

  /** A key without {@code toString}, whose hash code differs between processes. */
  static final class Criteria {
    final String title;

    Criteria(String title) {
      this.title = title;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Criteria same && title.equals(same.title);
    }

    @Override
    public int hashCode() {
      return title.hashCode() ^ Criteria.class.hashCode();
    }
  }

  @Test
  void keyWithoutToString_isMatchedByItsFields_orLeftUnprotected(CapturedOutput log) {
    Instance instance =
        start(
            manager(factory -> inMap(values)).andThen(context -> context.register(Searches.class)),
            COORDINATE);
    Searches searches = instance.context.getBean(Searches.class);
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls =
        Instance.herd(3, query, library -> searches.find(new Criteria(id), query), instance);
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(query.runs()).isEqualTo(1);

    Object opaque = new Object();
    assertThat(searches.find(opaque, () -> "first")).isEqualTo("first");
    assertThat(searches.find(opaque, () -> "second")).isEqualTo("first");
    assertThat(log.getAll()).containsOnlyOnce("has a key of type java.lang.Object");
  }

  @Test
  void cacheWhoseReadsFail_throwsItsOwnException_andCallersDoNotWaitForEachOther() {
    RuntimeException failure = new IllegalStateException("no store");
    CacheManager failing =
        new HomeMade.Manager(name ->
            new HomeMade.InMap(name, values) {
              @Override
              public Cache.ValueWrapper get(Object key) {
                throw failure;
              }
            });
    Instance strict = start(manager(factory -> failing), COORDINATE);
    Instance lenient =
        start(
            manager(factory -> failing).andThen(context -> context.register(LenientErrors.class)),
            COORDINATE);

    assertThatThrownBy(() -> strict.library.find(id, () -> "Tides")).isSameAs(failure);

    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls =
        Stream.generate(() -> later(() -> lenient.library.find(id, query))).limit(3).toList();
    query.awaitRuns(3);
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
  }

  private static void assertWorksAsWithoutPaddock(Instance instance) {
    // If each call waited for Redis, this loop would exceed the test's timeout.
    for (int i = 0; i < 200; i++) {
      String key = UUID.randomUUID().toString();
      Shape shape = i % 2 == 0 ? Shape.PLAIN : Shape.SYNC;
      assertThat(shape.read(instance.library, key, () -> "first")).isEqualTo("first");
      assertThat(shape.read(instance.library, key, () -> "second")).isEqualTo("first");
      instance.library.evict(key);
      assertThat(shape.read(instance.library, key, () -> "third")).isEqualTo("third");
      instance.library.save(key, "saved");
      assertThat(shape.read(instance.library, key, () -> "fourth")).isEqualTo("saved");
      instance.library.evictAll();
    }
  }

  @Test
  void redisHungOrDown_callsNeitherFailNorStall_andProtectionResumes(CapturedOutput log) {
    try (RedisServerProcess own = RedisServerProcess.start()) {
      String[] properties = {
        COORDINATE,
        "paddock.command-timeout=1s",
        "paddock.connect-timeout=1s",
        "spring.data.redis.timeout=10m"
      };
      try (Instance instance =
          new Instance(own.port(), manager(any -> inMap(values)), properties)) {
        instance.library.find(id, () -> "Tides");
        HeldQuery query = new HeldQuery(() -> "Tides");
        var calls = Instance.herd(3, query, library -> library.find(id + "held", query), instance);
        own.pause();
        query.release();
        assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
        assertWorksAsWithoutPaddock(instance);
        assertThat(log.getAll()).containsOnlyOnce("caches with coordinate=true work without");
        own.resume();

        eventually(() -> {
          String key = UUID.randomUUID().toString();
          return "leased"
              .equals(instance.library.find(key, () -> hasLease(own, key) ? "leased" : ""));
        });
      }
      own.kill();
      try (Instance instance =
          new Instance(own.port(), manager(any -> inMap(values)), properties)) {
        assertWorksAsWithoutPaddock(instance);
      }
    }
  }

  @Test
  void syncCall_afterAnotherCachesReadTimedOut_readsItsCacheOnceAndThrowsItsTimeout() {
    AtomicInteger reads = new AtomicInteger();
    CacheManager timingOut =
        onEachRead(() -> {
          reads.incrementAndGet();
          throw new QueryTimeoutException("no reply");
        });
    try (RedisServerProcess own = RedisServerProcess.start();
        Instance instance =
            new Instance(
                own.port(),
                manager(any -> timingOut).andThen(context -> context.register(Authors.class)),
                COORDINATE)) {
      own.pause();
      assertThatThrownBy(() -> instance.library.sync(id, () -> "Tides")).hasMessage("no reply");
      reads.set(0);

      assertThatThrownBy(() -> instance.context.getBean(Authors.class).find(id))
          .hasMessage("no reply");

      own.resume();
      assertThat(reads).hasValue(1);
    }
  }

  static class Authors {
    @Cacheable(cacheNames = "authors", sync = true)
    public String find(String id) {
      return "anonymous";
    }
  }

  private static boolean hasLease(RedisServerProcess server, String key) {
    String pattern = "pdk:*:cache:books::" + RawValues.digest(key.getBytes(UTF_8));
    return !((List<?>) server.console().command("KEYS", pattern)).isEmpty();
  }
}
