/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.ConfirmLoads;
import dev.paddock.Paddock;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.cache.adopt.KeyIndex;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.internal.cache.protocol.LazyStoreFactory;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.cache.adopt.near.NearCaches;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import dev.paddock.spring.boot.internal.redis.FactoryTransport;
import dev.paddock.spring.boot.internal.redis.KeyTracker;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.LoadLimits;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ClusterSlotHashUtil;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Holds the engines that protect the application's caches on one connection factory. */
public final class AdoptedStore {
  private static final Log log = Logs.of(AdoptedStore.class);

  /**
   * Limits the number of engines, because cache names often contain a tenant. Up to the limit, each
   * tenant has its own engine, because programs may rely on a tenant's meters, actuator route and
   * protection switch. Beyond the limit, only a cache with its own properties or mode gets its own
   * engine. Other renamed caches share one engine per name in an annotation, and all remaining
   * caches share {@link #OVERFLOW_CACHE_NAME}.
   */
  private static final int MAX_CACHE_NAMES = 256;

  private static final String OVERFLOW_CACHE_NAME = "(other)";
  private static final Duration DEFAULT_CONNECT_WAIT = Duration.ofSeconds(1);
  private static final Duration DEFAULT_COMMAND_TIMEOUT = Duration.ofSeconds(1);

  private final FactoryRoute route;
  private final PaddockProperties properties;
  private final ProtectionSwitch protectionSwitch;
  private final Map<String, Optional<AdoptedCache>> adoptedCaches = new ConcurrentHashMap<>();
  private final Map<String, Optional<AdoptedCache>> coordinatedCaches = new ConcurrentHashMap<>();
  private final Map<String, Optional<AdoptedCache>> cacheAsides = new ConcurrentHashMap<>();
  private final Map<String, Optional<AdoptedCache>> allCachesByName = new ConcurrentHashMap<>();
  private final Map<String, Set<CacheUsage>> usagesByCache = new ConcurrentHashMap<>();
  private final KeyIndex<AdoptedCache> keyIndex = new KeyIndex<>();
  private final LazyStoreFactory storeFactory;
  private final Paddock paddock;
  private final NearCaches nearCaches;
  private final boolean mayBeCluster;
  private final boolean hasDataSource;
  private final String timeoutAdvice;

  /** Names the factory's client if Paddock cannot see its deletes; null otherwise. */
  private final @Nullable String unwatchedClient;

  /** Watches the factory's new client if the application has restarted the factory. */
  private final Runnable restartCheck;

  private final AtomicBoolean hasLoggedUnwatchedClient = new AtomicBoolean();
  private final Map<Class<?>, Object> attachments = new ConcurrentHashMap<>();
  private volatile CompletableFuture<?> connectAttempt = CompletableFuture.completedFuture(true);
  private volatile KeyPrefixKinds prefixKinds = new KeyPrefixKinds();
  private volatile boolean closed;

  public AdoptedStore(
      FactoryRoute route,
      PaddockProperties properties,
      ProtectionSwitch protectionSwitch,
      Paddock.Builder builder,
      boolean hasDataSource,
      String timeoutAdvice,
      @Nullable String unwatchedClient,
      Runnable restartCheck) {
    this.unwatchedClient = unwatchedClient;
    this.restartCheck = restartCheck;
    this.hasDataSource = hasDataSource;
    this.timeoutAdvice = timeoutAdvice;
    this.route = route;
    this.mayBeCluster = FactoryTraits.mayBeCluster(route.factory());
    this.properties = properties;
    this.protectionSwitch = protectionSwitch;
    this.storeFactory =
        new LazyStoreFactory((environment, options) -> {
          route.enableSubscriptions(environment);
          return AdoptedForm.open(new FactoryTransport(route, false), environment, options);
        });
    // Initialize KeyDeleter now: it reads scripts from the jar, which must not block an event loop.
    var _ = new KeyDeleter(this, route);
    this.paddock =
        new AdoptedWording.StoreWording(timeoutAdvice)
            .applyWhileBuilding(builder.store(storeFactory)::build);
    this.nearCaches =
        new NearCaches(
            () -> KeyTracker.of(route),
            Invalidators.of(paddock).environment(),
            NearCaches.FREE_HEAP_BYTES);
    try {
      CacheOptions.cacheNames(properties)
          .forEach(name ->
              new AdoptedOptions(name, properties)
                  .applyTo(paddock.cache("check", RawValues.INSTANCE)));
    } catch (InvalidPropertyException e) {
      close();
      throw e;
    }
  }

  /** Connects in the background, so that the first miss of a protected cache need not wait. */
  void connectInBackground() {
    connectAttempt = storeFactory.openNow();
  }

