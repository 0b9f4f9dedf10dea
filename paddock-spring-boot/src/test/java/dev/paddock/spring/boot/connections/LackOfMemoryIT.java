/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.ChannelOption;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests that the application's own Lettuce connections survive a reply that finds no memory. */
@Tag("ci")
final class LackOfMemoryIT {
  private static final int MAX_BUFFER_BYTES = 1 << 20;

  /** Gives connections buffers that cannot grow beyond the limit. */
  private static final class BoundedBuffers extends AbstractByteBufAllocator
      implements NettyCustomizer {
    @Override
    public void afterBootstrapInitialized(Bootstrap bootstrap) {
      bootstrap.option(ChannelOption.ALLOCATOR, this);
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
      return new UnpooledHeapByteBuf(
          this, initialCapacity, Math.min(maxCapacity, MAX_BUFFER_BYTES));
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
      return newHeapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    public boolean isDirectBufferPooled() {
      return false;
    }
  }

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  @AutoClose("shutdown")
  private final ClientResources resources =
      ClientResources.builder().nettyCustomizer(new BoundedBuffers()).build();

  /** A factory has a new client after a restart. */
  @ParameterizedTest(name = "restarted: {0}")
  @ValueSource(booleans = {false, true})
  void readAfterALostReply_getsItsOwn(boolean restarted) {
    redis.console().command("SETRANGE", "huge", 2 * MAX_BUFFER_BYTES, "x");
    redis.console().command("SET", "small", "small");
    try (Instance app =
        new Instance(
            redis.port(),
            context -> context.registerBean(ClientResources.class, () -> resources),
            ADOPTED)) {
      if (restarted) {
        app.context.stop();
        app.context.start();
      }
      var values = app.context.getBean(StringRedisTemplate.class).opsForValue();

      assertThatThrownBy(() -> values.get("huge"))
          .hasRootCauseInstanceOf(IndexOutOfBoundsException.class);

      assertThat(values.get("small")).isEqualTo("small");
    }
  }
}
