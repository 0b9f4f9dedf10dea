/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.coordinated;

import dev.paddock.KeyFormat;
import dev.paddock.spring.boot.internal.cache.OwnCacheMarker;
import dev.paddock.spring.boot.internal.cache.WeakIdentityMap;
import dev.paddock.spring.boot.internal.cache.adopt.AdoptedWriter;
import dev.paddock.spring.boot.internal.cache.adopt.Adoption;
import dev.paddock.spring.boot.internal.cache.adopt.CacheGraph;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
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
 * Finds the <em>coordinated</em> caches: those with {@code coordinate=true}, except adopted,
 * in-process and Paddock's own caches. Their loads are coordinated through the application's
 * connection factory.
 */
public final class CoordinatedCaches {

  private static final String SPRING_CACHE_PACKAGE = "org.springframework.cache.";

  /** The classes that keep values in this process, or keep none themselves. */
  private static final Set<String> IN_PROCESS_CLASS_NAMES =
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

  private static final ThreadLocal<@Nullable Boolean> PROXIES_SKIPPED = new ThreadLocal<>();

  private enum Kind {
    NOT_COORDINATED,
    COORDINATED,
    COORDINATED_TRANSACTION_AWARE
  }

  record SharedState(
      AdoptedStore store,
      LeaseRevoker revoker,
      KeyFormat<Object> keyFormat,
      L1CacheDetector l1Detector,
      Map<Object, CacheHealth> healthByEngine) {
    CacheHealth healthOf(AdoptedCache cache) {
      return healthByEngine.computeIfAbsent(cache.protector(), _ -> new CacheHealth(cache.name()));
    }
  }

  private final PaddockProperties properties;
  private final Adoption adoption;
  private final Supplier<KeyFormat<Object>> keyFormat;
  private final Map<Cache, Kind> kindByCache = new WeakIdentityMap<>();
  private final L1CacheDetector l1Detector = new L1CacheDetector();
  private final AtomicReference<@Nullable SharedState> sharedState = new AtomicReference<>();

  /** The connection factory for leases. Null before startup, or if no cache is coordinated. */
  private volatile @Nullable RedisConnectionFactory factory;

  public CoordinatedCaches(
      PaddockProperties properties, Adoption adoption, Supplier<KeyFormat<Object>> keyFormat) {
    this.properties = properties;
    this.adoption = adoption;
    this.keyFormat = keyFormat;
  }

  /** Returns the name of a {@code coordinate} property that is true, or null if there is none. */
  public static @Nullable String findEnablingProperty(PaddockProperties properties) {
    return CacheOptions.cacheNames(properties).stream()
        .filter(name -> isCoordinationRequested(name, properties))
        .map(name ->
            CacheOptions.sourcePropertyName(
                name, properties, "coordinate", CacheSettings::getCoordinate))
        .findFirst()
        .orElse(null);
  }

