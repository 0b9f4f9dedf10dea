/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import dev.paddock.spring.boot.internal.config.LeasedConfiguration;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import jakarta.annotation.PostConstruct;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.core.OverridingClassLoader;
import org.springframework.scheduling.annotation.Scheduled;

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

  @Scope("prototype")
  static class PrototypeBoard extends Board {}

  @Scope(value = "request", proxyMode = ScopedProxyMode.TARGET_CLASS)
  static class RequestBoard extends Board {}

  static class BoardFactory {
    @Bean
    @Lazy
    Board board() {
      return new Board();
    }
  }

  static class HiddenBoardFactory {
    @Bean
    @Lazy
    Object board() {
      return new Board();
    }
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

  private static void start(Class<?>... beans) {
    new LeasedApplication(beans).close();
  }

  @Test
  void unclearMethods_areAllListed_withTheAttributeForEitherMeaning() {
    assertThatThrownBy(() -> start(Board.class, Orders.class))
        .hasMessageContainingAll("Board.rebuild()", "Board.mail()", "Orders.ship()")
        .hasMessageContainingAll("add waitTime = \"10s\"", "add whenHeld = SKIP");
  }

  @ParameterizedTest
  @ValueSource(
      classes = {LazyBoard.class, PrototypeBoard.class, RequestBoard.class, BoardFactory.class})
  void beanThatDoesNotExistYet_isRefusedAtStartup(Class<?> bean) {
    assertThatThrownBy(() -> start(bean)).hasMessageContainingAll("Board.rebuild()", "waitTime");
  }

  @Lazy
  static class LazyListKey {
    @Leased(value = "seat", key = "#ids", waitTime = "1s")
    public void run(List<Long> ids) {}
  }

  @Lazy
  static class LazyStatic {
    @Leased(value = "seat", waitTime = "1s")
    public static void run() {}
  }

  @Lazy
  static class LazyInit {
    @PostConstruct
    @Leased(value = "seat", waitTime = "1s")
    public void run() {}
  }

  @ParameterizedTest
  @ValueSource(classes = {LazyListKey.class, LazyStatic.class, LazyInit.class})
  void lazyBean_withAnInvalidMethod_isRefusedAtStartup(Class<?> bean) {
    assertThatThrownBy(() -> start(bean)).hasMessageContaining(bean.getSimpleName() + ".run()");
  }

  @Lazy
  static class LazyReport extends Report {}

  @Test
  void validLazyBean_createsNeitherItselfNorTheLock_andIsNoJobYet() {
    try (var application = new AnnotationConfigApplicationContext()) {
      application.registerBean(
          "lock", LeaseLock.class, LeasedApplication::newLock, bean -> bean.setLazyInit(true));
      application.registerBean("first", LazyReport.class);
      application.registerBean("second", LazyReport.class);
      application.register(PaddockProperties.class, LeasedConfiguration.class);

      application.refresh();

      assertThat(application.getBeanFactory().getSingletonNames())
          .doesNotContain("lock", "first", "second");
    }
  }

  @Test
  void lazyBean_whoseDeclaredTypeHidesTheMethod_isRefusedAtEachUse() {
    try (var application = new LeasedApplication(HiddenBoardFactory.class)) {
      for (int use = 0; use < 2; use++) {
        assertThatThrownBy(() -> application.getBean("board"))
            .hasMessageContaining("Board.rebuild()");
      }
    }
  }

  interface Accounts {
    @Leased(value = "account", key = "#p0")
    void deposit(long id);
  }

  static class RepositoryFactory {
    /** Makes a proxy as Spring Data does: its target lacks the interface's methods. */
    @Bean
    Accounts accounts() {
      ProxyFactory proxy = new ProxyFactory(new Object());
      proxy.addInterface(Accounts.class);
      return (Accounts) proxy.getProxy();
    }
  }

  @Test
  void methodWithInput_thatOnlyAProxyHas_isRefusedAtStartup() {
    assertThatThrownBy(() -> start(RepositoryFactory.class))
        .hasMessageContainingAll("Accounts.deposit()", "waitTime");
  }

  static class Absent {}

  static class Exporter {
    public void export(Absent format) {}
  }

  @Test
  void lazyBeanThatNamesAnAbsentClass_isIgnored() throws ClassNotFoundException {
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
      application.register(Report.class, PaddockProperties.class, LeasedConfiguration.class);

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

  static class Counter {
    @Leased(value = "count", key = "#id")
    public int count(int id) {
      return id;
    }
  }

  static class CountingJob {
    @Scheduled(fixedDelay = 1)
    @Leased("report")
    public int count() {
      return 1;
    }
  }

  static class CatchingUpCounter {
    @Scheduled(cron = "@daily")
    @Leased(value = "count", waitTime = "1s", catchUpWithin = "1h")
    public int count() {
      return 1;
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Counter.class, CountingJob.class, CatchingUpCounter.class})
  void refusal_ofAPrimitiveResult_doesNotAdviseSkip(Class<?> bean) {
    assertThatThrownBy(() -> start(bean, Cleanup.class))
        .hasMessageContaining(bean.getSimpleName() + ".count()")
        .hasMessageNotContaining("SKIP");
  }

  static class Counters {
    @Leased(value = "count", waitTime = "0s")
    public int count() {
      return 1;
    }

    @Leased(value = "hourly", atLeastFor = "1h")
    public int failHourly() {
      throw new ArithmeticException();
    }
  }

  @Test
  void takenLock_ofAPrimitiveResult_doesNotAdviseSkip() {
    try (var application = new LeasedApplication(Counters.class)) {
      Counters counters = application.getBean(Counters.class);
      var _ = application.getBean(LeaseLock.class).tryAcquire("count", LeaseOptions.defaults());
      assertThatThrownBy(counters::failHourly).isInstanceOf(ArithmeticException.class);

      assertThatThrownBy(counters::count).hasMessageEndingWith("Set a longer waitTime.");
      assertThatThrownBy(counters::failHourly).hasMessageEndingWith("retry inside the method.");
    }
  }

  @Test
  void jobThatSharesItsLock_isRefused_unlessItSetsWhenHeld() {
    assertThatThrownBy(() -> start(Report.class, Cleanup.class))
        .hasMessageContainingAll("$Report.write(): ", "share one lock", "whenHeld = SKIP")
        .hasMessageNotContaining("$Cleanup.clean(): ");
  }
}
