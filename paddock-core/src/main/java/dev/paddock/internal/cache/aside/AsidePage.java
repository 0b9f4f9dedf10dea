/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.cache.adopt.ObserveModeStats;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.aside.AsideKey.StoreUnavailableException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the keys of one {@code getAll} through their {@link AsideKey}s. */
final class AsidePage<K, V> implements BulkGet.Page<K, V> {
  private final Function<K, AsideKey<V>> keyFactory;
  private final Class<?> callSite;
  private final PageOutage outage = new PageOutage();
  private @Nullable AsideKey<V> firstKey;
  private @Nullable ObserveModeStats stats;

  AsidePage(Function<K, AsideKey<V>> keyFactory, Class<?> callSite) {
    this.keyFactory = keyFactory;
    this.callSite = callSite;
  }

  @Override
  public List<KeyRead<V>> read(List<K> userKeys) {
    List<AsideKey<V>> keys = userKeys.stream().map(keyFactory).toList();
    AsideKey<V> first = keys.getFirst();
    firstKey = first;
    UnprotectedMode mode = first.unprotectedMode();
    List<KeyRead<V>> reads = new ArrayList<>(keys.size());
    if (mode != null) {
      stats = mode.stats();
      first.prefetch(keys);
      keys.forEach(key -> reads.add(new UnprotectedGet<>(key, stats).readForPage()));
      return reads;
    }
    if (!outage.skipsReads()) {
      prefetch(keys);
    }
    for (AsideKey<V> key : keys) {
      reads.add(new AsideRead<>(key, callSite).readForPage(outage.skipsReads()));
      if (key.foundStoreUnavailable) {
        outage.onReadFailed();
      }
    }
    return reads;
  }

  private void prefetch(List<AsideKey<V>> keys) {
    WriteSequencer writes = keys.getFirst().protector().writeSequencer();
    // Leave out the keys that this process is still writing. A single read waits for those writes.
    List<AsideKey<V>> settled =
        writes.isIdle()
            ? keys
            : keys.stream().filter(key -> writes.pending(key.engineKey()) == null).toList();
    if (settled.isEmpty()) {
      return;
    }
    AsideKey<V> first = settled.getFirst();
    try {
      first.withCircuitBreaker(() -> {
        first.prefetch(settled);
        return true;
      });
    } catch (StoreUnavailableException e) {
      outage.onReadFailed();
    }
  }

  @Override
  public <T, E extends Exception> @Nullable T trace(Protector protector, ValueLoader<T, E> loader)
      throws E {
    return requireNonNull(firstKey).load(loader);
  }

  @Override
  public @Nullable ObserveModeStats observeStats() {
    return stats;
  }

  @Override
  public PageOutage outage() {
    return outage;
  }
}
