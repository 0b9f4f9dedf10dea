/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.LeaseSettings;
import dev.paddock.spring.boot.internal.settings.LoadLimitSettings;
import dev.paddock.spring.boot.internal.settings.OutboxSettings;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PropertyBinding;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Binds the properties alone, without the rest of the application. */
@ExtendWith(OutputCaptureExtension.class)
final class PropertyBindingTest {
  @EnableConfigurationProperties(PaddockProperties.class)
  static class OnlyProperties {}

  /** Binds the sources. Each replaces any default property source with the same name. */
  private static PaddockProperties bind(PropertySource<?>... sources) {
    try (var context = new AnnotationConfigApplicationContext()) {
      Stream.of(sources).forEach(context.getEnvironment().getPropertySources()::addLast);
      context.register(OnlyProperties.class, PropertyBinding.class);
      context.refresh();
      return context.getBean(PaddockProperties.class);
    }
  }

  private static PropertySource<?> file(Map<String, Object> values) {
    return new MapPropertySource("file", values);
  }

  @ParameterizedTest
  @ValueSource(strings = {"paddock.leases.url", "paddock.caches.posts.uri"})
  void misnamedUri_isReportedWithoutItsValue(String name, CapturedOutput output) {
    SpringApplication application =
        new SpringApplication(OnlyProperties.class, PropertyBinding.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    // Spring Boot's listeners would change the logging of later tests.
    application.setListeners(List.of());

    assertThatThrownBy(() -> application.run("--" + name + "=redis://:hunter2@127.0.0.1"))
        .hasMessageContaining("PaddockProperties");

    assertThat(output)
        .contains("Property: " + name, "from property source \"commandLineArgs\"")
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"defaults", "caches", "caches.posts", "leases", "outbox", "load-limits.database"})
  void yamlSectionWithoutSettings_isIgnored(String section) {
    PaddockProperties bound =
        bind(file(Map.of("paddock." + section, "", "paddock.max-queued-loads", "7")));

    assertThat(bound.getMaxQueuedLoads()).isEqualTo(7);
    assertThat(bound.getCaches()).isEmpty();
    assertThat(bound.getLoadLimits()).isEmpty();
  }

