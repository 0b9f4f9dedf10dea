/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.testkit.RedisServerProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.Sanitizer;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

final class ActuatorSecretsIT {
  private static RedisServerProcess redis;

  @AutoConfiguration(after = PaddockAutoConfiguration.class)
  static class CompanyMasking {
    @Bean
    @ConditionalOnMissingBean
    SanitizingFunction companyMasking() {
      return data -> data.getKey().equals("company.dsn") ? data.withValue("hidden") : data;
    }
  }

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    redis.close();
  }

  @Test
  void lockUriWithCredentials_isMasked_besideTheApplicationsOwnMasking() {
    String uri = "redis://default:secret@127.0.0.1:" + redis.port();
    Contexts.runner(redis.port())
        .withConfiguration(AutoConfigurations.of(CompanyMasking.class))
        .withPropertyValues("paddock.leases.uri=" + uri)
        .run(context -> {
          var sanitizer =
              new Sanitizer(
                  context.getBeanProvider(SanitizingFunction.class).orderedStream().toList());

          assertThat(shown(sanitizer, "paddock.leases.uri", uri)).isEqualTo("******");
          assertThat(shown(sanitizer, "PADDOCK_LEASES_URI", uri)).isEqualTo("******");
          assertThat(shown(sanitizer, "company.dsn", uri)).isEqualTo("hidden");
          assertThat(shown(sanitizer, "app.contact", "a@b.c")).isEqualTo("a@b.c");
        });
  }

  @Test
  void lockUriWithoutCredentials_addsNoBean() {
    Contexts.runner(redis.port())
        .withPropertyValues("paddock.leases.uri=" + redis.uri())
        .run(context -> assertThat(context).doesNotHaveBean(SanitizingFunction.class));
  }

  private static Object shown(Sanitizer sanitizer, String key, String value) {
    return sanitizer.sanitize(new SanitizableData(null, key, value), true);
  }
}
