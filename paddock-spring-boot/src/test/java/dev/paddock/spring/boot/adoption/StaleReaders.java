/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.fixture.Library.later;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.testkit.RedisConsole;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Every way to read an existing cache that has {@code serve-stale-for}, and the rule for them. */
final class StaleReaders {
  static final Query DOWN =
      () -> {
        throw new IllegalStateException("the database is down");
      };

  record Reader(String name, BiFunction<String, Query, String> function) {
    String read(String id, Query query) {
      return function.apply(id, query);
    }
  }

  private final Instance app;
  private final RedisConsole redis;
  private final Runnable awaitReplicas;

  StaleReaders(Instance app, RedisConsole redis) {
    this(app, redis, () -> {});
  }

  StaleReaders(Instance app, RedisConsole redis, Runnable awaitReplicas) {
    this.app = app;
    this.redis = redis;
    this.awaitReplicas = awaitReplicas;
  }

  /** Makes the values of three caches fresh for an hour, and stale for another. */
  static String[] properties(String... others) {
    return Stream.concat(
            Stream.of("books", "lists", "users")
                .map(name -> "paddock.caches." + name)
                .flatMap(
                    cache -> Stream.of(cache + ".time-to-live=1h", cache + ".serve-stale-for=1h")),
            Stream.of(others))
        .toArray(String[]::new);
  }

  static String newId() {
    return UUID.randomUUID().toString();
  }

  CacheAside<String, String> template() {
    return Templates.aside(app, Templates.plain(app));
  }

  CacheAside<String, String> pages() {
    return app.context.getBean(CacheAsideFactory.class).create(app.cache("books"));
  }

  List<Reader> all(boolean withAsync) {
    List<Reader> readers = new ArrayList<>();
    for (Shape shape : Shape.values()) {
      if (withAsync || shape.isBlocking()) {
        readers.add(new Reader(shape.name(), (id, query) -> shape.read(app.library, id, query)));
      }
    }
    readers.add(new Reader("Cache.get", (id, query) -> app.cache("books").get(id, query::get)));
    readers.add(new Reader("template", (id, query) -> template().get(id, query::get)));
    readers.add(new Reader("page of a cache", (id, query) -> readPage(pages(), id, query)));
    readers.add(new Reader("page of a template", (id, query) -> readPage(template(), id, query)));
    return readers;
  }

  private static String readPage(CacheAside<String, String> aside, String id, Query query) {
    return aside
        .getAll(
            List.of(id, id + "+"),
            (Set<String> keys) -> {
              String row = query.get();
              return keys.stream().collect(toMap(key -> key, _ -> row));
            })
        .get(id);
  }

  /** Lets the reader cache "old" under a new key, and makes that value stale. */
  String newStaleKey(Reader reader) {
    String id = newId();
    assertThat(reader.read(id, () -> "old")).as(reader.name).isEqualTo("old");
    app.awaitIdle();
    keysOf(id).forEach(key -> redis.command("EXPIRE", key, 1_800));
    // A method's second cache has no stale values, so its value has expired by now.
    redis.command("DEL", "shelf:top::" + id);
    awaitReplicas.run();
    return id;
  }

  boolean isFresh(String id) {
    return keysOf(id).anyMatch(key -> secondsLeft(key) > 3_600);
  }

  long secondsLeft(String key) {
    return (Long) redis.command("TTL", key);
  }

  private static Stream<String> keysOf(String id) {
    return Stream.of("", "books::", "lists::")
        .flatMap(prefix -> Stream.of(prefix + id, prefix + id + "+"));
  }

  /** Checks that each reader gets the old value only instead of a wait or of its own exception. */
  void assertRuleHolds(boolean withAsync) {
    for (Reader reader : all(withAsync)) {
      String id = newStaleKey(reader);
      assertThat(reader.read(id, DOWN)).as("%s, if it throws", reader.name).isEqualTo("old");
      app.awaitIdle();

      HeldQuery query = new HeldQuery(() -> "new");
      var reload = later(() -> reader.read(id, query));
      query.awaitRuns(1);
      assertThat(reader.read(id, () -> "second load"))
          .as("%s, beside a load", reader.name)
          .isEqualTo("old");
      query.release();
      assertThat(reload.join()).as("%s, if it loads", reader.name).isEqualTo("new");

      awaitReplicas.run();
      assertThat(reader.read(id, () -> "second load"))
          .as("%s, afterwards", reader.name)
          .isEqualTo("new");
      assertThat(keysOf(id).map(this::secondsLeft).filter(left -> left != -2))
          .as("%s, the seconds left", reader.name)
          .isNotEmpty()
          .allMatch(left -> left > 3_600 && left <= 7_200);
    }
  }
}
