/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.spring.boot.fixture.EngineLog;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import java.io.EOFException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.support.SimpleCacheManager;

/** The application's own exception types for an overloaded source. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class OverloadExceptionsIT {
  private static final RedisServerProcess REDIS = RedisServerProcess.start();

  @AfterAll
  static void stop() {
    REDIS.close();
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void customCache_treatsAListedExceptionTypeAsOverload(CapturedOutput log) {
    try (Instance app =
        new Instance(
            REDIS.port(),
            Instance.manager(factory -> {
              SimpleCacheManager manager = new SimpleCacheManager();
              manager.setCaches(List.of(new HomeMade.InHash("books", factory)));
              return manager;
            }),
            "paddock.defaults.coordinate=true",
            "paddock.caches.books.overload-exceptions=java.io.IOException")) {
      assertThat(app.overload(new EOFException())).contains("paddock.caches.books.load-limit=");
    }
    assertThat(log.getAll()).doesNotContain("no effect");
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, "paddock.enabled=true"})
  void unlistedExceptionType_isNamedInTheWarning_withThePropertyToSet(String mode) {
    Library.Query failing =
        () -> {
          LockSupport.parkNanos(20_000_000);
          throw new UncheckedIOException(new EOFException());
        };
    try (EngineLog log = new EngineLog();
        Instance app = new Instance(REDIS.port(), mode).allowHedges()) {
      Runnable herd =
          () ->
              IntStream.range(0, 8)
                  .mapToObj(i ->
                      Library.later(() -> catchThrowable(() -> app.library.find("2", failing))))
                  .toList()
                  .forEach(CompletableFuture::join);

      assertThat(log.repeatUntilLine("keep failing", herd))
          .contains("with java.io.UncheckedIOException, caused by java.io.EOFException.")
          .contains("add the type to paddock.caches.books.overload-exceptions.");
    }
  }

  @ParameterizedTest
  @CsvSource({Instance.ADOPTED + ", defaults", "paddock.enabled=true, caches.books"})
  void causeThatSubclassesAConfiguredOverloadException_isLoggedAsAnOverload(
      String mode, String scope) {
    String listed = ".overload-exceptions=java.lang.ArithmeticException, java.io.IOException";
    try (Instance app = new Instance(REDIS.port(), mode, "paddock." + scope + listed)) {
      assertThat(app.overload(new EOFException())).contains("Cache books", "Library.find");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, "paddock.enabled=true"})
  void failureBackoff_givesLaterCallersTheKindOfException_withoutItsDetails(String mode) {
    String id = UUID.randomUUID().toString();
    Library.Query failing =
        () -> {
          throw new IllegalStateException("session " + id);
        };
    try (Instance app = new Instance(REDIS.port(), mode, "paddock.defaults.cool-down=1h")) {
      assertThatThrownBy(() -> app.library.find(id, failing)).hasMessageContaining(id);
      app.awaitIdle();

      assertThatThrownBy(() -> app.library.find(id, () -> "loaded"))
          .isExactlyInstanceOf(IllegalStateException.class)
          .hasMessageNotContaining(id);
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
