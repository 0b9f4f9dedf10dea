/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.CacheEvent;
import dev.paddock.Paddock;
import dev.paddock.PaddockListener;
import dev.paddock.redis.AdoptedForm;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** The engine that coordinates the loads of all adopted caches on one connection factory. */
final class AdoptedStore {
  private static final Log log = LogFactory.getLog(AdoptedStore.class);

  private final RedisConnectionFactory factory;
  private final PaddockProperties properties;
  private final List<PaddockListener> listeners;
  private final Map<String, Optional<AdoptedCache>> byName = new ConcurrentHashMap<>();
  private final Map<String, AdoptedCache> byLabel = new ConcurrentHashMap<>();

  private final ThreadPoolExecutor cleaners = Workers.pool("paddock-clear-", 4, 10_000);
  private final Paddock paddock;
  private final AdoptedOutbox outbox = new AdoptedOutbox(this);
  private volatile boolean closed;

  AdoptedStore(
      RedisConnectionFactory factory,
      PaddockProperties properties,
      Paddock.Builder builder,
      List<PaddockListener> listeners) {
    this.factory = factory;
    this.properties = properties;
    this.listeners = listeners;
    cleaners.setRejectedExecutionHandler((task, pool) -> task.run());
    this.paddock =
        builder.store(AdoptedForm.over(FactoryStores.of(factory))).listener(this::onEvent).build();
    try {
      Stream.concat(Stream.of(""), properties.getCaches().keySet().stream())
          .forEach(
              name ->
                  new AdoptedOptions(name, properties)
                      .apply(paddock.cache("check", new AdoptedCodec())));
    } catch (InvalidPropertyException e) {
      paddock.close();
      throw e;
    }
    SpringMeters.monitor(listeners, paddock, this::queued);
  }

  private int queued(String label) {
    AdoptedCache cache = byLabel.get(label);
    return cache == null ? 0 : cache.replay().size();
  }

  AdoptedOutbox outbox() {
    return outbox;
  }

  Paddock paddock() {
    return paddock;
  }

  RedisConnectionFactory factory() {
    return factory;
  }

  Executor cleaners() {
    return cleaners;
  }

  Collection<AdoptedCache> caches() {
    return byLabel.values();
  }

  /** Returns a cache, or null if it is to work as it does without Paddock. */
  @Nullable AdoptedCache cache(String name) {
    if (closed) {
      return null;
    }
    Optional<AdoptedCache> known = byName.get(name);
    return (known != null ? known : byName.computeIfAbsent(name, this::open)).orElse(null);
  }

  private Optional<AdoptedCache> open(String name) {
    AdoptedOptions options = new AdoptedOptions(name, properties);
    if (!options.isAdopted()) {
      return Optional.empty();
    }
    try {
      String label = PaddockCacheManager.engineName(name);
      AdoptedCache cache = new AdoptedCache(name, label, paddock, options, listeners, cleaners);
      byLabel.put(label, cache);
      return Optional.of(cache);
    } catch (RuntimeException e) {
      log.warn("Cache \"" + name + "\" works without stampede protection: " + e.getMessage());
      return Optional.empty();
    }
  }

  private void onEvent(CacheEvent event) {
    if (event instanceof CacheEvent.FillEnded fill) {
      AdoptedCache cache = byLabel.get(fill.cache());
      if (cache != null) {
        cache.onFillEnded(fill);
      }
    } else if (event instanceof CacheEvent.LeaseContended lease) {
      AdoptedCache cache = byLabel.get(lease.cache());
      if (cache != null) {
        cache.onContended(lease.key());
      }
    }
  }

  void close() {
    closed = true;
    caches().forEach(cache -> cache.replay().close());
    cleaners.shutdown();
    paddock.close();
  }
}
