/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.io.EOFException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The application's own exception types for an overloaded source. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class OverloadExceptionsIT {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @AfterAll
  static void stop() {
    REDIS.close();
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
