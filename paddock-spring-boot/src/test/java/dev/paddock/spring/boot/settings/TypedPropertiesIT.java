/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheConfiguration;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.settings.InactiveAutoConfiguration;
import dev.paddock.testkit.RedisServerProcess;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;

/** Tests the ways in which users spell properties and environment variables. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
final class TypedPropertiesIT {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @AfterAll
  static void stop() {
    REDIS.close();
  }

  @EnableCaching
  static class Roles {
    @Cacheable("user-roles")
    public String role(int id) {
      return "role";
    }

    @Cacheable({"first", "second"})
    public String twice(int id) {
      return "value";
    }
  }

  static class Jobs {
    @Leased(value = "billing", leaseTime = "300", whenHeld = Leased.WhenHeld.SKIP)
    public void bill() {}
  }

  private static ApplicationContextRunner runner(String... properties) {
    return Contexts.runner(REDIS.port())
        .withConfiguration(AutoConfigurations.of(InactiveAutoConfiguration.class))
        .withBean(Roles.class)
        .withPropertyValues(ADOPTED, "spring.cache.redis.time-to-live=1h")
        .withPropertyValues(properties);
  }

  /**
   * Adds environment variables. As in a real application, they override the given file, and other
   * properties override them.
   */
  private static ApplicationContextRunner with(
      ApplicationContextRunner runner, Map<String, Object> file, String... variables) {
    Map<String, Object> values = new HashMap<>();
    for (String variable : variables) {
      values.put(variable.split("=", 2)[0], variable.split("=", 2)[1]);
    }
    return runner.withInitializer(context -> {
      var sources = context.getEnvironment().getPropertySources();
      String name = "systemEnvironment";
      sources.replace(name, new SystemEnvironmentPropertySource(name, values));
      sources.addLast(new MapPropertySource("file", file));
    });
  }

  private static AdoptedCache cache(ConfigurableApplicationContext context, String name) {
    return ProtectionContext.adoptedStores(context.getBeanFactory())
        .findAny()
        .orElseThrow()
        .getOrOpenAdopted(name);
  }

  private static CacheConfiguration<?, ?> of(ConfigurableApplicationContext context, String name) {
    return cache(context, name).engine().configuration();
  }

  @Test
  void environmentVariables_inAnySpelling_matchCacheNamesWithAnySeparator(CapturedOutput log) {
    with(
            runner("paddock.caches.user-roles.cool-down=7s"),
            Map.of("paddock.caches.user-roles.max-wait", "9s"),
            "PADDOCK_CACHES_USER_ROLES_MAX_WAIT=1s",
            "PADDOCK_CACHES_USER_ROLES_TIMETOLIVE=2m",
            "PADDOCK_CACHES_USERROLES_LEASE_TIME=3s",
            "PADDOCK_CACHES_USERROLES_EARLYREFRESH=true",
            "PADDOCK_CACHES_USER_ROLES_COOL_DOWN=5s")
        .run(context -> {
          for (String name : List.of("user-roles", "userRoles", "user_roles", "user:roles")) {
            assertThat(of(context, name).maxWait()).as(name).hasSeconds(1);
            assertThat(cache(context, name).options().timeToLive()).as(name).hasMinutes(2);
            assertThat(of(context, name).leaseTime()).as(name).hasSeconds(3);
            assertThat(of(context, name).earlyRefresh()).as(name).isEqualTo(1);
          }
          assertThat(of(context, "user-roles").coolDown()).hasSeconds(7);
          assertThat(of(context, "user").maxWait()).hasSeconds(30);
        });
    assertThat(log.getAll()).doesNotContain("no effect", "names no");
  }

  @Test
  void ineffectiveEnvironmentVariables_areLoggedWithoutTheirValues(CapturedOutput log) {
    with(
            runner("paddock.defaults.max-wait=1s"),
            Map.of(
                "paddock.defaults.cool-down", "${PADDOCK_PAUSE}",
                "paddock.defaults.load-limit", "main-db",
                "paddock.load-limits.main-db.permits", "2"),
            "PADDOCK_DEFAULTS_MAX_WIAT=secret",
            "PADDOCK_CACHES_USER_ROLES_TTL=secret",
            "PADDOCK_CACHES_USER_RULES_MAX_WAIT=1s",
            "PADDOCK_CACHES_USER_ROLES_MAX_WAIT=soon",
            "PADDOCK_CACHES_USER_ROLES_TIME_TO_LIVE=0s",
            "PADDOCK_DEFAULTS_MAX_WAIT=2s",
            "PADDOCK_COMMANDTIMEOUT=1m",
            "PADDOCK_LOAD_LIMITS_MAIN_DB_PERMITS=4",
            "PADDOCK_TRUSTEDADVICE_0=com.example.Advice",
            "PADDOCK_PAUSE=1s",
            "PADDOCK_REDIS_PASSWORD=secret",
            "PADDOCK_SERVICE_HOST=localhost")
        .run(context -> assertThat(cache(context, "user-roles").options().timeToLive()).isNull());

    assertThat(log.getAll())
        .contains(
            "PADDOCK_DEFAULTS_MAX_WIAT has no effect",
            "PADDOCK_CACHES_USER_ROLES_TTL has no effect",
            "PADDOCK_CACHES_USER_RULES_MAX_WAIT names no cache",
            "PADDOCK_CACHES_USER_ROLES_MAX_WAIT has no effect",
            "Ignoring PADDOCK_CACHES_USER_ROLES_TIME_TO_LIVE")
        .doesNotContain("secret", "PADDOCK_DEFAULTS_MAX_WAIT has", "COMMANDTIMEOUT", "PERMITS")
        .doesNotContain("TRUSTEDADVICE", "PAUSE", "SERVICE_HOST", "REDIS_PASSWORD");
  }

  @Test
  void cacheNameWithABackslashEscapedColonInYaml_logsTheCorrectYamlKey(CapturedOutput log) {
    ApplicationContextRunner orders = runner("spring.cache.cache-names=app:orders");
    with(orders, yaml("paddock.caches[app\\:orders].max-wait: 2s"))
        .run(context -> assertThat(context).hasNotFailed());
    String key = "\"[app:orders]\":";
    assertThat(log).contains("in YAML the key " + key);

    with(orders, yaml("paddock.caches:\n  " + key + "\n    max-wait: 2s"))
        .run(context -> assertThat(of(context, "app:orders").maxWait()).hasSeconds(2));
  }

  private static Map<String, Object> yaml(String text) {
    var reader = new YamlPropertiesFactoryBean();
    reader.setResources(new ByteArrayResource(text.getBytes(StandardCharsets.UTF_8)));
    Map<String, Object> values = new HashMap<>();
    reader.getObject().forEach((name, value) -> values.put(name.toString(), value));
    return values;
  }

  @Test
  void earlyRefreshProperty_trueOrFalse_meansAFactorOfOneOrZero() {
    with(
            runner("paddock.caches.a.early-refresh=true", "paddock.caches.b.early-refresh=false"),
            Map.of("paddock.caches.c.early-refresh", true, "paddock.caches.d.early-refresh", 2))
        .run(context ->
            assertThat(List.of("a", "b", "c", "d"))
                .extracting(name -> of(context, name).earlyRefresh())
                .containsExactly(1.0, 0.0, 1.0, 2.0));
    runner("paddock.caches.a.early-refresh=often").run(context -> assertThat(context).hasFailed());
  }

  @Test
  void durationsAndSizesWithoutAUnit_bindAsMillisecondsAndBytesWithAWarning(CapturedOutput log) {
    with(
            runner(
                "paddock.caches.first.max-wait=2",
                "paddock.caches.first.cool-down=0",
                "paddock.defaults.max-value-size=16",
                "paddock.leases.renew-for=600"),
            Map.of(),
            "PADDOCK_CACHES_USER_ROLES_MAXWAIT=3")
        .withBean(Jobs.class)
        .run(context -> assertThat(of(context, "first").maxWait()).hasMillis(2));

    assertThat(log.getAll())
        .containsOnlyOnce("paddock.caches.first.max-wait=2 has no unit, so it means 2 milliseconds")
        .contains(
            "Write 2s for seconds",
            "max-value-size=16 has no unit, so it means 16 bytes",
            "paddock.leases.renew-for=600 has no unit",
            "PADDOCK_CACHES_USER_ROLES_MAXWAIT=3 has no unit",
            "Jobs.bill(): leaseTime=300 has no unit")
        .doesNotContain("cool-down");
  }

  @Test
  void conflictingLeaseOrRefreshProperties_oneIsIgnoredWithAWarning_andTheRestApply(
      CapturedOutput log) {
    runner(
            "paddock.defaults.lease-time=20s",
            "paddock.caches.a.time-to-live=5m",
            "paddock.caches.a.early-refresh=1",
            "paddock.caches.a.early-refresh-at=0.8",
            "paddock.caches.b.lease-cap=10s",
            "paddock.caches.c.lease-time=5h",
            "paddock.caches.c.lease-floor=2s",
            "paddock.caches.d.lease-floor=2m",
            "paddock.caches.d.lease-cap=1m",
            "paddock.caches.e.lease-time=10m",
            "paddock.caches.e.lease-cap=1h",
            "paddock.caches.f.lease-time=99ms")
        .run(context -> {
          assertThat(cache(context, "a").options().timeToLive()).hasMinutes(5);
          assertThat(of(context, "a").earlyRefreshAt()).isEqualTo(0.8);
          assertThat(of(context, "b").leaseCap()).hasSeconds(10);
          assertThat(of(context, "b").leaseMeasured()).isTrue();
          assertThat(of(context, "c").leaseFloor()).hasSeconds(2);
          assertThat(of(context, "d").leaseCap()).hasMinutes(1);
          assertThat(of(context, "e").leaseTime()).hasMinutes(10);
          assertThat(List.of("a", "c", "d", "f"))
              .extracting(name -> of(context, name).leaseTime())
              .containsOnly(Duration.ofSeconds(20));
        });

    assertThat(log.getAll())
        .contains(
            "paddock.caches.a.early-refresh has no effect: early-refresh-at",
            "paddock.defaults.lease-time has no effect where it conflicts",
            "paddock.caches.c.lease-time has no effect",
            "lease-floor (PT2S) <= lease-time (PT5H) <= lease-cap (PT5M)",
            "paddock.caches.d.lease-floor has no effect")
        .doesNotContain("c.lease-floor", "d.lease-cap", "e.lease-", "without stampede protection");
    runner("paddock.caches.a.lease-time=2d").run(context -> assertThat(context).hasFailed());
  }

  @Test
  void globalMaxConcurrentLoads_withTheApplicationsOwnCaches_logsAdviceToUseLoadLimit(
      CapturedOutput log) {
    runner("paddock.max-concurrent-loads=4", "paddock.max-queued-loads=4")
        .run(context -> assertThat(context).hasNotFailed());

    assertThat(log.getAll())
        .containsPattern("paddock.max-concurrent-loads has no effect on adopted.*load-limit=")
        .contains("paddock.max-queued-loads has no effect");
  }

  @Test
  void earlyRefreshOnAMethodsSecondCache_logsAdviceToSetItOnTheFirstCache(CapturedOutput log) {
    runner(
            "paddock.caches.second.early-refresh-at=0.8",
            "paddock.caches.second.time-to-live=1m",
            "paddock.caches.second.max-wait=1s",
            "paddock.caches.first.max-wait=1s")
        .run(context -> assertThat(context).hasNotFailed());

    assertThat(log.getAll())
        .containsPattern("second.early-refresh-at has no effect.*caches.first.early-refresh-at")
        .doesNotContain("time-to-live", "max-wait");
  }

  @Test
  void paddockDisabled_logsTheFeaturesThatNoLongerApply(CapturedOutput log) {
    runner("paddock.enabled=false").run(context -> assertThat(context).hasNotFailed());
    assertThat(log.getAll()).doesNotContain("paddock.enabled");

    runner(
            "paddock.enabled=off",
            "paddock.leases.enabled=false",
            "paddock.caches[user.roles].time-to-live=1m",
            "paddock.defaults.max-wait=invalid",
            "paddock.outbox.enabled=true")
        .withBean(Jobs.class)
        .run(context -> assertThat(context).hasNotFailed());

    assertThat(log.getAll())
        .contains(
            "@Leased takes no lock",
            "Jobs.bill",
            "paddock.caches[user.roles].time-to-live",
            "paddock.outbox.enabled",
            "paddock.defaults.protection=off");
  }

  @Test
  void cacheSetToObserveByAnEnvironmentVariable_isNotCountedAsProtected(CapturedOutput log) {
    with(
            runner("paddock.caches.first.protection=off"),
            Map.of(),
            "PADDOCK_CACHES_USER_ROLES_PROTECTION=observe")
        .run(context -> {
          PaddockSwitch modes = context.getBean(PaddockSwitch.class);
          assertThat(modes.get("userRoles")).isEqualTo(ProtectionMode.OBSERVE);
          modes.setAll(ProtectionMode.ON);
          assertThat(context.getBean(ProtectionContext.class).summary().describe())
              .containsEntry("unprotectedMethods", Map.of());
        });

    assertThat(log.getAll())
        .contains("protects 1 of 2", "role(int): cache user-roles has protection=observe")
        .doesNotContain("no effect");
  }

  static class Notes {
    @Cacheable(cacheNames = "notes", cacheResolver = "hidden")
    public String note(int id) {
      return "note";
    }
  }

  @Test
  void customCacheBehindAResolver_withCoordinateTrue_countsAsProtected(CapturedOutput log) {
    Cache shared = new ConcurrentMapCache("notes") {};
    Supplier<Cache> hidden = () -> shared;
    runner("paddock.caches.notes.coordinate=true")
        .withBean(Notes.class)
        .withBean("hidden", CacheResolver.class, () -> call -> List.of(hidden.get()))
        .run(context -> context.getBean(Notes.class).note(1));

    assertThat(log.getAll()).contains("protects 3 of 3").doesNotContain("not protected: ");
  }

  @Test
  void inProcessCaches_areListedWithoutAWarning(CapturedOutput log) {
    runner("spring.cache.type=simple").run(context -> context.getBean(Roles.class).role(1));

    assertThat(log.getAll()).contains("cache user-roles is in this process only");
    assertThat(log.getAll().lines()).noneMatch(line -> line.matches(".*WARN.*Summary.*"));
  }
}
