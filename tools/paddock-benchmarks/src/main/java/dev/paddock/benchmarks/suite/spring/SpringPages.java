/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside;
import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import dev.paddock.testkit.RedisConsole;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;

/** Times warm and cold pages. Each way to read a page ends with a map of deserialized values. */
public final class SpringPages {
  private static final int VALUE_BYTES = 200;
  private static final Duration TTL = Duration.ofHours(1);
  private static final RedisSerializer<Object> SERIALIZER = RedisSerializer.java();
  private static final List<String> KEYS =
      IntStream.range(0, 50).mapToObj(i -> "page-" + i).toList();

  private SpringPages() {}

  public static List<ResultLine> measure(Testbed testbed) {
    String uri = testbed.server().uri();
    try (AnnotatedReader ours = new AnnotatedReader(uri, true);
        AnnotatedReader plain = new AnnotatedReader(uri, false)) {
      KEYS.forEach(key -> plain.store(key, new byte[VALUE_BYTES]));
      CacheAside<String, byte[]> aside = ours.newCacheAside();
      RedisTemplate<String, byte[]> template = plain.newTemplate();
      Pairs rates = new Pairs();
      Pairs micros = new Pairs();
      long millis = testbed.scale().sampleMillis();
      int count = testbed.scale().samples() * testbed.scale().hitPairs();
      // The samples below zero are the warm-up.
      for (int i = -testbed.scale().hitPairs(); i < count; i++) {
        double page = microsPerPage(millis, () -> aside.getAll(KEYS, _ -> failOnMiss()));
        double mget = microsPerPage(millis, () -> readWithMget(template));
        double calls = microsPerPage(millis, () -> readOneByOne(plain));
        if (i >= 0) {
          rates.add(1e6 / page, 1e6 / calls);
          micros.add(page, mget);
        }
      }
      return List.of(
          Rows.PAGE_VS_CALLS.of(rates),
          Rows.PAGE_VS_MGET.of(micros),
          Rows.COLD_PAGE.of(measureColdPages(testbed, aside, template)));
    } finally {
      testbed.server().console().command("FLUSHALL");
    }
  }

  private static Pairs measureColdPages(
      Testbed testbed, CacheAside<String, byte[]> aside, RedisTemplate<String, byte[]> template) {
    Pairs micros = new Pairs();
    int count = testbed.scale().samples() * testbed.scale().hitPairs();
    for (int i = -testbed.scale().hitPairs(); i < count; i++) {
      double page =
          microsPerColdPage(testbed, "ours" + i, keys -> aside.getAll(keys, SpringPages::load));
      double byHand = microsPerColdPage(testbed, "plain" + i, keys -> fillByHand(template, keys));
      if (i >= 0) {
        micros.add(page, byHand);
      }
    }
    return micros;
  }

  /** Reads pages of new keys on an empty Redis, and checks that they have been stored. */
  private static double microsPerColdPage(
      Testbed testbed, String sample, Function<List<String>, Map<String, byte[]>> read) {
    RedisConsole redis = testbed.server().console();
    redis.command("FLUSHALL");
    AtomicLong pages = new AtomicLong();
    double micros =
        microsPerPage(
            testbed.scale().sampleMillis(),
            () -> {
              String prefix = sample + "-" + pages.incrementAndGet() + "-";
              return read.apply(KEYS.stream().map(key -> prefix + key).toList());
            });
    if (!(redis.command("DBSIZE") instanceof Long keys && keys >= pages.get() * KEYS.size())) {
      throw new BenchmarkException("a cold page was not stored", null);
    }
    return micros;
  }

  /** Reads a page with MGET, loads what is missing, and stores that with pipelined SETs. */
  private static Map<String, byte[]> fillByHand(
      RedisTemplate<String, byte[]> template, List<String> keys) {
    List<byte[]> cached = requireNonNull(template.opsForValue().multiGet(redisKeys(keys)));
    Map<String, byte[]> loaded =
        load(
            IntStream.range(0, keys.size())
                .filter(i -> cached.get(i) == null)
                .mapToObj(keys::get)
                .toList());
    RedisCallback<Boolean> store =
        connection -> {
          loaded.forEach((key, value) ->
              connection
                  .stringCommands()
                  .setEx(
                      (AnnotatedReader.KEY_PREFIX + key).getBytes(UTF_8),
                      TTL.toSeconds(),
                      SERIALIZER.serialize(value)));
          return true;
        };
    template.execute(store, /* exposeConnection= */ false, /* pipeline= */ true);
    return loaded;
  }

  private static Map<String, byte[]> load(Collection<String> keys) {
    if (keys.size() != KEYS.size()) {
      throw new BenchmarkException("a cold page was not loaded as a whole", null);
    }
    Map<String, byte[]> rows = new LinkedHashMap<>();
    keys.forEach(key -> rows.put(key, new byte[VALUE_BYTES]));
    return rows;
  }

  private static List<String> redisKeys(List<String> keys) {
    return keys.stream().map(key -> AnnotatedReader.KEY_PREFIX + key).toList();
  }

  private static Map<String, byte[]> readWithMget(RedisTemplate<String, byte[]> template) {
    List<byte[]> values = requireNonNull(template.opsForValue().multiGet(redisKeys(KEYS)));
    Map<String, byte[]> page = new LinkedHashMap<>();
    for (int i = 0; i < KEYS.size(); i++) {
      page.put(KEYS.get(i), requireNonNull(values.get(i)));
    }
    return page;
  }

  private static Map<String, byte[]> readOneByOne(AnnotatedReader reader) {
    Map<String, byte[]> page = new LinkedHashMap<>();
    KEYS.forEach(key -> page.put(key, reader.read(key, SpringPages::failOnMiss)));
    return page;
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // It never returns.
  private static <T> T failOnMiss() {
    throw new BenchmarkException("a key of the warm page was missing", null);
  }

  private static double microsPerPage(long millis, Supplier<Map<String, byte[]>> read) {
    long start = System.nanoTime();
    long values = 0;
    long nanos;
    do {
      values += read.get().size();
      nanos = System.nanoTime() - start;
    } while (nanos < millis * 1_000_000);
    return nanos / 1e3 * KEYS.size() / (double) values;
  }
}
