/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.contenders.Reader;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.springframework.dao.QueryTimeoutException;

/**
 * A simulated database whose queries share its capacity equally. If too many run together, they all
 * time out. Time moves only when {@link #advance} is called.
 */
final class SaturatingSource implements Reader.Source {
  private static final class Query {
    final CompletableFuture<Boolean> finished = new CompletableFuture<>();
    long ageNanos;
    long workDoneNanos;
  }

  private final Queue<Query> running = new ConcurrentLinkedQueue<>();
  private final long workNanos;
  private final long timeoutNanos;

  /** Creates a database in which a query takes {@code work} if it runs alone. */
  SaturatingSource(Duration work, Duration timeout) {
    workNanos = work.toNanos();
    timeoutNanos = timeout.toNanos();
  }

  /** Starts a query, which completes with false if it times out. */
  CompletableFuture<Boolean> startQuery() {
    Query query = new Query();
    running.add(query);
    return query.finished;
  }

  @Override
  public byte[] load() {
    if (!startQuery().join()) {
      throw new QueryTimeoutException("the query was cancelled after its timeout");
    }
    return Payload.value();
  }

  /** Advances time. During a stall, queries age without progress. Only one thread may call this. */
  void advance(long nanos, boolean stalled) {
    List<Query> queries = List.copyOf(running);
    for (Query query : queries) {
      query.ageNanos += nanos;
      query.workDoneNanos += stalled ? 0 : nanos / queries.size();
      boolean finished = query.workDoneNanos >= workNanos;
      if (finished || query.ageNanos >= timeoutNanos) {
        running.remove(query);
        query.finished.complete(finished);
      }
    }
  }
}
