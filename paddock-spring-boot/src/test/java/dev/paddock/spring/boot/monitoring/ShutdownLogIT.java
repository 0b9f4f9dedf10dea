/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import java.util.logging.Handler;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests that messages which Paddock logs during shutdown reach the application's log. */
@Tag("ci")
@ExtendWith(OutputCaptureExtension.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ShutdownLogIT {
  private final Logger root = Logger.getLogger("");
  private final Handler[] handlers = root.getHandlers();

  @AfterEach
  void restoreHandlers() {
    Stream.of(root.getHandlers()).forEach(root::removeHandler);
    Stream.of(handlers).forEach(root::addHandler);
  }

  @ParameterizedTest
  @CsvSource({
    Instance.ADOPTED + ", closed with 1 evictions not replayed",
    "paddock.enabled=true, stopping with unconfirmed invalidations"
  })
  void evictionStillFailingAtShutdown_isLoggedOnce(
      String mode, String warning, CapturedOutput log) {
    SpringApplication application =
        new SpringApplication(
            Stream.concat(
                    Stream.of(Instance.Setup.class, Library.class),
                    Stream.of(Contexts.autoConfigurations()))
                .toArray(Class<?>[]::new));
    application.setWebApplicationType(WebApplicationType.NONE);
    try (RedisServerProcess redis = RedisServerProcess.start();
        ConfigurableApplicationContext app =
            application.run(
                "--" + mode,
                "--spring.data.redis.host=127.0.0.1",
                "--spring.data.redis.port=" + redis.port(),
                "--spring.data.redis.timeout=2s",
                "--paddock.defaults.return-when-queued=true")) {
      Instance.eventually(() -> {
        app.getBean(Library.class).find("1", () -> "book");
        return !redis.console().command("DBSIZE").equals(0L);
      });
      redis.kill();
      app.getBean(CacheManager.class).getCache("books").evict("1");
    }

    assertThat(log.getAll().lines()).filteredOn(line -> line.contains(warning)).hasSize(1);
    assertThat(Logger.getLogger("dev.paddock").getHandlers()).isEmpty();
  }
}
