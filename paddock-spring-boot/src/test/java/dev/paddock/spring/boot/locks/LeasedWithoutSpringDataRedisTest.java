/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.settings.InactiveAutoConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** An application that lacks Spring Data Redis, as one on Spring Data Valkey does. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
final class LeasedWithoutSpringDataRedisTest {
  private final ApplicationContextRunner runner =
      new ApplicationContextRunner()
          .withClassLoader(new FilteredClassLoader("org.springframework.data.redis"))
          .withConfiguration(AutoConfigurations.of(InactiveAutoConfiguration.class));

  static class Invoices implements Runnable {
    @Override
    @Leased(value = "invoices", whenHeld = Leased.WhenHeld.SKIP)
    public void run() {}
  }

  private static void assertStartupFails(ApplicationContextRunner application) {
    application.run(context ->
        assertThat(context)
            .getFailure()
            .hasMessageContainingAll(
                "Invoices.run", "spring-boot-starter-data-redis", "paddock.leases.enabled=false"));
  }

  @Test
  void leasedMethod_failsTheStartupAndSaysWhatToAdd() {
    assertStartupFails(runner.withBean(Invoices.class));
  }

  @Test
  void leasedMethod_behindAJdkProxy_failsTheStartup() {
    assertStartupFails(
        runner.withBean(
            Runnable.class, () -> (Runnable) new ProxyFactory(new Invoices()).getProxy()));
  }

  @Test
  void leasedMethod_withPaddockDisabled_stillFailsTheStartup() {
    assertStartupFails(runner.withBean(Invoices.class).withPropertyValues("paddock.enabled=false"));
  }

  @Test
  void leasedMethod_withLocksDisabled_startsWithAWarning(CapturedOutput output) {
    runner
        .withBean(Invoices.class)
        .withPropertyValues("paddock.leases.enabled=false")
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(output).contains("@Leased takes no lock");
  }

  @Test
  void applicationWithoutLeasedMethods_starts_andLogsThatPaddockIsInactive(CapturedOutput output) {
    runner.run(context -> assertThat(context).hasNotFailed());
    assertThat(output).contains("Paddock is inactive", "Spring Data Valkey", "coordinate=true");
  }
}
