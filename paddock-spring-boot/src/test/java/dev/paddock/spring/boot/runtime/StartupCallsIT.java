/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheAside;
import dev.paddock.Lease;
import dev.paddock.LeaseListener;
import dev.paddock.LeaseLock;
import dev.paddock.PaddockListener;
import dev.paddock.jdbc.Outbox;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockCacheCustomizer;
import dev.paddock.spring.boot.PaddockCustomizer;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.CacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Tests beans that call Paddock on another thread during startup, and wait for the result. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class StartupCallsIT {
  private final RedisServerProcess redis = RedisServerProcess.start();
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();

  static class Jobs {
    @Leased(value = "import", waitTime = "10s")
    public void run(Runnable job) {
      job.run();
    }
  }

  @AfterEach
  void stop() {
    context.close();
    redis.close();
  }

  /**
   * Runs the call on another thread with this thread's name. Spring makes a thread with that name
   * wait for beans that are being created, as it did with every thread before 6.2.
   */
  private static void onAnotherThread(Runnable call) {
    FutureTask<Boolean> task = new FutureTask<>(call, true);
    new Thread(task, Thread.currentThread().getName()).start();
    assertThat(task).succeedsWithin(Duration.ofSeconds(30));
  }

  /** Adds a bean that looks up its dependencies, and then calls them on another thread. */
  private void warmUp(Function<ApplicationContext, Runnable> call) {
    context.registerBean(
        "warmUp",
        String.class,
        () -> {
          onAnotherThread(call.apply(context));
          return "warm";
        });
  }

  private void start(String... properties) {
    TestPropertyValues.of(
            "spring.data.redis.host=127.0.0.1",
            "spring.data.redis.port=" + redis.port(),
            "paddock.connect-timeout=1m",
            "paddock.command-timeout=1m")
        .and(properties)
        .applyTo(context);
    context.register(Instance.Setup.class, Library.class);
    context.registerBean(MeterRegistry.class, () -> new SimpleMeterRegistry());
    context.registerBean(ObservationRegistry.class, ObservationRegistry::create);
    context.registerBean(Tracer.class, () -> Tracer.NOOP);
    context.register(Contexts.autoConfigurations());
    context.refresh();
  }

  private void warmUpAside(Consumer<CacheAside<String, String>> call) {
    warmUp(beans -> {
      var asides = beans.getBean(CacheAsideFactory.class);
      var template = beans.getBean(StringRedisTemplate.class);
      return () -> call.accept(asides.create("menus", template));
    });
  }

  @Test
  void cacheAside_calledDuringStartup_isProtectedAndNotifiesListenerBeans() {
    List<Object> direct = new CopyOnWriteArrayList<>();
    List<Object> heard = new CopyOnWriteArrayList<>();
    warmUpAside(menus -> {
      var _ =
          menus.get(
              "lunch",
              () -> {
                onAnotherThread(() -> menus.delete("lunch"));
                return "old";
              });
      assertThat(menus.get("lunch", () -> "new")).isEqualTo("new");
    });
    context.registerBean(
        "broken",
        PaddockListener.class,
        () ->
            event -> {
              throw new IllegalStateException("broken listener");
            });
    context.registerBean(PaddockListener.class, () -> heard::add);
    context.registerBean(PaddockCustomizer.class, () -> builder -> builder.listener(direct::add));

    start(Instance.ADOPTED);

    assertThat(direct).isNotEmpty();
    context.getBean(Library.class).find("1", () -> "Tides");
    Instance.eventually(() -> heard.containsAll(direct));
  }

  @Test
  void cacheAside_usedByADependencyOfAPaddockCustomizerBean_storesItsValueInRedis() {
    warmUpAside(menus -> assertThat(menus.get("lunch", () -> "soup")).isEqualTo("soup"));
    context.registerBean(
        PaddockCustomizer.class, () -> builder -> {}, bean -> bean.setDependsOn("warmUp"));

    start(Instance.ADOPTED);

    assertThat(redis.console().command("EXISTS", "lunch")).isEqualTo(1L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"adopted", "custom writer", "coordinated", "own", "outbox"})
  void cacheManager_usedWhileBeansAreBeingCreated_loadsAndEvictsWithoutFailingStartup(String front)
      throws SQLException {
    warmUp(beans -> {
      CacheManager manager = beans.getBean(CacheManager.class);
      Library library = beans.getBean(Library.class);
      return () -> {
        assertThat(manager.getCache("books").get("1", () -> "Tides")).isEqualTo("Tides");
        assertThat(library.find("2", () -> "Dunes")).isEqualTo("Dunes");
        Instance.TRANSACTION.executeWithoutResult(any -> manager.getCache("books").evict("1"));
      };
    });
    switch (front) {
      case "own" -> start();
      case "custom writer" -> {
        Instance.manager(factory -> RedisCacheManager.builder(new TemplateWriter(factory)).build())
            .accept(context);
        start();
      }
      case "coordinated" -> {
        Instance.manager(
                factory -> new HomeMade.Manager(name -> new HomeMade.InHash(name, factory)))
            .accept(context);
        start("paddock.defaults.coordinate=true");
      }
      case "outbox" -> {
        var database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        Outbox.createTable(database);
        context.registerBean(DataSource.class, () -> database);
        start(Instance.ADOPTED, "paddock.outbox.enabled=true");
      }
      default -> start(Instance.ADOPTED);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void leasedMethod_calledDuringStartup_usesTheLeaseLockBean(boolean ownLock) {
    List<Lease> held = new CopyOnWriteArrayList<>();
    List<Object> heard = new CopyOnWriteArrayList<>();
    warmUp(beans -> {
      Jobs jobs = beans.getBean(Jobs.class);
      return () -> jobs.run(() -> held.add(CurrentLease.get().orElseThrow()));
    });
    context.register(Jobs.class);
    context.registerBean(
        LeaseListener.class, () -> heard::add, bean -> bean.setDependsOn("warmUp"));
    if (ownLock) {
      context.registerBean(
          LeaseLock.class,
          () ->
              LeaseLock.newBuilder()
                  .store("redis://127.0.0.1:" + redis.port())
                  .connectTimeout(Duration.ofMinutes(1))
                  .commandTimeout(Duration.ofMinutes(1))
                  .listener(heard::add)
                  .build());
    }

    start(Instance.ADOPTED);

    assertThat(held).hasSize(1);
    assertThat(heard).isNotEmpty();
    LeaseLock lock = context.getBean(LeaseLock.class);
    context.getBean(Jobs.class).run(() -> assertThat(lock.held()).hasSize(1));
  }

  /** A later bean may be the one that starts Redis, as in tests with an embedded server. */
  @Test
  void leasedMethod_thatNobodyCalls_doesNotConnectBeforeTheOtherBeansExist() {
    context.register(Jobs.class);
    warmUp(beans ->
        () ->
            assertThat(redis.console().command("CLIENT", "KILL", "TYPE", "normal")).isEqualTo(0L));

    start(Instance.ADOPTED);
  }

  /** A customizer may be waiting for a bean that is itself calling Paddock on another thread. */
  @Test
  void runningCustomizer_doesNotBlockCallsOnOtherThreads() {
    Runnable own = () -> context.getBean(CacheManager.class).getCache("menus");
    Runnable aside =
        () ->
            context
                .getBean(CacheAsideFactory.class)
                .create("menus", context.getBean(StringRedisTemplate.class))
                .delete("lunch");
    AtomicBoolean armed = new AtomicBoolean();
    Consumer<Runnable> meanwhile =
        call -> {
          if (armed.getAndSet(false)) {
            onAnotherThread(call);
          }
        };
    context.registerBean(PaddockCustomizer.class, () -> builder -> meanwhile.accept(aside));
    context.registerBean(
        PaddockCacheCustomizer.class, () -> (name, builder) -> meanwhile.accept(own));
    start();

    for (Runnable call : List.of(own, aside)) {
      armed.set(true);
      call.run();
      assertThat(armed).isFalse();
    }
  }
}
