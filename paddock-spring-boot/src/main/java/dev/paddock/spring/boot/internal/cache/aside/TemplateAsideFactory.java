/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside;
import dev.paddock.internal.cache.aside.DefaultCacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.cache.adopt.Adoption;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedOptions;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.load.CallTrace;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;

/** Creates cache-asides, which share their connection factory's engine with adopted caches. */
public final class TemplateAsideFactory implements CacheAsideFactory, SmartInitializingSingleton {
  private static final String CUSTOM_TEMPLATE_WARNING =
      "its cache-asides have no early refresh, no shared load in an outage, and no replay of"
          + " failed writes";

  private static final int MAX_TRACKED_STARTUP_ASIDES = 1_024;

  /** Supplies the engine of each connection factory. Null if Paddock is switched off. */
  private final @Nullable Adoption adoption;

  private final PaddockProperties properties;
  private final Supplier<CallTrace> traceSupplier;
  private final Supplier<CacheErrorHandler> errorHandler;

  /**
   * Whether engines may open during startup. If opening an engine would create a bean too early,
   * this field is false, and calls during startup run unprotected.
   */
  private final boolean mayOpenEnginesEarly;

  /** Cache-asides to open once all singletons exist, unless a call has opened them by then. */
  private final Set<StartupAside> startupAsides = ConcurrentHashMap.newKeySet();

  private volatile boolean started;

  private record StartupAside(String name, RedisTemplate<?, ?> template) {}

  public TemplateAsideFactory(
      @Nullable Adoption adoption,
      PaddockProperties properties,
      Supplier<CallTrace> traceSupplier,
      Supplier<CacheErrorHandler> errorHandler,
      boolean mayOpenEnginesEarly) {
    this.mayOpenEnginesEarly = mayOpenEnginesEarly;
    this.properties = properties;
    this.traceSupplier = traceSupplier;
    this.errorHandler = errorHandler;
    this.adoption = adoption;
  }

  public static TemplateAsideFactory unprotected(
      PaddockProperties properties, Supplier<CacheErrorHandler> errorHandler) {
    return new TemplateAsideFactory(null, properties, () -> CallTrace.NONE, errorHandler, false);
  }

  @Override
  public <K, V> CacheAside<K, V> create(String name, RedisTemplate<K, V> template) {
    requireNonNull(template, "template");
    if (requireNonNull(name, "name").isEmpty() || name.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "the name of a cache-aside must not be empty or have control characters");
    }
    if (!started && startupAsides.size() < MAX_TRACKED_STARTUP_ASIDES) {
      startupAsides.add(new StartupAside(name, template));
    }
    Duration configured = new AdoptedOptions(name, properties).timeToLive();
    Duration ttl =
        configured == null || configured.compareTo(Duration.ofMillis(1)) < 0 ? null : configured;
    return new DefaultCacheAside<>(key -> newKey(name, ttl, template, key));
  }

  @Override
  public <K, V> CacheAside<K, V> create(Cache cache) {
    if (requireNonNull(cache, "cache").getNativeCache() instanceof dev.paddock.Cache) {
      throw new IllegalArgumentException(
          "the cache "
              + cache.getName()
              + " belongs to Paddock's own manager, so call getAll on its native cache instead");
    }
    return new SpringCacheAside<>(cache, () -> adoptIfNew(cache), traceSupplier, errorHandler);
  }

  /** Adopts a cache whose manager was not found at startup. */
  private void adoptIfNew(Cache cache) {
    if (adoption != null && started && !AdoptedWriter.isAdopted(cache.getNativeCache())) {
      adoption.adoptIfNew(cache);
    }
  }

  private <K, V> TemplateKey<K, V> newKey(
      String name, @Nullable Duration ttl, RedisTemplate<K, V> appTemplate, K key) {
    if (adoption == null || !(mayOpenEnginesEarly || started)) {
      return new TemplateKey<>(appTemplate, false, null, name, ttl, key, traceSupplier);
    }
    RedisTemplate<K, V> template = adoption.interception().unwrap(appTemplate);
    boolean plain = adoption.interception().isPlainOrWarn(template, CUSTOM_TEMPLATE_WARNING);
    return new TemplateKey<>(
        template, plain, findOrOpenStore(template), name, ttl, key, traceSupplier);
  }

  /** Looks up the store on every call, because applications replace and restart their factories. */
  private @Nullable AdoptedStore findOrOpenStore(RedisTemplate<?, ?> template) {
    RedisConnectionFactory factory = template.getConnectionFactory();
    return adoption == null || factory == null ? null : adoption.findOrOpenStore(factory);
  }

  public List<String> namesCreatedDuringStartup() {
    return startupAsides.stream().map(StartupAside::name).toList();
  }

  @Override
  public void afterSingletonsInstantiated() {
    started = true;
    for (StartupAside aside : new ArrayList<>(startupAsides)) {
      // Skip a proxied or subclassed template, which may choose its factory per request.
      boolean plain =
          adoption != null
              && adoption.interception().isPlainOrWarn(aside.template, CUSTOM_TEMPLATE_WARNING);
      AdoptedStore store = plain ? findOrOpenStore(aside.template) : null;
      if (store != null) {
        store.getOrOpenCacheAside(aside.name);
      }
    }
  }
}
