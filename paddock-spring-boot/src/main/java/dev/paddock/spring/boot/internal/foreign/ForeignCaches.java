/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.foreign;

import dev.paddock.KeyFormat;
import dev.paddock.spring.boot.PaddockProperties;
import dev.paddock.spring.boot.PaddockProperties.CacheSettings;
import dev.paddock.spring.boot.internal.NativeCaching;
import dev.paddock.spring.boot.internal.WeakIdentityMap;
import dev.paddock.spring.boot.internal.adoption.AdoptedWriter;
import dev.paddock.spring.boot.internal.adoption.Adoption;
import dev.paddock.spring.boot.internal.adoption.CacheGraph;
import dev.paddock.spring.boot.internal.connection.ClientTimeout;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Finds the <em>foreign</em> caches: those with {@code coordinate=true} that have no adopted writer
 * behind them. Their loads are coordinated through the application's connection factory.
 */
public final class ForeignCaches {
  private static final String SPRING_CACHE_PACKAGE = "org.springframework.cache.";

  /** The classes that keep values in this process, or keep none themselves. */
  private static final Set<String> LOCAL_CLASSES =
      Set.of(
          SPRING_CACHE_PACKAGE + "caffeine.CaffeineCache",
          SPRING_CACHE_PACKAGE + "caffeine.CaffeineCacheManager",
          SPRING_CACHE_PACKAGE + "concurrent.ConcurrentMapCacheManager",
          SPRING_CACHE_PACKAGE + "support.CompositeCacheManager",
          SPRING_CACHE_PACKAGE + "support.NoOpCache",
          SPRING_CACHE_PACKAGE + "support.NoOpCacheManager",
          SPRING_CACHE_PACKAGE + "support.SimpleCacheManager",
          SPRING_CACHE_PACKAGE + "transaction.TransactionAwareCacheDecorator",
          SPRING_CACHE_PACKAGE + "transaction.TransactionAwareCacheManagerProxy");

  private static final ThreadLocal<@Nullable Boolean> NOT_INTERCEPTED = new ThreadLocal<>();

  private enum Kind {
    OTHER,
    FOREIGN,
    TRANSACTION_AWARE
  }

  /** The state that all coordinated caches on one connection factory share. */
  record Shared(
      AdoptedStore store,
      LeaseRevoker revoker,
      KeyFormat<Object> keyFormat,
      AnnotatedCaches annotated,
      Map<Object, CacheBehavior> behaviorByEngine) {
    CacheBehavior behavior(AdoptedCache cache) {
      return behaviorByEngine.computeIfAbsent(
          cache.engine(), engine -> new CacheBehavior(cache.name()));
    }
  }

  private final PaddockProperties properties;
  private final Adoption adoption;
  private final Supplier<KeyFormat<Object>> keyFormat;
  private final Map<Cache, Kind> kinds = new WeakIdentityMap<>();
  private final AnnotatedCaches annotated = new AnnotatedCaches();
  private final AtomicReference<@Nullable Shared> shared = new AtomicReference<>();

  /** The factory for leases. Null before startup, or if no cache is coordinated. */
  private volatile @Nullable RedisConnectionFactory factory;

  public ForeignCaches(
      PaddockProperties properties, Adoption adoption, Supplier<KeyFormat<Object>> keyFormat) {
    this.properties = properties;
    this.adoption = adoption;
    this.keyFormat = keyFormat;
  }

  /** Returns the name of a {@code coordinate} property that is true, or null if there is none. */
  public static @Nullable String enablingProperty(PaddockProperties properties) {
    return CacheOptions.cacheNames(properties).stream()
        .filter(name -> isRequested(name, properties))
        .map(
            name ->
                CacheOptions.source(name, properties, "coordinate", CacheSettings::getCoordinate))
        .findFirst()
        .orElse(null);
  }

  /** Opens the engine at startup, so that the first call does not have to. */
  public void start(BeanFactory beans) {
    String property = enablingProperty(properties);
    if (property == null) {
      return;
    }
    RedisConnectionFactory found =
        beans.getBeanProvider(RedisConnectionFactory.class).getIfUnique();
    if (found == null) {
      throw new InvalidPropertyException(
          property,
          new IllegalStateException(
              "loads are coordinated in Redis, which needs exactly one RedisConnectionFactory"
                  + " bean, or a primary one. Add spring-boot-starter-data-redis and set "
                  + ClientTimeout.PROPERTY_PREFIX
                  + ".*, or with Redisson define a RedissonConnectionFactory"));
    }
    factory = found;
    shared(found);
  }

