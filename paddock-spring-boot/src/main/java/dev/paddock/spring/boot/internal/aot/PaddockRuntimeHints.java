/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.aot;

import dev.paddock.spi.FillStore;
import dev.paddock.spi.LeaseStoreProvider;
import dev.paddock.spi.MarkerStore;
import dev.paddock.spi.StoreProvider;
import dev.paddock.spring.boot.internal.ArtifactDetector;
import dev.paddock.spring.boot.internal.SpringFeatures;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.connection.FactoryStores;
import dev.paddock.spring.boot.internal.load.CallTrace;
import dev.paddock.spring.boot.internal.manager.JsonCodecs;
import java.util.List;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.AbstractCacheInvoker;
import org.springframework.cache.interceptor.AbstractCacheResolver;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.data.redis.cache.BatchStrategies;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Registers native image hints for Paddock's scripts, store providers, class path checks and
 * reflection. {@code CachedTypesProcessor} registers the types of cached values.
 */
public final class PaddockRuntimeHints implements RuntimeHintsRegistrar {
  PaddockRuntimeHints() {}

  @Override
  public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
    hints.resources().registerPattern("dev/paddock/redis/*.lua");
    hints.resources().registerPattern("dev/paddock/jdbc/*.sql");
    for (Class<?> service : List.of(StoreProvider.class, LeaseStoreProvider.class)) {
      hints.resources().registerPattern("META-INF/services/" + service.getName());
      ServiceLoader.load(service, loader).stream()
          .forEach(
              provider ->
                  hints
                      .reflection()
                      .registerType(provider.type(), MemberCategory.INVOKE_PUBLIC_CONSTRUCTORS));
    }
    for (List<String> names : List.of(JsonCodecs.JACKSON_3_CLASSES, JsonCodecs.JACKSON_2_CLASSES)) {
      names.forEach(name -> hints.reflection().registerTypeIfPresent(loader, name, type -> {}));
    }
    hints.reflection().registerType(SimpleKey.class, type -> type.withField("params"));
    hints
        .reflection()
        .registerTypeIfPresent(
            loader, FactoryStores.LETTUCE_FACTORY_CLASS, type -> type.withField("configuration"));
    registerAdoptionHints(hints, loader);
    for (Class<?> store : List.of(FillStore.class, MarkerStore.class)) {
      hints.proxies().registerJdkProxy(store);
      hints.reflection().registerType(store, MemberCategory.INVOKE_PUBLIC_METHODS);
    }
    registerFeatureDetectionHints(hints, loader);
    registerJpaSessionHints(hints, loader);
    // The engine calls the getters of these classes by reflection, to recognize an overload.
    for (String name :
        List.of(
            "io.grpc.Status",
            "io.grpc.StatusException",
            "io.grpc.StatusRuntimeException",
            "io.r2dbc.spi.R2dbcException",
            "java.sql.SQLException",
            TransactionSystemException.class.getName())) {
      hints.reflection().registerTypeIfPresent(loader, name, MemberCategory.INVOKE_PUBLIC_METHODS);
    }
  }

  /** Registers the members that the outbox reads to find the age of a JPA session. */
  private static void registerJpaSessionHints(RuntimeHints hints, @Nullable ClassLoader loader) {
    hints
        .reflection()
        .registerTypeIfPresent(
            loader,
            SpringInternals.JPA_FACTORY_CLASS,
            type -> type.withField("entityManagerInitializer"));
    for (String name : List.of("EntityManagerHolder", "EntityManagerProxy")) {
      hints
          .reflection()
          .registerTypeIfPresent(
              loader, "org.springframework.orm.jpa." + name, MemberCategory.INVOKE_PUBLIC_METHODS);
    }
  }

  private static void registerFeatureDetectionHints(
      RuntimeHints hints, @Nullable ClassLoader loader) {
    hints
        .resources()
        .registerPattern(ArtifactDetector.ADOPT_MARKER_FILE)
        .registerPattern(ArtifactDetector.MANAGER_MARKER_FILE);
    for (Class<?> type :
        List.of(Cache.class, CacheAspectSupport.class, AbstractCacheInvoker.class)) {
      hints.reflection().registerType(type, MemberCategory.INVOKE_DECLARED_METHODS);
    }
    for (String name :
        List.of(
            SpringFeatures.TRANSACTION_LISTENER_CLASS,
            SpringFeatures.RECENT_LETTUCE_CLASS,
            CallTrace.TRACER_CLASS_NAME)) {
      hints.reflection().registerTypeIfPresent(loader, name, type -> {});
    }
  }

  private static void registerAdoptionHints(RuntimeHints hints, @Nullable ClassLoader loader) {
    for (Class<?> type :
        List.of(
            RedisCacheManager.class,
            RedisCacheManager.RedisCacheManagerBuilder.class,
            BatchStrategies.scan(1).getClass(),
            RedisCache.class,
            TransactionAwareCacheDecorator.class,
            TransactionAwareCacheManagerProxy.class,
            CompositeCacheManager.class,
            AbstractCacheResolver.class,
            ClassUtils.resolveClassName(SpringInternals.DEFAULT_WRITER_CLASS, loader))) {
      ReflectionUtils.doWithFields(type, hints.reflection()::registerField);
    }
    for (Class<?> callback : TransactionAwareCacheDecorator.class.getNestMembers()) {
      hints
          .reflection()
          .registerType(
              TypeReference.of(callback.getName()),
              type ->
                  ReflectionUtils.doWithFields(callback, field -> type.withField(field.getName())));
    }
    hints.reflection().registerType(RedisCacheWriter.class, MemberCategory.INVOKE_PUBLIC_METHODS);
    hints
        .proxies()
        .registerJdkProxy(AopProxyUtils.completeJdkProxyInterfaces(RedisCacheWriter.class));
  }
}
