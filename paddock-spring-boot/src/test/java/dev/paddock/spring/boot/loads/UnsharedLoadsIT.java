/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.loads.Fleets.Access;
import dev.paddock.spring.boot.loads.Fleets.FleetKey;
import dev.paddock.spring.boot.loads.Fleets.Front;
import dev.paddock.spring.boot.loads.Fleets.Removal;
import dev.paddock.spring.boot.locks.ReactiveTransactions;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import reactor.core.publisher.Mono;

/**
 * Tests that a caller which may have an uncommitted change runs the method itself, that nobody
 * waits for its load, and that all other callers still share.
 */
final class UnsharedLoadsIT extends FleetScenarios {
  private static final Front[] FRONTS = {
    Front.LETTUCE,
    Front.JEDIS,
    Front.CUSTOM_WRITER,
    Front.COORDINATED,
    Front.ASIDE,
    Front.INTERCEPTED_ASIDE,
    Front.OWN_MANAGER
  };

  static Stream<Front> fronts() {
    return Stream.of(FRONTS);
  }

  static Stream<Arguments> removals() {
    return withRemovals(FRONTS);
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void readWriteTransaction_duringAnotherLoad_readsItsOwnRow(Front front) {
    for (int instance = 0; instance < 2; instance++) {
      FleetKey key = fleets.newKey(front);
      Held reader = load(key.on(instance), "old");

      String own = TRANSACTION.execute(status -> key.here().read(() -> "new"));

      assertThat(own).isEqualTo("new");
      assertThat(reader.end()).isEqualTo("old");
    }
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void findOrCreateInATransaction_keepsItsUncommittedIdFromOverlappingCallers(Front front) {
    for (int instance = 0; instance < 2; instance++) {
      FleetKey key = fleets.newKey(front);
      Held creator = loadInTransaction(key.here(), "id 1", true);
      Held otherCreator = loadInTransaction(key.on(instance), "id 2", true);
      Held reader = load(key.on(instance), "absent");

      assertThat(List.of(creator.end(), otherCreator.end(), reader.end()))
          .containsExactly("id 1", "id 2", "absent");
    }
  }

  /** An intercepted cache-aside is missing, because its waiters read whatever the key holds. */
  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "JEDIS", "CUSTOM_WRITER", "COORDINATED", "ASIDE", "OWN_MANAGER"})
  void waitersOfAnotherLoad_neverGetATransactionsRow(Front front) {
    FleetKey key = fleets.newKey(front);
    Held reader = load(key.here(), "committed");
    var waiters = waiters(key, 2, () -> "committed");

    TRANSACTION.executeWithoutResult(status -> {
      assertThat(key.there().read(() -> "uncommitted")).isEqualTo("uncommitted");
      assertThat(reader.end()).isEqualTo("committed");
      assertThat(waiters).extracting(CompletableFuture::join).containsOnly("committed");
    });
  }

  @ParameterizedTest
  @MethodSource("removals")
  void unmanagedTransaction_thatRemovedTheKey_readsItsOwnRow(Front front, Removal removal) {
    FleetKey key = cachedKey(front);
    key.here().remove(removal);
    Held reader = load(key.here(), "old");

    assertThat(key.here().read(() -> "new")).isEqualTo("new");

    assertThat(reader.end()).isEqualTo("old");
  }

  @ParameterizedTest
  @EnumSource
  void threadThatRemovedTheKey_withConfirmLoadsNever_sharesALoad(Removal removal) {
    FleetKey key = cachedKey(Front.NEVER);
    CompletableFuture<Held> reader = new CompletableFuture<>();
    var retry =
        later(() -> {
          key.here().remove(removal);
          reader.complete(load(key.here(), "shared"));
          return key.here().read(() -> "own");
        });

    key.awaitWaiters(1);

    assertThat(reader.join().end()).isEqualTo("shared");
    assertThat(retry.join()).isEqualTo("shared");
  }