  public boolean isCoordinating() {
    return factory != null;
  }

  public boolean isRequested(String configuredName) {
    return isRequested(configuredName, properties);
  }

  static boolean isRequested(String configuredName, PaddockProperties properties) {
    return CacheOptions.get(configuredName, properties, CacheSettings::getCoordinate).orElse(false);
  }

  public void recordManager(String name, CacheManager manager) {
    annotated.recordManager(name, manager);
  }

  /** Returns the coordinated view of a cache, or null if the cache is not coordinated. */
  public @Nullable ForeignCache find(Cache cache) {
    RedisConnectionFactory redis = factory;
    String name = redis == null ? null : cache.getName();
    if (redis == null || name == null) {
      return null;
    }
    String configured = adoption.names().configuredName(name);
    Kind kind = isRequested(configured) ? kind(cache) : Kind.OTHER;
    Shared common = kind == Kind.OTHER ? null : shared(redis);
    AdoptedCache adopted = common == null ? null : common.store.getOrOpenCoordinated(name);
    return common == null || adopted == null
        ? null
        : new ForeignCache(common, cache, adopted, kind == Kind.TRANSACTION_AWARE);
  }

  /** Returns the shared state, and recreates it if the factory's store has been replaced. */
  private @Nullable Shared shared(RedisConnectionFactory redis) {
    AdoptedStore store = adoption.storeOf(redis);
    return store == null
        ? null
        : shared.updateAndGet(
            known ->
                known != null && known.store == store
                    ? known
                    : new Shared(
                        store,
                        new LeaseRevoker(store),
                        keyFormat.get(),
                        annotated,
                        new ConcurrentHashMap<>()));
  }

  private Kind kind(Cache cache) {
    Kind kind = kinds.get(cache);
    if (kind == null) {
      adoption.adoptIfNew(cache);
      CacheGraph graph = new CacheGraph(cache);
      if (isLocal(graph)
          || graph.all(NativeCaching.class).findAny().isPresent()
          || graph.writerFields().stream()
              .anyMatch(each -> AdoptedWriter.isAdopted(each.writer()))) {
        kind = Kind.OTHER;
      } else {
        boolean defers = graph.all(TransactionAwareCacheDecorator.class).findAny().isPresent();
        kind = defers ? Kind.TRANSACTION_AWARE : Kind.FOREIGN;
      }
      kinds.put(cache, kind);
    }
    return kind;
  }

  /** Returns whether the graph has only Spring's built-in in-process caches and managers. */
  public static boolean isLocal(CacheGraph graph) {
    return Stream.concat(graph.all(Cache.class), graph.all(CacheManager.class))
        .allMatch(ForeignCaches::isLocalClass);
  }

  public static boolean reachesRedis(Cache cache) {
    CacheGraph graph = new CacheGraph(cache);
    return !graph.writerFields().isEmpty()
        || graph.all(RedisConnectionFactory.class).findAny().isPresent()
        || graph.all(Cache.class).anyMatch(each -> isRedisson(each.getClass()));
  }

  static boolean isRedisson(Class<?> type) {
    return type.getName().startsWith("org.redisson.");
  }

  private static boolean isLocalClass(Object node) {
    // Check a ConcurrentMapCache's map too, because it may be a distributed one.
    return node.getClass() == ConcurrentMapCache.class
        ? ((Cache) node).getNativeCache() instanceof ConcurrentHashMap
        : AopUtils.isAopProxy(node) || LOCAL_CLASSES.contains(node.getClass().getName());
  }

  /** Lists only the caches for which a call has already created a {@link CacheBehavior}. */
  public List<String> names() {
    Shared known = shared.get();
    return known == null
        ? List.of()
        : known.behaviorByEngine.values().stream().map(CacheBehavior::name).toList();
  }

  /** Runs a task, and keeps {@link ForeignProxies} from intercepting its cache calls. */
  public static <T extends @Nullable Object> T withoutInterception(Supplier<T> task) {
    Boolean outer = NOT_INTERCEPTED.get();
    NOT_INTERCEPTED.set(true);
    try {
      return task.get();
    } finally {
      NOT_INTERCEPTED.set(outer);
    }
  }

  static boolean isIntercepting() {
    return NOT_INTERCEPTED.get() == null;
  }
}
