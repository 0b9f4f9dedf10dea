/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import dev.paddock.LoadLimitState;
import dev.paddock.Paddock;
import dev.paddock.internal.claim.RawValues;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** Gauges that read the state of the monitored Paddocks. */
final class StateMeters {
  private final Meters meters;
  private final Map<Paddock, ToIntFunction<String>> sources = new ConcurrentHashMap<>();
  private final Set<String> seen = ConcurrentHashMap.newKeySet();
  private final Set<String> caches = ConcurrentHashMap.newKeySet();
  private final Set<String> limits = ConcurrentHashMap.newKeySet();

  StateMeters(Meters meters) {
    this.meters = meters;
  }

  void add(Paddock paddock, ToIntFunction<String> queued) {
    sources.keySet().removeIf(other -> !other.state().open());
    sources.put(paddock, queued);
    seen.clear();
    register(paddock);
  }

  /** Registers any missing gauges at a cache's first event, since the cache may be new. */
  void onEvent(String cache) {
    if (!seen.contains(cache) && seen.add(cache)) {
      registerAll();
    }
  }

  void registerAll() {
    sources.keySet().forEach(this::register);
  }

  /** Counts open circuit breakers, ignoring closed Paddocks. Empty if no Paddock is monitored. */
  OptionalInt openBreakers() {
    return sources.keySet().stream()
        .map(Paddock::state)
        .mapToInt(state -> state.open() ? state.silentShards() : 0)
        .reduce(Integer::sum);
  }

  /** Whether the application, not Paddock, reads and encodes the values of a monitored cache. */
  boolean isAdopted(String name) {
    return sources.keySet().stream()
        .flatMap(paddock -> paddock.caches().stream())
        .anyMatch(
            cache ->
                cache.name().equals(name)
                    && cache.configuration().keyFormat() instanceof RawValues);
  }

  /** Returns the names of the monitored caches whose values Paddock encodes. */
  List<String> ownCaches() {
    return sources.keySet().stream()
        .flatMap(paddock -> paddock.caches().stream())
        .filter(cache -> !(cache.configuration().keyFormat() instanceof RawValues))
        .map(cache -> cache.name())
        .toList();
  }

  private void register(Paddock paddock) {
    for (var cache : paddock.caches()) {
      String name = cache.name();
      if (caches.add(name)) {
        meters
            .with("cache", name)
            .gauge(
                "paddock.invalidation.pending",
                "Invalidations waiting for replay",
                null,
                () -> pending(name));
      }
    }
    for (LoadLimitState limit : paddock.loadLimits()) {
      if (limits.add(limit.name())) {
        registerLimit(limit.name());
      }
    }
  }

  private int pending(String name) {
    return sources.values().stream().mapToInt(queued -> queued.applyAsInt(name)).sum()
        + sources.keySet().stream()
            .flatMap(paddock -> paddock.caches().stream())
            .filter(cache -> cache.name().equals(name))
            .mapToInt(cache -> cache.queuedInvalidations())
            .sum();
  }

  private void registerLimit(String name) {
    Meters limit = meters.with("limit", name);
    limit.gauge(
        "paddock.limit.permits",
        "Size of the fleet-wide limit",
        null,
        () -> states(name).mapToInt(LoadLimitState::permits).min().orElse(0));
    String loads = "paddock.limit.loads";
    String about = "Loads of this process under the limit";
    limit
        .with("state", "running")
        .gauge(loads, about, null, () -> states(name).mapToInt(LoadLimitState::running).sum());
    limit
        .with("state", "queued")
        .gauge(loads, about, null, () -> states(name).mapToInt(LoadLimitState::queued).sum());
    limit.gauge(
        "paddock.limit.degraded",
        "1 while this process uses its last known share",
        null,
        () -> states(name).allMatch(LoadLimitState::coordinated) ? 0 : 1);
  }

  private Stream<LoadLimitState> states(String name) {
    return sources.keySet().stream()
        .flatMap(paddock -> paddock.loadLimits().stream())
        .filter(limit -> limit.name().equals(name));
  }
}
