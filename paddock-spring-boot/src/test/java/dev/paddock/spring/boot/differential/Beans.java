/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static java.util.Objects.requireNonNull;

import com.zaxxer.hikari.HikariDataSource;
import dev.paddock.CacheEvent;
import dev.paddock.ConfirmLoads;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.spring.boot.PaddockCustomizer;
import dev.paddock.spring.boot.differential.Application.Transactions;
import dev.paddock.spring.boot.differential.Setup.Feature;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.boot.data.redis.autoconfigure.ClientResourcesBuilderCustomizer;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheManager.RedisCacheManagerBuilder;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/** Turns a generated {@link Application} into Spring properties and beans. */
record Beans(
    Schedule schedule,
    History history,
    Deployment redis,
    Database database,
    Executor workers,
    Duration timeout) {

  @EnableCaching
  @EnableTransactionManagement
  static class Caching {
    @Bean
    CacheResolver byRequest(CacheManager manager) {
      return call ->
          List.of(requireNonNull(manager.getCache(((Catalog.Request) call.getArgs()[0]).cache())));
    }
  }

  private record Errors(CacheErrorHandler errorHandler) implements CachingConfigurer {}

  AnnotationConfigApplicationContext start(int instance) {
    var context = new AnnotationConfigApplicationContext();
    properties().applyTo(context);
    context.register(Caching.class);
    context.registerBean(
        Catalog.class, () -> new Catalog(workers, history.application.backgroundWrites()));
    context.registerBean(
        CachingConfigurer.class, () -> new Errors(new RecordingErrorHandler(history, instance)));
    context.registerBean(
        HikariDataSource.class, () -> database.newPool(history.application.pool()));
    context.registerBean(
        Transaction.Manager.class,
        () -> new Transaction.Manager(context.getBean(HikariDataSource.class)));
    context.registerBean(Transaction.Service.class, Transaction.Service::new);
    if (history.application.setup().hasTenants()) {
      Tenants.register(context, history.application, redis.port(), clientTimeout());
    }
    if (history.application.setup().has(Feature.LOST_REPLY)) {
      context.registerBean(
          ClientResourcesBuilderCustomizer.class,
          () -> resources -> resources.nettyCustomizer(redis.replies));
    }
    context.registerBean(
        PaddockCustomizer.class, () -> builder -> builder.listener(event -> note(event, instance)));
    registerManager(context);
    context.register(
        AutoConfigurations.getClasses(
            AutoConfigurations.of(
                DataRedisAutoConfiguration.class,
                CacheAutoConfiguration.class,
                AopAutoConfiguration.class,
                PaddockAutoConfiguration.class)));
    context.refresh();
    return context;
  }

  private void note(CacheEvent event, int instance) {
    if (event instanceof CacheEvent.Hit) {
      history.hits.add(new History.Hit(instance, event.key(), history.tick()));
    } else if (event instanceof CacheEvent.ExtraLoad load
        && load.cause() == CacheEvent.ExtraLoad.Cause.HEDGED) {
      noteHedge(load.cache(), instance);
    }
  }

  /**
   * Records a hedged load. With protection off, a hedge suggests a bug: switching off should
   * already have released all waiters.
   */
  private void noteHedge(String cache, int instance) {
    history.log("instance " + instance + " hedges a load of " + cache);
    history.hedges.add(cache);
    if (history.application.setup().has(Feature.SWITCH)
        && history.application.waitsOnlyForLoads()
        && (!history.modes.isOn(instance)
            || history.calls.stream().anyMatch(this::waitsUnprotected))) {
      history.suspectWaits.add(
          "wait without protection: a call of " + cache + " waited until a hedge");
    }
  }

  private boolean waitsUnprotected(Call call) {
    return call.start != Call.NEVER && !call.gotOn() && !history.modes.isOn(call.action.instance());
  }

  private Duration clientTimeout() {
    if (history.application.setup().has(Feature.LOST_REPLY)) {
      // A command whose reply is lost ends only at this timeout, and blocks the next write until
      // then.
      return Waits.GRACE.dividedBy(4);
    }
    return history.application.impatient() ? timeout : Waits.LIMIT.multipliedBy(5);
  }

  private TestPropertyValues properties() {
    Application application = history.application;
    return TestPropertyValues.of(redis.properties())
        .and(
            "spring.cache.type=redis",
            "spring.data.redis.client-type=" + (application.jedis() ? "jedis" : "lettuce"),
            "spring.data.redis.timeout=" + clientTimeout(),
            "paddock.enabled=" + history.withPaddock,
            "paddock.outbox.enabled=" + history.hasOutbox(),
            "paddock.outbox.name=catalog",
            "paddock.defaults.coordinate=" + application.setup().has(Feature.COORDINATED),
            // On a healthy Redis, a slow machine must not look like an outage or a hung load.
            "paddock.command-timeout=" + (application.healthy() ? Waits.LIMIT : timeout),
            // A slow machine must not look like a crashed writer either, or the outbox relay would
            // deliver its rows twice.
            "paddock.outbox.poll-interval=" + (application.healthy() ? "1h" : "500ms"),
            "paddock.connect-timeout=" + Waits.LIMIT,
            "paddock.defaults.max-load-time=" + Waits.LIMIT.multipliedBy(5))
        .and(
            schedule
                .caches()
                .filter(cache -> application.refreshes())
                .map(cache -> "paddock.caches." + cache)
                .flatMap(cache ->
                    Stream.of(cache + ".time-to-live=1h", cache + ".early-refresh-at=1e-9")))
        .and(
            application.confirmLoads() == ConfirmLoads.AUTO
                ? List.of()
                : List.of("paddock.defaults.confirm-loads=" + application.confirmLoads()))
        .and(
            switch (application.limit()) {
              case NONE -> List.of();
              case MAX_WAIT -> List.of("paddock.defaults.max-wait=200ms");
              case COOL_DOWN -> List.of("paddock.defaults.cool-down=200ms");
              case LOAD_LIMIT ->
                  List.of(
                      "paddock.load-limits.database.permits=2",
                      "paddock.defaults.load-limit=database",
                      "paddock.defaults.max-wait=500ms");
            });
  }

  private void registerManager(AnnotationConfigApplicationContext context) {
    if (history.application.faults().contains(Fault.REBUILD)) {
      context.registerBean(
          RebuildingManager.class,
          () ->
              new RebuildingManager(
                  context.getBean(LettuceConnectionFactory.class), this::manager));
    } else if (history.application.setup().has(Feature.COORDINATED)) {
      boolean deferred = history.application.transactions() == Transactions.DEFERRED;
      context.registerBean(
          CustomCaches.class,
          () -> new CustomCaches(context.getBean(StringRedisTemplate.class), deferred));
    } else if (history.application.ownManager()) {
      context.registerBean(
          RedisCacheManager.class, () -> manager(context.getBean(RedisConnectionFactory.class)));
    } else {
      context.registerBean(
          RedisCacheManagerBuilderCustomizer.class,
          () -> builder -> configure(builder, context.getBean(RedisConnectionFactory.class)));
    }
  }

  private RedisCacheManager manager(RedisConnectionFactory factory) {
    RedisCacheManagerBuilder builder = RedisCacheManager.builder(factory);
    configure(builder, factory);
    return builder.build();
  }

  private void configure(RedisCacheManagerBuilder builder, RedisConnectionFactory factory) {
    Application application = history.application;
    if (application.setup().has(Feature.CUSTOM_WRITER)) {
      builder.cacheWriter(new Base64Writer(new StringRedisTemplate(factory)));
    } else if (!application.backgroundWrites() && !application.jedis()) {
      builder.cacheWriter(RedisCacheWriter.create(factory, writer -> writer.immediateWrites()));
    }
    if (application.transactions() == Transactions.DEFERRED) {
      builder.transactionAware();
    }
  }
}
