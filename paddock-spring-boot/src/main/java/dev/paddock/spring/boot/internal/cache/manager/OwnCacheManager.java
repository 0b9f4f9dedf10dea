/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheBuilder;
import dev.paddock.Paddock;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.cache.PutCommitter;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.spring.boot.PaddockCacheCustomizer;
import dev.paddock.spring.boot.ValueCodecs;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.cache.OwnCacheMarker;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import dev.paddock.spring.boot.internal.cache.transaction.ThreadEvictions;
import dev.paddock.spring.boot.internal.context.TaskDecorators;
import dev.paddock.spring.boot.internal.settings.CacheOptions;
import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.LoadLimits;
import dev.paddock.spring.boot.internal.settings.NamedCacheSettings;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PropertyWording;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.TaskDecorator;

/** Creates the caches of Paddock's own manager from their properties, when they are first used. */
public final class OwnCacheManager implements CacheManager, OwnCacheMarker {
  private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);
  private static final Duration DEFAULT_MAX_LOAD_TIME = Duration.ofSeconds(30);
  private static final Duration DEFAULT_TAG_LAG = Duration.ofSeconds(1);

  private final Paddock paddock;
  private final PaddockProperties properties;
  private final BooleanSupplier cachingDisabled;
  private final CacheMethods methods;
  private final ValueCodecs codecs;
  private final List<PaddockCacheCustomizer> customizers;
  private final Supplier<CacheErrorHandler> errorHandler;
  private final ClassLoader classLoader;
  private final Map<String, Cache> caches = new ConcurrentHashMap<>();
  private volatile @Nullable Function<String, RedisCacheSettings> springSettings;
  private volatile OutboxRecorder outbox = OutboxRecorder.NONE;
  private volatile boolean hasDataSource;
  private volatile boolean hasDecorator;
  private volatile Supplier<Optional<TaskDecorator>> decorator = Optional::empty;
  private volatile List<String> applicationPackages = List.of();

  public OwnCacheManager(
      Paddock paddock,
      BooleanSupplier cachingDisabled,
      PaddockProperties properties,
      CacheMethods methods,
      ValueCodecs codecs,
      List<PaddockCacheCustomizer> customizers,
      Supplier<CacheErrorHandler> errorHandler,
      ClassLoader classLoader) {
    this.paddock = paddock;
    this.cachingDisabled = cachingDisabled;
    this.properties = properties;
    this.methods = methods;
    this.codecs = codecs;
    this.customizers = List.copyOf(customizers);
    this.errorHandler = errorHandler;
    this.classLoader = classLoader;
  }

  public void start(ApplicationContext context) {
    // The application's own ValueCodecs take the place of its serializer.
    boolean storesJson = JsonCodecs.areBuiltIn(codecs) && !cachingDisabled.getAsBoolean();
    springSettings = RedisCacheSettings.settingsByCacheName(context, storesJson);
    hasDataSource = LoadLimits.hasDataSource(context);
    hasDecorator = TaskDecorators.exists(context);
    decorator =
        Beans.memoize(() ->
            Optional.ofNullable(TaskDecorators.find(context.getBeanProvider(TaskDecorator.class))));
    BeanFactory beans = context.getAutowireCapableBeanFactory();
    if (AutoConfigurationPackages.has(beans)) {
      applicationPackages = AutoConfigurationPackages.get(beans);
    }
    for (String name : properties.getCaches().keySet()) {
      getOrCreateCache(name);
    }
    // Check the defaults now, because the other caches are created only when they are first used.
    CacheSettings defaults = properties.getDefaults();
    if (defaults.getSoftLoadTimeout() != null
        || defaults.getHardLoadTimeout() != null
        || Boolean.TRUE.equals(defaults.getBackgroundRefresh())) {
      requireDecorator("paddock.defaults.*");
    }
  }

  private void requireDecorator(String property) {
    if (!hasDecorator) {
      throw new InvalidPropertyException(
          property,
          new IllegalStateException(
              "a load timeout or background refresh runs loads on another thread. "
                  + TaskDecorators.ADVICE));
    }
  }

  @Override
  public Cache getCache(String name) {
    return getOrCreateCache(name);
  }

  public Paddock paddock() {
    return paddock;
  }

  public void useOutbox(OutboxRecorder recorder) {
    outbox = recorder;
  }

  private Cache getOrCreateCache(String name) {
    Cache found = caches.get(name);
    if (found != null) {
      return found;
    }
    NamedCacheSettings own = properties.getCaches().get(name);
    MultiTypeCodec codec = methods.getOrAddCodec(name);
    if (own != null) {
      declareTypes(name, own, codec);
    }
    codec.configure(codecs, schemaVersion(name), classLoader, applicationPackages);
    CacheBuilder<Object, Object> builder = paddock.cache(CacheOptions.engineCacheName(name), codec);
    CacheOptions.applyToBuilder(name, properties, builder);
    // Run the customizers outside computeIfAbsent, because they may look up beans.
    customizers.forEach(each -> each.customize(name, builder));
    return caches.computeIfAbsent(name, absent -> buildCache(name, codec, builder));
  }

  private Cache buildCache(
      String name, MultiTypeCodec codec, CacheBuilder<Object, Object> builder) {
    RedisCacheSettings spring = requireNonNull(springSettings).apply(name);
    boolean computedTtl = applySpringSettings(spring, builder);
    PrefixedKeyFormat keys = new PrefixedKeyFormat(spring);
    boolean standardKeys = trySetDefault(() -> builder.keyFormat(keys));
    // Enable tags, because Spring's Cache.clear needs them.
    trySetDefault(() -> builder.tagLag(DEFAULT_TAG_LAG));
    trySetDefault(() -> builder.coolDown(Duration.ZERO));
    trySetDefault(() -> builder.adaptiveWaiting(true));
    // Keep no values in an outage, because other instances' evictions could not reach them.
    trySetDefault(() -> builder.outageTimeToLive(Duration.ZERO));
    // Turn off copying of values, because OwnCache makes its own copies.
    trySetDefault(() -> builder.copyValues(false));
    boolean background = settingOrDefault(name, CacheSettings::getBackgroundRefresh, false);
    trySetDefault(() -> builder.refreshOnCaller(!background));
    boolean waitsForLoad =
        trySetDefault(() ->
            builder.maxWait(
                settingOrDefault(name, CacheSettings::getMaxLoadTime, DEFAULT_MAX_LOAD_TIME)));
    dev.paddock.Cache<Object, Object> cache;
    OptionWording wording = new PropertyWording(() -> name, properties);
    try {
      cache = wording.applyWhileBuilding(builder::build);
    } catch (IllegalStateException e) {
      throw new InvalidPropertyException(
          CacheOptions.propertyName(name, "*"),
          new IllegalStateException(wording.reword(String.valueOf(e.getMessage()))));
    }
    boolean needsDecorator =
        OwnCacheEntry.loadsOnOtherThread(cache.configuration())
            && cache.configuration().taskDecorator() == null;
    if (needsDecorator) {
      requireDecorator(CacheOptions.propertyName(name, "*"));
    }
    Protector.of(cache)
        .configureOverload(
            CacheOptions.overloadExceptions(name, properties),
            () -> LoadLimits.suggestPropertiesForOverload(name));
    if (hasDataSource) {
      Protector.of(cache).reserveDbConnectionPermits();
    }
    if (cachingDisabled.getAsBoolean()) {
      cache.setEnabled(false);
    } else if (!standardKeys && spring.computesPrefix()) {
      cache.setEnabled(false);
      new CacheWarnings(name)
          .warnOnce(
              keys,
              "caching is off, because a custom keyFormat can't be combined with a computed"
                  + " prefix. Move the prefix into the key format, or remove the key format");
    }
    // Tag values by prefix. A cache with its own loader gets no prefix tags, because the values
    // from that loader would lack the tag.
    boolean tagged =
        standardKeys
            && spring.computesPrefix()
            && cache.configuration().loader() == null
            && cache.configuration().bulkLoader() == null;
    Protector.of(cache).ownEvictions().setCurrentRequest(ThreadEvictions::currentRequest);
    PutCommitter<Object> putCommitter = PutCommitter.of(cache);
    if (tagged) {
      cache = PrefixTagProxy.wrap(cache, keys);
    }
    boolean mayLosePrefix =
        standardKeys
            && spring.computesPrefix()
            && OwnCacheEntry.loadsOnOtherThread(cache.configuration());
    return new OwnCache(
        new OwnCacheState(
            name,
            cache,
            codec,
            new TransactionPolicy(name, methods),
            errorHandler,
            waitsForLoad
                ? cache.options().maxWait(cache.configuration().maxLoadTime())
                : cache.options(),
            standardKeys ? keys::bindPrefix : key -> key,
            tagged ? keys::currentPrefixTag : () -> null,
            mayLosePrefix ? new PrefixGuard(spring) : null,
            needsDecorator ? decorator : Optional::empty,
            computedTtl ? spring : null,
            settingOrDefault(name, CacheSettings::getTransactionAware, true),
            putCommitter,
            () -> outbox,
            cachingDisabled));
  }

  /**
   * Applies Spring's prefix, null handling and TTL to the options that are still unset. Returns
   * true if the application's {@code TtlFunction} is to compute each entry's TTL.
   */
  private static boolean applySpringSettings(
      RedisCacheSettings spring, CacheBuilder<Object, Object> builder) {
    trySetDefault(() -> builder.keyPrefix(spring.fixedPrefix()));
    if (!spring.configuration().getAllowCacheNullValues()) {
      trySetDefault(() -> builder.negativeTimeToLive(Duration.ZERO));
    }
    Duration ttl = spring.computesTimeToLive() ? DEFAULT_TTL : spring.timeToLive("", null);
    if (ttl == null || !trySetDefault(() -> builder.timeToLive(ttl))) {
      return false;
    }
    trySetDefault(() -> builder.jitter(0));
    return spring.computesTimeToLive();
  }

  private <T> T settingOrDefault(
      String name, Function<CacheSettings, @Nullable T> getter, T otherwise) {
    return CacheOptions.<T>get(name, properties, getter).orElse(otherwise);
  }

  private void declareTypes(String name, NamedCacheSettings settings, MultiTypeCodec codec) {
    for (int i = 0; i < settings.getTypes().size(); i++) {
      String property = CacheOptions.propertyName(name, "types[" + i + "]");
      String text = settings.getTypes().get(i);
      try {
        Type type = TypeNames.parse(text, classLoader);
        if (!TypeNames.isSpecific(type)) {
          throw new IllegalArgumentException("it must name a specific type, not Object");
        }
        codec.declare(type, property);
      } catch (IllegalArgumentException e) {
        throw new InvalidPropertyException(property, text, e);
      }
    }
  }

  private int schemaVersion(String name) {
    Function<CacheSettings, @Nullable Integer> setting = CacheSettings::getSchemaVersion;
    int version = CacheOptions.get(name, properties, setting).orElse(0);
    String property = CacheOptions.sourcePropertyName(name, properties, "schema-version", setting);
    if (version < 0 || version > 999_999_999) {
      throw new InvalidPropertyException(
          property, version, new IllegalArgumentException("it must be between 0 and 999999999"));
    }
    return version;
  }

  @Override
  public Collection<String> getCacheNames() {
    return new TreeSet<>(caches.keySet());
  }

  /** Applies a default. Returns false if a property or customizer has already set the option. */
  private static boolean trySetDefault(Runnable setter) {
    try {
      setter.run();
      return true;
    } catch (IllegalStateException e) {
      // The builder has no getters, so this exception is the only sign that the option is set.
      return false;
    }
  }
}
