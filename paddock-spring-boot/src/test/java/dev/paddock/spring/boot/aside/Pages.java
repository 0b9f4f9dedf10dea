/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.aside;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.CacheWrapper;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Templates;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.springframework.cache.Cache;

/** The kinds of cache-aside, and a loader that records its calls, for the tests of bulk reads. */
final class Pages implements CacheAside.BulkValueLoader<String, String, RuntimeException> {
  enum Kind {
    CACHE,
    DECORATED_CACHE,
    TEMPLATE,
    SUBCLASSED_TEMPLATE;

    CacheAside<String, String> on(Instance app) {
      return switch (this) {
        case CACHE -> aside(app, app.cache("books"));
        case DECORATED_CACHE -> aside(app, new CacheWrapper(app.cache("books")));
        case TEMPLATE -> Templates.aside(app, Templates.plain(app));
        case SUBCLASSED_TEMPLATE -> Templates.aside(app, Templates.intercepted(app));
      };
    }

    boolean isSpringCache() {
      return this == CACHE || this == DECORATED_CACHE;
    }

    String redisKey(String key) {
      return isSpringCache() ? "books::" + key : key;
    }
  }

  final List<List<String>> calls = new CopyOnWriteArrayList<>();
  private final Runnable duringLoad;

  Pages() {
    this(() -> {});
  }

  Pages(Runnable duringLoad) {
    this.duringLoad = duringLoad;
  }

  @Override
  public Map<String, String> load(Set<String> keys) {
    calls.add(List.copyOf(keys));
    duringLoad.run();
    return rows(keys);
  }

  List<String> loadedKeys() {
    return calls.stream().flatMap(List::stream).toList();
  }

  static CacheAside<String, String> aside(Instance app, Cache cache) {
    return app.context.getBean(CacheAsideFactory.class).create(cache);
  }

  static List<String> keys(int from, int below) {
    return IntStream.range(from, below).mapToObj(i -> "k" + i).toList();
  }

  static Map<String, String> rows(Collection<String> keys) {
    Map<String, String> rows = new LinkedHashMap<>();
    keys.forEach(key -> rows.put(key, "row " + key));
    return rows;
  }
}
