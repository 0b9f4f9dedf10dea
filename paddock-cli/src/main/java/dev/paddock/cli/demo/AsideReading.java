/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import dev.paddock.CacheAside;
import dev.paddock.Paddock;
import dev.paddock.jackson.JacksonCodec;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/** Reads through Paddock's {@link CacheAside}, which waits as {@code @Cacheable} methods do. */
final class AsideReading implements Reading {
  private static final Duration TIME_TO_LIVE = Duration.ofMillis(Cell.TIME_TO_LIVE_MILLIS);

  private final Paddock paddock;
  private final Source source;
  private final String prefix;
  private final ConcurrentMap<String, CacheAside<String, Leaderboard>> asides =
      new ConcurrentHashMap<>();

  AsideReading(Paddock paddock, Source source, String prefix) {
    this.paddock = paddock;
    this.source = source;
    this.prefix = prefix;
  }

  private CacheAside<String, Leaderboard> aside(Cell cell) {
    return asides.computeIfAbsent(
        cell.name(), name -> paddock.cacheAside(name, JacksonCodec.of(Leaderboard.class)).build());
  }

  private String key(Cell cell) {
    return dev.paddock.cli.demo.CacheAside.valueKey(prefix, cell);
  }

  @Override
  public @Nullable Leaderboard read(Cell cell, Terms terms) throws Exception {
    return aside(cell).get(key(cell), TIME_TO_LIVE, () -> source.load(cell));
  }

  /** Deletes the key, because a cache-aside keeps no expired values. */
  @Override
  public void seedExpired(Cell cell, Leaderboard value) {
    invalidate(cell);
  }

  @Override
  public void invalidate(Cell cell) {
    aside(cell).delete(key(cell));
  }
}
