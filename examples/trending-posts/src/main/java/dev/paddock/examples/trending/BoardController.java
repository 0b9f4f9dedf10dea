/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending;

import java.time.Duration;
import java.time.Instant;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** Serves the rankings that the web page displays. */
@RestController
class BoardController {
  private final TrendingPosts trending;
  private final String instance;
  private final Duration freshFor;

  BoardController(
      TrendingPosts trending,
      @Value("${instance}") String instance,
      @Value("${spring.cache.redis.time-to-live}") Duration freshFor) {
    this.trending = trending;
    this.instance = instance;
    this.freshFor = freshFor;
  }

  @GetMapping("/boards/{topic}")
  Answer board(@PathVariable String topic) {
    Instant start = Instant.now();
    Board board = trending.of(topic);
    boolean ranQuery =
        board.computedBy().equals(instance)
            && board.thread().equals(Thread.currentThread().getName())
            && !board.computedAt().isBefore(start);
    long age = Duration.between(board.computedAt(), Instant.now()).toMillis();
    return new Answer(
        instance, age, age > freshFor.toMillis() + board.tookMillis(), ranQuery, board);
  }

  @GetMapping("/pages/{page:\\d+}")
  Board page(@PathVariable int page) {
    return trending.page(page);
  }

  /**
   * A board, and where it came from.
   *
   * @param instance the instance that served the request
   * @param ageMillis the time since the board's query started
   * @param stale whether the board is older than Spring's TTL, which is possible only with a longer
   *     {@code paddock.caches.trending.time-to-live}
   * @param ranQuery whether this request computed the board
   */
  record Answer(String instance, long ageMillis, boolean stale, boolean ranQuery, Board board) {}
}
