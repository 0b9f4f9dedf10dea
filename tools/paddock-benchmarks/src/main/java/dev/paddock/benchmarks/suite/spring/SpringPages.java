/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside;
import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.benchmarks.results.ResultLine;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.testbed.Testbed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.springframework.data.redis.core.RedisTemplate;

/** Times a page of cached values. Each way to read it ends with a map of deserialized values. */
public final class SpringPages {
  private static final int VALUE_BYTES = 200;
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
      return List.of(Rows.PAGE_VS_CALLS.of(rates), Rows.PAGE_VS_MGET.of(micros));
    } finally {
      testbed.server().console().command("FLUSHALL");
    }
  }

  private static Map<String, byte[]> readWithMget(RedisTemplate<String, byte[]> template) {
    List<String> names = KEYS.stream().map(key -> AnnotatedReader.KEY_PREFIX + key).toList();
    List<byte[]> values = requireNonNull(template.opsForValue().multiGet(names));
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
