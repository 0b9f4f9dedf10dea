/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.WITHOUT_PADDOCK;
import static dev.paddock.spring.boot.fixture.Instance.assertHerdLoadsOnce;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Instance.manager;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.CacheEvent;
import dev.paddock.Codecs;
import dev.paddock.HotKeys;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.PaddockListener;
import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.fixture.PooledJedis;
import dev.paddock.spring.boot.fixture.RedisKeys;
import dev.paddock.spring.boot.fixture.Redisson;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.internal.actuator.PaddockEndpoint;
import dev.paddock.spring.boot.internal.actuator.PaddockHealth;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.redis.FactoryTransport;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import dev.paddock.testkit.VirtualEnvironment;
import dev.paddock.testkit.internal.CloudRedisProxy;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactoryBean;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.LoggingCacheErrorHandler;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.serializer.StringRedisSerializer;
import org.springframework.data.redis.util.ByteUtils;
import org.springframework.data.repository.Repository;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Adoption of the cache managers and connection factories that applications build. */
@ExtendWith(OutputCaptureExtension.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class AdoptionIT {
  private static final String JEDIS = "spring.data.redis.client-type=jedis";

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final List<Instance> started = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    started.forEach(Instance::close);
    redis.close();
  }

  private Instance start(String... properties) {
    return start(context -> {}, properties);
  }

  private Instance start(Consumer<AnnotationConfigApplicationContext> beans, String... properties) {
    Instance instance = new Instance(redis.port(), beans, properties);
    started.add(instance);
    return instance;
  }

  private boolean exists(String key) {
    return redis.console().command("EXISTS", key).equals(1L);
  }

  private static void assertProtected(Instance here, Instance there) {
    assertHerdLoadsOnce(Shape.UNLESS, here, there);
    assertHerdLoadsOnce(Shape.SYNC, here, there);
    for (Consumer<String> eviction :
        List.<Consumer<String>>of(
            there.cache("books")::evictIfPresent, id -> there.cache("books").invalidate())) {
      String id = UUID.randomUUID().toString();
      HeldQuery query = new HeldQuery(() -> "old");
      var load = later(() -> here.library.find(id, query));
      query.awaitRuns(1);
      eviction.accept(id);
      query.release();
      assertThat(load.join()).isEqualTo("old");
      assertThat(here.library.find(id, () -> "new")).isEqualTo("new");
    }
    there.expireMarks();
  }

  @Test
  void instancesWithAndWithoutPaddock_shareValuesAndEvictions() {
    Library old = start(ADOPTED, WITHOUT_PADDOCK).library;
    old.find("1", () -> "before");
    eventually(() -> exists("books::1"));
    Instance upgraded = start(ADOPTED);
    assertThat(upgraded.context.getBean(CacheManager.class))
        .isExactlyInstanceOf(RedisCacheManager.class);
    assertThat(upgraded.library.find("1", () -> "cold")).isEqualTo("before");

    old.evict("1");
    eventually(() -> !exists("books::1"));
    assertThat(upgraded.library.find("1", () -> "after")).isEqualTo("after");
    eventually(() -> exists("books::1"));
    assertThat(old.find("1", () -> "cold")).isEqualTo("after");
    upgraded.library.evictAll();
    eventually(() -> !exists("books::1"));

    HeldQuery query = new HeldQuery(() -> "outdated");
    var load = later(() -> upgraded.library.find("1", query));
    query.awaitRuns(1);
    old.save("1", "saved");
    eventually(() -> exists("books::1"));
    query.release();
    load.join();
    assertThat(old.find("1", () -> "cold")).isEqualTo("saved");

    upgraded.library.find("2", () -> null);
    upgraded.close();
    assertThat(old.find("2", () -> "cold")).isNull();
  }

  @Test
  @Tag("ci")
  void resultExcludedByUnless_withoutWaiters_isNotSerialized() {
    List<String> serialized = new CopyOnWriteArrayList<>();
    var serializer =
        new StringRedisSerializer() {
          @Override
          public byte[] serialize(String value) {
            serialized.add(value);
            return super.serialize(value);
          }
        };
    var configuration =
        RedisCacheConfiguration.defaultCacheConfig()
            .serializeValuesWith(SerializationPair.fromSerializer(serializer));
    Library library =
        start(
                manager(factory ->
                    RedisCacheManager.builder(factory).cacheDefaults(configuration).build()))
            .library;
    library.unless("1", () -> "draft");
    library.unless("1", () -> "Tides");
    assertThat(serialized).containsExactly("Tides");
  }

  /** On Spring Boot 4, {@code @CacheEvict} returns before Redis has executed the eviction. */
  @Test
  void cacheEvict_duringALoad_discardsTheLoadedValue() {
    Library here = start(ADOPTED).library;
    Library there = start(ADOPTED).library;
    for (Runnable eviction : List.<Runnable>of(() -> there.evict("1"), there::evictAll)) {
      String loaded =
          here.twoCaches(
              "1",
              () -> {
                assertThat(RedisKeys.withoutMarks(redis, "*")).as("leases").hasSize(2);
                eviction.run();
                eventually(() -> RedisKeys.withoutMarks(redis, "*").isEmpty());
                return "old";
              });
      assertThat(loaded).isEqualTo("old");
      assertThat(RedisKeys.withoutMarks(redis, "*")).isEmpty();
    }
  }

  /** Implemented by a proxy, as Spring Data implements repositories. */
  public interface Titles extends Repository<String, String> {
    @Cacheable(cacheNames = "titles", key = "#p0", unless = "#result == null")
    String findById(String id, Supplier<String> query);
  }

  @Test
  void repositoryProxyMethod_loadsOnce_andAppearsInTheStartupSummary(CapturedOutput log) {
    ProxyFactoryBean factory = new ProxyFactoryBean();
    factory.setTarget(new Object());
    factory.addInterface(Titles.class);
    factory.addAdvice((MethodInterceptor) call -> ((Supplier<?>) call.getArguments()[1]).get());
    Instance instance =
        start(context -> context.registerBean(ProxyFactoryBean.class, () -> factory), ADOPTED);
    Titles titles = instance.context.getBean(Titles.class);
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls = Instance.herd(4, query, library -> titles.findById("1", query), instance);
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(query.runs()).isEqualTo(1);
    assertThat(log.getAll()).contains("titles=adopted");
  }

  @Test
  void cacheHit_sendsOneRedisCommand() {
    Instance app = start(ADOPTED);
    Library library = app.library;
    library.unless("1", () -> "Tides");
    app.awaitIdle();
    redis.console().command("CONFIG", "RESETSTAT");
    library.unless("1", () -> "cold");
    assertThat(new String((byte[]) redis.console().command("INFO", "commandstats"), UTF_8).lines())
        .filteredOn(line -> line.matches("cmdstat_(?!config|ping|time).*"))
        .singleElement()
        .asString()
        .startsWith("cmdstat_get:calls=1,");
  }

  enum Manager {
    SUBCLASS,
    DECORATED,
    COMPOSITE,
    CREATED_ON_DEMAND,
    LOCKING_WRITER,
    DECORATED_WRITER,
    CUSTOM_WRITER,
    WRITER_CLASS
  }

  /** A writer proxy that prefixes keys. The supplier hides the real writer from Paddock. */
  private record Renaming(RedisConnectionFactory factory, Supplier<RedisCacheWriter> writer)
      implements InvocationHandler {
    @Override
    public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
      if (args != null && args.length > 1 && args[1] instanceof byte[] key) {
        args[1] = ByteUtils.concat("app/".getBytes(UTF_8), key);
      }
      return AopUtils.invokeJoinpointUsingReflection(writer.get(), method, args);
    }
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private static CacheManager build(Manager kind, RedisConnectionFactory factory) {
    RedisCacheWriter writer = RedisCacheWriter.nonLockingRedisCacheWriter(factory);
    return switch (kind) {
      case SUBCLASS ->
          new RedisCacheManager(writer, RedisCacheConfiguration.defaultCacheConfig()) {
            @Override
            protected RedisCache createRedisCache(
                String name, RedisCacheConfiguration configuration) {
              return new RedisCache(name, writer, configuration) {
                @Override
                protected String createCacheKey(Object key) {
                  return "own/" + super.createCacheKey(key);
                }
              };
            }
          };
      case DECORATED -> new TransactionAwareCacheManagerProxy(RedisCacheManager.create(factory));
      case COMPOSITE ->
          new CompositeCacheManager(
              new ConcurrentMapCacheManager("local"), RedisCacheManager.create(factory));
      case CREATED_ON_DEMAND -> {
        Supplier<CacheManager> lazy = SingletonSupplier.of(() -> RedisCacheManager.create(factory));
        yield new CompositeCacheManager() {
          @Override
          public Cache getCache(String name) {
            return lazy.get().getCache(name);
          }
        };
      }
      case LOCKING_WRITER ->
          RedisCacheManager.builder(RedisCacheWriter.lockingRedisCacheWriter(factory)).build();
      case DECORATED_WRITER ->
          RedisCacheManager.builder(
                  proxy(
                      RedisCacheWriter.class,
                      new InvocationHandler() {
                        @Override
                        public Object invoke(Object proxy, Method method, Object[] args)
                            throws Throwable {
                          return AopUtils.invokeJoinpointUsingReflection(writer, method, args);
                        }
                      }))
              .build();
      case WRITER_CLASS -> RedisCacheManager.builder(new TemplateWriter(factory)).build();
      case CUSTOM_WRITER ->
          RedisCacheManager.builder(
                  proxy(RedisCacheWriter.class, new Renaming(factory, () -> writer)))
              .build();
    };
  }

  @ParameterizedTest
  @EnumSource
  @Tag("ci")
  void applicationsCacheManager_onJedis_loadsOnce_andDiscardsALoadOnEviction(Manager kind) {
    var beans = manager(factory -> build(kind, factory));
    assertProtected(start(beans, JEDIS), start(beans, JEDIS));
    if (kind == Manager.WRITER_CLASS) {
      assertThat(started.get(0).cache("books").getNativeCache()).isInstanceOf(TemplateWriter.class);
    }
    if (kind == Manager.CUSTOM_WRITER) {
      assertThat((List<?>) redis.console().command("KEYS", "books*")).isEmpty();
    }
  }

  @Test
  @Tag("ci")
  void jedisPoolOfOneConnection_loaderAndWaiterBothFinishWithoutDeadlock() {
    String[] properties = {ADOPTED, JEDIS, "spring.data.redis.jedis.pool.max-active=1"};
    Instance here = start(properties);
    HeldQuery query = new HeldQuery(() -> null);
    var load = later(() -> here.library.unless("1", query));
    query.awaitRuns(1);
    Instance there = start(properties);
    var waiter = later(() -> there.library.unless("1", () -> "Tides"));
    Instance.awaitWaiters(1, there);
    query.release();
    eventually(() -> load.isDone() && waiter.isDone());
    assertThat(waiter.join()).isEqualTo("Tides");
  }

  @Test
  @Tag("ci")
  void startupSummary_listsCacheableMethodsOfLazyBeans_withoutCreatingTheBeans() {
    var context =
        start(
                beans -> beans.registerBean("feeds", Feeds.class, bean -> bean.setLazyInit(true)),
                ADOPTED)
            .context;
    assertThat(
            context.getBean(ProtectionContext.class).summary().describe().get("protectedMethods"))
        .asString()
        .contains("Feeds.mono(String)");
    assertThat(context.getBeanFactory().containsSingleton("feeds")).isFalse();
  }

  static class Feeds {
    @Cacheable(cacheNames = "feeds", key = "#p0")
    public CompletableFuture<String> future(String id, Library.Query query) {
      return later(query);
    }

    @Cacheable("feeds")
    public Mono<String> mono(String id) {
      return Mono.deferContextual(context -> Mono.just(context.getOrDefault("tenant", "none")));
    }
  }

  /**
   * Returns a manager whose asynchronous reads are already complete when Spring gets them, as
   * happens when the calling thread is briefly descheduled.
   */
  private static CacheManager answeringAtOnce(RedisConnectionFactory factory) {
    RedisCacheWriter writer = RedisCacheWriter.nonLockingRedisCacheWriter(factory);
    return new RedisCacheManager(writer, RedisCacheConfiguration.defaultCacheConfig()) {
      @Override
      protected RedisCache createRedisCache(String name, RedisCacheConfiguration configuration) {
        return new RedisCache(name, getCacheWriter(), configuration) {
          @Override
          public CompletableFuture<ValueWrapper> retrieve(Object key) {
            return CompletableFuture.completedFuture(super.retrieve(key).join());
          }
        };
      }
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {WITHOUT_PADDOCK, ADOPTED})
  @Tag("ci")
  void reactiveMethod_whenTheLookupCompletesImmediately_seesTheCallersThreadLocals(String mode) {
    Library library = start(manager(AdoptionIT::answeringAtOnce), mode).library;
    Library.TENANT.set("north");
    assertThat(library.mono("1", () -> Mono.just(Library.TENANT.get())).block()).isEqualTo("north");
    assertThat(library.flux("2", Mono.fromSupplier(Library.TENANT::get).flux()).blockLast())
        .isEqualTo("north");
  }

  @Test
  void asynchronousMethod_doesNotBlockItsCaller_duringAnotherLoad() {
    Library here = start(manager(AdoptionIT::answeringAtOnce)).library;
    Library there = start(manager(AdoptionIT::answeringAtOnce)).library;
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls =
        later(() ->
            Stream.of(here, here, there, there).map(each -> each.future("1", query)).toList());
    eventually(calls::isDone);
    query.release();
    assertThat(calls.join()).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(query.runs()).isEqualTo(1);
  }

  @Test
  @Tag("ci")
  void customCacheInterceptor_isKept_andMethodsItLeavesUnprotectedAreLogged(CapturedOutput log) {
    Consumer<AnnotationConfigApplicationContext> beans =
        context ->
            context.registerBean(
                "own",
                CacheInterceptor.class,
                () -> {
                  CacheInterceptor own = new CacheInterceptor() {};
                  own.setCacheOperationSource(context.getBean(CacheOperationSource.class));
                  return own;
                },
                definition -> definition.setPrimary(true));
    Instance instance = start(beans.andThen(context -> context.register(Feeds.class)));
    assertHerdLoadsOnce(Shape.PLAIN, instance);
    Feeds feeds = instance.context.getBean(Feeds.class);
    assertThat(log.getAll()).doesNotContain("Feeds.future", "Feeds.mono");
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls = Instance.herd(4, query, library -> feeds.future("1", query).join(), instance);
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(query.runs()).isEqualTo(1);
    assertThat(feeds.mono("2").contextWrite(context -> context.put("tenant", "north")).block())
        .isEqualTo("north");
    assertThat(feeds.mono("2").block()).isEqualTo("north");
    assertHerdLoadsOnce(Shape.SYNC, start(beans, ADOPTED));
    assertThat(log.getAll()).contains("Library.unless(String, Query): it is intercepted by");
  }

  @Test
  void twoCacheManagers_onDifferentDatabases_eachLoadOnceAndWriteToTheirOwnDatabase() {
    RedisConnectionFactory other =
        start(ADOPTED, WITHOUT_PADDOCK, "spring.data.redis.database=1")
            .context
            .getBean(RedisConnectionFactory.class);
    Instance instance =
        start(
            manager(factory -> {
              RedisCacheManager lists =
                  RedisCacheManager.builder(other)
                      .initialCacheNames(Set.of("lists"))
                      .disableCreateOnMissingCache()
                      .build();
              lists.initializeCaches();
              return new CompositeCacheManager(lists, RedisCacheManager.create(factory));
            }));
    assertHerdLoadsOnce(Shape.LIST, instance);
    assertThat(redis.console().command("DBSIZE")).isEqualTo(0L);
    assertHerdLoadsOnce(Shape.PLAIN, instance);
    assertThat(redis.console().command("DBSIZE")).as("a value and its receipt").isEqualTo(2L);
  }

  @Test
  @Tag("ci")
  void lease_isRenewedDuringALoad_andTakenOverWithoutRenewal() {
    List<CacheEvent> events = new CopyOnWriteArrayList<>();
    Instance stalled =
        start(ADOPTED, "paddock.caches.books.lease-time=200ms", "paddock.defaults.renewal=false");
    Instance healthy =
        start(
            context -> context.registerBean(PaddockListener.class, () -> events::add),
            ADOPTED,
            JEDIS,
            "paddock.caches.books.lease-time=3s");
    HeldQuery lost = new HeldQuery(() -> "late");
    var first = later(() -> stalled.library.find("1", lost));
    lost.awaitRuns(1);
    healthy.library.find(
        "1",
        () -> {
          eventually(() -> events.stream().anyMatch(CacheEvent.LeaseRenewed.class::isInstance));
          return "taken over";
        });
    lost.release();
    assertThat(first.join()).isEqualTo("late");
    assertThat(healthy.library.find("1", lost)).isEqualTo("taken over");
    assertThat(events)
        .extracting(event -> event.getClass().getSimpleName())
        .containsOnlyOnce("Miss", "LoadStarted", "FillEnded", "Hit");
  }

  /** Runs in a class loader that has no Lettuce. */
  public static final class JedisOnly implements IntConsumer {
    public JedisOnly() {}

    @Override
    public void accept(int port) {
      try (Instance instance = new Instance(port, ADOPTED)) {
        assertThat(instance.context.getBean(RedisConnectionFactory.class))
            .isInstanceOf(JedisConnectionFactory.class);
        assertHerdLoadsOnce(Shape.UNLESS, instance);
      }
    }
  }

  @Test
  @Tag("ci")
  void application_withoutLettuceOnTheClassPath_usesJedis_andConcurrentMissesLoadOnce()
      throws Exception {
    List<URL> path = new ArrayList<>();
    for (String entry :
        StringUtils.delimitedListToStringArray(
            System.getProperty("java.class.path"), File.pathSeparator)) {
      if (!entry.contains("lettuce-core") && !entry.contains("netty")) {
        path.add(Path.of(entry).toUri().toURL());
      }
    }
    try (var loader =
        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Thread.currentThread().setContextClassLoader(loader);
      ((IntConsumer) loader.loadClass(JedisOnly.class.getName()).getConstructor().newInstance())
          .accept(redis.port());
    }
  }

  @Test
  void lockHeldThroughJedis_cannotBeAcquiredThroughLettuce_andViceVersa() {
    assertSharesLocksWithLettuce(start(ADOPTED, JEDIS));
  }

  private void assertSharesLocksWithLettuce(Instance instance) {
    LeaseLock other = instance.context.getBean(LeaseLock.class);
    LeaseLock lettuce = start(ADOPTED).context.getBean(LeaseLock.class);
    LeaseOptions options = LeaseOptions.defaults().leaseTime(Duration.ofMinutes(10));
    long token;
    try (Lease first = other.tryAcquire("job", options).orElseThrow()) {
      token = first.fencingToken();
      assertThat(lettuce.tryAcquire("job", options)).isEmpty();
    }
    try (Lease second = lettuce.tryAcquire("job", options).orElseThrow()) {
      assertThat(second.fencingToken()).isGreaterThan(token);
      assertThat(other.tryAcquire("job", options)).isEmpty();
    }
  }

  @Test
  void paddocksCacheManager_onJedis_loadsOnce() {
    assertHerdLoadsOnce(Shape.PLAIN, start(JEDIS), start(JEDIS));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  @Tag("ci")
  void pubSubNotifications_arriveThroughTheApplicationsConnectionFactory(String client) {
    assertNotifies(start(ADOPTED, "spring.data.redis.client-type=" + client));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lettuce", "jedis"})
  @Tag("ci")
  void deleteMatching_proxyHidesKeysFromScripts_stillDeletesAllMatches(String client)
      throws IOException {
    try (CloudRedisProxy endpoint = new CloudRedisProxy(redis.port());
        Instance app =
            new Instance(endpoint.port(), ADOPTED, "spring.data.redis.client-type=" + client);
        Paddock paddock =
            Paddock.newBuilder()
                .commandTimeout(Duration.ofMinutes(1))
                .store((environment, options) ->
                    RedisFillStore.open(
                        new FactoryTransport(
                            app.context.getBean(RedisConnectionFactory.class), environment),
                        environment,
                        options))
                .build()) {
      endpoint.hideKeysFromScripts();
      redis.console().command("MSET", "user:1", "old", "user:2", "old");

      paddock.cacheAside("users", Codecs.string()).build().deleteMatching("user:*");

      assertThat(redis.console().command("KEYS", "user:*")).isEqualTo(List.of());
    }
  }

  private void assertNotifies(Instance instance) {
    FactoryTransport transport =
        new FactoryTransport(
            instance.context.getBean(RedisConnectionFactory.class), new VirtualEnvironment(0));
    for (int round = 0; round < 3; round++) {
      List<String> received = new CopyOnWriteArrayList<>();
      List<HintSubscription> subscriptions = new ArrayList<>();
      for (String channel : List.of("a", "b")) {
        HintSubscription subscription =
            transport.subscribe(
                channel.getBytes(UTF_8), message -> received.add(new String(message, UTF_8)));
        subscriptions.add(subscription);
        assertThat(subscription.ready().toCompletableFuture().join()).isTrue();
        redis.console().command("PUBLISH", channel, channel);
        eventually(() -> received.contains(channel));
      }
      subscriptions.forEach(HintSubscription::close);
      eventually(() -> ((List<?>) redis.console().command("PUBSUB", "CHANNELS")).isEmpty());
    }
    transport.close();
  }

  @Test
  @Tag("ci")
  void redissonConnectionFactory_loadsOnce_deliversPubSub_andSharesLocksWithLettuce() {
    assumeTrue(
        ClassUtils.isPresent("org.redisson.Redisson", null), "Redisson is tested on Spring Boot 4");
    Consumer<AnnotationConfigApplicationContext> beans =
        context ->
            context.registerBean(
                RedisConnectionFactory.class, () -> Redisson.factory(redis.port()));
    String oneLoad = "paddock.defaults.confirm-loads=auto";
    Instance here = start(beans, ADOPTED, oneLoad);
    assertProtected(here, start(beans, ADOPTED, oneLoad));
    assertNotifies(here);
    assertSharesLocksWithLettuce(here);
  }

  @Test
  @Tag("ci")
  void redisCluster_withLettuceAndJedis_loadsOnce_andDiscardsALoadOnEviction() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      String nodes = "spring.data.redis.cluster.nodes=127.0.0.1:" + cluster.masters().get(0).port();
      try (Instance lettuce = start(ADOPTED, nodes);
          Instance jedis = start(ADOPTED, nodes, JEDIS)) {
        assertProtected(lettuce, jedis);
        assertProtected(jedis, lettuce);
      }
    }
  }

  @Test
  @Tag("ci")
  void sentinel_withLettuceAndJedis_loadsOnceBeforeAndAfterAFailover() {
    try (SentinelGroup group = SentinelGroup.start()) {
      String master = "spring.data.redis.sentinel.master=" + SentinelGroup.NAME;
      String nodes = "spring.data.redis.sentinel.nodes=" + group.addresses();
      String database = "spring.data.redis.database=2";
      try (Instance lettuce = start(ADOPTED, master, nodes, database);
          Instance jedis = start(ADOPTED, master, nodes, database, JEDIS, PooledJedis.PROPERTY)) {
        assertProtected(lettuce, jedis);
        group.awaitSync();
        group.awaitNewPrimary(group.killPrimary());
        awaitLeases(lettuce, group);
        awaitLeases(jedis, group);
        assertProtected(jedis, lettuce);
      }
    }
  }

  /** Waits until the instance's loads hold a lease on the current primary. */
  private static void awaitLeases(Instance instance, SentinelGroup group) {
    eventually(() -> {
      String id = UUID.randomUUID().toString();
      Library.Query leases =
          () ->
              String.valueOf(
                  group
                      .primary()
                      .console()
                      .command(
                          "EVAL",
                          "redis.call('SELECT', 2) return #redis.call('KEYS', ARGV[1])",
                          "0",
                          "pdk:adopted:*" + id));
      return later(() -> instance.library.find(id, leases).equals("1"))
          .exceptionally(reconnecting -> false)
          .join();
    });
  }

  private static CompletableFuture<String> findAs(
      String tenant, Instance instance, Library.Query query) {
    return later(() -> {
      Library.TENANT.set(tenant);
      return instance.library.find("1", query);
    });
  }

  @Test
  void tenantsWithDifferentKeyPrefixes_missingTheSameKey_loadOncePerTenant() {
    Instance instance =
        start(
            context ->
                context.registerBean(
                    RedisCacheConfiguration.class,
                    () ->
                        RedisCacheConfiguration.defaultCacheConfig()
                            .computePrefixWith(name -> Library.TENANT.get() + name)),
            ADOPTED);
    HeldQuery query = new HeldQuery(Library.TENANT::get);
    var calls =
        Stream.of("north", "south", "north", "south")
            .map(tenant -> findAs(tenant, instance, query))
            .toList();
    query.awaitRuns(2);
    Instance.awaitWaiters(2, instance);
    query.release();
    assertThat(calls)
        .extracting(CompletableFuture::join)
        .containsExactly("north", "south", "north", "south");
    assertThat(query.runs()).isEqualTo(2);
  }

  @Test
  void tenantsWithARoutingFactory_neverShareAValue() {
    Object south =
        start(ADOPTED, WITHOUT_PADDOCK, "spring.data.redis.database=1")
            .context
            .getBean(RedisConnectionFactory.class);
    Instance instance =
        start(
            manager(factory ->
                RedisCacheManager.create(
                    proxy(
                        RedisConnectionFactory.class,
                        (proxy, method, args) ->
                            method.invoke(
                                Library.TENANT.get().equals("south") ? south : factory, args)))));
    assertHerdLoadsOnce(Shape.PLAIN, instance);
    HeldQuery query = new HeldQuery(Library.TENANT::get);
    var calls =
        Stream.of("north", "south", "north", "south")
            .map(tenant -> findAs(tenant, instance, query))
            .toList();
    Instance.awaitWaiters(3, instance);
    query.release();
    assertThat(calls)
        .extracting(CompletableFuture::join)
        .containsExactly("north", "south", "north", "south");
    assertThat(findAs("south", instance, query).join()).isEqualTo("south");
    assertThat(findAs("north", instance, query).join()).isEqualTo("north");
  }

  @Test
  void transactionAwareManager_storesTheLoadedValueAtCommit() {
    Instance instance =
        start(manager(factory -> RedisCacheManager.builder(factory).transactionAware().build()));
    Instance.TRANSACTION.executeWithoutResult(status -> {
      instance.library.find("1", () -> "Tides");
      assertThat(exists("books::1")).isFalse();
    });
    assertThat(instance.library.find("1", () -> "cold")).isEqualTo("Tides");

    Instance.TRANSACTION.executeWithoutResult(status -> {
      instance.library.find("2", () -> "uncommitted");
      assertThat(instance.library.find("2", () -> "again")).isEqualTo("again");
      assertThat(later(() -> instance.library.find("2", () -> "committed")).join())
          .isEqualTo("committed");
      status.setRollbackOnly();
    });
    instance.awaitIdle();
    assertThat(instance.library.find("2", () -> "cold")).isEqualTo("committed");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("ci")
  void transactionThatEvictedAKey_loadsItsOwnRow_despiteAnOlderInFlightLoad(boolean clears) {
    Instance instance = start(ADOPTED);
    HeldQuery outside = new HeldQuery(() -> "old");

    Instance.TRANSACTION.executeWithoutResult(status -> {
      if (clears) {
        instance.cache("books").invalidate();
      } else {
        instance.cache("books").evict("1");
      }
      var older = later(() -> instance.library.find("1", outside));
      outside.awaitRuns(1);
      Library.Query own =
          () -> {
            outside.release();
            older.join();
            return "new";
          };
      assertThat(instance.library.sync("1", own)).isEqualTo("new");
    });

    assertThat(instance.library.find("1", () -> "uncached")).isEqualTo("new");
  }

  @Test
  void unreadableValue_withALenientErrorHandler_isReplacedByOneLoad() {
    Instance instance = start(ADOPTED);
    instance
        .context
        .getBean(CacheInterceptor.class)
        .setErrorHandler(new LoggingCacheErrorHandler());
    redis.console().command("SET", "books::1", "from an older release");
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls = Instance.herd(4, query, library -> library.find("1", query), instance);
    query.release();
    assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
    assertThat(instance.cache("books").get("1", String.class)).isEqualTo("Tides");
    assertThat(query.runs()).isEqualTo(1);
  }

  @Test
  @Tag("ci")
  void methodSlowerThanMaxLoadTime_failsNoCaller_andIsCached() {
    Instance instance = start(ADOPTED, "paddock.defaults.max-load-time=100ms");
    HeldQuery query = new HeldQuery(() -> "slow");
    var load = later(() -> instance.library.find("1", query));
    query.awaitRuns(1);
    assertThat(instance.library.find("1", () -> "own")).isEqualTo("own");
    query.release();
    assertThat(load.join()).isEqualTo("slow");
    eventually(() -> exists("books::1"));
  }

  @Test
  void cacheableFlux_emitsBeforeItCompletes_andADisposedMonoCancelsItsSource() {
    Library library = start(ADOPTED).library;
    assertThat(library.flux("1", Flux.just("first").concatWith(Flux.never())).blockFirst())
        .isEqualTo("first");
    CompletableFuture<String> source = new CompletableFuture<>();
    var subscription = library.mono("1", () -> Mono.fromFuture(source)).subscribe();
    eventually(() -> source.getNumberOfDependents() > 0);
    subscription.dispose();
    eventually(source::isCancelled);
    assertThat(library.mono("1", () -> Mono.just("Tides")).block()).isEqualTo("Tides");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "lettuce ~* -@scripting",
        "jedis ~* -@scripting",
        "lettuce ~books* +@all",
        "jedis ~books* +@all"
      })
  @Tag("ci")
  void aclThatDeniesScriptsOrLeaseKeys_stillCachesAndEvicts_butHealthIsDegraded(String setting) {
    List<String> words = Pattern.compile(" ").splitAsStream(setting).toList();
    redis
        .console()
        .command("ACL", "SETUSER", "app", "on", ">secret", "+@all", words.get(1), words.get(2));
    Instance instance =
        start(
            ADOPTED,
            "spring.data.redis.client-type=" + words.get(0),
            "spring.data.redis.username=app",
            "spring.data.redis.password=secret");
    for (int i = 0; i < 10; i++) {
      assertThat(instance.library.find("1", () -> "Tides")).isEqualTo("Tides");
      eventually(() -> exists("books::1"));
      instance.cache("books").evict("1");
      eventually(() -> !exists("books::1"));
    }
    assertThat(PaddockHealth.of(instance.context.getBeanFactory()).status()).isEqualTo("DEGRADED");
  }

  @Test
  @Tag("ci")
  void redisOutOfMemory_reachesTheErrorHandler_andDegradesHealth() {
    Instance instance = start(ADOPTED, JEDIS);
    Library.Query fillUp =
        () -> String.valueOf(redis.console().command("CONFIG", "SET", "maxmemory", "1"));
    assertThatThrownBy(() -> instance.library.find("1", fillUp)).hasStackTraceContaining("OOM");
    assertThatThrownBy(() -> instance.library.find("2", fillUp)).hasStackTraceContaining("OOM");
    assertThat(PaddockHealth.of(instance.context.getBeanFactory()).details().get("problems"))
        .asString()
        .contains("books", "FULL");
    assertThat(PaddockHealth.of(instance.context.getBeanFactory()).status()).isEqualTo("DEGRADED");
  }

  @Test
  @Tag("ci")
  void customWriterWithoutAConnectionFactory_staysUnprotected_withOneWarning(CapturedOutput log) {
    Instance instance =
        start(
            manager(factory -> {
              RedisCacheWriter writer = RedisCacheWriter.nonLockingRedisCacheWriter(factory);
              return RedisCacheManager.builder(
                      proxy(RedisCacheWriter.class, new Renaming(null, () -> writer)))
                  .build();
            }),
            JEDIS);
    instance.library.find("1", () -> "Tides");
    assertThat(instance.library.find("1", () -> "cold")).isEqualTo("Tides");
    assertThat(log.getAll().lines())
        .filteredOn(line -> line.contains("WARN") && line.matches(".*(Adoption|Summary).*"))
        .singleElement()
        .asString()
        .contains("cannot be adopted");
  }

  @ParameterizedTest
  @ValueSource(strings = {"defaults", "caches.books"})
  void adoptPropertyFalse_concurrentMissesEachLoad_andNoLeaseIsTaken(
      String scope, CapturedOutput log) {
    Library library = start(ADOPTED, "paddock." + scope + ".adopt=false").library;
    HeldQuery query = new HeldQuery(() -> "Tides");
    var calls = Stream.generate(() -> later(() -> library.find("1", query))).limit(2).toList();
    query.awaitRuns(2);
    assertThat(redis.console().command("DBSIZE")).isEqualTo(0L);
    query.release();
    calls.forEach(CompletableFuture::join);
    assertThat(log.getAll()).contains("Library.find(String, Query): adoption is switched off");
  }

  @Test
  void protectionSummary_isLoggedOnce_andShownByTheActuatorEndpoint(CapturedOutput log) {
    Instance instance = start(ADOPTED);
    assertThat(log.getAll())
        .containsOnlyOnce("Paddock protects 13 of 14")
        .contains("shelf:top=adopted", "findAndPut(String, Query): @CachePut");
    assertThat(instance.context.getBean(CacheManager.class).getCacheNames()).isEmpty();
    instance.library.twoCaches("1", () -> "Tides");
    PaddockEndpoint endpoint =
        new PaddockEndpoint(instance.context.getBeanFactory(), HotKeys.create(), List::of);
    assertThat(endpoint.all().get("protection"))
        .asString()
        .contains("books=adopted", "Library.unless(", "@CachePut");
    assertThat(endpoint.one("shelf:top")).containsEntry("mode", "adopted");
    assertThat(endpoint.one("books").get("settings"))
        .asString()
        .contains("max-wait=PT30S", "cool-down=PT0S", "time-to-live=none");
  }
}
