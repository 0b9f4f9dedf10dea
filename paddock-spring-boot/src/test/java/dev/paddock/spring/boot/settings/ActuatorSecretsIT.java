/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.Sanitizer;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;

final class ActuatorSecretsIT {
  @Test
  void actuator_showingValues_hidesOnlyALockUriWithCredentials() {
    String secret = "redis://:secret@localhost";
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Contexts.runner(redis.port())
          .run(
              context -> {
                var sanitizer =
                    new Sanitizer(context.getBeansOfType(SanitizingFunction.class).values());

                assertThat(shown(sanitizer, "paddock.leases.uri", secret)).isEqualTo("******");
                assertThat(shown(sanitizer, "PADDOCK_LEASES_URI", secret)).isEqualTo("******");
                assertThat(shown(sanitizer, "paddock.leases.uri", "etcd://a"))
                    .isEqualTo("etcd://a");
                assertThat(shown(sanitizer, "app.contact", "a@example.com"))
                    .isEqualTo("a@example.com");
              });
    }
  }

  private static Object shown(Sanitizer sanitizer, String key, String value) {
    return sanitizer.sanitize(new SanitizableData(null, key, value), true);
  }
}
