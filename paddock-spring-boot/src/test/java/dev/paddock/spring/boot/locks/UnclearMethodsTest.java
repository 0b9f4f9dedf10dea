/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import dev.paddock.spring.boot.internal.config.LeasedConfiguration;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.ClassPathBeanDefinitionScanner;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.OverridingClassLoader;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

/** Tests that the startup refuses a method whose default could drop or repeat work. */
@Tag("ci")
final class UnclearMethodsTest {
  static class Orders {
    @Leased(value = "order", key = "#id")
    public void ship(int id) {}
  }

  static class Board {
    @Leased("board")
    public void rebuild() {}

    @Leased(value = "mail", atLeastFor = "1h")
    public void mail(String tenant) {}
  }

  @Lazy
  static class LazyBoard extends Board {}

  static class Sweep {
    @Scheduled(fixedDelay = 1)
    public void sweep() {}
  }

  @Lazy
  static class LazySweep extends Sweep {}

  static class RegisteredSweep implements SchedulingConfigurer {
    @Override
    public void configureTasks(ScheduledTaskRegistrar tasks) {}
  }

  static class Report {
    @Scheduled(fixedDelay = 1)
    @Leased("report")
    public void write() {}
  }

  static class Cleanup {
    @Scheduled(fixedDelay = 1)
    @Leased(value = "report", whenHeld = Leased.WhenHeld.SKIP)
    public void clean() {}
  }

  @AutoConfigurationPackage
  static class InThisPackage {}

  @AutoConfigurationPackage(basePackages = "com.example")
  static class InAnotherPackage {}

  private static void start(Class<?>... beans) {
    new LeasedApplication(beans).close();
  }

  @Test
  void unclearMethods_areAllListed_withTheAttributeForEitherMeaning() {
    assertThatThrownBy(() -> start(Board.class, Orders.class, Sweep.class))
        .hasMessageContainingAll("Board.rebuild()", "Board.mail()", "Orders.ship()")
        .hasMessageContainingAll("add waitTime = \"10s\"", "add whenHeld = SKIP");
  }

  @Test
  void lazyBean_isRefusedAtEachUse() {
    try (var application = new LeasedApplication(LazyBoard.class)) {
      for (int use = 0; use < 2; use++) {
        assertThatThrownBy(() -> application.getBean(Board.class))
            .hasMessageContaining("Board.rebuild()");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Sweep.class, LazySweep.class, RegisteredSweep.class})
  void keyedMethod_besideAnUnlockedJob_isRefused(Class<?> job) {
    assertThatThrownBy(() -> start(InThisPackage.class, Orders.class, job))
        .hasMessageContainingAll("Orders.ship()", "Sweep", "runs on every instance");
  }

  static class Absent {}

  static class Exporter {
    public void export(Absent format) {}
  }

  @Test
  void keyedMethod_besideALazyBeanThatNamesAnAbsentClass_starts() throws ClassNotFoundException {
    ClassLoader loader =
        new OverridingClassLoader(getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.equals(Absent.class.getName())) {
              throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
          }
        };
    RootBeanDefinition exporter = new RootBeanDefinition();
    exporter.setTargetType(loader.loadClass(Exporter.class.getName()));
    exporter.setLazyInit(true);
    try (var application = new AnnotationConfigApplicationContext()) {
      application.registerBean(LeaseLock.class, LeasedApplication::newLock);
      application.registerBeanDefinition("exporter", exporter);
      application.register(Orders.class, PaddockProperties.class, LeasedConfiguration.class);

      assertThatNoException().isThrownBy(application::refresh);
    }
  }

  static class Deposits {
    @Leased(value = "account", key = "@tenant.id() + ':' + #p0", waitTime = "1s")
    public void deposit(long id) {}
  }

  @Test
  void keyThatRefersToABean_isRefused() {
    assertThatThrownBy(() -> start(Deposits.class))
        .hasStackTraceContaining("key refers to the bean @tenant")
        .hasStackTraceContaining("Deposits.deposit()");
  }

  @Test
  void keyedMethod_besideALockedJob_starts() {
    assertThatNoException().isThrownBy(() -> start(Orders.class, Report.class));
  }

  @Test
  void keyedMethod_besideALibrarysJobs_starts() {
    assertThatNoException()
        .isThrownBy(
            () -> start(InAnotherPackage.class, Orders.class, Sweep.class, RegisteredSweep.class));
  }

  @Test
  void keyedMethod_besideAScannedJobInAnotherPackage_isRefused() {
    try (var application = new AnnotationConfigApplicationContext()) {
      var scanner = new ClassPathBeanDefinitionScanner(application, false);
      scanner.setResourcePattern("UnclearMethodsTest$Sweep.class");
      scanner.addIncludeFilter((reader, readers) -> true);
      scanner.scan(getClass().getPackageName());
      application.registerBean(LeaseLock.class, LeasedApplication::newLock);
      application.register(
          InAnotherPackage.class, Orders.class, PaddockProperties.class, LeasedConfiguration.class);

      assertThatThrownBy(application::refresh).hasMessageContaining("Sweep.sweep()");
    }
  }

  @Test
  void jobThatSharesItsLock_isRefused_unlessItSetsWhenHeld() {
    assertThatThrownBy(() -> start(Report.class, Cleanup.class))
        .hasMessageContainingAll("$Report.write(): ", "share one lock", "whenHeld = SKIP")
        .hasMessageNotContaining("$Cleanup.clean(): ");
  }
}
