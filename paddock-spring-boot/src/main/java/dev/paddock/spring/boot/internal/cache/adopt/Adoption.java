/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt;

import static java.util.Objects.requireNonNull;

import dev.paddock.StoreException;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringFeatures;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.WeakIdentityMap;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedOptions;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyPrefixKinds;
import dev.paddock.spring.boot.internal.cache.adopt.engine.ProtectionSwitch;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterDispatcher;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterRegistry;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import dev.paddock.spring.boot.internal.redis.Interception;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Adopts the application's Redis caches by putting an {@link AdoptedWriter} in front of their
 * writers. Managers and caches remain the application's own objects.
 */
public final class Adoption implements AutoCloseable {
  private static final Log log = Logs.of(Adoption.class);
  private static final int MAX_CONNECTION_FACTORIES = 64;
  private static final long MIN_REOPEN_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final String INTERCEPTION_WARNING =
      "only blocking methods are protected, a miss reads twice, and there is no early refresh, no"
          + " shared load in an outage, and no replay of failed writes";

  private final PaddockProperties properties;

  /**
   * Supplies the function that opens a store. The supplier may look up beans, but the function must
   * not, because it runs under {@link #lock}.
   */
  private final Supplier<Function<FactoryRoute, AdoptedStore>> storeOpener;

  private final Interception interception;
  private final RenameDetector renameDetector;
  private final Object lock = new Object();
  private final Map<RedisConnectionFactory, AdoptedStore> stores = new ConcurrentHashMap<>();
  private final Map<RedisCacheWriter, RedisCacheWriter> proxyByWriter = new WeakIdentityMap<>();
  private final Map<Cache, Boolean> inspectedCaches = new WeakIdentityMap<>();
  private final Map<Class<?>, String> refusalReasons = new ConcurrentHashMap<>();
  private final KeyPrefixKinds prefixKinds = new KeyPrefixKinds();
  private final AtomicBoolean signalKeysInUse = new AtomicBoolean();
  private final AtomicLong nextReopenNanos = new AtomicLong(System.nanoTime());
  private volatile boolean closed;
  private volatile Function<RedisConnectionFactory, Consumer<AdoptedStore>> storeListener =
      factory -> store -> {};

  public Adoption(
      PaddockProperties properties,
      ProtectionSwitch modes,
      Interception interception,
      Supplier<Function<FactoryRoute, AdoptedStore>> storeOpener) {
    this.interception = interception;
    this.properties = properties;
    this.storeOpener = storeOpener;
    this.renameDetector = new RenameDetector(properties, modes);
  }

  public Interception interception() {
    return interception;
  }

  public RenameDetector renameDetector() {
    return renameDetector;
  }

  /** Adopts a cache that a method is about to use, in case its manager was not found at startup. */
  public void adoptIfNew(Cache cache) {
    if (!inspectedCaches.containsKey(cache)) {
      adopt(cache);
      inspectedCaches.put(cache, true);
    }
  }

  /** Adopts the Redis cache writers that are reachable from a cache manager, resolver or cache. */
  public void adopt(@Nullable Object root) {
    if (!AdoptedOptions.adoptsAnyCache(properties)) {
      return;
    }
    for (CacheGraph.WriterField writerField : new CacheGraph(root).writerFields()) {
      prefixKinds.add(writerField.field().owner());
      if (!AdoptedWriter.isAdopted(writerField.writer())
          && whyNotAdopted(writerField.writer()) == null) {
        adoptWriter(writerField);
      }
    }
  }

  private void adoptWriter(CacheGraph.WriterField writerField) {
    RedisCacheWriter writer = unwrapped(writerField.writer());
    try {
      AdoptedStore store = storeForWriter(writer);
      if (store != null) {
        adoptWriter(writerField, writer, store);
      }
    } catch (InvalidPropertyException | StoreException e) {
      // Rethrow to fail startup. A StoreException occurs here only if paddock.require-redis is set.
      throw e;
    } catch (IllegalAccessException | RuntimeException | LinkageError e) {
      String reason = writer.getClass().getName() + " cannot be adopted: " + describeFailure(e);
      if (refusalReasons.put(writer.getClass(), reason) == null) {
        log.warn(reason + ". Its caches work as before, without stampede protection.");
      }
    }
  }

