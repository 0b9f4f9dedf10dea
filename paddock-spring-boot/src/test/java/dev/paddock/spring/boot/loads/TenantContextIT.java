/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.util.Objects.requireNonNullElse;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import io.micrometer.context.ContextRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheConfig;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.support.NoOpCache;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.task.TaskDecorator;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;

/**
 * Two tenants load the same ID. Wherever plain Spring runs the application's code as the caller's
 * tenant, Paddock must do so too. {@code SuspendTenantsIT} covers suspend functions.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("FutureReturnValueIgnored") // Each call's outcome is read from the caches.
final class TenantContextIT {
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
  private static final String NO_TENANT = "main";

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final CloudRedisProxy proxy;
  private final AtomicInteger ids = new AtomicInteger();

  enum Shape {
    BLOCKING,
    FUTURE,
    MONO,
    FLUX,
    SYNC_BLOCKING,
    SYNC_FUTURE,
    SYNC_MONO,
    SYNC_FLUX
  }

  enum Carrier {
    THREAD_LOCAL,
    DECORATOR,
    REACTOR,
    REACTOR_AND_UNRELATED_DECORATOR
  }

  /** The places where the application reads its tenant. */
  enum Use {
    PREFIX,
    METHOD,
    SECOND_CACHE,
    TTL
  }

  enum Path {
    LONE_MISS,
    TAKEOVER,
    EARLY_REFRESH,
    LIMIT_QUEUE
  }

  /** One call's data source, which records the tenant of the method that queries it. */
  static final class Source {
    final CompletableFuture<String> queriedAs = new CompletableFuture<>();
    final CompletableFuture<String> reply = new CompletableFuture<>();

    CompletableFuture<String> query() {
      queriedAs.complete(tenant());
      return reply;
    }
  }

  @CacheConfig(cacheResolver = "twoLevels")
  static class Prices {
    @Cacheable(
        cacheNames = {"prices", "local"},
        key = "#p0")
    public String blocking(int id, Source source) {
      return source.query().join();
    }

    @Cacheable(
        cacheNames = {"prices", "local"},
        key = "#p0")
    public CompletableFuture<String> future(int id, Source source) {
      return source.query();
    }

    @Cacheable(
        cacheNames = {"prices", "local"},
        key = "#p0")
    public Mono<String> mono(int id, Source source) {
      return Mono.fromFuture(source.query());
    }

    @Cacheable(
        cacheNames = {"prices", "local"},
        key = "#p0")
    public Flux<String> flux(int id, Source source) {
      return mono(id, source).flux();
    }

    @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
    public String syncBlocking(int id, Source source) {
      return blocking(id, source);
    }

    @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
    public CompletableFuture<String> syncFuture(int id, Source source) {
      return future(id, source);
    }

    @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
    public Mono<String> syncMono(int id, Source source) {
      return mono(id, source);
    }

    @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
    public Flux<String> syncFlux(int id, Source source) {
      return flux(id, source);
    }
  }

  TenantContextIT() throws IOException {
    proxy = new CloudRedisProxy(redis.port());
  }

  @AfterEach
  void stop() throws IOException {
    Hooks.disableAutomaticContextPropagation();
    ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
    proxy.close();
    redis.close();
  }

  @Test
  @Tag("ci")
  void tenantInReactorsContext_reachesAllThatItDoesInPlainSpring() {
    compare(Carrier.REACTOR_AND_UNRELATED_DECORATOR, Shape.MONO, Shape.FLUX);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void everyCell_isNoWorseThanPlainSpring(Carrier carrier) {
    compare(carrier, Shape.values());
  }

  private void compare(Carrier carrier, Shape... shapes) {
    SoftAssertions table = new SoftAssertions();
    try (Application plain = new Application(carrier, Instance.WITHOUT_PADDOCK)) {
      for (Path path : Path.values()) {
        try (Application adopted = new Application(carrier, propertiesFor(path))) {
          for (Shape shape : shapes) {
            for (boolean delayed : List.of(false, true)) {
              // Plain Spring handles all misses alike, so compare every path with its uncontended
              // miss.
              Set<Use> expected = plain.usesWithRightTenant(shape, delayed, Path.LONE_MISS);
              if (shape == Shape.BLOCKING || (shape == Shape.MONO && plain.usesReactor)) {
                assertThat(expected).as("plain Spring, %s", shape).containsOnly(Use.values());
              }
              if (carrier == Carrier.DECORATOR) {
                expected.add(Use.METHOD);
              }
              if (path == Path.EARLY_REFRESH) {
                expected.remove(Use.SECOND_CACHE);
              }
              expected.removeAll(adopted.usesWithRightTenant(shape, delayed, path));
              table
                  .assertThat(expected)
                  .as("wrong tenant: %s, %s, delayed=%s", path, shape, delayed)
                  .isEmpty();
            }
          }
        }
      }
    }
    table.assertAll();
  }

  private static String[] propertiesFor(Path path) {
    return switch (path) {
      case LONE_MISS, TAKEOVER -> new String[0];
      case EARLY_REFRESH -> new String[] {"paddock.caches.prices.early-refresh-at=1e-9"};
      case LIMIT_QUEUE ->
          new String[] {
            "paddock.load-limits.db.permits=1",
            "paddock.load-limits.db.lease-time=1m",
            "paddock.defaults.load-limit=db"
          };
    };
  }

  @Test
  @Tag("ci")
  void waiter_decodesTheValueAndFillsItsSecondCache_asItsTenant() {
    try (Application app = new Application(Carrier.REACTOR_AND_UNRELATED_DECORATOR)) {
      Source first = app.startHeldLoad("north", 1);
      var waiter = app.call("north", Shape.MONO, 1, new Source());
      Instance.awaitWaiters(1, app.instance);
      app.prefixTenants.clear();

      first.reply.complete("shared");

      assertThat(waiter.join()).isEqualTo("shared");
      assertThat(app.secondCacheTenants).containsEntry("shared", "north");
      assertThat(app.prefixTenants).containsOnly("north");
    }
  }

  @Test
  @Tag("ci")
  void subscriberOnAnotherThread_keepsItsTenant_andTheMethodGetsTheCallers() {
    try (Application app = new Application(Carrier.DECORATOR)) {
      Source source = new Source();
      source.reply.complete("price");
      Mono<String> price =
          Library.later(() -> as("north", () -> app.prices.mono(1, source))).join();
      // Redis replies in order, so once this read returns, the call above has seen its miss. Only
      // then subscribe.
      app.cache.retrieve(2).join();

      as("south", price::block);

      assertThat(source.queriedAs).isCompletedWithValue("north");
    }
  }

  private static String tenant() {
    return requireNonNullElse(TENANT.get(), NO_TENANT);
  }

  /** Runs a task as a tenant, and checks that the thread still has that tenant afterwards. */
  private static <T> T as(String tenant, Supplier<T> task) {
    TENANT.set(tenant);
    try {
      T result = task.get();
      assertThat(tenant()).as("the thread's own tenant").isEqualTo(tenant);
      return result;
    } finally {
      TENANT.remove();
    }
  }

  private static Runnable carryTenant(Runnable task) {
    String tenant = TENANT.get();
    return () -> {
      TENANT.set(tenant);
      try {
        task.run();
      } finally {
        TENANT.remove();
      }
    };
  }

  /** Unwraps the list in which Spring caches the element of a Flux. */
  private static Object element(Object cached) {
    return cached instanceof List<?> list ? list.get(0) : String.valueOf(cached);
  }

  private final class Application implements AutoCloseable {
    final Map<Object, String> ttlTenants = new ConcurrentHashMap<>();
    final Map<Object, String> secondCacheTenants = new ConcurrentHashMap<>();
    final Set<String> prefixTenants = ConcurrentHashMap.newKeySet();
    final boolean usesReactor;
    final Instance instance;
    final Prices prices;
    final Cache cache;

    Application(Carrier carrier, String... properties) {
      usesReactor =
          carrier == Carrier.REACTOR || carrier == Carrier.REACTOR_AND_UNRELATED_DECORATOR;
      if (usesReactor) {
        ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", TENANT);
        Hooks.enableAutomaticContextPropagation();
      }
      instance =
          new Instance(
              proxy.port(),
              context -> registerBeans(context, carrier),
              Stream.concat(Stream.of(Instance.ADOPTED), Stream.of(properties))
                  .toArray(String[]::new));
      prices = instance.context.getBean(Prices.class);
      cache = instance.cache("prices");
      // Connect now, because call() delays Redis's replies, which would block the handshake.
      cache.retrieve(0).join();
    }

    private void registerBeans(AnnotationConfigApplicationContext context, Carrier carrier) {
      context.register(Prices.class);
      context.registerBean(RedisCacheConfiguration.class, this::configuration);
      context.registerBean(
          "twoLevels", CacheResolver.class, () -> resolver(context.getBean(CacheManager.class)));
      if (carrier == Carrier.DECORATOR) {
        context.registerBean(TaskDecorator.class, () -> TenantContextIT::carryTenant);
      } else if (carrier == Carrier.REACTOR_AND_UNRELATED_DECORATOR) {
        context.registerBean(TaskDecorator.class, () -> task -> task);
      }
    }

    private RedisCacheConfiguration configuration() {
      return RedisCacheConfiguration.defaultCacheConfig()
          .computePrefixWith(name -> {
            prefixTenants.add(tenant());
            return tenant() + ":" + name + "::";
          })
          .entryTtl((key, value) -> {
            ttlTenants.put(element(value), tenant());
            return Duration.ofHours(10);
          });
    }

    private CacheResolver resolver(CacheManager manager) {
      Cache local =
          new NoOpCache("local") {
            @Override
            public void put(Object key, Object value) {
              secondCacheTenants.put(element(value), tenant());
            }
          };
      return call ->
          call.getOperation().getCacheNames().stream()
              .map(name -> name.equals("local") ? local : manager.getCache(name))
              .toList();
    }

    Set<Use> usesWithRightTenant(Shape shape, boolean delayed, Path path) {
      int id = ids.incrementAndGet();
      Set<Use> right = EnumSet.allOf(Use.class);
      for (String tenant : List.of("north", "south")) {
        String value = tenant + id;
        Source source = new Source();
        if (!delayed) {
          source.reply.complete(value);
        }
        CompletableFuture<?> result = reachMethod(path, tenant, shape, id, source);
        eventually(() -> source.reply.isDone() || source.reply.getNumberOfDependents() > 0);
        as("bystander", () -> source.reply.complete(value));
        result.join();
        eventually(() -> ownerOf(id, value) != null);
        instance.awaitIdle();
        right.removeIf(use ->
            !tenant.equals(
                switch (use) {
                  case PREFIX -> ownerOf(id, value);
                  case METHOD -> source.queriedAs.join();
                  case SECOND_CACHE -> secondCacheTenants.get(value);
                  case TTL -> ttlTenants.get(value);
                }));
      }
      return right;
    }

    /** Returns the tenant whose key holds the value, or null if there is none. */
    private String ownerOf(int id, String value) {
      return Stream.of("north", "south", "bystander", NO_TENANT)
          .filter(tenant -> value.equals(element(as(tenant, () -> cache.get(id, Object.class)))))
          .findFirst()
          .orElse(null);
    }

    /** Starts a call, and arranges for its method to run in the way that {@code path} names. */
    private CompletableFuture<?> reachMethod(
        Path path, String tenant, Shape shape, int id, Source source) {
      if (path == Path.LONE_MISS) {
        return call(tenant, shape, id, source);
      }
      if (path == Path.EARLY_REFRESH) {
        return hitUntilRefresh(tenant, shape, id, source);
      }
      Source blocker = startHeldLoad(path == Path.TAKEOVER ? tenant : "west", id);
      CompletableFuture<?> result = call(tenant, shape, id, source);
      Instance.awaitWaiters(1, instance);
      blocker.reply.completeExceptionally(new IllegalStateException("the query failed"));
      return result;
    }

    private CompletableFuture<?> hitUntilRefresh(
        String tenant, Shape shape, int id, Source source) {
      as(
          tenant,
          () ->
              cache.putIfAbsent(
                  id,
                  shape == Shape.FLUX || shape == Shape.SYNC_FLUX
                      ? new ArrayList<>(List.of("old"))
                      : "old"));
      redis.console().command("EXPIRE", tenant + ":prices::" + id, "3600");
      AtomicReference<CompletableFuture<?>> result = new AtomicReference<>();
      eventually(() -> {
        result.set(call(tenant, shape, id, source));
        CompletableFuture.anyOf(result.get(), source.queriedAs).join();
        return source.queriedAs.isDone();
      });
      return result.get();
    }

    Source startHeldLoad(String tenant, int id) {
      Source source = new Source();
      call(tenant, Shape.SYNC_BLOCKING, id, source);
      source.queriedAs.join();
      return source;
    }

    /**
     * Makes a call, and delays Redis's reply until the call has returned. Otherwise a race would
     * decide which thread continues.
     */
    CompletableFuture<?> call(String tenant, Shape shape, int id, Source source) {
      CompletableFuture<Boolean> returned = new CompletableFuture<>();
      proxy.replyRewriter = reply -> returned.thenApply(done -> reply).join();
      try {
        return as(
            tenant,
            () ->
                switch (shape) {
                  case BLOCKING ->
                      Library.later(() -> as(tenant, () -> prices.blocking(id, source)));
                  case FUTURE -> prices.future(id, source);
                  case MONO -> subscribe(prices.mono(id, source));
                  case FLUX -> subscribe(prices.flux(id, source).last());
                  case SYNC_BLOCKING ->
                      Library.later(() -> as(tenant, () -> prices.syncBlocking(id, source)));
                  case SYNC_FUTURE -> prices.syncFuture(id, source);
                  case SYNC_MONO -> subscribe(prices.syncMono(id, source));
                  case SYNC_FLUX -> subscribe(prices.syncFlux(id, source).last());
                });
      } finally {
        returned.complete(true);
      }
    }

    private CompletableFuture<String> subscribe(Mono<String> result) {
      return result.contextCapture().toFuture();
    }

    @Override
    public void close() {
      instance.close();
    }
  }
}
