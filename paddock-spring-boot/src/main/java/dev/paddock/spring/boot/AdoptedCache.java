/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheEvent;
import dev.paddock.Paddock;
import dev.paddock.PaddockListener;
import dev.paddock.PaddockState;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.util.PatternMatchUtils;

/** The engine's side of one adopted cache, and the loads that this process is running for it. */
final class AdoptedCache {
  private static final Log log = LogFactory.getLog(AdoptedCache.class);

  private final String name;
  private final Paddock paddock;
  private final boolean hasMaxWait;
  private final List<PaddockListener> listeners;
  private final AdoptedCodec codec = new AdoptedCodec();
  private final dev.paddock.Cache<Object, Object> engine;
  private final byte[] space;
  private final AdoptedReplay replay;

  /** By the key's text in events. A key has several if it was evicted during a load. */
  private final Map<String, Set<Claim>> running = new ConcurrentHashMap<>();

  /** The oldest open claim of each key, which later claims wait for. */
  private final Map<String, Claim> first = new ConcurrentHashMap<>();

  AdoptedCache(
      String name,
      String label,
      Paddock paddock,
      AdoptedOptions options,
      List<PaddockListener> listeners,
      Executor cleaners) {
    this.name = name;
    this.paddock = paddock;
    this.hasMaxWait = options.hasMaxWait();
    this.listeners = listeners;
    this.space = (label + ":").getBytes(UTF_8);
    CacheBuilder<Object, Object> builder = paddock.cache(label, codec);
    options.apply(builder);
    this.engine = builder.keyFormat(codec).build();
    this.replay = new AdoptedReplay(this, cleaners);
  }

  AdoptedReplay replay() {
    return replay;
  }

  String name() {
    return name;
  }

  Paddock paddock() {
    return paddock;
  }

  dev.paddock.Cache<Object, Object> engine() {
    return engine;
  }

  AdoptedCodec codec() {
    return codec;
  }

  boolean hasMaxWait() {
    return hasMaxWait;
  }

  /** Whether the engine was unable to use Redis at some point within the given time. */
  boolean storeFailedWithin(Duration time) {
    PaddockState state = paddock.state(engine.name());
    Duration since = state.sinceStoreFailure();
    return !state.connected()
        || state.silentShards() > 0
        || (since != null && since.compareTo(time) <= 0)
        || paddock.problems().stream()
            .anyMatch(
                problem ->
                    problem.kind().isStoreFailure() && problem.cache().equals(engine.name()));
  }

  void onClaimed(Claim claim) {
    String key = text(claim.key());
    if (running.containsKey(key) || first.putIfAbsent(key, claim) != null) {
      claim.onContended();
    }
  }

  void onContended(String key) {
    Claim waiter = first.get(key);
    if (waiter != null) {
      waiter.onContended();
    }
  }

  void add(Claim claim) {
    if (!claim.equals(first.get(text(claim.key())))) {
      onContended(text(claim.key()));
    }
    running.compute(
        text(claim.key()),
        (key, known) -> {
          Set<Claim> all = known == null ? ConcurrentHashMap.newKeySet() : known;
          all.add(claim);
          return all;
        });
  }

  void remove(Claim claim) {
    first.remove(text(claim.key()), claim);
    running.computeIfPresent(
        text(claim.key()),
        (key, all) -> {
          all.remove(claim);
          return all.isEmpty() ? null : all;
        });
  }

  List<Claim> running(byte[] key) {
    return running.getOrDefault(text(key), Set.of()).stream()
        .filter(claim -> Arrays.equals(claim.key(), key))
        .toList();
  }

  /** Returns the loads whose keys match a pattern, in which only {@code *} is special. */
  List<Claim> runningMatching(byte[] pattern) {
    String glob = text(pattern);
    return running.entrySet().stream()
        .filter(entry -> PatternMatchUtils.simpleMatch(glob, entry.getKey()))
        .flatMap(entry -> entry.getValue().stream())
        .toList();
  }

  void onFillEnded(CacheEvent.FillEnded fill) {
    running.getOrDefault(fill.key(), Set.of()).forEach(claim -> claim.onFillEnded(fill.outcome()));
  }

  /** Reports a read to listeners and meters, because reads bypass the engine. */
  void onRead(byte[] key, boolean hit) {
    emit(key, hit ? (cache, text) -> new CacheEvent.Hit(cache, text, false) : CacheEvent.Miss::new);
  }

  void emit(byte[] key, BiFunction<String, String, CacheEvent> factory) {
    if (listeners.isEmpty()) {
      return;
    }
    CacheEvent event = factory.apply(engine.name(), text(key));
    for (PaddockListener listener : listeners) {
      try {
        listener.onEvent(event);
      } catch (RuntimeException e) {
        log.debug("A cache listener failed", e);
      }
    }
  }

  private String text(byte[] key) {
    return StoreKey.of(space, key).toString();
  }
}