  private void adoptWriter(
      CacheGraph.WriterField writerField, RedisCacheWriter writer, AdoptedStore store)
      throws IllegalAccessException {
    Object owner = writerField.field().owner();
    synchronized (lock) {
      boolean wrapped = AdoptedWriter.interceptorOf(writerField.writer()) != null;
      RedisCacheWriter proxy =
          wrapped
              ? writerField.writer()
              : proxyByWriter.computeIfAbsent(writer, AdoptedWriter::wrapInProxy);
      if (!AdoptedWriter.isAdopted(proxy)) {
        requireNonNull(AdoptedWriter.interceptorOf(proxy))
            .attach(newDispatcher(writer, owner, store), () -> recreateDispatcher(writer, owner));
      }
      if (!wrapped) {
        writerField.field().set(proxy);
      }
    }
  }

  private static @Nullable String describeFailure(Throwable failure) {
    return failure instanceof LinkageError
        ? "this version of Spring or of the Redis client lacks something that Paddock needs ("
            + failure
            + ")"
        : failure.getMessage();
  }

  private static RedisCacheWriter unwrapped(RedisCacheWriter writer) {
    AdoptedWriter interceptor = AdoptedWriter.interceptorOf(writer);
    return interceptor == null ? writer : interceptor.target();
  }

  private @Nullable AdoptedStore storeForWriter(RedisCacheWriter writer) {
    if (SpringFeatures.WRITER_UNSUPPORTED_REASON != null) {
      throw new IllegalStateException(SpringFeatures.WRITER_UNSUPPORTED_REASON);
    }
    AdoptedStore store =
        getOrOpenStore(factoryOf(writer), SpringInternals.writesInBackground(writer));
    if (store == null && !closed) {
      throw new IllegalStateException(
          "more than " + MAX_CONNECTION_FACTORIES + " connection factories are in use");
    }
    return store;
  }

  private WriterDispatcher newDispatcher(
      RedisCacheWriter writer, Object owner, AdoptedStore store) {
    store.setPrefixKinds(prefixKinds);
    return new WriterDispatcher(
        writer,
        store,
        name -> keyPrefix(owner, name),
        cache ->
            CacheExpiry.whyNoStaleValues(
                List.of(new CacheGraph(owner)), cache.name(), cache.options()));
  }

  /**
   * Returns the prefix of a cache's keys, or null if it has none or it is not known.
   *
   * @param owner the cache or manager in which the writer was found
   */
  private static @Nullable String keyPrefix(Object owner, String name) {
    try {
      return new CacheGraph(owner instanceof CacheManager manager ? manager.getCache(name) : owner)
          .nodesOfType(RedisCache.class)
          .map(RedisCache::getCacheConfiguration)
          .filter(RedisCacheConfiguration::usePrefix)
          .findAny()
          .map(configuration -> String.valueOf(configuration.getKeyPrefixFor(name)))
          .orElse(null);
    } catch (RuntimeException e) {
      // Treat the prefix as unknown, because computing it may work only during a request.
      return null;
    }
  }

  /** Returns a new dispatcher for a writer whose store has closed, or null if no store opens. */
  private @Nullable WriterDispatcher recreateDispatcher(RedisCacheWriter writer, Object owner) {
    RedisConnectionFactory factory = factoryOf(writer);
    AdoptedStore known = getOrRetireStore(factory);
    if (closed || FactoryTraits.isStopped(factory) || (known != null && known.isClosed())) {
      return null;
    }
    try {
      AdoptedStore store = storeForWriter(writer);
      return store == null ? null : newDispatcher(writer, owner, store);
    } catch (RuntimeException e) {
      log.debug("Cannot adopt a restarted connection factory", e);
      return null;
    }
  }

  private RedisConnectionFactory factoryOf(RedisCacheWriter writer) {
    return new CacheGraph(writer)
        .nodesOfType(RedisConnectionFactory.class)
        .findAny()
        .map(interception::unwrap)
        .orElseThrow(
            () -> new IllegalStateException("it holds no RedisConnectionFactory or RedisTemplate"));
  }

  /** Closes and removes the stores of stopped factories, except stores that have an outbox. */
  private void closeStoppedStores() {
    for (AdoptedStore store : stores()) {
      if (FactoryTraits.isStopped(store.factory())
          && !WriterRegistry.of(store).hasOutbox()
          && stores.remove(store.factory(), store)) {
        store.close();
      }
    }
  }