  /** Opens the engine at startup, so that the first call does not have to. */
  public void start(BeanFactory beans) {
    String property = findEnablingProperty(properties);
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
                  + " bean, or a primary one. Add spring-boot-starter-data-redis and set"
                  + " spring.data.redis.*, or with Redisson define a RedissonConnectionFactory"));
    }
    factory = found;
    getOrRenewState(found);
  }

  public boolean isCoordinating() {
    return factory != null;
  }

  public boolean isCoordinationRequested(String configuredName) {
    return isCoordinationRequested(configuredName, properties);
  }

  static boolean isCoordinationRequested(String configuredName, PaddockProperties properties) {
    return CacheOptions.get(configuredName, properties, CacheSettings::getCoordinate).orElse(false);
  }

  public void recordManager(String name, CacheManager manager) {
    l1Detector.recordManager(name, manager);
  }

  public @Nullable CoordinatedCache find(Cache cache) {
    RedisConnectionFactory redis = factory;
    String name = redis == null ? null : cache.getName();
    if (redis == null || name == null) {
      return null;
    }
    String configured = adoption.renameDetector().configuredName(name);
    Kind kind = isCoordinationRequested(configured) ? classifyCache(cache) : Kind.NOT_COORDINATED;
    SharedState state = kind == Kind.NOT_COORDINATED ? null : getOrRenewState(redis);
    AdoptedCache adopted = state == null ? null : state.store.getOrOpenCoordinated(name);
    return state == null || adopted == null
        ? null
        : new CoordinatedCache(state, cache, adopted, kind == Kind.COORDINATED_TRANSACTION_AWARE);
  }

  /** Returns the shared state, and recreates it if the factory's store has been replaced. */
  private @Nullable SharedState getOrRenewState(RedisConnectionFactory redis) {
    AdoptedStore store = adoption.findOrOpenStore(redis);
    return store == null
        ? null
        : sharedState.updateAndGet(known ->
            known != null && known.store == store
                ? known
                : new SharedState(
                    store,
                    new LeaseRevoker(store),
                    keyFormat.get(),
                    l1Detector,
                    new ConcurrentHashMap<>()));
  }

  private Kind classifyCache(Cache cache) {
    Kind kind = kindByCache.get(cache);
    if (kind == null) {
      adoption.adoptIfNew(cache);
      CacheGraph graph = new CacheGraph(cache);
      if (isInProcess(graph)
          || graph.nodesOfType(OwnCacheMarker.class).findAny().isPresent()
          || graph.writerFields().stream()
              .anyMatch(each -> AdoptedWriter.isAdopted(each.writer()))) {
        kind = Kind.NOT_COORDINATED;
      } else {
        boolean defers =
            graph.nodesOfType(TransactionAwareCacheDecorator.class).findAny().isPresent();
        kind = defers ? Kind.COORDINATED_TRANSACTION_AWARE : Kind.COORDINATED;
      }
      kindByCache.put(cache, kind);
    }
    return kind;
  }

  /** Returns whether the graph has only Spring's built-in in-process caches and managers. */
  public static boolean isInProcess(CacheGraph graph) {
    return Stream.concat(graph.nodesOfType(Cache.class), graph.nodesOfType(CacheManager.class))
        .allMatch(CoordinatedCaches::isInProcessNode);
  }

  public static boolean reachesRedis(Cache cache) {
    CacheGraph graph = new CacheGraph(cache);
    return !graph.writerFields().isEmpty()
        || graph.nodesOfType(RedisConnectionFactory.class).findAny().isPresent()
        || graph.nodesOfType(Cache.class).anyMatch(each -> isRedisson(each.getClass()));
  }

  static boolean isRedisson(Class<?> type) {
    return type.getName().startsWith("org.redisson.");
  }

  private static boolean isInProcessNode(Object node) {
    // Check a ConcurrentMapCache's map too, because it may be a distributed one.
    return node.getClass() == ConcurrentMapCache.class
        ? ((Cache) node).getNativeCache() instanceof ConcurrentHashMap
        : AopUtils.isAopProxy(node) || IN_PROCESS_CLASS_NAMES.contains(node.getClass().getName());
  }

  /** Returns the names of the coordinated caches that calls have used so far. */
  public List<String> coordinatedCacheNames() {
    SharedState known = sharedState.get();
    return known == null
        ? List.of()
        : known.healthByEngine.values().stream().map(CacheHealth::name).toList();
  }

  /** Runs a task, and keeps {@link RevokingProxyFactory} from intercepting its cache calls. */
  public static <T extends @Nullable Object> T callWithoutProxies(Supplier<T> task) {
    Boolean outer = PROXIES_SKIPPED.get();
    PROXIES_SKIPPED.set(true);
    try {
      return task.get();
    } finally {
      PROXIES_SKIPPED.set(outer);
    }
  }

  static boolean areProxiesActive() {
    return PROXIES_SKIPPED.get() == null;
  }
}
