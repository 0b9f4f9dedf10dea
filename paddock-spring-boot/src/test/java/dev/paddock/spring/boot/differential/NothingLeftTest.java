/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.ConfirmLoads;
import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.History.LeaseRecord;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class NothingLeftTest {
  @ParameterizedTest
  @CsvSource({"a, 11, true", "a, 15, true", "a, 16, false", "a, 9, false", "b, 11, false"})
  void longRecord_afterAClearAtSecond10_needsALoadOfItsKeyWithinFiveSeconds(
      String loadedKey, int second, boolean allowed) {
    History history = new History(healthyApplication(), true);
    Call read = callAt(second, Kind.READ, loadedKey);
    read.loadStart = read.start;
    history.calls.addAll(List.of(callAt(10, Kind.CLEAR, "a"), read));
    history.records =
        List.of(new LeaseRecord("pdk:{}:posts::a", Duration.ofDays(29).toMillis(), 272));

    assertThat(NothingLeft.records(history)).hasSize(allowed ? 0 : 1);
  }

  private static Application healthyApplication() {
    SplittableRandom random = new SplittableRandom(1);
    return Stream.generate(() -> Application.draw(random, Setup.draw(random), false))
        .filter(drawn -> drawn.healthy() && drawn.confirms(ConfirmLoads.AUTO))
        .findFirst()
        .orElseThrow();
  }

  private static Call callAt(int second, Kind kind, String key) {
    Action action = new Action(kind, 0, Tenants.NONE, "posts", key);
    Call call = new Call(kind.name(), new Step.Start(second, action, Set.of(), null), null);
    call.start = second;
    call.end = second;
    call.endNanos = Duration.ofSeconds(second).toNanos();
    return call;
  }
}