  /**
   * Returns a factory's store, or null if a new store must be opened. If the factory's server or
   * database has changed, closes the store to keep its loads and replays out of the new database.
   * An application may switch databases on every request, so at most one store per minute is
   * replaced. If a store was replaced in the last minute, returns the closed store instead of null.
   */
  private @Nullable AdoptedStore getOrRetireStore(RedisConnectionFactory factory) {
    AdoptedStore store = stores.get(factory);
    if (store == null || !store.route().isRetired()) {
      return store;
    }
    store.closeInBackground();
    long now = System.nanoTime();
    long next = nextReopenNanos.get();
    if (now - next < 0 || !nextReopenNanos.compareAndSet(next, now + MIN_REOPEN_INTERVAL_NANOS)) {
      return store;
    }
    log.warn(
        "A connection factory has another server or database now, so Paddock drops its unfinished"
            + " writes. After a further change, caches are unprotected for up to a minute.");
    stores.remove(factory, store);
    return null;
  }

  /** Gets or opens a factory's store. Returns null after {@link #close} or at the factory limit. */
  private @Nullable AdoptedStore getOrOpenStore(
      RedisConnectionFactory factory, boolean background) {
    while (!closed) {
      AdoptedStore store = getOrRetireStore(factory);
      if (store != null) {
        if (background) {
          store.route().preferReactiveConnection();
        }
        return store;
      }
      closeStoppedStores();
      if (stores.size() >= MAX_CONNECTION_FACTORIES) {
        return null;
      }
      store = tryOpenStore(factory, background);
      if (store != null) {
        return store;
      }
    }
    return null;
  }

  /**
   * Opens a store. Returns null if another thread has meanwhile opened it, or has called {@link
   * #close} or {@link #setStoreListener}.
   */
  private @Nullable AdoptedStore tryOpenStore(RedisConnectionFactory factory, boolean background) {
    var observer = storeListener;
    Consumer<AdoptedStore> opened = observer.apply(factory);
    Function<FactoryRoute, AdoptedStore> open = storeOpener.get();
    boolean plain = interception.isPlainOrWarn(factory, INTERCEPTION_WARNING);
    synchronized (lock) {
      if (closed || stores.containsKey(factory) || !observer.equals(storeListener)) {
        return null;
      }
      FactoryRoute route = new FactoryRoute(factory, plain, signalKeysInUse);
      if (background) {
        route.preferReactiveConnection();
      }
      AdoptedStore store = open.apply(route);
      try {
        opened.accept(store);
      } catch (RuntimeException e) {
        store.close();
        throw e;
      }
      stores.put(factory, store);
      return store;
    }
  }

  /** Gets or opens the store for a cache-aside or coordinated cache. Returns null if it cannot. */
  public @Nullable AdoptedStore findOrOpenStore(RedisConnectionFactory factoryOrProxy) {
    RedisConnectionFactory factory =
        stores.containsKey(factoryOrProxy) ? factoryOrProxy : interception.unwrap(factoryOrProxy);
    AdoptedStore known = getOrRetireStore(factory);
    if (known != null || closed || FactoryTraits.isStopped(factory)) {
      return known;
    }
    AdoptedStore store = getOrOpenStore(factory, false);
    if (store == null
        && !closed
        && refusalReasons.put(AdoptedStore.class, "too many factories") == null) {
      log.warn("Too many connection factories: further cache-asides have no protection.");
    }
    return store;
  }

  public @Nullable String whyNotAdopted(RedisCacheWriter writer) {
    return refusalReasons.get(unwrapped(writer).getClass());
  }

  /**
   * Sets the listener for all stores that are open now or open later. {@code action} may look up
   * beans. The consumer that it returns must not, because it may run under {@link #lock}.
   */
  public void setStoreListener(Function<RedisConnectionFactory, Consumer<AdoptedStore>> action) {
    List<AdoptedStore> open;
    synchronized (lock) {
      storeListener = action;
      open = stores();
    }
    open.forEach(store -> action.apply(store.factory()).accept(store));
  }

  public List<AdoptedStore> stores() {
    return List.copyOf(stores.values());
  }

  @Override
  public void close() {
    synchronized (lock) {
      closed = true;
      // Start them all first, so that the waits for silent servers do not add up.
      stores.values().forEach(AdoptedStore::startClosing);
      stores.values().forEach(AdoptedStore::close);
    }
  }
}
