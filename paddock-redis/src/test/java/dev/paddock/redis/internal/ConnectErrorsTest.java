/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spi.StoreOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConnectErrorsTest {
  @ParameterizedTest
  @ValueSource(strings = {"Connection closed prematurely", "Connection reset", "Broken pipe"})
  void connectionClosedWithoutAnAlert_suggestsAClientCertificateOnlyWithTls(String message) {
    assertThat(translate(true, message)).hasMessageContaining("requires a client certificate");
    assertThat(translate(false, message)).hasMessageNotContaining("certificate");
  }

  private static RuntimeException translate(boolean tls, String message) {
    StoreOptions options = new StoreOptions(Duration.ofSeconds(1), Duration.ofSeconds(1));
    return new ConnectErrors("Redis", 0, tls, Redactor.of(List.of()), options, _ -> false)
        .translate(new IOException(message));
  }
}
