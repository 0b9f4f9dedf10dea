/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.io.EOFException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.support.SimpleCacheManager;

/** The application's own exception types for an overloaded source. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class OverloadExceptionsIT {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @AfterAll
  static void stop() {
    REDIS.close();
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void coordinatedCache_warnsThatTheListHasNoEffect(CapturedOutput log) {
    String property = "paddock.caches.books.overload-exceptions";

    new Instance(
            REDIS.port(),
            Instance.manager(
                factory -> {
                  SimpleCacheManager manager = new SimpleCacheManager();
                  manager.setCaches(List.of(new HomeMade.InHash("books", factory)));
                  return manager;
                }),
            "paddock.defaults.coordinate=true",
            property + "=java.io.IOException")
        .close();

    assertThat(log.getAll().lines())
        .anyMatch(line -> line.contains(property) && line.contains("no effect"));
  }

  @ParameterizedTest
  @CsvSource({Instance.ADOPTED + ", defaults", "paddock.enabled=true, caches.books"})
  void subclassOfAListedType_amongTheCauses_isAnOverload(String mode, String scope) {
    String listed = ".overload-exceptions=java.lang.ArithmeticException, java.io.IOException";
    try (Instance app = new Instance(REDIS.port(), mode, "paddock." + scope + listed)) {
      assertThat(app.overload(new EOFException())).contains("Cache books", "Library.find");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "shop.Missing, ClassNotFoundException: shop.Missing",
    "java.lang.String, java.lang.String is not an exception class"
  })
  void unknownClass_orOneThatIsNoException_failsStartup(String type, String reason) {
    String property = "paddock.caches.books.overload-exceptions";

    assertThatThrownBy(() -> new Instance(REDIS.port(), Instance.ADOPTED, property + "=" + type))
        .hasStackTraceContaining(property)
        .hasStackTraceContaining(reason);
  }
}
