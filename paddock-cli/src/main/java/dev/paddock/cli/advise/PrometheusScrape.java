/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Extracts read counts and load times from a Prometheus scrape of Paddock's metrics. */
final class PrometheusScrape {
  private static final String UPTIME_METRIC = "process_uptime_seconds";
  private static final String LOAD_BUCKET_METRIC = "paddock_load_seconds_bucket";
  private static final String READ_METRIC = "paddock_read_total";

  private final List<Sample> samples = new ArrayList<>();

  /** Parses a scrape. Throws {@link IllegalArgumentException} at the first invalid line. */
  PrometheusScrape(List<String> lines) {
    Set<String> series = new HashSet<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      try {
        add(Sample.parse(line), series);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("line " + (i + 1) + " " + e.getMessage(), e);
      }
    }
  }

  /** Decodes UTF-8, or UTF-16 with a byte-order mark, which PowerShell's redirection writes. */
  static PrometheusScrape decode(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    String text = new String(bytes, mark == 0xFEFF || mark == 0xFFFE ? UTF_16 : UTF_8);
    return new PrometheusScrape(text.replaceFirst("^\uFEFF", "").lines().toList());
  }

  private void add(Sample sample, Set<String> series) {
    if (!List.of(READ_METRIC, LOAD_BUCKET_METRIC, UPTIME_METRIC).contains(sample.name())) {
      return;
    }
    if (!Double.isFinite(sample.value()) || sample.value() < 0) {
      throw new IllegalArgumentException("has the impossible value " + sample.value());
    }
    if (sample.name().equals(LOAD_BUCKET_METRIC)
        && Double.isNaN(Sample.parseNumber(sample.labels().getOrDefault("le", "NaN")))) {
      throw new IllegalArgumentException("has a bucket without an upper bound (le)");
    }
    if (!series.add(sample.name() + sample.labels())) {
      throw new IllegalArgumentException("repeats a series: pass one scrape of one process");
    }
    samples.add(sample);
  }

  Set<String> cacheNames() {
    Set<String> all = new TreeSet<>();
    for (Sample sample : samples) {
      String cache = sample.labels().get("cache");
      if (sample.name().equals(READ_METRIC) && cache != null) {
        all.add(cache);
      }
    }
    return all;
  }

  /** Infers the kind of cache: only Paddock's own caches count stale reads. */
  Mode mode(String cache) {
    return samples.stream()
            .filter(s -> s.name().equals(READ_METRIC) && cache.equals(s.labels().get("cache")))
            .anyMatch(s -> "stale".equals(s.labels().get("result")))
        ? Mode.NATIVE
        : Mode.ADOPTED;
  }

  double readCount(String cache) {
    return samples.stream()
        .filter(s -> s.name().equals(READ_METRIC) && cache.equals(s.labels().get("cache")))
        .mapToDouble(Sample::value)
        .sum();
  }

  /** Returns the process uptime, or NaN if the scrape does not include it. */
  double uptimeSeconds() {
    List<Sample> all = samples.stream().filter(s -> s.name().equals(UPTIME_METRIC)).toList();
    if (all.size() > 1) {
      throw new IllegalArgumentException(
          "it covers " + all.size() + " processes: pass a scrape of one, or --requests-per-second");
    }
    return all.isEmpty() ? Double.NaN : all.get(0).value();
  }

  /**
   * Returns a quantile of the successful load times in seconds, or NaN if there were no such loads.
   * Interpolates linearly within a bucket, like Prometheus's {@code histogram_quantile}.
   */
  double loadQuantile(String cache, double quantile) {
    NavigableMap<Double, Double> buckets = loadBuckets(cache);
    if (buckets.isEmpty() || !(buckets.lastEntry().getValue() > 0)) {
      return Double.NaN;
    }
    double wanted = quantile * buckets.lastEntry().getValue();
    double from = 0;
    double below = 0;
    for (Map.Entry<Double, Double> bucket : buckets.entrySet()) {
      if (bucket.getValue() >= wanted && bucket.getValue() > below) {
        return bucket.getKey().isInfinite()
            ? from
            : from + (bucket.getKey() - from) * (wanted - below) / (bucket.getValue() - below);
      }
      from = bucket.getKey();
      below = bucket.getValue();
    }
    return from;
  }

  /** Returns whether the quantile exceeds the highest finite bucket, and so is underestimated. */
  boolean isBeyondBuckets(String cache, double quantile) {
    NavigableMap<Double, Double> buckets = loadBuckets(cache);
    Map.Entry<Double, Double> last = buckets.lowerEntry(Double.POSITIVE_INFINITY);
    return !buckets.isEmpty()
        && (last == null ? 0 : last.getValue()) < quantile * buckets.lastEntry().getValue();
  }

  private NavigableMap<Double, Double> loadBuckets(String cache) {
    NavigableMap<Double, Double> buckets = new TreeMap<>();
    for (Sample s : samples) {
      String end = s.labels().get("end");
      String le = s.labels().get("le");
      if (s.name().equals(LOAD_BUCKET_METRIC)
          && cache.equals(s.labels().get("cache"))
          && le != null
          && ("loaded".equals(end) || "absent".equals(end))) {
        buckets.merge(Sample.parseNumber(le), s.value(), Double::sum);
      }
    }
    return buckets;
  }
}
