/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Application.Shape;
import dev.paddock.spring.boot.differential.Catalog.Request;
import dev.paddock.spring.boot.differential.Setup.Feature;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.JdbcTemplate;

/** One running instance of the application. */
final class Node implements AutoCloseable {
  final JdbcTemplate jdbc;
  final Transaction.Service transactions;
  private final int instance;
  private final History history;
  private final Deployment redis;
  private final ConfigurableApplicationContext context;
  private final Catalog catalog;

  /** The hand-written methods that replace the annotated ones, or null. */
  private final @Nullable AsideCatalog aside;

  Node(Beans beans, int instance) {
    this.instance = instance;
    history = beans.history();
    redis = beans.redis();
    context = beans.start(instance);
    catalog = context.getBean(Catalog.class);
    aside =
        history.application.setup().has(Feature.CACHE_ASIDE)
            ? new AsideCatalog(
                context.getBean(StringRedisTemplate.class),
                new RecordingErrorHandler(history, instance),
                history.application.setup().has(Feature.POLICIES),
                history.withPaddock ? context.getBean(CacheAsideFactory.class) : null)
            : null;
    jdbc = new JdbcTemplate(context.getBean(DataSource.class));
    transactions = context.getBean(Transaction.Service.class);
  }

  /** Calls the method of that kind and shape. A blocking method has ended when this returns. */
  CompletableFuture<String> invoke(Kind kind, Shape shape, Request request) {
    if (aside != null) {
      return CompletableFuture.completedFuture(aside.invoke(kind, request));
    }
    boolean unless = history.application.unless();
    return switch (shape) {
      case BLOCKING, SYNC ->
          CompletableFuture.completedFuture(
              switch (kind) {
                case PUT -> catalog.put(request);
                case EVICT -> catalog.evict(request);
                case CLEAR -> catalog.clear(request);
                default ->
                    shape == Shape.SYNC
                        ? catalog.findSync(request)
                        : unless ? catalog.findUnless(request) : catalog.find(request);
              });
      case FUTURE ->
          switch (kind) {
            case PUT -> catalog.putFuture(request);
            case EVICT -> catalog.evictFuture(request);
            case CLEAR -> catalog.clearFuture(request);
            default -> unless ? catalog.findFutureUnless(request) : catalog.findFuture(request);
          };
      case MONO ->
          (switch (kind) {
                case PUT -> catalog.putMono(request);
                case EVICT -> catalog.evictMono(request);
                case CLEAR -> catalog.clearMono(request);
                default -> unless ? catalog.findMonoUnless(request) : catalog.findMono(request);
              })
              .toFuture();
    };
  }

  @Nullable String peek(Action action) {
    if (aside != null) {
      return aside.peek(action);
    }
    return requireNonNull(context.getBean(CacheManager.class).getCache(action.cache()))
        .get(action.key(), String.class);
  }

  /**
   * Deletes the value directly in Redis, bypassing the cache. In a run with faults, it uses another
   * client, because the template's connection may be broken.
   */
  void delete(Action action) {
    if (history.application.healthy()) {
      context.getBean(StringRedisTemplate.class).delete(action.redisKey());
      awaitWrites();
    } else {
      redis.delete(action.tenant(), action.redisKey());
    }
  }

  /** Whether Redis holds the action's key. Safe to call from any thread. */
  boolean holds(Action action) {
    return redis.holds(action.tenant(), action.redisKey());
  }

  /** Calls the cached method, and returns null on a miss. It neither loads nor stores a value. */
  @Nullable String readWithoutLoading(Action action) {
    Request request =
        new Request(
            action.cache(),
            action.key(),
            () -> {
              throw new Database.QueryFailure(null, null);
            });
    try {
      return invoke(Kind.READ, history.application.shape(), request).join();
    } catch (RuntimeException e) {
      return null;
    }
  }

  /** Loads until a lease shows that Paddock protects the cache, so that no run passes vacuously. */
  void warmUp() {
    if (history.application.connectsEarly()) {
      awaitConnected();
    }
    AtomicBoolean leased = new AtomicBoolean();
    Waits.retry(
        "a load under a lease",
        () -> {
          String key = UUID.randomUUID().toString();
          List<String> earlier = warmUpRecords();
          Request request =
              new Request(
                  "warm-up",
                  key,
                  () -> {
                    leased.set(!earlier.containsAll(warmUpRecords()));
                    return key;
                  });
          invoke(Kind.READ, history.application.shape(), request).join();
          return leased.get() == (history.withPaddock && history.modes.isOn(instance));
        });
  }

  private List<String> warmUpRecords() {
    return redis.records().stream()
        .map(History.LeaseRecord::name)
        .filter(name -> name.contains("warm-up"))
        .toList();
  }

  /** Waits until the application's own connections write to the current primary. */
  void awaitConnected() {
    awaitConnected(Tenants.NONE);
    if (history.application.setup().hasTenants()) {
      Tenants.ALL.forEach(this::awaitConnected);
    }
  }

  private void awaitConnected(int tenant) {
    RedisConnectionFactory factory = factory();
    Waits.retry(
        "a write on the primary",
        () ->
            Tenants.as(
                tenant,
                () -> {
                  String key = UUID.randomUUID().toString();
                  new StringRedisTemplate(factory).opsForValue().set(key, "");
                  if (tenant == Tenants.NONE
                      && factory instanceof LettuceConnectionFactory lettuce) {
                    new ReactiveStringRedisTemplate(lettuce)
                        .opsForValue()
                        .set(key + "r", "")
                        .block();
                    return redis.holds(tenant, key) && redis.holds(tenant, key + "r");
                  }
                  return redis.holds(tenant, key);
                }));
  }

  /** Waits for the writes that Paddock sends in the background, unless a fault may delay them. */
  void awaitWrites() {
    if (history.withPaddock && history.application.healthy()) {
      Waits.within(
          Waits.GRACE,
          () ->
              ProtectionContext.adoptedStores(context.getBeanFactory())
                  .flatMap(AdoptedStore::caches)
                  .allMatch(cache -> cache.writeSequencer().isIdle()));
    }
  }

  void switchTo(ProtectionMode mode) {
    context.getBean(PaddockSwitch.class).setAll(mode);
  }

  void repoint() {
    context.getBeansOfType(RedisConnectionFactory.class).values().forEach(this::repoint);
  }

  private void repoint(RedisConnectionFactory factory) {
    if (factory instanceof LettuceConnectionFactory lettuce) {
      lettuce.stop();
      lettuce.getStandaloneConfiguration().setPort(redis.port());
      lettuce.start();
    } else if (factory instanceof JedisConnectionFactory jedis) {
      jedis.stop();
      requireNonNull(jedis.getStandaloneConfiguration()).setPort(redis.port());
      jedis.start();
    }
  }

  void rebuild() {
    context.getBean(RebuildingManager.class).rebuild();
    warmUp();
  }

  private RedisConnectionFactory factory() {
    return context.getBean(CacheManager.class) instanceof RebuildingManager manager
        ? manager.factory()
        : context.getBean(RedisConnectionFactory.class);
  }

  void stop() {
    context.stop();
    if (context.getBean(CacheManager.class) instanceof RebuildingManager manager) {
      manager.factory().destroy();
    }
  }

  @Override
  public void close() {
    context.close();
  }
}
