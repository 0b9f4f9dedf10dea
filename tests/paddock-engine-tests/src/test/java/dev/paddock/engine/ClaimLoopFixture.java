/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheBuilder;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Simulates processes whose callers miss a key in an adopted cache, and then load it or wait. It
 * runs in virtual time, and a load takes 200 ms.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The ignored futures never fail.
abstract class ClaimLoopFixture {
  static final Duration LOAD = Fleet.LOAD;

  /** The prefix of values that callers cannot deserialize. */
  static final String UNREADABLE = "unreadable";

  final Fleet fleet = new Fleet();
  final List<AdoptedNode> nodes = new ArrayList<>();

  /** Supplies each load's outcome by its number: a value, null or an exception. */
  IntFunction<Object> source = load -> "value";

  Function<Request, Object> outcome = call -> source.apply(this.loads);

  Duration takes = LOAD;

  /** How long a load takes to time out, if that differs from the duration of other loads. */
  Duration timeout;

  int loads;
  UnaryOperator<CacheBuilder<Object, Object>> limit = builder -> builder;

  final class Request implements AppKey<String> {
    final AdoptedNode node;
    final long startNanos = fleet.env.nanoTime();
    String key = "k";
    List<?> arguments = List.of(1);
    boolean transaction;
    boolean holdsPuts;
    boolean holdsLock;
    SharingScope reach = SharingScope.FLEET;
    byte[] unreadable;
    Object own = "none";
    Object answer = "pending";
    Duration took;

    Request(AdoptedNode node) {
      this.node = node;
    }

    Request send() {
      Claimant caller =
          Claimant.of("find", arguments)
              .withDbConnection(transaction)
              .withLockCheck(() -> holdsLock)
              .withDeferredPuts(holdsPuts);
      new ClaimLoop<>(this, () -> caller, null, null)
          .getAsync(this::load, new CompletableFuture<>())
          .whenComplete((value, failure) -> {
            Throwable thrown = failure == null ? null : FutureErrors.unwrap(failure);
            answer =
                thrown instanceof ClaimLoop.SharedFailureException passed
                    ? passed.failure()
                    : thrown == null ? value : thrown;
            took = Duration.ofNanos(fleet.env.nanoTime() - startNanos);
          });
      fleet.env.run();
      return this;
    }

    private CompletableFuture<String> load(ActiveLoad load) {
      assertThat(own).as("an earlier load of this call").isEqualTo("none");
      loads++;
      own = outcome.apply(this);
      CompletableFuture<String> result = new CompletableFuture<>();
      Runnable end =
          () -> {
            if (own instanceof Throwable failure) {
              result.completeExceptionally(failure);
              return;
            }
            if (transaction) {
              load.deferUntilCommit();
            } else if (own instanceof String value && load.isGranted()) {
              load.fill(bytes(value), null, CompletableFuture.completedFuture(true), false);
            }
            result.complete((String) own);
          };
      fleet.env.schedule(end, (own instanceof SQLTimeoutException ? timesOut() : takes).toNanos());
      return result;
    }

    @Override
    public Protector protector() {
      return node.protector;
    }

    @Override
    public Object id() {
      return key;
    }

    @Override
    public SharingScope sharingScope() {
      return reach;
    }

    @Override
    public byte[] engineKey() {
      return bytes(key);
    }

    @Override
    public boolean failsAfterMaxWait() {
      return false;
    }

    @Override
    public byte[] unreadableBytes() {
      return unreadable;
    }

    @Override
    public Found<String> decode(byte[] value) {
      if (new String(value, ISO_8859_1).startsWith(UNREADABLE)) {
        throw new IllegalArgumentException(UNREADABLE);
      }
      return new Found<>(new String(value, ISO_8859_1));
    }
  }

  private Duration timesOut() {
    return timeout == null ? takes : timeout;
  }

  void start(int processes, Duration coolDown, boolean adaptive) {
    for (int i = 0; i < processes; i++) {
      nodes.add(
          new AdoptedNode(
              fleet,
              "n" + i,
              coolDown,
              builder -> limit.apply(builder.adaptiveWaiting(adaptive).maxWait(ofSeconds(30)))));
      request(i, "warm" + i).send();
    }
    fleet.advance(ofSeconds(1));
    loads = 0;
  }

  void start(int processes) {
    start(processes, Duration.ZERO, true);
  }

  Request request(int number, String key) {
    Request request = new Request(nodes.get(number % nodes.size()));
    request.key = key;
    return request;
  }

  List<Request> herd(int callers) {
    return IntStream.range(0, callers).mapToObj(i -> request(i, "k").send()).toList();
  }

  /** Sends twenty calls a second for the given time. */
  List<Request> traffic(Duration time) {
    List<Request> all = new ArrayList<>();
    for (int i = 0; i < time.toMillis() / 50; i++) {
      all.add(request(i, "k").send());
      fleet.advance(ofMillis(50));
    }
    return all;
  }

  static void assertOwnOutcomes(List<Request> calls, Duration within) {
    assertThat(calls)
        .allSatisfy(call -> {
          assertThat(call.answer).isSameAs(call.own);
          assertThat(call.took).isLessThanOrEqualTo(within);
        });
  }
}
