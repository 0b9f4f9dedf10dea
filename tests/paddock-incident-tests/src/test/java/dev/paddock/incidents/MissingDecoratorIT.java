/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Codecs;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockAutoConfiguration;
import dev.paddock.spring.boot.ValueCodecs;
import dev.paddock.testkit.RedisServerProcess;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

/**
 * Tests that the startup fails if code would lose its thread-locals on Paddock's executor. The
 * Spring module cannot test that, because it has Micrometer's context-propagation.
 */
@Tag("ci")
final class MissingDecoratorIT {
  @AutoClose private static final RedisServerProcess redis = RedisServerProcess.start();

  private static final String LOCKS_ON = "paddock.leases.enabled=true";
  private static final String ADVICE = "Define a TaskDecorator bean";

  @EnableCaching
  @ImportAutoConfiguration({DataRedisAutoConfiguration.class, PaddockAutoConfiguration.class})
  static class Setup {
    /** Stands in for Jackson, which this module lacks. */
    @Bean
    ValueCodecs codecs() {
      return _ -> Codecs.string();
    }
  }

  static class Exports {
    @Async
    @Leased(value = "export", waitTime = "1s")
    public CompletableFuture<String> export() {
      return CompletableFuture.completedFuture("done");
    }
  }

  @EnableAsync
  static class AsyncEnabled {}

  static class NoThreadLocals implements TaskDecorator {
    @Override
    public Runnable decorate(Runnable task) {
      return task;
    }
  }

  private static void start(String property, Class<?>... beans) {
    new SpringApplicationBuilder(Setup.class)
        .sources(beans)
        .bannerMode(Banner.Mode.OFF)
        .logStartupInfo(false)
        .registerShutdownHook(false)
        .properties("spring.data.redis.url=" + redis.uri(), property)
        .run()
        .close();
  }

  @Test
  void leasedFuture_needsADecorator() {
    assertThatThrownBy(() -> start(LOCKS_ON, Exports.class))
        .hasMessageContainingAll("Exports.export()", ADVICE);

    assertThatNoException().isThrownBy(() -> start(LOCKS_ON, Exports.class, NoThreadLocals.class));
  }

  @Test
  void leasedFuture_thatPaddockDoesNotMove_needsNone() {
    assertThatNoException().isThrownBy(() -> start(LOCKS_ON, Exports.class, AsyncEnabled.class));
    assertThatNoException().isThrownBy(() -> start("paddock.leases.enabled=false", Exports.class));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "paddock.caches.invoices.hard-load-timeout=10s",
        "paddock.defaults.hard-load-timeout=10s",
        "paddock.defaults.background-refresh=true"
      })
  void loadOnTheExecutor_needsADecorator(String property) {
    assertThatThrownBy(() -> start(property)).hasStackTraceContaining(ADVICE);

    assertThatNoException().isThrownBy(() -> start(property, NoThreadLocals.class));
  }
}
