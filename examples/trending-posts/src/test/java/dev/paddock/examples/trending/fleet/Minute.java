/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import java.util.List;

/**
 * What was seen of one variant while the load ran.
 *
 * @param variant how it was configured
 * @param answers in the order in which they were due
 * @param aggregations how many the database had finished at the end of each second
 */
record Minute(Variant variant, List<Answer> answers, List<Long> aggregations) {
  /** How the board is cached. */
  enum Variant {
    SPRING(
        "Spring's cache on Redis",
        "--paddock.enabled=false --spring.cache.type=redis --spring.cache.redis.time-to-live=10s"),
    FRESH("Paddock, always fresh", "--paddock.caches.trending.serve-stale-for=0"),
    PADDOCK("Paddock, stale-while-revalidate", "");

    private final String title;
    private final String properties;

    Variant(String title, String properties) {
      this.title = title;
      this.properties = properties;
    }

    String title() {
      return title;
    }

    /** Returns what the application is started with. */
    String[] properties() {
      return properties.isEmpty() ? new String[0] : properties.split(" ", -1);
    }
  }

  /** Returns the time that so many of a hundred answers took at most. */
  long percentile(int percent) {
    List<Long> sorted = answers.stream().map(Answer::tookMillis).sorted().toList();
    return sorted.get((sorted.size() * percent + 99) / 100 - 1);
  }

  long errors() {
    return answers.stream().filter(Answer::failed).count();
  }

  long total() {
    return aggregations.get(aggregations.size() - 1);
  }
}
