/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.context.support.GenericApplicationContext;

final class VersionCheckTest {
  @ParameterizedTest
  @ValueSource(strings = {"2.7.18", "3.0.0-M1", "3.4.13"})
  void olderBoot_isRefused_withBothVersions(String version) {
    assertThatThrownBy(() -> VersionCheck.checkBoot(version))
        .hasMessageContainingAll("Spring Boot 3.5 or later", version);
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = {"3.5.0", "3.10.1", "4.0.0-RC1", "4.2.1", "20.1.0"})
  void supportedOrUnknownBoot_isAccepted(String version) {
    assertThatCode(() -> VersionCheck.checkBoot(version)).doesNotThrowAnyException();
  }

  @Test
  void olderLettuce_failsTheStartup() {
    var context = new GenericApplicationContext();
    context.setClassLoader(new FilteredClassLoader(VersionCheck.CLASS_ADDED_IN_LETTUCE_6_6));
    var application = new SpringApplication(Object.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    application.setApplicationContextFactory(_ -> context);

    assertThatThrownBy(application::run).hasMessageContaining("Lettuce 6.6 or later");
  }

  @Test
  void missingLettuce_isAccepted() {
    var context = new GenericApplicationContext();
    context.setClassLoader(new FilteredClassLoader("io.lettuce"));

    assertThatCode(() -> new VersionCheck().initialize(context)).doesNotThrowAnyException();
  }
}