  @Test
  void yamlSectionWithoutSettings_keepsThoseOfAnotherSource() {
    PaddockProperties bound =
        bind(
            file(Map.of("paddock.caches.posts", "", "paddock.defaults", "", "paddock.leases", "")),
            new MapPropertySource(
                "other",
                Map.of(
                    "paddock.caches.posts.jitter", "0.2",
                    "paddock.defaults.jitter", "0.3",
                    "paddock.leases.name-prefix", "shop")));

    assertThat(bound.getCaches().get("posts").getJitter()).isEqualTo(0.2);
    assertThat(bound.getDefaults().getJitter()).isEqualTo(0.3);
    assertThat(bound.getLeases().getNamePrefix()).isEqualTo("shop");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " ", "${UNSET_VARIABLE:}"})
  void everyProperty_blank_hasItsDefault(String blank) {
    Map<String, Object> values = new HashMap<>();
    Map.of(
            "paddock.", PaddockProperties.class,
            "paddock.defaults.", CacheSettings.class,
            "paddock.leases.", LeaseSettings.class,
            "paddock.outbox.", OutboxSettings.class,
            "paddock.load-limits.database.", LoadLimitSettings.class)
        .forEach((prefix, type) ->
            Stream.of(BeanUtils.getPropertyDescriptors(type))
                .filter(property -> property.getWriteMethod() != null)
                .map(property -> DataObjectPropertyName.toDashedForm(property.getName()))
                .forEach(name -> values.put(prefix + name, blank)));
    Stream.of(
            "defaults.key-prefix",
            "defaults.load-limit",
            "defaults.overload-exceptions",
            "leases.name-prefix",
            "outbox.name")
        .forEach(meaningful -> values.remove("paddock." + meaningful));

    PaddockProperties bound = bind(file(values));

    assertThat(values).hasSizeGreaterThan(50);
    assertThat(bound).usingRecursiveComparison().isEqualTo(bind());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "leases.name-prefix      | `shop: `   | a space",
        "leases.name-prefix      | `shop:\r`  | line endings",
        "leases.name-prefix      | \"shop:\"  | quotes",
        "leases.name-prefix      | 'shop:'    | quotes",
        "leases.name-prefix      | ${UNSET}:  | placeholder",
        "caches.posts.key-prefix | ${UNSET}:  | placeholder"
      })
  void mistypedPrefix_failsTheStartup_andNamesTheCause(String name, String prefix, String cause) {
    assertThatThrownBy(() -> bind(file(Map.of("paddock." + name, prefix))))
        .hasStackTraceContaining("paddock." + name)
        .rootCause()
        .hasMessageContaining(cause);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{shop}:", "$shop:", "my shop:", "it's:"})
  void unusualPrefix_isKept(String prefix) {
    PaddockProperties bound = bind(file(Map.of("paddock.leases.name-prefix", prefix)));

    assertThat(bound.getLeases().getNamePrefix()).isEqualTo(prefix);
  }

  @Test
  void propertiesIndentedUnderSpring_causeOneWarning(CapturedOutput log) {
    bind(file(Map.of("spring.paddock.enabled", "false", "spring.paddock.defaults.jitter", "0")));

    assertThat(log.getAll()).containsOnlyOnce("under spring.paddock have no effect");
  }

  @Test
  void variablesOfTheBuild_causeNoWarning(CapturedOutput log) throws IOException {
    Map<String, Object> variables = new HashMap<>();
    Pattern.compile("PADDOCK_\\w+")
        .matcher(Files.readString(PropertiesPageTest.root().resolve("CONTRIBUTING.md")))
        .results()
        .forEach(name -> variables.put(name.group(), "/opt/program"));

    bind(new SystemEnvironmentPropertySource("systemEnvironment", variables));

    assertThat(variables).containsKey("PADDOCK_GRADLE");
    assertThat(log.getAll()).doesNotContain("has no effect");
  }

  @Test
  void emptyKeyPrefixLoadLimitOrOutboxName_bindsAsEmptyNotUnset() {
    PaddockProperties bound =
        bind(
            file(
                Map.of(
                    "paddock.caches.posts.key-prefix", "",
                    "paddock.caches.posts.load-limit", "",
                    "paddock.caches.posts.overload-exceptions", "",
                    "paddock.outbox.name", "")));

    CacheSettings posts = bound.getCaches().get("posts");
    assertThat(posts.getKeyPrefix()).isEmpty();
    assertThat(posts.getLoadLimit()).isEmpty();
    assertThat(posts.getOverloadExceptions()).isEmpty();
    assertThat(bound.getOutbox().getName()).isEmpty();
  }

  @Test
  void blankEnvironmentVariable_isLoggedAsIneffectiveOnlyIfItsNameIsMisspelled(CapturedOutput log) {
    bind(
        new SystemEnvironmentPropertySource(
            "systemEnvironment",
            Map.of("PADDOCK_CACHES_USER_ROLES_MAX_WAIT", "", "PADDOCK_CACHES_POSTS_MAX_WIAT", "")));

    assertThat(log).contains("POSTS_MAX_WIAT has no effect").doesNotContain("USER_ROLES");
  }

  @Test
  void unknownPaddockSystemProperties_areLoggedByNameWithoutTheirValues(CapturedOutput log) {
    bind(
        new MapPropertySource(
            "systemProperties",
            Map.of(
                "paddock.protection", "secret",
                "paddock.caches.posts.max-wiat", "secret",
                "paddock.defaults.maxWait", "1s",
                "paddock.caches[app:orders].max-wait", "1s",
                "paddock.caches.userRoles.max_wait", "1s",
                "paddock.load-limits.main-db.permits", "2",
                "paddock.trusted-advice[0]", "com.example.Advice",
                "paddock.pause", "1s",
                "paddock.version", "1.0")),
        file(Map.of("paddock.defaults.cool-down", "${paddock.pause}")));

    assertThat(log.getAll().lines().filter(line -> line.contains("has no effect")))
        .satisfiesExactly(
            line -> assertThat(line).contains("system property paddock.caches.posts.max-wiat "),
            line -> assertThat(line).contains("system property paddock.protection "));
    assertThat(log).doesNotContain("secret");
  }

  @Test
  void numericPropertyWithADaySuffixSuchAs1d_bindsAsThePlainNumberAndLogsAWarning(
      CapturedOutput log) {
    PaddockProperties bound =
        bind(
            file(
                Map.of(
                    "paddock.caches.posts.early-refresh-at", "1d",
                    "paddock.caches.posts.early-refresh", "2D",
                    "paddock.caches.posts.jitter", "0.5d",
                    "paddock.caches.users.early-refresh-at", "0.8",
                    "paddock.caches.users.time-to-live", "1d")));

    assertThat(bound.getCaches().get("posts").getEarlyRefreshAt()).isEqualTo(1.0);
    assertThat(log)
        .contains(
            "posts.early-refresh-at=1d is read as 1.0, because it is a fraction",
            "posts.early-refresh=2D is read as 2.0, because it is a factor",
            "posts.jitter=0.5d is read as 0.5")
        .doesNotContain("users");
  }
}
