/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import java.util.List;

/**
 * The results of one variant under load.
 *
 * @param variant the caching variant that ran
 * @param answers the outcomes of the requests, in scheduled order
 * @param cached the periods in which Redis is known to have held the trending posts
 * @param queries the number of queries that PostgreSQL counted
 */
record Measurement(Variant variant, List<Answer> answers, List<Cached> cached, long queries) {
  /** A period in which the result was cached: from a PTTL reply until expiry, in epoch millis. */
  record Cached(long from, long until) {}

  /** Returns the requests that ran the query although its result was cached (early refreshes). */
  List<Answer> refreshing() {
    return answers.stream().filter(this::refreshed).toList();
  }

  /** All other requests, including those that ran the query after a miss. */
  List<Answer> others() {
    return answers.stream().filter(answer -> !refreshed(answer)).toList();
  }

  private boolean refreshed(Answer answer) {
    return answer.queriedAt().isPresent()
        && cached.stream()
            .anyMatch(period ->
                period.from <= answer.dueAt() && answer.queriedAt().getAsLong() < period.until);
  }

  /** Returns a latency percentile of the requests that did not refresh. */
  long percentile(int percent) {
    List<Long> sorted = others().stream().map(Answer::tookMillis).sorted().toList();
    return sorted.get((sorted.size() * percent + 99) / 100 - 1);
  }

  long errors() {
    return answers.stream().filter(Answer::failed).count();
  }
}
