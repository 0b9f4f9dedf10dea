/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.settings;

import static dev.paddock.spring.boot.ProtectionMode.OBSERVE;
import static dev.paddock.spring.boot.ProtectionMode.OFF;
import static dev.paddock.spring.boot.ProtectionMode.ON;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.ContextRefreshedWithApplicationEvent;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.refresh.ContextRefresher;

/** Tests a Spring Cloud refresh that introduces an invalid Paddock property. */
@ExtendWith(OutputCaptureExtension.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class CloudRefreshIT {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @RefreshScope
  static class Greeting {
    @Value("${greeting:old}")
    String text;

    public String text() {
      return text;
    }
  }

  @AfterAll
  static void stop() {
    REDIS.close();
  }

  private static Instance start(String... properties) {
    return new Instance(
        REDIS.port(),
        context ->
            context.register(
                Greeting.class,
                RefreshAutoConfiguration.class,
                ConfigurationPropertiesRebinderAutoConfiguration.class),
        properties);
  }

  private static void refresh(Instance app, String... properties) {
    TestPropertyValues.of(properties)
        .applyTo(app.context.getEnvironment(), TestPropertyValues.Type.MAP, "changed");
    // The refresher needs a SpringApplication, which an Instance does not have.
    app.context.publishEvent(
        new ContextRefreshedWithApplicationEvent(
            new SpringApplication(), new String[0], app.context));
    app.context.getBean(ContextRefresher.class).refresh();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "paddock.defaults.protection=of",
        "paddock.defaults.protektion=off",
        "paddock.caches.books.protection=of",
        "paddock.caches[shop.users].protection=of",
        "paddock.caches.lists.max-wait=soon",
        "paddock.caches.other=off",
        "paddock.load-limits.db.permits=four",
        "paddock.caches.lists.overload-exceptions=shop.Missing",
        "paddock.protect-all=maybe"
      })
  void refreshWithAnInvalidProperty_warns_andAppliesTheOthers(String typo, CapturedOutput log) {
    try (Instance app =
        start(
            Instance.ADOPTED,
            "paddock.defaults.protection=observe",
            "paddock.caches.books.protection=on",
            "paddock.caches[shop.users].protection=off")) {
      Greeting greeting = app.context.getBean(Greeting.class);
      assertThat(greeting.text()).isEqualTo("old");

      refresh(app, typo, "greeting=new", "paddock.caches.lists.protection=off");

      assertThat(greeting.text()).isEqualTo("new");
      assertThat(List.of("any", "books", "shop.users", "lists"))
          .map(app.context.getBean(PaddockSwitch.class)::get)
          .containsExactly(OBSERVE, ON, OFF, OFF);
      assertThat(log.getAll().lines())
          .filteredOn(line -> line.contains("from starting"))
          .singleElement()
          .asString()
          .contains("WARN", typo.split("=", -1)[0]);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, "paddock.enabled=true"})
  void invalidPropertiesFromARefresh_areIgnoredWithAWarningByACacheCreatedLater(
      String mode, CapturedOutput log) {
    try (Instance app = start(mode)) {
      refresh(app, "paddock.defaults.max-wait=-1s", "paddock.caches.late.load-limit=undefined");

      HeldQuery query = new HeldQuery(() -> "Tides");
      var calls = Instance.herd(4, query, library -> app.cache("late").get(mode, query::get), app);
      query.release();

      assertThat(calls).extracting(CompletableFuture::join).containsOnly("Tides");
      assertThat(query.runs()).isEqualTo(1);
      assertThat(log.getAll())
          .contains(
              "Ignoring paddock.defaults.max-wait", "Ignoring paddock.caches.late.load-limit");
    }
  }
}