  @Test
  void transactionThatEvictedTheKey_withConfirmLoadsNever_readsItsOwnRow() {
    FleetKey key = cachedKey(Front.NEVER);

    TRANSACTION.executeWithoutResult(_ -> {
      key.here().remove(Removal.EVICT);
      Held reader = load(key.here(), "old");

      assertThat(key.here().read(() -> "new")).isEqualTo("new");
      assertThat(reader.end()).isEqualTo("old");
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "TRANSACTION_AWARE", "ASIDE", "OWN_MANAGER"})
  void readThatFollowsAnUnsharedLoad_isAHit(Front front) {
    for (int round = 0; round < 10; round++) {
      Access evicted = fleets.newKey(front).here();
      evicted.eviction().run();
      evicted.read(() -> "loaded");
      assertThat(evicted.read(() -> "missed")).as("after an eviction").isEqualTo("loaded");

      if (front != Front.OWN_MANAGER) {
        Access cold = fleets.newKey(front).here();
        TRANSACTION.execute(status -> cold.read(() -> "loaded"));
        assertThat(cold.read(() -> "missed")).as("after a commit").isEqualTo("loaded");
      }
    }
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void threadsNextWebRequest_afterAnEviction_sharesAgain(Front front) {
    FleetKey key = cachedKey(front);
    CompletableFuture<Held> reader = new CompletableFuture<>();
    var next =
        later(() -> {
          beginRequest();
          key.here().remove(Removal.EVICT);
          reader.complete(load(key.here(), "old"));
          beginRequest();
          return key.here().read(() -> "second");
        });

    key.awaitWaiters(1);

    assertThat(reader.join().end()).isEqualTo("old");
    assertThat(next.join()).isEqualTo("second");
  }

  private static void beginRequest() {
    RequestContextHolder.setRequestAttributes(
        (RequestAttributes)
            Proxy.newProxyInstance(
                RequestAttributes.class.getClassLoader(),
                new Class<?>[] {RequestAttributes.class},
                (proxy, method, args) -> null));
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void readOnlyTransactions_shareOneLoad(Front front) {
    FleetKey key = fleets.newKey(front);
    Held first = start("shared", query -> inReadOnlyTransaction(() -> key.here().read(query)));
    var others = waiters(key, 4, i -> inReadOnlyTransaction(() -> key.on(i).read(() -> "own")));

    first.end();

    assertThat(others).extracting(CompletableFuture::join).containsOnly("shared");
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "CUSTOM_WRITER", "COORDINATED", "OWN_MANAGER"})
  void methodThatIsCacheableAndTransactional_sharesOneLoad(CacheKind kind) {
    try (Instance app = kind.start(fleets.redis().port(), beans -> beans.register(Shelf.class))) {
      Shelf shelf = app.context.getBean(Shelf.class);
      HeldQuery query = new HeldQuery(() -> "shared");
      var calls = Instance.herd(4, query, library -> shelf.find("1", query), app);

      query.release();

      assertThat(calls).extracting(CompletableFuture::join).containsOnly("shared");
      assertThat(query.runs()).isEqualTo(1);
    }
  }

  @EnableTransactionManagement
  static class Shelf {
    @Bean
    static PlatformTransactionManager transactionManager() {
      return requireNonNull(TRANSACTION.getTransactionManager());
    }

    @Cacheable(cacheNames = "books", key = "#p0")
    @Transactional
    public String find(String id, Query query) {
      assertThat(TransactionSynchronizationManager.isActualTransactionActive()).isTrue();
      return query.get();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "JEDIS", "TRANSACTION_AWARE"})
  void transactionsValue_staysAfterACommit_andGoesAtARollback(Front front) {
    for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC)) {
      for (boolean commits : List.of(true, false)) {
        FleetKey key = fleets.newKey(front);

        TRANSACTION.executeWithoutResult(status -> {
          shape.read(key.here().app().library, key.id(), () -> "own");
          if (!commits) {
            status.setRollbackOnly();
          }
        });

        assertThat(key.cached()).as("%s", shape).isEqualTo(commits ? "own" : "missed");
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "JEDIS", "ASIDE"})
  void putOrEviction_duringATransactionsLoad_winsOverItsValue(Front front) {
    FleetKey put = fleets.newKey(front);
    Held overtaken = loadInTransaction(put.here(), "loaded", false);
    put.there().put("put");
    put.there().app().awaitIdle();
    overtaken.end();
    assertThat(put.cached()).isEqualTo("put");

    FleetKey evicted = fleets.newKey(front);
    Held revoked = loadInTransaction(evicted.here(), "loaded", true);
    evicted.there().remove(Removal.EVICT);
    revoked.end();
    assertThat(evicted.cached()).isEqualTo("missed");
  }

  @Test
  void reactiveReadWriteTransaction_duringAnotherLoad_readsItsOwnRow() {
    FleetKey key = fleets.newKey(Front.LETTUCE);
    Held reader = start("old", query -> readReactively(key, Shape.MONO, true, query));

    assertThat(readReactively(key, Shape.MONO, false, () -> "new")).isEqualTo("new");

    assertThat(reader.end()).isEqualTo("old");
  }

  /** A {@code sync} method, and any load of Paddock's own manager, runs outside the transaction. */
  @ParameterizedTest
  @CsvSource({"LETTUCE,MONO,true", "LETTUCE,SYNC_MONO,false", "OWN_MANAGER,MONO,false"})
  void reactiveTransactions_whoseLoadSeesOnlyCommittedRows_shareIt(
      Front front, Shape shape, boolean readOnly) {
    FleetKey key = fleets.newKey(front);
    Held first = start("shared", query -> readReactively(key, shape, readOnly, query));
    var waiters = waiters(key, 2, i -> readReactively(key, shape, readOnly, () -> "own"));

    first.end();

    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("shared");
  }

  private static String readReactively(FleetKey key, Shape shape, boolean readOnly, Query query) {
    Library library = key.here().app().library;
    Mono<String> book =
        shape == Shape.MONO
            ? library.mono(key.id(), () -> Mono.fromFuture(() -> later(query)))
            : library.syncMono(key.id(), query);
    var terms = new DefaultTransactionDefinition();
    terms.setReadOnly(readOnly);
    return TransactionalOperator.create(new ReactiveTransactions(), terms)
        .transactional(book)
        .block();
  }

  @Test
  void ownManagersPutIfAbsent_byCallersThatHaveEvictedTheKey_hasOneWinner() {
    for (int round = 0; round < 10; round++) {
      FleetKey key = fleets.newKey(Front.OWN_MANAGER);
      Phaser allEvicted = new Phaser(6);
      IntFunction<String> contender =
          i -> {
            Cache cache = key.on(i).app().cache("books");
            cache.evict(key.id());
            allEvicted.arriveAndAwaitAdvance();
            Cache.ValueWrapper found = cache.putIfAbsent(key.id(), "owner " + i);
            return found == null ? "owner " + i : (String) found.get();
          };

      var owners = IntStream.range(0, 6).mapToObj(i -> later(() -> contender.apply(i))).toList();

      List<String> seen = owners.stream().map(CompletableFuture::join).toList();
      assertThat(seen).containsOnly(key.cached());
    }
  }
}
