/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.near;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.paddock.CacheAside;
import dev.paddock.HotKeys;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.fixture.CommandStats;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.internal.actuator.ReportListeners;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests one application with a near cache and the outbox. In most tests, a proxy drops Redis's
 * invalidation messages, so that only the instance's own writes can invalidate the near cache.
 */
final class NearCacheIT {
  private static RedisServerProcess redis;
  private static ReportProxy proxy;
  private static Instance app;
  private static TransactionTemplate transaction;
  private static Services services;
  private static CacheAside<String, String> aside;
  private static String id;

  public static class Services {
    @Cacheable(cacheNames = "pages", key = "#p0")
    public String load(String id, Supplier<String> body) {
      return body.get();
    }

    @Cacheable(cacheNames = "unprotected", key = "#p0")
    public String loadUnprotected(String id, Supplier<String> body) {
      return body.get();
    }

    @CachePut(cacheNames = "pages", key = "#p0")
    public String put(String id, Supplier<String> body) {
      return body.get();
    }

    @CacheEvict(cacheNames = "books", key = "#p0")
    public void evict(String id) {}

    @Leased(value = "job", waitTime = "10s")
    public String leased(Supplier<String> body) {
      return body.get();
    }
  }

  @BeforeAll
  static void start() throws Exception {
    DataSource database =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    Outbox.createTable(database);
    var transactions = new DataSourceTransactionManager(database);
    transaction = new TransactionTemplate(transactions);
    redis = RedisServerProcess.start();
    proxy = new ReportProxy(redis.port());
    app =
        new Instance(
            proxy.port(),
            context -> {
              context.register(Services.class, ReportListeners.class);
              context.registerBean(MeterRegistry.class, SimpleMeterRegistry::new);
              context.registerBean(DataSource.class, () -> database);
              context.registerBean(DataSourceTransactionManager.class, () -> transactions);
            },
            Instance.ADOPTED,
            NearHits.ON,
            NearHits.LONG_LIVED,
            "spring.cache.redis.enable-statistics=true",
            "paddock.caches.unprotected.protection=off",
            "paddock.outbox.enabled=true");
    services = app.context.getBean(Services.class);
    aside = Templates.aside(app, Templates.plain(app));
  }

  @AfterAll
  static void stop() throws Exception {
    app.close();
    proxy.close();
    redis.close();
  }

  @BeforeEach
  void copyAnOldValue() {
    id = UUID.randomUUID().toString();
    proxy.losesReports = true;
    awaitCopyOf("old");
  }

  private static void awaitCopyOf(String value) {
    assertThat(app.library.find(id, () -> value)).isEqualTo(value);
    app.awaitIdle();
    NearHits.await(redis, () -> assertThat(read()).isEqualTo(value));
  }

  private static String read() {
    return app.library.find(id, () -> "new");
  }

  private static void deleteUnnoticed() {
    redis.console().command("DEL", "books::" + id);
  }

