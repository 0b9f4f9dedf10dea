/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.manager;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CodecException;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hibernate.collection.spi.PersistentBag;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.core.NestedExceptionUtils;
import reactor.core.publisher.Mono;

/** Tests that a put of a value that Paddock's own manager cannot store does not report success. */
@Tag("ci")
@Timeout(120)
final class UnstorablePutsIT {
  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();

  static final class Draft {
    transient String preview;

    Draft(String preview) {
      this.preview = preview;
    }
  }

  record Author(List<String> books) {}

  static class Drafts {
    private final AtomicInteger titleLoads = new AtomicInteger();

    @Cacheable("drafts")
    public Draft find(int id) {
      return new Draft("hush");
    }

    @Cacheable("drafts")
    public CompletableFuture<Draft> findLater(int id) {
      return completedFuture(new Draft("hush"));
    }

    @CachePut(cacheNames = "drafts", key = "#p0")
    public Object save(int id, Object value) {
      return value;
    }

    @CachePut(
        cacheNames = {"drafts", "copies"},
        key = "#p0")
    @CacheEvict(cacheNames = "titles", key = "#p0")
    public CompletableFuture<Draft> saveLater(int id, Draft draft) {
      return completedFuture(draft);
    }

    @CachePut(
        cacheNames = {"drafts", "copies"},
        key = "#p0")
    @CacheEvict(cacheNames = "titles", key = "#p0")
    public Mono<Draft> saveReactively(int id, Draft draft) {
      return Mono.just(draft);
    }

    @CachePut(
        cacheNames = {"drafts", "copies"},
        key = "#p0")
    @CacheEvict(cacheNames = "titles", key = "#p0")
    public Draft saveEverywhere(int id, Draft draft) {
      return draft;
    }

    @Cacheable("titles")
    public String title(int id) {
      return "title " + titleLoads.incrementAndGet();
    }

    @Cacheable(cacheNames = "copies", unless = "true")
    public Draft copy(int id) {
      return null;
    }
  }

  private final Draft storable = new Draft("");
  private final Draft unstorable = new Draft("hush");

  @BeforeEach
  void flush() {
    redis.console().command("FLUSHALL");
  }

  private static void run(BiConsumer<Drafts, Cache> test, String... properties) {
    Contexts.runner(redis.port())
        .withPropertyValues("paddock.command-timeout=1m", "paddock.connect-timeout=1m")
        .withPropertyValues(properties)
        .withBean(Drafts.class)
        .run(context ->
            test.accept(
                context.getBean(Drafts.class),
                context.getBean(CacheManager.class).getCache("drafts")));
  }

  private static void assertNamesTheField(ThrowingCallable write) {
    assertThatThrownBy(write)
        .extracting(NestedExceptionUtils::getMostSpecificCause)
        .satisfies(cause ->
            assertThat(cause)
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("cache \"drafts\"")
                .hasMessageContaining("transient field preview")
                .hasMessageNotContaining("hush"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @SuppressWarnings("unchecked") // The manager's caches take any key and value.
  void eachKindOfPut_throwsAndRemovesTheEarlierValue(boolean transactionAware) {
    run(
        (drafts, cache) -> {
          var engine = (dev.paddock.Cache<Object, Object>) cache.getNativeCache();
          for (ThrowingCallable put :
              List.<ThrowingCallable>of(
                  () -> cache.put(1, unstorable),
                  () -> drafts.save(1, unstorable),
                  () -> drafts.saveLater(1, unstorable).join(),
                  () -> engine.put(1, unstorable),
                  () -> engine.putAsync(1, unstorable).join())) {
            engine.put(1, storable);
            assertThat(cache.get(1)).isNotNull();

            assertNamesTheField(put);

            assertThat(cache.get(1)).isNull();
          }
        },
        "paddock.defaults.transaction-aware=" + transactionAware);
  }

  @Test
  void refusedCachePut_leavesNoOldValueInTheMethodsOtherCaches() {
    run((drafts, _) -> {
      for (ThrowingCallable save :
          List.<ThrowingCallable>of(
              () -> drafts.saveEverywhere(1, unstorable),
              () -> drafts.saveLater(1, unstorable).join(),
              () -> drafts.saveReactively(1, unstorable).block())) {
        drafts.saveEverywhere(1, storable);
        String oldTitle = drafts.title(1);
        assertThat(drafts.copy(1)).isNotNull();

        assertNamesTheField(save);

        assertThat(drafts.title(1)).isNotEqualTo(oldTitle);
        assertThat(drafts.copy(1)).isNull();
      }
    });
  }

  @Test
  void putInATransaction_throwsAtTheCommit_whichStillStoresTheOtherValues() {
    run((drafts, cache) -> {
      cache.put(1, storable);

      assertNamesTheField(() ->
          Instance.TRANSACTION.executeWithoutResult(_ -> {
            drafts.save(1, unstorable);
            drafts.save(2, storable);
          }));

      assertThat(cache.get(1)).isNull();
      assertThat(cache.get(2)).isNotNull();
    });
  }

  @Test
  void putIfAbsent_throwsAndLeavesTheKeyToTheNextCaller() {
    run((_, cache) -> {
      assertNamesTheField(() -> cache.putIfAbsent(1, unstorable));

      assertThat(cache.putIfAbsent(1, storable)).isNull();
      assertNamesTheField(() -> cache.putIfAbsent(1, unstorable));
      assertThat(cache.putIfAbsent(1, storable)).isNotNull();
    });
  }

  @Test
  void putIfAbsent_ofAnOversizedValue_throwsAndLeavesTheKeyToTheNextCaller() {
    run(
        (_, cache) -> {
          assertThatThrownBy(() -> cache.putIfAbsent("large", "x".repeat(2_000)))
              .rootCause()
              .hasMessageContaining("larger than paddock.caches.drafts.max-value-size");

          assertThat(cache.putIfAbsent("large", "small")).isNull();
          assertThat(cache.get("large", String.class)).isEqualTo("small");
        },
        "paddock.defaults.max-value-size=1KB");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void cacheableMethod_stillReturnsItsResult(boolean transactionAware) {
    run(
        (drafts, cache) -> {
          assertThat(drafts.find(1).preview).isEqualTo("hush");
          assertThat(drafts.findLater(1).join().preview).isEqualTo("hush");
          Draft inTransaction = Instance.TRANSACTION.execute(_ -> drafts.find(1));
          assertThat(inTransaction.preview).isEqualTo("hush");
          assertThat(cache.get(1)).isNull();
        },
        "paddock.defaults.transaction-aware=" + transactionAware);
  }

  @Test
  void entityWithALazyAssociation_isOnlyRemovedByAPut_butFailsPutIfAbsent() {
    run((drafts, cache) -> {
      Author author = new Author(new PersistentBag<>());
      cache.put(1, storable);

      assertThat(drafts.save(1, author)).isSameAs(author);

      assertThat(cache.get(1)).isNull();
      assertThatThrownBy(() -> cache.putIfAbsent(1, author))
          .isInstanceOf(CodecException.class)
          .hasMessageContaining("lazy association");
    });
  }
}