  public void awaitConnection() {
    ThreadUtils.awaitQuietly(
        connectAttempt,
        Objects.requireNonNullElse(properties.getConnectTimeout(), DEFAULT_CONNECT_WAIT));
  }

  public <T> T getOrCreateAttachment(Class<T> type, Function<AdoptedStore, T> create) {
    return type.cast(attachments.computeIfAbsent(type, absent -> create.apply(this)));
  }

  /** Returns whether all keys are on one server, and reads never go to a replica. */
  public boolean usesSingleServer() {
    return route.serverState().isCrossSlotAtomic() && !FactoryTraits.mayReadFromReplicas(factory());
  }

  public Paddock paddock() {
    return paddock;
  }

  public NearCaches nearCaches() {
    return nearCaches;
  }

  /** Returns why the connection factory rules out a cache's near cache, or null if it does not. */
  public @Nullable String whyNoNearCache(String name) {
    if (!route.hasPlainFactory()) {
      return "its values pass through a custom connection factory";
    }
    String obstacle =
        new AdoptedOptions(name, properties).nearTracking()
            ? KeyTracker.whyUnsupported(route)
            : null;
    return obstacle == null
        ? null
        : obstacle
            + ". For a near cache without tracking, set "
            + NearCaches.untrackedAdvice(CacheOptions.propertyName(name, "near-tracking"));
  }

  /** Releases Paddock's extra connections while the application is stopped. */
  public void setPaused(boolean paused) {
    nearCaches.setPaused(paused);
    route.setPaused(paused);
  }

  public FactoryRoute route() {
    return route;
  }

  public RedisConnectionFactory factory() {
    return route.factory();
  }

  /** Returns the hash slot, or 0 without a cluster. The factory does not reveal a key's node. */
  public int shardOf(byte[] key) {
    return mayBeCluster ? ClusterSlotHashUtil.calculateSlot(key) : 0;
  }

  public Duration commandTimeout() {

    return Objects.requireNonNullElse(properties.getCommandTimeout(), DEFAULT_COMMAND_TIMEOUT);
  }

  public String timeoutAdvice() {
    return timeoutAdvice;
  }

  public Set<CacheUsage> usagesOf(AdoptedCache cache) {
    return usagesForName(cache.name());
  }

  public void setPrefixKinds(KeyPrefixKinds prefixKinds) {
    this.prefixKinds = prefixKinds;
  }

  /** Only a cache that is used through a cache writer alone has a configured prefix. */
  public KeyPrefixKinds.Kind prefixKindOf(AdoptedCache cache) {
    return usagesOf(cache).equals(Set.of(CacheUsage.ADOPTED))
        ? prefixKinds.of(cache.name())
        : KeyPrefixKinds.Kind.CUSTOM;
  }

  private Set<CacheUsage> usagesForName(String name) {
    return usagesByCache.computeIfAbsent(name, absent -> ConcurrentHashMap.newKeySet());
  }

  public Stream<AdoptedCache> caches() {
    return allCachesByName.values().stream().flatMap(Optional::stream);
  }

  /** Returns the caches whose keys the ranges may name, and perhaps some others. */
  public Collection<AdoptedCache> cachesThatMayOwn(List<KeyRange> ranges) {
    Set<AdoptedCache> found = new LinkedHashSet<>();
    for (KeyRange range : ranges) {
      if (range.isPattern()) {
        caches().forEach(found::add);
      } else {
        keyIndex.find(range.text(), found);
      }
    }
    return found;
  }

  /** Returns the adopted cache with this name, or null if Paddock must leave that cache alone. */
  public @Nullable AdoptedCache getOrOpenAdopted(String name) {
    return withName(
        name,
        getOrOpen(
            protectionSwitch.aliases().configuredName(name), adoptedCaches, CacheUsage.ADOPTED));
  }

  public @Nullable AdoptedCache getOrOpenCoordinated(String name) {
    return withName(
        name,
        getOrOpen(
            protectionSwitch.aliases().configuredName(name),
            coordinatedCaches,
            CacheUsage.COORDINATED));
  }

  /** Opens the cache regardless of the {@code adopt} property, because a cache-aside is opt-in. */
  public @Nullable AdoptedCache getOrOpenCacheAside(String name) {
    return route.hasAddressChanged()
        ? null
        : withName(name, getOrOpen(name, cacheAsides, CacheUsage.CACHE_ASIDE));
  }

  private static @Nullable AdoptedCache withName(String name, @Nullable AdoptedCache cache) {
    return cache == null || cache.name().equals(name)
        ? cache
        : new AdoptedCache(name, cache.engine(), cache.options(), cache.nearCopies());
  }

