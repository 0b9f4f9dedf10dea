/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Codecs;
import dev.paddock.docs.AccessTokens.TokenResponse;
import dev.paddock.testkit.InMemoryPaddock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class AccessTokensTest {
  @Test
  void token_alsoWithEarlyRefresh_isKeptUntilAMinuteBeforeItExpires() throws Exception {
    AtomicInteger issued = new AtomicInteger();
    try (InMemoryPaddock fleet = InMemoryPaddock.virtual(1)) {
      AccessTokens tokens =
          new AccessTokens(
              fleet.paddock().cacheAside("tokens", Codecs.string()).earlyRefreshAt(0.5).build(),
              () -> new TokenResponse("token " + issued.incrementAndGet(), 3600));

      assertThat(fleet.call(tokens::current)).isEqualTo("token 1");
      fleet.environment().advance(Duration.ofMinutes(59).minusSeconds(1));
      assertThat(fleet.call(tokens::current)).isEqualTo("token 1");
      fleet.environment().advance(Duration.ofSeconds(2));
      assertThat(fleet.call(tokens::current)).isEqualTo("token 2");
    }
  }
}
