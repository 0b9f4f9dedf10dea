/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.Leased.WhenHeld;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.util.Streamable;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

/** Tests that the startup refuses several keys wherever they would not all be locked. */
@Tag("ci")
final class SeveralKeysRefusalsTest {
  static class ListKey {
    @Leased(value = "seat", key = "#ids", waitTime = "1s")
    public void book(List<Long> ids) {}
  }

  static class SetKey {
    @Leased(value = "seat", key = " #ids ", waitTime = "1s")
    public void book(Set<Long> ids) {}
  }

  static class IterableKey {
    @Leased(value = "seat", key = "#ids", waitTime = "1s")
    public void book(Iterable<Long> ids) {}
  }

  static class ArrayKey {
    @Leased(value = "seat", key = "#ids", waitTime = "1s")
    public void book(long... ids) {}
  }

  static class WholeValues {
    @Leased(value = "seat", key = "{#ids}", waitTime = "1s")
    public String list(List<Long> ids) {
      return CurrentLease.get().orElseThrow().name();
    }

    @Leased(value = "file", key = "#hash", waitTime = "1s")
    public String bytes(byte[] hash) {
      return CurrentLease.get().orElseThrow().name();
    }
  }

  static class IterableKeys {
    @Leased(value = "seat", eachKey = "#ids", waitTime = "1s")
    public void book(Iterable<?> ids, Runnable work) {
      work.run();
    }
  }

  static class ListInBraces {
    @Leased(value = "seat", eachKey = "{#ids}", waitTime = "1s")
    public void book(List<Long> ids) {}
  }

  static class ArrayBesideAValue {
    @Leased(value = "seat", eachKey = "{#first, #ids}", waitTime = "1s")
    public void book(long first, long[] ids) {}
  }

  static class BesideKey {
    @Leased(value = "seat", key = "#show", eachKey = "#ids", waitTime = "1s")
    public void book(long show, List<Long> ids) {}
  }

  static class Skipping {
    @Leased(value = "seat", eachKey = "#ids", whenHeld = WhenHeld.SKIP)
    public void book(List<Long> ids) {}
  }

  static class Holding {
    @Leased(value = "seat", eachKey = "#ids", waitTime = "1s", atLeastFor = "1s")
    public void book(List<Long> ids) {}
  }

  static class Job {
    @Scheduled(fixedDelay = 1)
    @Leased(value = "seat", eachKey = "{1, 2}", waitTime = "1s")
    public void book() {}
  }

  static class Stage {
    @Leased(value = "seat", eachKey = "#ids", waitTime = "1s")
    public CompletableFuture<List<Long>> book(List<Long> ids) {
      return CompletableFuture.completedFuture(ids);
    }
  }

  static class PlainFuture {
    @Leased(value = "seat", eachKey = "#ids", waitTime = "1s")
    public Future<List<Long>> book(List<Long> ids) {
      return CompletableFuture.completedFuture(ids);
    }
  }

  static class Publisher {
    @Leased(value = "seat", eachKey = "#ids", waitTime = "1s")
    public Mono<List<Long>> book(List<Long> ids) {
      return Mono.just(ids);
    }
  }

  static class Misspelled {
    @Leased(value = "seat", eachKey = "#idz", waitTime = "1s")
    public void book(List<Long> ids) {}
  }

  static class Undecided {
    @Leased(value = "seat", eachKey = "#ids")
    public void book(List<Long> ids) {}
  }

  private static void assertRefused(Class<?> bean, String... texts) {
    assertThatThrownBy(() -> new LeasedApplication(bean).close())
        .hasMessageContaining(bean.getSimpleName() + ".book()")
        .hasMessageContainingAll(texts);
  }

  @ParameterizedTest
  @ValueSource(classes = {ListKey.class, SetKey.class, IterableKey.class, ArrayKey.class})
  void keyWithSeveralValues_isRefused_withBothCures(Class<?> bean) {
    assertRefused(bean, "write eachKey = \"#ids\"", "write key = \"{#ids}\"");
  }

  @Test
  void eachKey_ofAnIterable_locksItsElements_butAPathIsOneValue() {
    try (var application = new LeasedApplication(IterableKeys.class)) {
      IterableKeys seats = application.getBean(IterableKeys.class);
      LeaseLock lock = application.getBean(LeaseLock.class);

      seats.book(
          Streamable.of(1, 2),
          () -> assertThat(lock.tryAcquire("seat:2", LeaseOptions.defaults())).isEmpty());

      assertThatThrownBy(() -> seats.book(Path.of("a", "b"), () -> {}))
          .hasMessageContaining("For one lock, use key");
    }
  }

  @Test
  void listInBraces_andBytes_areOneKey() {
    try (var application = new LeasedApplication(WholeValues.class)) {
      WholeValues values = application.getBean(WholeValues.class);

      assertThat(values.list(List.of(1L, 2L))).isEqualTo("seat:[[1, 2]]");
      assertThat(values.bytes(new byte[] {1, 2})).isEqualTo("file:[1, 2]");
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {ListInBraces.class, ArrayBesideAValue.class})
  void eachKey_withACollectionInBraces_isRefused(Class<?> bean) {
    assertRefused(bean, "#ids in braces", "write eachKey = \"#ids\"");
  }

  @Test
  void eachKey_besideKey_isRefused() {
    assertRefused(BesideKey.class, "either key or eachKey");
  }

  @ParameterizedTest
  @ValueSource(classes = {Skipping.class, Holding.class, Job.class})
  void eachKey_onAJob_isRefused(Class<?> bean) {
    assertRefused(bean, "eachKey cannot be used with SKIP, atLeastFor or @Scheduled");
  }

  @ParameterizedTest
  @ValueSource(classes = {Stage.class, PlainFuture.class, Publisher.class})
  void eachKey_onAnAsynchronousMethod_isRefused(Class<?> bean) {
    assertRefused(bean, "eachKey cannot be used on an asynchronous method");
  }

  @Test
  void eachKey_withAnUnknownVariable_isRefused() {
    assertRefused(Misspelled.class, "eachKey refers to #idz");
  }

  @Test
  void eachKey_withoutAWaitTime_isRefused_andNotAdvisedToSkip() {
    assertThatThrownBy(() -> new LeasedApplication(Undecided.class).close())
        .hasMessageContainingAll("add waitTime = \"10s\"", "add whenHeld = FAIL")
        .hasMessageNotContaining("SKIP");
  }
}
