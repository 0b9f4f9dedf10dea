/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.config;

import java.util.regex.Pattern;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/**
 * Hides the lock store's URI from the {@code env} and {@code configprops} endpoints if it has
 * credentials. Spring Boot 2.7 shows values by default, and does not recognize the password in
 * {@code redis://:password@host} or {@code redis-sentinel://user:password@host}.
 */
@ConditionalOnClass(SanitizingFunction.class)
public final class SecretsConfiguration {
  private static final Pattern URI_PROPERTY = Pattern.compile("(?i)paddock[._]leases[._]uri");

  SecretsConfiguration() {}

  @Bean
  static SanitizingFunction paddockSanitizingFunction() {
    return data ->
        URI_PROPERTY.matcher(data.getKey()).matches()
                && String.valueOf(data.getValue()).contains("@")
            ? data.withValue(SanitizableData.SANITIZED_VALUE)
            : data;
  }
}
