/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.jdbc.core.DataClassRowMapper;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/** Ranks posts by their votes, giving older votes less weight. */
@Service
public class TrendingPosts {
  private static final String RANKING =
      """
      SELECT p.id, p.title, p.author, p.topic, count(*) AS votes,
             sum(power(0.5, date_part('epoch', now() - v.cast_at) / 21600)) AS score
      FROM votes v JOIN posts p ON p.id = v.post_id
      WHERE :topic = 'all' OR p.topic = :topic
      GROUP BY p.id
      ORDER BY score DESC
      LIMIT 10 OFFSET :skipped
      """;

  private static final RowMapper<Board.Entry> ENTRY = new DataClassRowMapper<>(Board.Entry.class);

  private final JdbcClient database;
  private final String instance;

  TrendingPosts(JdbcClient database, @Value("${instance}") String instance) {
    this.database = database;
    this.instance = instance;
  }

  /** Returns the ten top posts of a topic, or of every topic for {@code all}. */
  @Cacheable("trending")
  public Board of(String topic) {
    return rank(topic, 0);
  }

  /** Returns one page of ten posts from the overall ranking. The first page is 0. */
  @Cacheable(cacheNames = "trending", key = "'page/' + #p0")
  public Board page(int page) {
    return rank("all", 10L * page);
  }

  private Board rank(String topic, long skipped) {
    Instant start = Instant.now();
    List<Board.Entry> posts =
        database.sql(RANKING).param("topic", topic).param("skipped", skipped).query(ENTRY).list();
    long millis = Duration.between(start, Instant.now()).toMillis();
    return new Board(posts, start, instance, Thread.currentThread().getName(), millis);
  }
}
