/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.loads.Fleets.Access;
import dev.paddock.spring.boot.loads.Fleets.FleetKey;
import dev.paddock.spring.boot.loads.Fleets.Front;
import dev.paddock.spring.boot.loads.Fleets.Removal;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tests that a commit repeats its transaction's evictions, and removes nothing else. */
final class EvictionsAtCommitIT extends FleetScenarios {
  private static final Pattern DELETING_CALLS =
      Pattern.compile("cmdstat_(?:eval|evalsha|del|unlink):calls=(\\d+)");

  static Stream<Arguments> removals() {
    return Stream.concat(
        withRemovals(Front.LETTUCE, Front.JEDIS, Front.CLUSTER, Front.JEDIS_CLUSTER, Front.SYNC),
        Stream.of(arguments(Front.ASIDE, Removal.EVICT)));
  }

  @ParameterizedTest
  @MethodSource("removals")
  void oldRowCachedBeforeTheEnd_isEvictedByACommit_butNotByARollback(Front front, Removal removal) {
    for (boolean commits : List.of(true, false)) {
      FleetKey key = cachedKey(front);

      TRANSACTION.executeWithoutResult(
          status -> {
            key.here().remove(removal);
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

      TRANSACTION.executeWithoutResult(
          status -> {
            key.here().remove(removal);
            store.accept(key.here());
          });

      assertThat(key.cached()).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @MethodSource("removals")
  void keyThatTheTransactionRemovesAgainAfterStoringIt_isEvicted(Front front, Removal removal) {
    FleetKey key = fleets.newKey(front);

    TRANSACTION.executeWithoutResult(
        status -> {
          key.here().remove(removal);
          key.here().put("draft");
          key.here().remove(removal);
          cacheOldRow(key);
        });

    assertThat(key.cached()).isEqualTo("missed");
  }

  @ParameterizedTest
  @MethodSource("removals")
  void putAfterTheCommit_stays(Front front, Removal removal) {
    FleetKey key = cachedKey(front);
    TRANSACTION.executeWithoutResult(
        status -> {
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
        .read(
            () -> {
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

    TRANSACTION.executeWithoutResult(
        status -> {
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

    TRANSACTION.executeWithoutResult(
        status -> {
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

    TRANSACTION.executeWithoutResult(
        status -> {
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
