/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.loads.Fleets.Access;
import dev.paddock.spring.boot.loads.Fleets.FleetKey;
import dev.paddock.spring.boot.loads.Fleets.Front;
import dev.paddock.spring.boot.loads.Fleets.Removal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The base of tests that hold loads in {@link Fleets}. A query's result stands for the row as its
 * caller sees it: before a commit, only the changing transaction sees "new".
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
abstract class FleetScenarios {
  final Fleets fleets = new Fleets();
  private final List<HeldQuery> queries = new ArrayList<>();

  /** A call on its own thread, whose method blocks until the test calls {@code end()}. */
  record Held(HeldQuery query, CompletableFuture<String> answer) {
    String end() {
      query.release();
      return answer.join();
    }
  }

  @AfterEach
  final void nobodyWaitedUntilAHedge() {
    // Release all queries, so that a failed test leaves no waiters behind.
    queries.forEach(HeldQuery::release);
    queries.clear();
    fleets.flush();
    assertThat(fleets.takeHedges()).as("hedged loads").isZero();
  }

  @AfterAll
  final void stop() {
    fleets.close();
  }

  static Stream<Arguments> withRemovals(Front... fronts) {
    return Stream.of(fronts)
        .flatMap(front -> Stream.of(Removal.values()).map(removal -> arguments(front, removal)));
  }

  final FleetKey cachedKey(Front front) {
    FleetKey key = fleets.newKey(front);
    key.here().read(() -> "first");
    key.awaitIdle();
    return key;
  }

  /** Runs a step as another request, which knows nothing of this thread's evictions. */
  static void onAnotherThread(Runnable step) {
    later(
            () -> {
              step.run();
              return true;
            })
        .join();
  }

  static Query counting(String row) {
    AtomicInteger loads = new AtomicInteger();
    return () -> row + " " + loads.incrementAndGet();
  }

  static String inReadOnlyTransaction(Supplier<String> call) {
    var readOnly = new TransactionTemplate(requireNonNull(TRANSACTION.getTransactionManager()));
    readOnly.setReadOnly(true);
    return readOnly.execute(status -> call.get());
  }

  final Held load(Access access, String row) {
    return start(row, access::read);
  }

  final Held loadInTransaction(Access access, String row, boolean commits) {
    return start(
        row,
        query ->
            TRANSACTION.execute(status -> {
              if (!commits) {
                status.setRollbackOnly();
              }
              return access.read(query);
            }));
  }

  /** Starts a call, and returns once its method is running or it has returned a cached value. */
  final Held start(String row, Function<Query, String> call) {
    HeldQuery query = new HeldQuery(() -> row);
    queries.add(query);
    CompletableFuture<String> answer = later(() -> call.apply(query));
    eventually(() -> query.runs() == 1 || answer.isDone());
    return new Held(query, answer);
  }

  /** Starts readers that alternate between the instances, and returns once all are waiting. */
  static List<CompletableFuture<String>> waiters(FleetKey key, int count, Query query) {
    return waiters(key, count, i -> key.on(i).read(query));
  }

  static List<CompletableFuture<String>> waiters(
      FleetKey key, int count, IntFunction<String> call) {
    var calls = IntStream.range(0, count).mapToObj(i -> later(() -> call.apply(i))).toList();
    key.awaitWaiters(count);
    return calls;
  }
}
