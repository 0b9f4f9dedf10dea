/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.settings.BuildTimeSettings;
import dev.paddock.spring.boot.internal.settings.InactiveAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.mock.env.MockEnvironment;

/**
 * Tests the warnings about settings that ahead-of-time processing has fixed. {@code AheadOfTimeIT}
 * runs the generated code.
 */
@ExtendWith(OutputCaptureExtension.class)
final class BuildTimeSettingsTest {
  private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

  static class Job {
    @Leased(value = "job", whenHeld = Leased.WhenHeld.SKIP)
    public void run() {}
  }

  private void start(String property, String built, String now) {
    beans.registerBeanDefinition("job", new RootBeanDefinition(Job.class));
    beans.registerSingleton("paddockLeasedAdvisor", new Object());
    beans.registerSingleton(
        BuildTimeSettings.BEAN_NAME,
        new BuildTimeSettings(BuildTimeSettings.read(environment(property, built))));
    new InactiveAutoConfiguration(environment(property, now), beans).afterSingletonsInstantiated();
  }

  private static MockEnvironment environment(String property, String value) {
    return value == null
        ? new MockEnvironment()
        : new MockEnvironment().withProperty(property, value);
  }

  @Test
  void enabledOnlyAtRunTime_failsTheStartupAndNamesTheLeasedMethods(CapturedOutput log) {
    assertThatThrownBy(() -> start("paddock.enabled", "false", "true"))
        .hasMessageContainingAll("paddock.enabled=false", "Job.run");
    assertThat(log).contains("paddock.enabled was false at build time, and is true now");
  }

  @ParameterizedTest
  @CsvSource({
    "paddock.enabled, , off",
    "paddock.outbox.enabled, , true",
    "paddock.outbox.enabled, true, ",
    "paddock.outbox.enabled, true, maybe",
    "paddock.report-interval, , 5m",
    "spring.cache.type, , redis",
    "spring.cache.type, redis, none",
    "management.health.paddock.enabled, , false",
    "management.endpoints.web.exposure.include, health, 'health, paddock'",
    "management.endpoint.paddock.access, none, "
  })
  void ignoredChange_isNamed_andLocksAreNotReportedLost(
      String property, String built, String now, CapturedOutput log) {
    start(property, built, now);
    assertThat(log)
        .contains(property + " was ")
        .containsOnlyOnce("at build time")
        .doesNotContain("takes no lock");
  }

  @ParameterizedTest
  @CsvSource({
    "paddock.enabled, , on",
    "spring.cache.type, redis, REDIS",
    "paddock.report-interval, 1m, 5m",
    "paddock.report-interval, 1m, ",
    "management.endpoints.web.exposure.include, health, 'health,info'"
  })
  void equivalentOrEffectiveChange_isNotReported(
      String property, String built, String now, CapturedOutput log) {
    beans.registerSingleton("paddockReportLog", new Object());
    start(property, built, now);
    assertThat(log).doesNotContain("ahead of time");
  }
}
