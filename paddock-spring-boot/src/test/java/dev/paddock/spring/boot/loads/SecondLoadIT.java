/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.loads.Fleets.Access;
import dev.paddock.spring.boot.loads.Fleets.FleetKey;
import dev.paddock.spring.boot.loads.Fleets.Front;
import dev.paddock.spring.boot.loads.Fleets.Removal;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that requests which arrive during the first load after a write share a second one. The
 * first load reads the old row, as it would from a replica that lags.
 */
final class SecondLoadIT extends FleetScenarios {
  private static final Front[] FRONTS = {
    Front.LETTUCE,
    Front.JEDIS,
    Front.CLUSTER,
    Front.SYNC,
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
  void requestsDuringTheFirstLoad_afterAnEviction_shareASecondLoad(Front front) {
    for (int instance = 0; instance < 2; instance++) {
      FleetKey key = removedKey(front, Removal.EVICT);
      Access late = key.on(instance);

      assertShareASecondLoad(key, i -> late);
    }
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void requestsDuringTheFirstLoad_afterAClear_shareASecondLoad(Front front) {
    FleetKey key = fleets.newKey(front);
    onAnotherThread(() -> key.there().remove(Removal.CLEAR));

    assertShareASecondLoad(key, key::on);
    FleetKey next = fleets.newKey(front);
    onAnotherThread(() -> next.there().remove(Removal.CLEAR));
    assertShareASecondLoad(next, i -> next.there());
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "INTERCEPTED_ASIDE"})
  void requestsDuringTheFirstLoad_afterATemplatesDelete_shareASecondLoad(Front front) {
    FleetKey key = fleets.newKey(front);
    // An instance recognizes only the keys of caches that it has used.
    fleets.newKey(front).there().read(() -> "other");
    onAnotherThread(() -> Templates.plain(key.there().app()).delete("books::" + key.id()));
    key.awaitIdle();

    assertShareASecondLoad(key, key::on);
  }

  private void assertShareASecondLoad(FleetKey key, IntFunction<Access> lateReaders) {
    Held first = load(key.here(), "old");
    Query query = counting("new");
    var waiters = waiters(key, 4, i -> lateReaders.apply(i).read(query));

    assertThat(first.end()).isEqualTo("old");

    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("new 1");
    assertThat(key.cached()).isEqualTo("new 1");
  }

  @ParameterizedTest
  @MethodSource("removals")
  void firstLoad_thatNobodyWaitsFor_isCached(Front front, Removal removal) {
    FleetKey key = removedKey(front, removal);

    assertThat(key.here().read(() -> "only")).isEqualTo("only");

    assertThat(key.cached()).isEqualTo("only");
  }

  /** The second call races the first one's fill, so the test needs many keys. */
  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "ALWAYS"})
  void callThatFollowsTheFirstLoad_getsItsValue(Front front) {
    for (int i = 0; i < 200; i++) {
      FleetKey key = fleets.newKey(front);
      onAnotherThread(() -> key.there().remove(Removal.EVICT));

      key.here().read(() -> "first");

      assertThat(key.here().read(() -> "second")).isEqualTo("first");
    }
  }

  @ParameterizedTest
  @MethodSource("fronts")
  void herd_afterAnotherKeysEviction_loadsOnce(Front front) {
    removedKey(front, Removal.EVICT);

    assertHerdLoadsOnce(fleets.newKey(front));
  }

  @ParameterizedTest
  @EnumSource
  void confirmLoadsNever_herdLoadsOnce(Removal removal) {
    assertHerdLoadsOnce(removedKey(Front.NEVER, removal));
  }

  private void assertHerdLoadsOnce(FleetKey key) {
    Held first = load(key.here(), "shared");
    var waiters = waiters(key, 4, counting("needless"));

    first.end();

    assertThat(waiters).extracting(CompletableFuture::join).containsOnly("shared");
  }

  private FleetKey removedKey(Front front, Removal removal) {
    FleetKey key = cachedKey(front);
    onAnotherThread(() -> key.there().remove(removal));
    return key;
  }
}
