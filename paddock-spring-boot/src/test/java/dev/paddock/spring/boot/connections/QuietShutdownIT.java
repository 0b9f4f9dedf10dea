/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.Aftermath;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Delay;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.resolver.DefaultAddressResolverGroup;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.dao.DataAccessException;

/** Lettuce warns if its client shuts down while one of its connections is still closing. */
@Tag("ci")
@ExtendWith(OutputCaptureExtension.class)
@ExtendWith(Aftermath.OfClass.class)
final class QuietShutdownIT implements NettyCustomizer {
  private final AtomicBoolean delayNextClose = new AtomicBoolean();
  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  @AutoClose("shutdown")
  private final ClientResources resources =
      ClientResources.builder()
          // With Netty's resolver, the application's own threads may leave sockets open.
          .addressResolverGroup(DefaultAddressResolverGroup.INSTANCE)
          .nettyCustomizer(this)
          .reconnectDelay(Delay.constant(Duration.ofHours(1)))
          .build();

  @Override
  public void afterChannelInitialized(Channel channel) {
    channel.pipeline().addFirst(new SlowClose());
  }

  private final class SlowClose extends ChannelOutboundHandlerAdapter {
    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
      long delay = context.channel().isActive() && delayNextClose.getAndSet(false) ? 200 : 0;
      var _ =
          context.executor().schedule(() -> context.close(promise).isDone(), delay, MILLISECONDS);
    }
  }

  private Instance start(String property) {
    return new Instance(
        redis.port(),
        context -> context.registerBean(ClientResources.class, () -> resources),
        ADOPTED,
        property);
  }

  @Test
  void trackingConnection_slowToClose_closesBeforeTheClient(CapturedOutput log) {
    try (Instance app = start("paddock.caches.books.near-max-entries=10")) {
      eventually(() -> {
        app.library.find("1", () -> "old");
        return redis.console().text("INFO", "clients").contains("tracking_clients:1");
      });
      delayNextClose.set(true);
    }
    assertThat(delayNextClose).isFalse();
    assertThat(log).doesNotContain("already closed");
  }

  @Test
  void spareConnection_slowToClose_closesBeforeTheClient(CapturedOutput log) {
    try (Instance app = start("spring.data.redis.timeout=3s")) {
      app.library.find("1", () -> "old");
      app.awaitIdle();
      redis.console().command("CLIENT", "KILL", "TYPE", "normal");
      Cache books = app.context.getBean(CacheManager.class).getCache("books");
      assertThatThrownBy(() -> books.evictIfPresent("1")).isInstanceOf(DataAccessException.class);
      delayNextClose.set(true);
    }
    assertThat(redis.console().command("GET", "books::1")).isNull();
    assertThat(delayNextClose).isFalse();
    assertThat(log).doesNotContain("already closed");
  }
}
