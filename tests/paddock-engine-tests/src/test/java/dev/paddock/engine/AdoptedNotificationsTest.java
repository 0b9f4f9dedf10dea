/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spi.HintSubscription;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the end of an adopted load publishes, and what other processes' waiters get. */
final class AdoptedNotificationsTest {
  private static final String SIGNAL = KeyRange.SIGNAL_PREFIX + "k";
  private static final Duration SIGNAL_TTL = Duration.ofMillis(1);

  /** Shorter than the interval between polls, so that only a notification can end a wait. */
  private static final Duration MOMENT = Duration.ofMillis(20);

  private final Fleet fleet = new Fleet();
  private final AdoptedNode a = new AdoptedNode(fleet, "a", ConfirmLoads.AUTO);
  private final AdoptedNode b = new AdoptedNode(fleet, "b", ConfirmLoads.AUTO);
  private final AdoptedNode c = new AdoptedNode(fleet, "c", ConfirmLoads.AUTO);
  private final List<String> published = new ArrayList<>();

  @AfterEach
  void restsAfterwards() {
    fleet.assertAtRest();
  }

  private void fill(String key, Grant grant, String value, Duration timeToLive) {
    HintSubscription stranger =
        fleet.redis.subscribe(
            AdoptedForm.leaseKey(bytes(key)),
            message -> published.add(new String(message, ISO_8859_1)));
    fleet.env.run();
    var _ = grant.fill(bytes(value), timeToLive);
    fleet.advance(MOMENT);
    stranger.close();
  }

  private void fill(Grant grant, String value) {
    fill("k", grant, value, Duration.ofMinutes(1));
  }

  private void delayNotificationsPastTheSignal() {
    fleet.redis.setInterceptor(request ->
        request.name().equals("MESSAGE")
            ? RequestFate.DELIVERED.delayed(SIGNAL_TTL.multipliedBy(5), Duration.ZERO)
            : RequestFate.DELIVERED);
  }

  private void assertAnswered(Claim waiter, String value) {
    assertThat(waiter.answer()).isCompleted();
    assertThat(b.value(waiter)).isEqualTo(value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"token", ""})
  void loadThatLeavesAReceipt_answersAllWaitersWithoutPublishingItsValue(String value) {
    Grant load = a.grant("k");
    List<Claim> waiters = List.of(b.claim("k"), b.claim("k"), c.claim("k"));

    fill(load, value);

    assertThat(fleet.redis.command("GET", AdoptedForm.leaseKey(bytes("k")))).isEqualTo(bytes("0"));
    waiters.forEach(waiter -> assertAnswered(waiter, value));
    assertThat(published).containsExactly("");
  }

  @Test
  void secondLoadAfterAnEviction_answersAllWaitersWithoutPublishingItsValue() {
    fleet.redis.command("SET", AdoptedForm.leaseKey(bytes("k")), "E", "PX", 5000);
    Grant first = a.grant("k");
    Claim next = b.claim("k");
    fill(first, "outdated");
    Grant second = b.granted(next);
    assertThat(second.isSecondLoad()).isTrue();
    List<Claim> waiters = List.of(a.claim("k"), c.claim("k"));

    fill(second, "token");

    waiters.forEach(waiter -> assertAnswered(waiter, "token"));
    assertThat(published).containsExactly("", "");
  }

  @Test
  void signalThatHasExpiredWhenItsNotificationArrives_stillAnswersAllWaiters() {
    Grant load = a.grant(SIGNAL);
    List<Claim> waiters = List.of(b.claim(SIGNAL), c.claim(SIGNAL));
    delayNotificationsPastTheSignal();

    fill(SIGNAL, load, "", SIGNAL_TTL);

    waiters.forEach(waiter -> assertAnswered(waiter, ""));
  }

  @Test
  void callerThatJoinedAfterTheLastPoll_doesNotGetTheSignal() {
    Grant load = a.grant(SIGNAL);
    Claim early = b.claim(SIGNAL);
    Claim late = b.claim(SIGNAL);
    delayNotificationsPastTheSignal();

    fill(SIGNAL, load, "", SIGNAL_TTL);

    assertAnswered(early, "");
    fill(SIGNAL, b.granted(late), "", SIGNAL_TTL);
  }

  /** Older versions publish a value after its epoch. */
  @Test
  void notificationWithAValueOrAnotherEpoch_answersNobody() {
    Grant load = a.grant(SIGNAL);
    Claim waiter = b.claim(SIGNAL);
    byte[] channel = AdoptedForm.leaseKey(bytes(SIGNAL));
    String epoch = fleet.redis.text("GET", channel).split(" ", -1)[1];

    fleet.redis.command("PUBLISH", channel, epoch + "value");
    fleet.redis.command("PUBLISH", channel, "0123456789abcdef");
    fleet.advance(MOMENT);
    assertThat(waiter.answer()).isNotDone();

    fleet.redis.command("PUBLISH", channel, epoch);
    fleet.advance(MOMENT);
    assertAnswered(waiter, "");
    fill(SIGNAL, load, "", SIGNAL_TTL);
  }
}
