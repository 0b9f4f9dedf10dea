/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import dev.paddock.spring.boot.internal.config.LeasedConfiguration;
import dev.paddock.spring.boot.internal.settings.InactiveAutoConfiguration;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.test.context.support.TestPropertySourceUtils;

/** A {@code @Leased} method runs without its lock only if the application has chosen that. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
final class SwitchedOffLocksTest {
  private final ApplicationContextRunner withoutPaddock =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(InactiveAutoConfiguration.class))
          .withBean(Billing.class);

  static class Billing {
    @Leased(value = "billing", waitTime = "10s")
    public boolean holdsLock() {
      return CurrentLease.get().isPresent();
    }
  }

  private static void assertRunsUnlocked(ApplicationContextRunner runner, CapturedOutput output) {
    runner.run(context -> assertThat(context.getBean(Billing.class).holdsLock()).isFalse());
    assertThat(output).contains("@Leased takes no lock", "Billing.holdsLock");
  }

  @Test
  void paddockDisabled_failsTheStartupWithAdvice() {
    withoutPaddock
        .withPropertyValues("paddock.enabled=false")
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasMessageContainingAll(
                    "Billing.holdsLock",
                    "paddock.defaults.protection=off",
                    "paddock.leases.enabled=false"));
  }

  @Test
  void autoConfigurationExcluded_failsTheStartup() {
    withoutPaddock.run(context ->
        assertThat(context)
            .getFailure()
            .hasMessageContainingAll("is excluded", "Billing.holdsLock"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void springTest_withPaddockExcludedOrDisabled_runsUnlocked(
      boolean enabled, CapturedOutput output) {
    assertRunsUnlocked(
        withoutPaddock.withInitializer(context ->
            TestPropertySourceUtils.addInlinedPropertiesToEnvironment(
                context, "paddock.enabled=" + enabled)),
        output);
  }

  @Test
  void paddockAndLocksDisabled_runsUnlocked(CapturedOutput output) {
    assertRunsUnlocked(
        withoutPaddock.withPropertyValues("paddock.enabled=false", "paddock.leases.enabled=false"),
        output);
  }

  @Test
  void onlyLocksDisabled_runsUnlocked(CapturedOutput output) {
    PaddockProperties properties = new PaddockProperties();
    properties.getLeases().setEnabled(false);
    assertRunsUnlocked(
        withoutPaddock
            .withPropertyValues("paddock.leases.enabled=false")
            .withBean(PaddockProperties.class, () -> properties)
            .withBean(LeaseLock.class, LeasedApplication::newLock)
            .withUserConfiguration(LeasedConfiguration.class),
        output);
  }
}
