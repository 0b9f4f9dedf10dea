/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Instance.awaitWaiters;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheAside;
import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.fixture.PooledJedis;
import dev.paddock.spring.boot.internal.redis.Interception;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.HotSwappableTargetSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.support.SimpleThreadScope;
import org.springframework.data.redis.RedisConnectionFailureException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests proxies, subclasses and sessions between a caller and Redis, which may route by tenant. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
final class InterceptionIT {
  private static final Duration TTL = Duration.ofMinutes(10);
  private static final ThreadLocal<Integer> TENANT = ThreadLocal.withInitial(() -> 0);
  private static RedisServerProcess redis;
  private static Instance plain;

  record LazyBeans(@Lazy StringRedisTemplate template, @Lazy RedisConnectionFactory factory) {}

  static final class SelectsDatabase implements MethodInterceptor {
    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
      Object result = call.proceed();
      if (result instanceof RedisConnection connection) {
        connection.select(TENANT.get());
      }
      return result;
    }
  }

  static final class Traces implements MethodInterceptor {
    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
      return call.proceed();
    }
  }

  static class ScopedBeans {
    @Bean
    @Scope(value = "thread", proxyMode = ScopedProxyMode.TARGET_CLASS)
    LettuceConnectionFactory factory() {
      return new LettuceConnectionFactory();
    }

    @Bean
    @Scope(value = "thread", proxyMode = ScopedProxyMode.TARGET_CLASS)
    StringRedisTemplate template(RedisConnectionFactory factory) {
      return new StringRedisTemplate(factory);
    }
  }

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
    plain = new Instance(redis.port(), beans -> beans.register(LazyBeans.class), Instance.ADOPTED);
  }

  /** Another test's marks would cause second loads. */
  @BeforeEach
  void flush() {
    plain.awaitIdle();
    redis.console().command("FLUSHALL");
  }

  @AfterAll
  static void stop() {
    plain.close();
    redis.close();
  }

  private static Instance startOnJedis(MethodInterceptor advice) {
    return new Instance(
        redis.port(),
        advised(advice),
        Instance.ADOPTED,
        "spring.data.redis.client-type=jedis",
        PooledJedis.PROPERTY);
  }

  private static Consumer<AnnotationConfigApplicationContext> advised(MethodInterceptor advice) {
    BeanPostProcessor processor =
        new BeanPostProcessor() {
          @Override
          public Object postProcessAfterInitialization(Object bean, String name) {
            return bean instanceof RedisConnectionFactory ? proxy(bean, advice) : bean;
          }
        };
    return context -> context.getBeanFactory().addBeanPostProcessor(processor);
  }

  @SuppressWarnings("unchecked") // A subclass of the target's class.
  private static <T> T proxy(T target, MethodInterceptor advice) {
    ProxyFactory proxy = new ProxyFactory(target);
    proxy.setProxyTargetClass(true);
    proxy.addAdvice(advice);
    return (T) proxy.getProxy();
  }

  private static CacheAside<String, String> aside(Instance app, StringRedisTemplate template) {
    return app.context.getBean(CacheAsideFactory.class).create("users", template);
  }

  private static StringRedisTemplate template(Instance app) {
    return app.context.getBean(StringRedisTemplate.class);
  }

  private static <T> CompletableFuture<T> as(int tenant, Supplier<T> call) {
    return later(() -> {
      TENANT.set(tenant);
      return call.get();
    });
  }

  private static void assertKeepsTenantsApart(Instance app, Function<Library.Query, String> read) {
    HeldQuery query = new HeldQuery(() -> "one");
    var first = as(1, () -> read.apply(query));
    query.awaitRuns(1);
    var same = as(1, () -> read.apply(query));
    var other = as(2, () -> read.apply(() -> "two"));
    awaitWaiters(2, app);
    query.release();
    assertThat(List.of(first.join(), same.join(), other.join()))
        .containsExactly("one", "one", "two");
    assertThat(query.runs()).isEqualTo(1);
  }

  @Test
  void tenantRoutingAopAdviceOnTheFactory_keepsTenantsApart_andWarnsOnce(CapturedOutput output) {
    try (Instance app = startOnJedis(new SelectsDatabase())) {
      CacheAside<String, String> aside = aside(app, template(app));
      assertKeepsTenantsApart(app, query -> app.library.find("1", query));
      assertKeepsTenantsApart(app, query -> aside.get("menu", TTL, query::get));
      assertThat(redis.console().command("EXISTS", "books::1", "menu")).isEqualTo(0L);
      assertThat(output.getAll()).containsOnlyOnce(SelectsDatabase.class.getName());

      app.context.getBean(LeaseLock.class);
      assertThat(output.getAll()).containsOnlyOnce("locks bypass it");
    }
  }

  @Test
  void failedEvictionOfOneTenant_isNotRetriedForAnother() {
    MethodInterceptor oneIsDown =
        call -> {
          if (TENANT.get() == 1) {
            throw new RedisConnectionFailureException("down");
          }
          return call.proceed();
        };
    try (Instance app = startOnJedis(oneIsDown)) {
      app.library.save("kept", "saved");
      assertThatThrownBy(as(1, () -> app.cache("books").evictIfPresent("kept"))::join)
          .hasRootCauseMessage("down");
      assertThat(app.library.find("kept", () -> "miss")).isEqualTo("saved");
      app.cache("books").evict("kept");
    }
  }

  @Test
  void clearOfOneTenant_doesNotWaitForTheStalledServerOfAnother() {
    var stall = new AtomicReference<>(CompletableFuture.completedFuture(true));
    MethodInterceptor defaultStalls =
        call -> {
          if (call.getMethod().getName().equals("getConnection") && TENANT.get() == 0) {
            stall.get().join();
          }
          return new SelectsDatabase().invoke(call);
        };
    try (Instance app = startOnJedis(defaultStalls)) {
      as(4, () -> app.library.save("1", "saved")).join();
      stall.set(new CompletableFuture<>());
      try {
        assertThat(as(4, () -> app.cache("books").invalidate()))
            .succeedsWithin(Duration.ofSeconds(20));
      } finally {
        stall.get().complete(true);
      }
      assertThat(as(4, () -> app.library.find("1", () -> "cleared")).join()).isEqualTo("cleared");
    }
  }

  @Test
  void connectionFactoryThatThrowsWithoutATenant_stillStoresAndEvictsForATenantsCalls(
      CapturedOutput output) {
    MethodInterceptor strict =
        call -> {
          if (call.getMethod().getName().equals("getConnection") && TENANT.get() == 0) {
            throw new IllegalStateException("no tenant");
          }
          return new SelectsDatabase().invoke(call);
        };
    try (Instance app = startOnJedis(strict)) {
      Cache books = app.cache("books");
      CacheAside<String, String> aside = aside(app, template(app));
      TENANT.set(3);
      assertThat(app.library.find("1", () -> "loaded")).isEqualTo("loaded");
      assertThat(app.library.find("1", () -> "miss")).isEqualTo("loaded");
      app.library.save("1", "saved");
      assertThat(app.library.find("1", () -> "miss")).isEqualTo("saved");
      Instance.TRANSACTION.executeWithoutResult(status -> books.evict("1"));
      assertThat(books.get("1", () -> "evicted")).isEqualTo("evicted");
      books.clear();
      assertThat(app.library.find("1", () -> "cleared")).isEqualTo("cleared");
      aside.put("menu", "put", TTL);
      assertThat(aside.get("menu", TTL, () -> "miss")).isEqualTo("put");
      aside.delete("menu");
      assertThat(aside.get("menu", TTL, () -> "deleted")).isEqualTo("deleted");
      assertThat(aside.get("menu", TTL, () -> "miss")).isEqualTo("deleted");

      // An eviction without a tenant must not be queued for replay. The replay could never succeed,
      // and the key would stay a miss for every tenant.
      assertThatThrownBy(as(0, () -> books.evictIfPresent("1"))::join)
          .hasRootCauseMessage("no tenant");
      assertThat(app.library.find("1", () -> "miss")).isEqualTo("cleared");
      assertThat(output.getAll()).containsOnlyOnce("could not revoke");
    } finally {
      TENANT.remove();
    }
  }

  @Test
  void aopAdviceOnTheConnectionFactory_turnsCachingOff_unlessListedAsTrustedAdvice(
      CapturedOutput output) {
    try (Instance app = new Instance(redis.port(), advised(new Traces()))) {
      app.cache("books").put("own", "put");
      assertThat(app.library.find("own", () -> "first")).isEqualTo("first");
      assertThat(app.library.find("own", () -> "second")).isEqualTo("second");
    }
    assertThat(output.getAll())
        .contains(Traces.class.getName(), "spring.cache.type", "trusted-advice");
    String trusted = "paddock.trusted-advice=" + Traces.class.getName();
    try (Instance app = new Instance(redis.port(), advised(new Traces()), trusted)) {
      Instance.assertHerdLoadsOnce(Shape.PLAIN, app);
    }
  }

  @Test
  void aopAdviceListedAsTrusted_methodReturningAFutureLoadsOnce_withoutAWarning(
      CapturedOutput output) {
    String trusted = "paddock.trusted-advice=" + Traces.class.getName();
    try (Instance app =
        new Instance(redis.port(), advised(new Traces()), Instance.ADOPTED, trusted)) {
      Instance.assertHerdLoadsOnce(Shape.FUTURE, app);
    }
    assertThat(output.getAll()).doesNotContain("trusted-advice");
  }

  @Test
  void deleteThroughALazyProxy_discardsALoadThroughTheUnproxiedTemplate() {
    LazyBeans lazy = plain.context.getBean(LazyBeans.class);
    for (var template : List.of(lazy.template(), new StringRedisTemplate(lazy.factory()))) {
      String key = UUID.randomUUID().toString();
      HeldQuery old = new HeldQuery(() -> "old");
      CacheAside<String, String> reader = aside(plain, template(plain));
      var slow = later(() -> reader.get(key, TTL, old::get));
      old.awaitRuns(1);
      aside(plain, template).delete(key);
      old.release();
      slow.join();
      assertThat(reader.get(key, TTL, () -> "new")).isEqualTo("new");
    }
  }

  @Test
  void cacheAside_inASessionCallbackThatSelectsADatabase_readsAndStoresInThatDatabase() {
    var factory = new LettuceConnectionFactory("127.0.0.1", redis.port());
    factory.setShareNativeConnection(false);
    factory.afterPropertiesSet();
    var template = new StringRedisTemplate(factory);
    CacheAside<String, String> aside = aside(plain, template);
    Function<String, SessionCallback<String>> loading =
        value ->
            new SessionCallback<>() {
              @Override
              public <K, V> String execute(RedisOperations<K, V> session) {
                RedisCallback<Boolean> select =
                    connection -> {
                      connection.select(TENANT.get());
                      return true;
                    };
                session.execute(select);
                return aside.get("settings", TTL, () -> value);
              }
            };
    try {
      assertThat(as(1, () -> template.execute(loading.apply("one"))).join()).isEqualTo("one");
      assertThat(as(2, () -> template.execute(loading.apply("two"))).join()).isEqualTo("two");
      assertThat(as(1, () -> template.execute(loading.apply("miss"))).join()).isEqualTo("one");
      assertThat(redis.console().command("EXISTS", "settings")).isEqualTo(0L);
    } finally {
      factory.destroy();
    }
  }

  @Test
  void scopedProxy_ofATemplateIsUnwrappedPerCall_butOfAFactoryCountsAsIntercepting() {
    try (var context = new AnnotationConfigApplicationContext()) {
      context.getBeanFactory().registerScope("thread", new SimpleThreadScope());
      context.register(ScopedBeans.class);
      context.refresh();
      Interception interception = new Interception(context, List.of());
      ProxyFactory swappable = new ProxyFactory();
      swappable.setTargetSource(new HotSwappableTargetSource(new LettuceConnectionFactory()));
      for (Object factory : List.of(context.getBean("factory"), swappable.getProxy())) {
        assertThat(
                interception.isPlainOrWarn(
                    interception.unwrap((RedisConnectionFactory) factory), ""))
            .isFalse();
      }
      StringRedisTemplate scoped = context.getBean(StringRedisTemplate.class);
      assertThat(interception.isPlainOrWarn(interception.unwrap(scoped), "")).isTrue();
      assertThat(later(() -> interception.unwrap(scoped)).join())
          .isNotSameAs(interception.unwrap(scoped));
    }
  }

  @Test
  void templateSubclass_overridingACommandHook_countsAsIntercepting_unlessListedAsTrusted() {
    Interception interception = new Interception(plain.context, List.of());
    var starts =
        new StringRedisTemplate() {
          @Override
          public void afterPropertiesSet() {}
        };
    var rewrites =
        new StringRedisTemplate() {
          @Override
          protected <T> @Nullable T postProcessResult(
              @Nullable T result, RedisConnection connection, boolean existing) {
            return null;
          }
        };
    assertThat(interception.isPlainOrWarn(starts, "")).isTrue();
    assertThat(interception.isPlainOrWarn(rewrites, "")).isFalse();
    assertThat(interception.isPlainOrWarn(interception.unwrap(proxy(starts, new Traces())), ""))
        .isFalse();
    List<String> trusted = List.of(rewrites.getClass().getName());
    assertThat(new Interception(plain.context, trusted).isPlainOrWarn(rewrites, "")).isTrue();
  }
}