  private @Nullable AdoptedCache getOrOpen(
      String name, Map<String, Optional<AdoptedCache>> openCaches, CacheUsage usage) {
    if (isClosed()) {
      return null;
    }
    restartCheck.run();
    Optional<AdoptedCache> known = openCaches.get(name);
    if (known != null) {
      return known.orElse(null);
    }
    Function<String, Optional<AdoptedCache>> open = each -> openIfEnabled(each, usage);
    if (openCaches.size() < MAX_CACHE_NAMES
        || CacheOptions.isConfigured(name, properties)
        || protectionSwitch.hasModeOverride(name)) {
      return openCaches.computeIfAbsent(name, open).orElse(null);
    }
    String declared = protectionSwitch.aliases().reportedName(name);
    return openCaches
        .computeIfAbsent(declared.equals(name) ? OVERFLOW_CACHE_NAME : declared, open)
        .orElse(null);
  }

  private Optional<AdoptedCache> openIfEnabled(String name, CacheUsage usage) {
    // A coordinated cache notices no deletes on any client.
    boolean missesDeletes = unwatchedClient != null && usage != CacheUsage.COORDINATED;
    AdoptedOptions options =
        new AdoptedOptions(
            name, properties, missesDeletes ? ConfirmLoads.ALWAYS : ConfirmLoads.AUTO);
    if (!(usage == CacheUsage.CACHE_ASIDE ? options.isEnabled() : options.isAdopted())) {
      return Optional.empty();
    }
    if (missesDeletes
        && !options.isConfirmLoadsSet()
        && hasLoggedUnwatchedClient.compareAndSet(false, true)) {
      log.info(
          "Paddock cannot see the deletes that the application sends through "
              + unwatchedClient
              + ", so confirm-loads defaults to always, and a stampede usually costs two loads."
              + " If the application deletes cached keys only through its caches, set"
              + " paddock.defaults.confirm-loads=auto.");
    }
    // The startup checks only the caches that it knows.
    if (usage != CacheUsage.COORDINATED) {
      options.warnIfServeStaleIsIgnored(() -> null);
    }
    usagesForName(name).add(usage);
    return allCachesByName.computeIfAbsent(name, absent -> tryBuildCache(name, options));
  }

  private Optional<AdoptedCache> tryBuildCache(String name, AdoptedOptions options) {
    Supplier<String> reported = () -> protectionSwitch.aliases().reportedName(name);
    OptionWording wording =
        new AdoptedWording(
            name.equals(OVERFLOW_CACHE_NAME) ? () -> "" : reported,
            properties,
            usagesForName(name),
            timeoutAdvice);
    try {
      var builder = paddock.cache(CacheOptions.engineCacheName(name), RawValues.INSTANCE);
      options.applyTo(builder);
      AdoptedCache cache =
          new AdoptedCache(
              name,
              wording.applyWhileBuilding(() -> RawValues.build(builder, options.confirmLoads())),
              options,
              options.hasNearCache() && whyNoNearCache(name) == null
                  ? nearCaches.add(
                      name,
                      options.nearMaxEntries(),
                      options.nearTimeToLive(),
                      options.nearTracking(),
                      options.serveStaleFor())
                  : null);
      cache.writeSequencer().setWriteListener(nearCaches::drop);
      cache
          .protector()
          .configureOverload(
              CacheOptions.overloadExceptions(name, properties),
              () -> LoadLimits.suggestPropertiesForOverload(reported.get()));
      cache
          .protector()
          .setUnseenDeleteAdvice(
              () -> CacheOptions.propertyName(reported.get(), "confirm-loads=always"));
      if (options.runsMethodAfterWait()) {
        cache.protector().loadAfterMaxWait();
      }
      if (hasDataSource) {
        cache.protector().reserveDbConnectionPermits();
      }
      protectionSwitch.registerEngine(this, name, cache.protector());
      cache.protector().listIn(keyIndex, cache);
      return Optional.of(cache);
    } catch (RuntimeException e) {
      log.warn(
          "Cache \""
              + Logs.escape(name)
              + "\" works without stampede protection: "
              + wording.reword(String.valueOf(e.getMessage())));
      return Optional.empty();
    }
  }

  public boolean isClosed() {
    return closed || route.isRetired();
  }

  /** Starts the engine's wait for pending writes. {@link #close} must follow. */
  public void startClosing() {
    closed = true;
    nearCaches.close();
    var _ = paddock.closeAsync();
  }

  public void closeInBackground() {
    if (!closed) {
      startClosing();
      var _ = paddock.closeAsync().whenComplete((done, failure) -> route.close());
    }
  }

  public void close() {
    startClosing();
    paddock.close();
    route.close();
  }
}
