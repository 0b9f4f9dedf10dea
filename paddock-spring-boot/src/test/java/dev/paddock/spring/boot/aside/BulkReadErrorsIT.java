/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.aside;

import static dev.paddock.spring.boot.aside.Pages.keys;
import static dev.paddock.spring.boot.aside.Pages.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.aside.Pages.Kind;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LenientErrors;
import dev.paddock.spring.boot.internal.cache.aside.PlainAsideAutoConfiguration;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.serializer.SerializationException;

/** Tests that the application's {@code CacheErrorHandler} decides on the errors of a page. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class BulkReadErrorsIT {
  private static final List<String> PAGE = keys(0, 3);
  private static final List<Kind> SPRING_CACHES = List.of(Kind.CACHE, Kind.DECORATED_CACHE);

  @AutoClose private final RedisServerProcess server = RedisServerProcess.start();

  private Instance startLenient(String property) {
    return startLenient(property, "1m");
  }

  private Instance startLenient(String property, String timeout) {
    return new Instance(
        server.port(),
        context -> {
          context.register(LenientErrors.class);
          if (property.equals(Instance.WITHOUT_PADDOCK)) {
            context.register(PlainAsideAutoConfiguration.class);
          }
        },
        Instance.ADOPTED,
        "spring.data.redis.timeout=" + timeout,
        property);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "paddock.enabled=true",
        "paddock.defaults.protection=off",
        Instance.WITHOUT_PADDOCK
      })
  void getAll_unreadableValueAndALenientHandler_loadsAndReplacesThatValue(String property) {
    try (Instance app = startLenient(property)) {
      for (Kind kind : SPRING_CACHES) {
        PAGE.forEach(key -> app.cache("books").putIfAbsent(key, "row " + key));
        server.console().command("SET", "books::k1", "another format");
        Pages loader = new Pages();

        assertThat(kind.on(app).getAll(PAGE, loader)).isEqualTo(rows(PAGE));

        assertThat(loader.calls).containsExactly(List.of("k1"));
        Instance.eventually(() -> isReadable(app, "k1"));
      }
    }
  }

  private static boolean isReadable(Instance app, String key) {
    try {
      return ("row " + key).equals(app.cache("books").get(key, String.class));
    } catch (SerializationException e) {
      return false;
    }
  }

  @Test
  void getAll_keyOfAnotherTypeAndALenientHandler_loadsThatKeyAndLeavesItAlone() {
    try (Instance app = startLenient("paddock.enabled=true")) {
      server.console().command("HSET", "books::k1", "field", "value");
      for (Kind kind : SPRING_CACHES) {
        assertThat(kind.on(app).getAll(PAGE, new Pages())).isEqualTo(rows(PAGE));
        app.awaitIdle();

        assertThat(server.console().command("HLEN", "books::k1")).isEqualTo(1L);
        assertThat(server.console().command("DEL", "books::k0", "books::k2")).isEqualTo(2L);
      }
    }
  }

  @Test
  void getAll_unreadableValueAndTheDefaultHandler_throwsBeforeItLoads() {
    try (Instance app = new Instance(server.port(), Instance.ADOPTED)) {
      server.console().command("SET", "books::k1", "another format");
      Pages loader = new Pages();

      for (Kind kind : SPRING_CACHES) {
        assertThatThrownBy(() -> kind.on(app).getAll(PAGE, loader))
            .isInstanceOf(SerializationException.class);
      }
      assertThat(loader.calls).isEmpty();
    }
  }

  @Test
  void getAll_unprotectedWhileRedisHangs_doesNotWaitForATimeoutForEachKey() {
    try (Instance app = startLenient("paddock.defaults.protection=observe", "1s")) {
      // One timeout for each key would outlast the test's limit.
      List<String> page = keys(0, 200);
      server.pause();
      try {
        assertThat(Kind.CACHE.on(app).getAll(page, new Pages())).isEqualTo(rows(page));
      } finally {
        server.resume();
      }
    }
  }

  @Test
  void getAll_unprotectedWhileRedisRefuses_loadsIfTheHandlerIgnoresErrors() {
    try (Instance app = startLenient("paddock.defaults.protection=off")) {
      server.console().command("ACL", "SETUSER", "default", "-get", "-set");

      assertThat(Kind.CACHE.on(app).getAll(PAGE, new Pages())).isEqualTo(rows(PAGE));
    }
  }
}
