/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.loads.Fleets.Access;
import dev.paddock.spring.boot.loads.Fleets.FleetKey;
import dev.paddock.spring.boot.loads.Fleets.Front;
import dev.paddock.spring.boot.loads.Fleets.Removal;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests that a commit repeats its transaction's evictions, and removes nothing else. */
final class EvictionsAtCommitIT extends FleetScenarios {
  private static final Pattern DELETING_CALLS =
      Pattern.compile("cmdstat_(?:eval|evalsha|del|unlink):calls=(\\d+)");

  static Stream<Arguments> removals() {
    return Stream.concat(
        withRemovals(Front.LETTUCE, Front.JEDIS, Front.CLUSTER, Front.JEDIS_CLUSTER, Front.SYNC),
        Stream.of(arguments(Front.ASIDE, Removal.EVICT)));
  }

  static Stream<Front> fronts() {
    return Stream.of(
        Front.LETTUCE, Front.JEDIS, Front.CLUSTER, Front.JEDIS_CLUSTER, Front.SYNC, Front.ASIDE);
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void oldRowCachedBeforeTheEnd_isEvictedByACommit_butNotByARollback(Front front) {
    for (boolean commits : List.of(true, false)) {
      FleetKey key = cachedKey(front);

      TRANSACTION.executeWithoutResult(status -> {
        key.here().remove(Removal.EVICT);
        cacheOldRow(key);
        if (!commits) {
          status.setRollbackOnly();
        }
      });

      assertThat(key.cached()).isEqualTo(commits ? "missed" : "old");
    }
  }

  @ParameterizedTest
  @MethodSource("removals")
  void keyThatTheTransactionHasStoredSince_stays(Front front, Removal removal) {
    for (Consumer<Access> store :
        List.<Consumer<Access>>of(own -> own.put("new"), own -> own.read(() -> "new"))) {
      FleetKey key = cachedKey(front);

      TRANSACTION.executeWithoutResult(status -> {
        key.here().remove(removal);
        store.accept(key.here());
      });

      assertThat(key.cached()).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void keyThatTheTransactionEvictsAgainAfterStoringIt_isEvicted(Front front) {
    FleetKey key = fleets.newKey(front);

    TRANSACTION.executeWithoutResult(status -> {
      key.here().remove(Removal.EVICT);
      key.here().put("draft");
      key.here().remove(Removal.EVICT);
      cacheOldRow(key);
    });

    assertThat(key.cached()).isEqualTo("missed");
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void oldRowThatReplacesTheTransactionsOwnLoad_isEvicted(Front front) {
    FleetKey key = cachedKey(front);

    TRANSACTION.executeWithoutResult(status -> {
      key.here().remove(Removal.EVICT);
      AtomicReference<Held> later = new AtomicReference<>();
      key.here()
          .read(() -> {
            later.set(load(key.there(), "old"));
            return "new";
          });
      assertThat(later.get().end()).isEqualTo("old");
      key.awaitIdle();
      assertThat(Templates.plain(key.here().app()).opsForValue().get("books::" + key.id()))
          .contains("old");
    });

    assertThat(key.cached()).isEqualTo("missed");
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void putInANestedTransaction_stays(Front front) {
    FleetKey key = cachedKey(front);
    var nested = new TransactionTemplate(requireNonNull(TRANSACTION.getTransactionManager()));
    nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

    TRANSACTION.executeWithoutResult(status -> {
      key.here().remove(Removal.EVICT);
      nested.executeWithoutResult(inner -> key.here().put("new"));
    });

    assertThat(key.cached()).isEqualTo("new");
  }

  @Test
  void cacheThatWorkersRefillAfterAClear_staysFilled() {
    FleetKey key = cachedKey(Front.LETTUCE);

    TRANSACTION.executeWithoutResult(status -> {
      key.here().remove(Removal.CLEAR);
      onAnotherThread(() -> key.here().put("new"));
      key.awaitIdle();
    });

    assertThat(key.cached()).isEqualTo("new");
  }

  /** Otherwise the repeat could delete what a template writes after the commit. */
  @Test
  void commit_withBackgroundWrites_returnsOnlyAfterItsRepeat() {
    for (int i = 0; i < 20; i++) {
      FleetKey key = fleets.newKey(Front.LETTUCE);
      var values = Templates.plain(key.here().app()).opsForValue();
      List<String> others = List.of(key.id() + "a", key.id() + "b");

      TRANSACTION.executeWithoutResult(status -> {
        others.forEach(key.here().app().cache("books")::evict);
        key.awaitIdle();
      });
      values.set("books::" + others.get(0), "new");
      key.awaitIdle();

      assertThat(values.get("books::" + others.get(0))).isEqualTo("new");
    }
  }

  @Test
  void commit_withBackgroundWrites_doesNotWaitForAStalledRedis() {
    Instance.assumeBackgroundPuts();
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app =
            new Instance(redis.port(), Instance.ADOPTED, "paddock.command-timeout=10m")) {
      app.library.find("1", () -> "old");
      app.awaitIdle();
      redis.console().command("CONFIG", "SET", "min-replicas-to-write", "1");
      app.library.evict("1");
      assertThat(app.library.find("1", () -> "new")).isEqualTo("new");
      redis.pause();
      try {
        var commit =
            CompletableFuture.runAsync(
                () -> TRANSACTION.executeWithoutResult(status -> app.library.evict("2")));

        assertThat(commit).succeedsWithin(Duration.ofMinutes(1));
      } finally {
        redis.resume();
        redis.console().command("CONFIG", "SET", "min-replicas-to-write", "0");
      }
    }
  }

  @Test
  void templateThatDeletesManyOtherKeysFirst_stillMarksTheCache() {
    Instance app = cachedKey(Front.LETTUCE).here().app();
    List<String> keys =
        IntStream.range(0, 201).mapToObj(i -> i < 200 ? "pages:" + i + ":en" : "books::1").toList();

    // Repeat the delete, because an instance sends no mark within a second of another test's.
    Instance.eventually(() -> {
      Templates.plain(app).delete(keys);
      return fleets
          .redis()
          .console()
          .command("EXISTS", "pdk:adopted:{}:books::pdk:cleared")
          .equals(1L);
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 500})
  void templateThatDeletesManyKeys_costsTheCommitFewMarks(int keysPerCommand) {
    Instance app = cachedKey(Front.LETTUCE).here().app();
    List<String> names = IntStream.range(0, 500).mapToObj(i -> "books::many" + i).toList();

    TRANSACTION.executeWithoutResult(status -> {
      for (int from = 0; from < names.size(); from += keysPerCommand) {
        Templates.plain(app).delete(names.subList(from, from + keysPerCommand));
      }
      app.awaitIdle();
      fleets.redis().console().command("FLUSHALL");
    });
    app.awaitIdle();

    // A key has two leases.
    assertThat(Templates.plain(app).keys("pdk:adopted:*many*"))
        .hasSize(keysPerCommand == 1 ? 200 : 0);
  }

  @ParameterizedTest
  @MethodSource("removals")
  void putAfterTheCommit_stays(Front front, Removal removal) {
    FleetKey key = cachedKey(front);
    TRANSACTION.executeWithoutResult(status -> {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              key.here().put("from a callback");
            }
          });
      key.here().remove(removal);
    });
    assertThat(key.cached()).isEqualTo("from a callback");

    TRANSACTION.executeWithoutResult(status -> key.here().remove(removal));
    key.here().put("from the caller");
    assertThat(key.cached()).isEqualTo("from the caller");
  }

  @ParameterizedTest
  @MethodSource("removals")
  void methodThatRemovesItsOwnKeyInItsOwnTransaction_isStillCached(Front front, Removal removal) {
    FleetKey key = fleets.newKey(front);
    Runnable remove = removal == Removal.EVICT ? key.here().eviction() : key.here().clear();

    key.here()
        .read(() -> {
          TRANSACTION.executeWithoutResult(status -> remove.run());
          return "new";
        });

    assertThat(key.cached()).isEqualTo("new");
  }

  /** Such a cache defers an eviction until the commit, unless it comes before the invocation. */
  @ParameterizedTest
  @CsvSource({"false,missed", "true,new"})
  void transactionAwareCache_repeatsAnEarlyEviction_beforeItsDeferredPut(
      boolean puts, String cached) {
    FleetKey key = cachedKey(Front.TRANSACTION_AWARE);

    TRANSACTION.executeWithoutResult(status -> {
      if (puts) {
        key.here().put("new");
      }
      key.here().app().cache("books").evictIfPresent(key.id());
      cacheOldRow(key);
    });

    assertThat(key.cached()).isEqualTo(cached);
  }

  @Test
  void templateWithTransactionSupport_keepsAPutThatFollowsItsDelete() {
    FleetKey key = cachedKey(Front.TRANSACTIONAL_ASIDE);

    TRANSACTION.executeWithoutResult(status -> {
      key.here().remove(Removal.EVICT);
      key.here().put("new");
    });

    assertThat(key.cached()).isEqualTo("new");
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "JEDIS", "ASIDE", "CLUSTER", "JEDIS_CLUSTER"})
  void manyKeys_areAllEvictedAgain_withFewCommandsOnOneServer(Front front) {
    // More keys than one batch holds.
    List<FleetKey> keys = Stream.generate(() -> fleets.newKey(front)).limit(260).toList();
    List<String> names = keys.stream().map(key -> "books::" + key.id()).toList();
    Instance app = keys.get(0).here().app();

    TRANSACTION.executeWithoutResult(status -> {
      keys.forEach(key -> key.here().eviction().run());
      app.awaitIdle();
      onAnotherThread(
          () -> names.forEach(name -> Templates.plain(app).opsForValue().set(name, "old")));
      fleets.redis().console().command("CONFIG", "RESETSTAT");
    });
    app.awaitIdle();

    if (!front.usesCluster()) {
      String stats = fleets.redis().console().text("INFO", "commandstats");
      int calls =
          DELETING_CALLS.matcher(stats).results().mapToInt(m -> Integer.parseInt(m.group(1))).sum();
      // Each of the two batches is a script with one DEL.
      assertThat(calls).as(stats).isEqualTo(4);
    }
    assertThat(Templates.plain(app).opsForValue().multiGet(names)).containsOnlyNulls();
  }

  private static void cacheOldRow(FleetKey key) {
    onAnotherThread(() -> assertThat(key.there().read(() -> "old")).isEqualTo("old"));
    key.awaitValue();
  }
}
