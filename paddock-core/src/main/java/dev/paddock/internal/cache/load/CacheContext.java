/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.CacheConfiguration;
import dev.paddock.internal.Checks;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.cache.entry.BarrierCache;
import dev.paddock.internal.cache.entry.EarlyRefresh;
import dev.paddock.internal.cache.entry.EntryCoder;
import dev.paddock.internal.cache.entry.EntryFactory;
import dev.paddock.internal.cache.entry.EntryPolicy;
import dev.paddock.internal.cache.entry.KeySpace;
import dev.paddock.internal.cache.entry.LocalCaches;
import dev.paddock.internal.cache.limit.LoadLimiter;
import dev.paddock.internal.cache.store.CacheEvents;
import dev.paddock.internal.cache.store.EngineContext;
import dev.paddock.internal.cache.store.PendingInvalidations;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The collaborators that the reads, loads and writes of one cache share. */
public record CacheContext<K, V>(
    EngineContext engine,
    CacheConfiguration<K, V> config,
    OptionWording wording,
    CacheEvents events,
    KeySpace space,
    EntryCoder<V> coder,
    @Nullable BarrierCache barriers,
    EntryPolicy<V> policy,
    EntryFactory entryFactory,
    LocalCaches<K, V> local,
    EarlyRefresh earlyRefresh,
    @Nullable LoadLimiter limiter) {

  public static <K, V> CacheContext<K, V> of(
      EngineContext engine,
      CacheConfiguration<K, V> config,
      boolean requiresCopies,
      @Nullable LoadLimiter limiter) {
    CacheEvents events = new CacheEvents(engine, config.name());
    KeySpace space = new KeySpace(config);
    EntryCoder<V> coder = new EntryCoder<>(config, requiresCopies);
    Duration lag = config.tagLag();
    if (lag != null || config.nearMaximum() > 0) {
      requireCaffeine(config.name());
    }
    BarrierCache barriers =
        lag == null
            ? null
            : new BarrierCache(
                engine,
                config.name(),
                space.prefix(),
                lag.toNanos(),
                Checks.millisRoundedUp(config.tagSkew()),
                Checks.millisRoundedUp(
                    config.timeToLive().plus(EntryPolicy.staleRetention(config))));
    return new CacheContext<>(
        engine,
        config,
        OptionWording.current(),
        events,
        space,
        coder,
        barriers,
        new EntryPolicy<>(
            engine.gateway().store(),
            config,
            coder,
            barriers,
            new PendingInvalidations(engine, config, space.prefix())),
        new EntryFactory(engine, config, coder.schemaVersion(), barriers, space),
        new LocalCaches<>(engine, config, events, space.prefix(), barriers),
        new EarlyRefresh(engine.env(), engine.events(), config),
        limiter);
  }

  /** Throws if Caffeine is missing. The artifact for adopted caches does not include it. */
  private static void requireCaffeine(String cache) {
    try {
      Class.forName("com.github.benmanes.caffeine.cache.Caffeine");
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "the tags or near cache of cache "
              + cache
              + " need com.github.ben-manes.caffeine:caffeine: add that dependency",
          e);
    }
  }

  /** Returns whether loaders run on the executor, so that their callers can time out. */
  public boolean loadsOnExecutor() {
    return config.softLoadTimeout() != null || config.hardLoadTimeout() != null;
  }

  public IllegalArgumentException newOversizedPutException(StoreKey key) {
    return new IllegalArgumentException(
        "the value for "
            + key
            + wording().reword(" is larger than maxValueBytes = ")
            + config().maxValueBytes()
            + ": raise it, or store less");
  }
}
