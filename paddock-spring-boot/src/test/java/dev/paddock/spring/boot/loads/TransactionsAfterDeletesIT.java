/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.loads.Fleets.FleetKey;
import dev.paddock.spring.boot.loads.Fleets.Front;
import dev.paddock.spring.boot.loads.Fleets.Removal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests transactions that read a key which another Redis client has deleted, unseen by Paddock. */
final class TransactionsAfterDeletesIT extends FleetScenarios {
  /** Returns the configurations in which Paddock stores values itself, and keeps receipts. */
  static Stream<Front> fronts() {
    return EnumSet.range(Front.LETTUCE, Front.ALWAYS).stream();
  }

  static Stream<Arguments> frontsAndInstances() {
    return fronts().flatMap(front -> Stream.of(arguments(front, 0), arguments(front, 1)));
  }

  /**
   * Returns the configurations with {@code confirm-loads=always} in which the application's own
   * code stores the values.
   */
  static Stream<Front> indirectFronts() {
    return EnumSet.range(Front.ALWAYS_CUSTOM_WRITER, Front.ALWAYS_INTERCEPTED_ASIDE).stream();
  }

  @ParameterizedTest
  @MethodSource("frontsAndInstances")
  void transactionThatDeletedTheKey_duringAnotherLoad_readsAndCachesItsOwnRow(
      Front front, int instance) {
    FleetKey key = cachedKey(front);

    Held reader =
        TRANSACTION.execute(status -> {
          key.here().delete();
          Held older = load(key.on(instance), "old");
          assertThat(key.here().read(() -> "new")).isEqualTo("new");
          return older;
        });

    assertThat(reader.end()).isEqualTo("old");
    assertThat(key.cached()).isEqualTo("new");
  }

  @ParameterizedTest
  @MethodSource("frontsAndInstances")
  void transactionThatDeletedTheKey_withOtherCallersWaiting_readsItsOwnRow(
      Front front, int instance) {
    FleetKey key = cachedKey(front);
    List<CompletableFuture<String>> waiters = new ArrayList<>();

    Held reader =
        TRANSACTION.execute(status -> {
          key.here().delete();
          Held older = load(key.on(instance), "old");
          waiters.addAll(waiters(key, 2, () -> "old"));
          assertThat(key.here().read(() -> "new")).isEqualTo("new");
          return older;
        });

    assertThat(reader.end()).isEqualTo("old");
    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("old");
  }

  @ParameterizedTest
  @MethodSource("frontsAndInstances")
  void transactionThatDeletedTheKey_outlastsAnOlderLoad_replacesThatLoadsValue(
      Front front, int instance) {
    FleetKey key = cachedKey(front);

    TRANSACTION.executeWithoutResult(status -> {
      key.here().delete();
      Held older = load(key.on(instance), "old");
      Query own =
          () -> {
            assertThat(older.end()).isEqualTo("old");
            key.awaitValue();
            return "new";
          };
      assertThat(key.here().read(own)).isEqualTo("new");
    });

    assertThat(key.cached()).isEqualTo("new");
  }

