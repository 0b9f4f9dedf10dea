/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import dev.paddock.CacheAside;
import dev.paddock.ValuePolicy;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.core.RedisTemplate;

/**
 * Makes random cache-aside calls for {@link DifferentialIT}.
 *
 * @param aside Paddock's cache-aside, or null to run the same logic directly on the template
 */
record AsideCalls(
    RedisTemplate<String, Object> redis,
    @Nullable CacheAside<String, Object> aside,
    Runnable maybeSwitch) {
  /** The last three keys would match other keys if they were mistaken for glob patterns. */
  private static final List<String> KEYS = List.of("a", "b", "ab", "{c}1", "a*", "[ab]", "?");

  private static final List<String> PATTERNS =
      List.of("*", "a*", "?", "[ab]", "a\\*", "{c}*", "ab", "none*", "[^a]*");
  private static final List<Object> VALUES =
      List.of(List.of(), List.of("Tides"), List.of("Tides", "Dunes"), List.of("draft"), "text");
  private static final Duration TTL = Duration.ofHours(5);
  private static final ValuePolicy<List<?>> ANY_LIST = ValuePolicy.of(List.class);

  /** The keys that the calls of one transaction have touched. */
  static final class Touched {
    /** A rollback may evict these keys. */
    final Set<String> loaded = new HashSet<>();

    /**
     * A commit may leave these keys empty. Paddock does not see a template's SET that follows a
     * delete, and deleting a pattern drops the loaded values that wait for the commit.
     */
    final Set<String> lostAtCommit = new HashSet<>();

    private final Set<String> deleted = new HashSet<>();
  }

  /** Makes one call, and adds it and its outcome to the trace. */
  void makeNext(Random random, List<String> trace, Touched touched) {
    String key = oneOf(random, KEYS);
    Object value = oneOf(random, VALUES);
    int action = random.nextInt(12);
    String ending = oneOf(random, List.of("null", "throws", "value", "value", "value", "value"));
    trace.add("action " + action + " " + key + " " + value + " " + ending);
    Supplier<@Nullable List<?>> query =
        () -> {
          trace.add("loaded");
          touched.loaded.add(key);
          maybeSwitch.run();
          if (ending.equals("throws")) {
            throw new ArithmeticException();
          }
          return ending.equals("value") && value instanceof List<?> list ? list : null;
        };
    maybeSwitch.run();
    switch (action) {
      case 0, 1 -> put(key, value);
      case 2 -> {
        redis.opsForValue().set(key, value);
        if (touched.deleted.contains(key)) {
          touched.lostAtCommit.add(key);
        }
      }
      case 3 -> {
        delete(key);
        touched.deleted.add(key);
      }
      case 4 -> {
        List<String> keys = KEYS.stream().filter(each -> random.nextInt(3) == 0).toList();
        deleteAll(keys, trace);
        touched.deleted.addAll(keys);
      }
      case 5 -> {
        deleteMatching(oneOf(random, PATTERNS), trace);
        touched.lostAtCommit.addAll(touched.loaded);
      }
      case 6 -> trace.add("got " + get(key, query));
      case 7 -> trace.add("got " + getAnyList(key, query));
      case 8, 9 -> trace.add("got " + getNonEmptyList(key, query));
      default -> trace.add("got " + getWithTtlFromValue(key, query));
    }
  }

  private @Nullable Object get(String key, Supplier<@Nullable List<?>> query) {
    return aside == null
        ? byHand(key, found -> true, list -> TTL, query)
        : aside.get(key, TTL, query::get);
  }

  private @Nullable Object getAnyList(String key, Supplier<@Nullable List<?>> query) {
    return aside == null
        ? byHand(key, found -> found instanceof List, list -> null, query)
        : aside.getWith(key, ANY_LIST, query::get);
  }

  private @Nullable Object getNonEmptyList(String key, Supplier<@Nullable List<?>> query) {
    return aside == null
        ? byHand(key, found -> found instanceof List<?> list && !list.isEmpty(), list -> TTL, query)
        : aside.getWith(key, ANY_LIST.hitIf(list -> !list.isEmpty()).timeToLive(TTL), query::get);
  }

  private @Nullable Object getWithTtlFromValue(String key, Supplier<@Nullable List<?>> query) {
    Function<List<?>, Duration> ttl =
        list ->
            list.contains("draft") ? ValuePolicy.DO_NOT_STORE : Duration.ofHours(1L + list.size());
    return aside == null
        ? byHand(key, found -> found instanceof List, ttl, query)
        : aside.getWith(key, ANY_LIST.timeToLiveFrom(ttl), query::get);
  }

  private @Nullable Object byHand(
      String key,
      Predicate<Object> isHit,
      Function<List<?>, @Nullable Duration> ttlOf,
      Supplier<@Nullable List<?>> query) {
    Object found = redis.opsForValue().get(key);
    if (found != null && isHit.test(found)) {
      return found;
    }
    List<?> loaded = query.get();
    if (loaded != null && isHit.test(loaded)) {
      Duration ttl = ttlOf.apply(loaded);
      if (ttl == null) {
        redis.opsForValue().set(key, loaded);
      } else if (!ttl.isZero()) {
        redis.opsForValue().set(key, loaded, ttl);
      }
    }
    return loaded;
  }

  private void put(String key, Object value) {
    if (aside == null) {
      redis.opsForValue().set(key, value, TTL);
    } else {
      aside.put(key, value, TTL);
    }
  }

  private void delete(String key) {
    if (aside == null) {
      redis.delete(key);
    } else {
      aside.delete(key);
    }
  }

  private void deleteAll(List<String> keys, List<String> trace) {
    trace.add("deletes the keys " + keys);
    if (aside == null) {
      redis.delete(keys);
    } else {
      aside.deleteAll(keys);
    }
  }

  private void deleteMatching(String pattern, List<String> trace) {
    trace.add("deletes the pattern " + pattern);
    if (aside == null) {
      redis.delete(redis.keys(pattern));
    } else {
      aside.deleteMatching(pattern);
    }
  }

  private static <T> T oneOf(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
