/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.micrometer.PaddockMetrics;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.CacheKind;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Lazy;

/** The meters of annotated caches exist before their first call, so that alerts see them rise. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class StartupMetersIT {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();
  private static final String OVERLOADS = "paddock.source.overloads";

  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

  @Lazy
  static class Rates {
    @Cacheable("rates")
    public String find() {
      return "rate";
    }
  }

  static class Job {
    @Leased(value = "report", whenHeld = Leased.WhenHeld.SKIP)
    public void run() {}
  }

  static class Orders {
    @Leased(value = "${orders.lock}", key = "#p0", waitTime = "10s")
    public void ship(String id) {}

    @Leased(value = "order:archive", whenHeld = Leased.WhenHeld.SKIP)
    public void archive() {}
  }

  @AfterAll
  static void stop() {
    REDIS.close();
  }

  private void addRegistry(AnnotationConfigApplicationContext context) {
    context.registerBean(MeterRegistry.class, () -> meters);
  }

  private List<String> cachesWithMeters() {
    return meters.find(OVERLOADS).counters().stream()
        .map(counter -> counter.getId().getTag("cache"))
        .toList();
  }

  private Set<Meter.Id> ids() {
    return meters.getMeters().stream().map(Meter::getId).collect(Collectors.toSet());
  }

  @ParameterizedTest
  @EnumSource(names = {"LETTUCE", "COORDINATED", "OWN_MANAGER"})
  void annotatedCaches_haveTheirMetersRegisteredAtStartup(CacheKind kind) {
    try (Instance app = kind.start(REDIS.port(), this::addRegistry)) {
      assertThat(cachesWithMeters()).containsExactlyInAnyOrder("books", "lists", "shelf%3Atop");
      assertThat(meters.find("paddock.stale.age").timers())
          .hasSize(kind == CacheKind.OWN_MANAGER ? 3 : 0);
      assertThat(meters.find("paddock.lease.lost").counters()).isEmpty();
      Set<Meter.Id> atStartup = ids();

      app.library.find(kind.name(), () -> "book");
      app.awaitIdle();

      assertThat(meters.get("paddock.read").tags("cache", "books", "result", "miss").counter())
          .matches(misses -> misses.count() == 1);
      // Exempt this gauge. It needs a Paddock object, which a coordinated cache creates only at its
      // first call.
      Meter.Id pending =
          meters.get("paddock.invalidation.pending").tag("cache", "books").gauge().getId();
      assertThat(ids()).filteredOn(id -> !id.equals(pending)).isSubsetOf(atStartup);
    }
  }

  @Test
  void applicationWithALock_hasItsLockMetersAtZeroFromStartup() {
    try (Instance app =
        CacheKind.LETTUCE.start(
            REDIS.port(),
            context -> {
              addRegistry(context);
              context.registerBean(Job.class);
            })) {
      assertThat(meters.get("paddock.lease.lost").counters()).allMatch(lost -> lost.count() == 0);
      Set<Meter.Id> atStartup = ids();

      app.context.getBean(Job.class).run();

      assertThat(ids()).isEqualTo(atStartup);
    }
  }

  @Test
  void lockMeters_areTaggedWithTheAnnotationsName_neverWithTheKeyOrPrefix() {
    try (Instance app =
        new Instance(
            REDIS.port(),
            context -> {
              addRegistry(context);
              context.registerBean(Orders.class);
              context.registerBean(Job.class, bean -> bean.setLazyInit(true));
            },
            Instance.ADOPTED,
            "orders.lock=order",
            "paddock.leases.name-prefix=shop:")) {
      assertThat(acquisitions()).isEqualTo(Map.of("order", 0L, "order:archive", 0L, "other", 0L));

      Orders orders = app.context.getBean(Orders.class);
      List.of("ada@example.org", "eu:7", "x".repeat(300)).forEach(orders::ship);
      orders.archive();
      app.context.getBean(Job.class).run();
      app.context
          .getBean(LeaseLock.class)
          .tryAcquire("shop:report:7", LeaseOptions.defaults())
          .orElseThrow()
          .close();

      await()
          .until(
              this::acquisitions,
              Map.of("order", 3L, "order:archive", 1L, "report", 1L, "other", 1L)::equals);
    }
  }

  @Test
  void applicationsOwnMetricsBean_keepsItsLeaseTags() {
    try (Instance app =
        CacheKind.LETTUCE.start(
            REDIS.port(),
            context -> {
              context.registerBean(
                  PaddockMetrics.class,
                  () -> PaddockMetrics.newBuilder(meters).leaseTag(name -> "jobs").build());
              context.registerBean(Job.class);
            })) {
      app.context.getBean(Job.class).run();

      await().until(this::acquisitions, Map.of("jobs", 1L, "other", 0L)::equals);
    }
  }

  private Map<String, Long> acquisitions() {
    return meters.get("paddock.lease.wait").tag("outcome", "acquired").timers().stream()
        .collect(Collectors.toMap(timer -> timer.getId().getTag("lease"), Timer::count));
  }

  @Test
  void meterRegistration_createsNoBeanOrCache_andSkipsUnprotectedCaches() {
    try (Instance app =
        new Instance(
            REDIS.port(),
            context -> {
              addRegistry(context);
              context.registerBean("rates", Rates.class);
            },
            Instance.ADOPTED,
            "paddock.caches.books.protection=observe",
            "paddock.caches.lists.adopt=false")) {
      assertThat(cachesWithMeters()).containsExactlyInAnyOrder("rates", "shelf%3Atop");
      assertThat(app.context.getBeanFactory().getSingletonNames())
          .doesNotContain("rates", "paddock");
      assertThat(app.context.getBean(CacheManager.class).getCacheNames()).isEmpty();
    }
  }

  @Test
  void registryThatRejectsAMeter_doesNotFailTheStart() {
    meters
        .config()
        .meterFilter(
            new MeterFilter() {
              @Override
              public Meter.Id map(Meter.Id id) {
                if (id.getName().equals(OVERLOADS)) {
                  throw new IllegalArgumentException("the name is taken");
                }
                return id;
              }
            });

    try (Instance app = CacheKind.LETTUCE.start(REDIS.port(), this::addRegistry)) {
      assertThat(app.library.find("rejected", () -> "book")).isEqualTo("book");
    }
  }
}