  @ParameterizedTest
  @MethodSource("frontsAndInstances")
  void waiters_ofADeletingTransactionThatRollsBack_getTheCommittedRow(Front front, int instance) {
    FleetKey key = cachedKey(front);
    key.here().delete();
    Held reader = load(key.on(instance), "committed");
    Held transaction = loadInTransaction(key.here(), "rolled back", false);
    var waiters = waiters(key, 2, () -> "committed");

    assertThat(transaction.end()).isEqualTo("rolled back");

    assertThat(reader.end()).isEqualTo("committed");
    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("committed");
    assertThat(key.cached()).isIn("committed", "missed");
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void rollback_leavesNoUncommittedRow_whetherOrNotTheKeyWasCached(Front front) {
    for (FleetKey key : List.of(cachedKey(front), evictedKey(front))) {
      key.here().delete();

      assertThat(loadInTransaction(key.here(), "rolled back", false).end())
          .isEqualTo("rolled back");

      assertThat(key.cached()).isEqualTo("missed");
    }
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void readOnlyTransactions_afterAnExternalDelete_waitAndShareOneSecondLoad(Front front) {
    FleetKey key = cachedKey(front);
    key.here().delete();
    // Load in a transaction too. Otherwise only the waiters would hold database connections, and
    // Paddock would hedge early in case the load needs one.
    Held reader = start("old", own -> inReadOnlyTransaction(() -> key.here().read(own)));
    Query query = counting("confirmed");

    var transactions = waiters(key, 4, i -> inReadOnlyTransaction(() -> key.on(i).read(query)));
    reader.end();

    assertThat(transactions).extracting(CompletableFuture::join).containsOnly("confirmed 1");
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void delete_duringTheLoadAfterAnEviction_leavesNoOldRow(Front front) {
    FleetKey key = evictedKey(front);
    Held reader = load(key.here(), "old");
    key.there().delete();
    var waiters = waiters(key, 4, counting("new"));

    assertThat(reader.end()).isEqualTo("old");

    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("new 1");
    assertThat(key.cached()).isEqualTo("new 1");
  }

  @ParameterizedTest
  @MethodSource("frontsAndInstances")
  void transactionThatDeletedTheKey_whenAnotherCachesTheOldRowFirst_leavesNoOldRowCached(
      Front front, int instance) {
    FleetKey key = cachedKey(front);
    key.here().delete();
    Held deleter = loadInTransaction(key.here(), "new", true);

    assertThat(loadInTransaction(key.on(instance), "old", true).end()).isEqualTo("old");
    key.awaitValue();
    assertThat(deleter.end()).isEqualTo("new");

    assertThat(key.cached()).isIn("new", "missed");
  }

  @ParameterizedTest
  @CsvSource({
    "TRANSACTION_AWARE,0",
    "TRANSACTION_AWARE,1",
    "TRANSACTIONAL_ASIDE,0",
    "TRANSACTIONAL_ASIDE,1"
  })
  void putDeferredUntilCommit_overtakenByAnotherTransaction_leavesNoOldRowCached(
      Front front, int instance) {
    FleetKey key = cachedKey(front);

    TRANSACTION.executeWithoutResult(status -> {
      key.here().delete();
      assertThat(key.here().read(() -> "new")).isEqualTo("new");
      assertThat(loadInTransaction(key.on(instance), "old", true).end()).isEqualTo("old");
      key.awaitValue();
    });

    assertThat(key.cached()).isIn("new", "missed");
  }

  @ParameterizedTest
  @CsvSource({"LETTUCE,1", "ASIDE,0", "TRANSACTION_AWARE,0"})
  void transactionThatDeletedTheKey_whenAReaderCachesTheOldRow_removesThatRow(
      Front front, int instance) {
    FleetKey key = cachedKey(front);
    key.here().delete();
    Held deleter = loadInTransaction(key.here(), "new", true);

    assertThat(key.on(instance).read(() -> "old")).isEqualTo("old");
    key.awaitValue();
    assertThat(deleter.end()).isEqualTo("new");

    assertThat(key.cached()).isIn("new", "missed");
  }

  @ParameterizedTest
  @CsvSource({"TRANSACTION_AWARE,1", "TRANSACTIONAL_ASIDE,0"})
  void putDeferredUntilCommit_whenAReaderCachesTheOldRow_removesThatRow(Front front, int instance) {
    FleetKey key = cachedKey(front);

    TRANSACTION.executeWithoutResult(status -> {
      key.here().delete();
      assertThat(key.here().read(() -> "new")).isEqualTo("new");
      assertThat(later(() -> key.on(instance).read(() -> "old")).join()).isEqualTo("old");
      key.awaitValue();
    });

    assertThat(key.cached()).isIn("new", "missed");
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void concurrentTransactions_afterAnEviction_eachLoad_andLastStartedIsCached(Front front) {
    for (boolean lastEndsFirst : List.of(false, true)) {
      FleetKey key = evictedKey(front);
      List<Held> herd = transactions(key, 6);

      endAll(key, herd, lastEndsFirst);

      assertThat(herd)
          .extracting(each -> each.answer().join())
          .containsExactly("row 0", "row 1", "row 2", "row 3", "row 4", "row 5");
      assertThat(key.cached()).as("the last ends first: %s", lastEndsFirst).isEqualTo("row 5");
    }
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void concurrentTransactions_ofWhichOneRollsBack_neverCacheItsRow(Front front) {
    for (boolean lastEndsFirst : List.of(false, true)) {
      FleetKey key = cachedKey(front);
      key.here().delete();
      Held undone = loadInTransaction(key.here(), "rolled back", false);
      Held committed = loadInTransaction(key.there(), "committed", true);

      endAll(key, List.of(undone, committed), lastEndsFirst);

      // A rollback that evicts its row also stops the other load. And a transaction that finds
      // another value in place of its own evicts that, because it may have made the delete.
      boolean defersPuts = front == Front.TRANSACTION_AWARE || front == Front.TRANSACTIONAL_ASIDE;
      assertThat(key.cached()).isEqualTo(defersPuts ? "committed" : "missed");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "ALWAYS,new,new",
    "ALWAYS_CUSTOM_WRITER,new,old",
    "ALWAYS_COORDINATED,new,old",
    "ALWAYS_INTERCEPTED_ASIDE,new,new"
  })
  void confirmLoadsAlways_olderLoadEndingLast_isDiscardedExceptWithACustomWriterOrCache(
      Front front, String ifItEndsFirst, String ifItEndsLast) {
    for (boolean endsLast : List.of(false, true)) {
      FleetKey key = fleets.newKey(front);
      Held reader = load(key.there(), "old");
      Held transaction = loadInTransaction(key.here(), "new", true);

      endAll(key, List.of(reader, transaction), endsLast);

      assertThat(key.cached()).isEqualTo(endsLast ? ifItEndsLast : ifItEndsFirst);
    }
  }

  @ParameterizedTest
  @MethodSource("indirectFronts")
  void confirmLoadsAlways_withACustomWriterCacheOrTemplate_evictsARowLoadedBeforeARollback(
      Front front) {
    FleetKey key = fleets.newKey(front);

    loadInTransaction(key.here(), "rolled back", false).end();

    assertThat(key.cached()).isEqualTo("missed");
  }

  @ParameterizedTest
  @MethodSource("indirectFronts")
  void confirmLoadsAlways_withACustomWriterCacheOrTemplate_waitersGetTheFirstLoadsValue(
      Front front) {
    FleetKey key = cachedKey(front);
    key.here().delete();
    Held reader = load(key.here(), "old");
    var waiters = waiters(key, 4, counting("confirmed"));

    reader.end();

    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("old");
  }

  @Test
  void concurrentTransactions_withSpringsOwnLocking_afterAnEviction_shareOneReload() {
    FleetKey key = evictedKey(Front.LOCKING);
    Held first = loadInTransaction(key.here(), "first", true);
    Query query = counting("confirmed");
    var others = waiters(key, 5, i -> TRANSACTION.execute(status -> key.on(i).read(query)));

    first.end();

    assertThat(others).extracting(CompletableFuture::join).containsOnly("confirmed 1");
  }

  @Test
  void transactionOnALockingCacheWriter_withoutSync_doesNotWaitForAnotherLoad() {
    FleetKey key = evictedKey(Front.LOCKING);
    Held reader = load(key.here(), "old");

    String own =
        TRANSACTION.execute(status -> key.here().app().library.find(key.id(), () -> "new"));

    assertThat(own).isEqualTo("new");
    assertThat(reader.end()).isEqualTo("old");
  }

  /** Returns a key that has neither a value nor a receipt, but the mark of an eviction. */
  private FleetKey evictedKey(Front front) {
    FleetKey key = cachedKey(front);
    onAnotherThread(() -> key.here().remove(Removal.EVICT));
    return key;
  }

  /** Starts transactions that alternate between the instances. */
  private List<Held> transactions(FleetKey key, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> loadInTransaction(key.on(i), "row " + i, true))
        .toList();
  }

  private static void endAll(FleetKey key, List<Held> calls, boolean lastEndsFirst) {
    List<Held> ordered = new ArrayList<>(calls);
    if (lastEndsFirst) {
      Collections.reverse(ordered);
    }
    for (Held call : ordered) {
      call.end();
      key.awaitWrites();
    }
  }
}
