/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Silence makes a miss give up its lease, so a route that is only idle or busy is not silent. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class FactoryRouteTest {
  private final FactoryRoute route =
      new FactoryRoute(new LettuceConnectionFactory(), true, Duration.ofDays(1));
  private final CompletableFuture<Boolean> reply = new CompletableFuture<>();

  @BeforeEach
  void answerOnce() {
    route.run(() -> {}).join();
    route.idle().join();
  }

  @AfterEach
  void close() {
    reply.complete(true);
    route.close();
  }

  @Test
  void earlierCommandWithoutAReply_isSilence_untilAnyOtherIsAnswered() {
    var unused = route.run(reply::join);
    long since = pastInstant();
    assertThat(route.isSilentSince(since)).isTrue();

    route.run(() -> {}).join();
    assertThat(route.isSilentSince(since)).isFalse();
  }

  @Test
  void laterCommandOnAnIdleRoute_isNoSilence() {
    long since = pastInstant();
    var unused = route.run(reply::join);

    assertThat(route.isSilentSince(since)).isFalse();
  }

  @Test
  void replyThatIsStillBeingHandled_isNoSilence() {
    CompletableFuture<Boolean> handling = new CompletableFuture<>();
    CompletableFuture<Boolean> handled = new CompletableFuture<>();
    var unused =
        route
            .run(reply::join)
            .thenRun(
                () -> {
                  handling.complete(true);
                  handled.join();
                });
    reply.complete(true);
    handling.join();
    try {
      assertThat(route.isSilentSince(pastInstant())).isFalse();
    } finally {
      handled.complete(true);
    }
  }

  /** Returns an instant that is already in the past, even on a coarse clock. */
  private static long pastInstant() {
    long instant = System.nanoTime();
    await().pollInterval(Duration.ofMillis(1)).until(() -> System.nanoTime() != instant);
    return instant;
  }
}
