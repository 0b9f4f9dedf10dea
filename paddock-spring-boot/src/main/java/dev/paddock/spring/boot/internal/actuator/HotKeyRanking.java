/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import dev.paddock.HotKeys.HotKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Splits one ranking of all keys by cache, so that a request sorts the keys only once. */
final class HotKeyRanking {
  private static final int MAX_HOT_KEYS = 10;

  private final List<HotKey> hottestFirst;
  private final Map<String, List<Integer>> topRanksByCache = new HashMap<>();

  HotKeyRanking(List<HotKey> hottestFirst) {
    this.hottestFirst = hottestFirst;
    for (int rank = 0; rank < hottestFirst.size(); rank++) {
      List<Integer> ranks =
          topRanksByCache.computeIfAbsent(hottestFirst.get(rank).cache(), any -> new ArrayList<>());
      if (ranks.size() < MAX_HOT_KEYS) {
        ranks.add(rank);
      }
    }
  }

  /** Returns the hottest keys of these caches together, in descending order. */
  List<HotKey> topKeysOf(Set<String> caches) {
    return caches.stream()
        .flatMap(cache -> topRanksByCache.getOrDefault(cache, List.of()).stream())
        .sorted()
        .limit(MAX_HOT_KEYS)
        .map(hottestFirst::get)
        .toList();
  }
}
