/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseTimeoutException;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.Aftermath;
import io.lettuce.core.resource.EpollProvider;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.data.redis.connection.RedisSocketConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** This test is in this module because Lettuce needs a native transport for a Unix socket. */
@Tag("ci")
@ExtendWith(Aftermath.OfClass.class)
final class UnixSocketIT {
  @Test
  void leasedMethod_factoryOnAUnixSocket_locksOnThatServer_andShutsDownCleanly(
      @TempDir Path folder) {
    assumeTrue(EpollProvider.isAvailable(), "Lettuce cannot use epoll");
    String socket = folder.resolve("redis").toString();
    try (RedisServerProcess redis = RedisServerProcess.start("--unixsocket", socket);
        LeaseLock rival = LeaseLock.connect(redis.uri());
        Application application = new Application().with("spring.cache.type", "none")) {
      application.context.registerBean(
          LettuceConnectionFactory.class,
          () -> new LettuceConnectionFactory(new RedisSocketConfiguration(socket)));
      application.start().awaitLock();
      RealIncident.eventually(
          "the rival has the lock",
          () ->
              rival
                  .tryAcquire("order:7", LeaseOptions.defaults().renewUntilReleased())
                  .isPresent());

      assertThatThrownBy(() -> application.shop().lock("7"))
          .isInstanceOf(LeaseTimeoutException.class);

      // Leave a subscription open, which the lock closes only after the factory has stopped.
      LeaseOptions waiting = LeaseOptions.defaults().waitTime(Duration.ofMinutes(10));
      var _ = application.context.getBean(LeaseLock.class).tryAcquireAsync("order:7", waiting);
      RealIncident.eventually(
          "the waiter has subscribed",
          () -> !((List<?>) redis.console().command("PUBSUB", "CHANNELS")).isEmpty());
    }
  }
}