  private static PaddockEndpoint endpoint() {
    return new PaddockEndpoint(app.context.getBeanFactory(), HotKeys.create(), List::of);
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC", "OPTIONAL", "FUTURE", "SYNC_FUTURE", "MONO"})
  void popularKey_isAnsweredWithoutRedis(Library.Shape shape) {
    NearHits.await(
        redis, () -> assertThat(shape.read(app.library, id, () -> "new")).isEqualTo("old"));
  }

  @Test
  void cacheWithoutANearCacheConfigured_sendsAGetForEveryRead() {
    for (int i = 0; i < 20; i++) {
      assertThat(NearHits.sendsGet(redis, () -> services.load(id, () -> "page"))).isTrue();
      read();
    }
  }

  @Test
  @Tag("ci")
  void repliesQueuedOnTheSharedConnection_doNotStopTheEchoes() {
    long before = CommandStats.calls(redis, "pttl");
    List<CompletableFuture<String>> reads = new ArrayList<>();
    proxy.otherRepliesReleased = new CompletableFuture<>();
    try {
      // Each echo sends one PTTL. Read in the background, in case a read goes to Redis.
      Instance.eventually(() -> {
        reads.add(Library.later(NearCacheIT::read));
        return CommandStats.calls(redis, "pttl") > before + 8;
      });
    } finally {
      proxy.otherRepliesReleased.complete(null);
    }

    assertThat(reads).map(CompletableFuture::join).containsOnly("old");
    // The late replies to the echoes must not reach the application's next command.
    assertThat(Templates.plain(app).opsForValue().increment(id)).isOne();
  }

  @Test
  void nearHits_giveEachCallerItsOwnBytes() {
    var writer = ((RedisCache) app.cache("books")).getNativeCache();
    byte[] key = ("books::" + id).getBytes(UTF_8);

    NearHits.await(redis, () -> Arrays.fill(writer.get("books", key), (byte) 0));

    assertThat(read()).isEqualTo("old");
  }

  @Test
  void nearHits_showInStatisticsMetersAndTheReport() {
    RedisCache cache = (RedisCache) app.cache("books");
    var meter =
        app.context
            .getBean(MeterRegistry.class)
            .get("paddock.read")
            .tags("cache", "books", "result", "near")
            .counter();
    long hits = cache.getStatistics().getHits();
    double nearHits = meter.count();

    long readsInRedis =
        Stream.generate(() -> NearHits.sendsGet(redis, NearCacheIT::read))
            .limit(20)
            .filter(sent -> sent)
            .count();

    assertThat(cache.getStatistics().getHits()).isEqualTo(hits + 20);
    assertThat(meter.count()).isEqualTo(nearHits + 20 - (double) readsInRedis);
    assertThat(endpoint().one("books").toString())
        .contains(
            "nearHits=" + (long) meter.count(),
            "near-max-entries=1000",
            "near-time-to-live=PT1H",
            "near-tracking=true");
    assertThat(endpoint().one("pages") + "").doesNotContain("near-max-entries");
  }

  @ParameterizedTest
  @ValueSource(strings = {"DEL", "FLUSHALL"})
  void delOrFlushallByAnotherClient_dropsTheNearCacheEntry(String command) {
    proxy.losesReports = false;

    redis.console().command(command, command.equals("DEL") ? "books::" + id : "SYNC");

    eventually(() -> read().equals("new"));
  }

  static Stream<Arguments> ownWrites() {
    Map<String, Consumer<String>> writes =
        Map.ofEntries(
            Map.entry("@CachePut", id -> app.library.save(id, "new")),
            Map.entry("@CacheEvict", id -> services.evict(id)),
            Map.entry("@CacheEvict of all entries", id -> app.library.evictAll()),
            Map.entry("Cache.put", id -> app.cache("books").put(id, "new")),
            Map.entry("Cache.evictIfPresent", id -> app.cache("books").evictIfPresent(id)),
            Map.entry("Cache.invalidate", id -> app.cache("books").invalidate()),
            Map.entry(
                "Cache.putIfAbsent",
                id -> {
                  deleteUnnoticed();
                  app.cache("books").putIfAbsent(id, "new");
                }),
            Map.entry("cache-aside", id -> aside.delete("books::" + id)),
            Map.entry(
                "cache-aside, several keys", id -> aside.deleteAll(List.of("books::" + id, "x"))),
            Map.entry("cache-aside, pattern", id -> aside.deleteMatching("books::*")),
            Map.entry("outbox, one key", id -> commitAfterRefill(() -> services.evict(id))),
            Map.entry("outbox, all entries", id -> commitAfterRefill(app.library::evictAll)),
            Map.entry("endpoint", id -> endpoint().invalidate("books", id, null, null)));
    return writes.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(write -> arguments(write.getKey(), write.getValue()));
  }

  /**
   * Evicts in a transaction, while another caller puts the old row back into the near cache before
   * the commit. Only the outbox's eviction can then remove it.
   */
  private static void commitAfterRefill(Runnable eviction) {
    transaction.executeWithoutResult(status -> {
      eviction.run();
      Library.later(
              () -> {
                awaitCopyOf("old");
                return true;
              })
          .join();
    });
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("ownWrites")
  void writeByThisProcess_isVisibleToTheNextReadEvenIfRedisInvalidationsAreLost(
      String route, Consumer<String> write) {
    write.accept(id);

    assertThat(read()).isEqualTo("new");
    app.awaitIdle();
    NearHits.await(redis, () -> assertThat(read()).isEqualTo("new"));
  }

  static Stream<Arguments> callersThatCouldStoreAValue() {
    Map<String, Function<Supplier<String>, String>> callers =
        Map.of(
            "a load", read -> services.load(id, read),
            "an unprotected load", read -> services.loadUnprotected(id, read),
            "a cache-aside's load", read -> aside.get(id, Duration.ofMinutes(5), read::get),
            "a @CachePut method", read -> services.put(id, read),
            "a read-write transaction", read -> transaction.execute(status -> read.get()),
            "a @Leased method", read -> services.leased(read),
            "a lease's work", NearCacheIT::underLease,
            "a ShedLock job", NearCacheIT::underShedLock,
            "a registry's lock", NearCacheIT::underRegistryLock);
    return callers.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(caller -> arguments(caller.getKey(), caller.getValue()));
  }

  private static String underLease(Supplier<String> read) {
    return app.context
        .getBean(LeaseLock.class)
        .callIfAcquired(id, LeaseOptions.defaults(), lease -> read.get())
        .value();
  }

  private static String underShedLock(Supplier<String> read) {
    SimpleLock lock =
        new PaddockLockProvider(app.context.getBean(LeaseLock.class))
            .lock(new LockConfiguration(Instant.now(), id, Duration.ofMinutes(1), Duration.ZERO))
            .orElseThrow();
    try {
      return read.get();
    } finally {
      lock.unlock();
    }
  }

  private static String underRegistryLock(Supplier<String> read) {
    Lock lock = new PaddockLockRegistry(app.context.getBean(LeaseLock.class), "locks").obtain(id);
    lock.lock();
    try {
      return read.get();
    } finally {
      lock.unlock();
    }
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("callersThatCouldStoreAValue")
  void readInsideALoaderCachePutLockOrWriteTransaction_bypassesTheNearCache(
      String name, Function<Supplier<String>, String> caller) {
    deleteUnnoticed();

    assertThat(caller.apply(NearCacheIT::read)).isEqualTo("new");
  }

  @Test
  void mostReadsInReadWriteTransactions_areExplainedInTheReport() {
    assertThat(endpoint().one("books") + "").doesNotContain("skipped the near cache");

    eventually(() -> {
      transaction.executeWithoutResult(status -> IntStream.range(0, 100).forEach(i -> read()));
      return (endpoint().one("books") + "")
          .matches(".*nearCacheNote=\\d+ reads skipped .*read-write transaction.*");
    });
  }

  @Test
  void readInAReadOnlyTransaction_isServedFromTheNearCache() {
    var readOnly = new TransactionTemplate(transaction.getTransactionManager());
    readOnly.setReadOnly(true);

    NearHits.await(redis, () -> readOnly.executeWithoutResult(status -> read()));
  }

  @ParameterizedTest
  @EnumSource(names = {"OBSERVE", "OFF"})
  void switchingProtectionOff_servesNoCopiesAndDropsThem(ProtectionMode mode) {
    PaddockSwitch protection = app.context.getBean(PaddockSwitch.class);
    protection.set("books", mode);
    try {
      for (int i = 0; i < 5; i++) {
        assertThat(NearHits.sendsGet(redis, NearCacheIT::read)).isTrue();
      }
      deleteUnnoticed();
    } finally {
      protection.reset();
    }

    assertThat(read()).isEqualTo("new");
  }
}
