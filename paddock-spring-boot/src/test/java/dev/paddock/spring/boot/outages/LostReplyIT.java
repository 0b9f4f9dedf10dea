/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.springframework.data.redis.cache.RedisCacheWriter.nonLockingRedisCacheWriter;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.protocol.RedisCommand;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Tests background commands that the Redis client never completes, not even with a timeout. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class LostReplyIT implements NettyCustomizer {
  /** The type of the next command to lose, or null. */
  private final AtomicReference<@Nullable String> lost = new AtomicReference<>();

  @Override
  public void afterChannelInitialized(Channel channel) {
    channel.pipeline().addLast(new Loser());
  }

  private final class Loser extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      String type = lost.get();
      var _ =
          message instanceof RedisCommand<?, ?, ?> command
                  && command.getType().toString().equals(type)
                  && lost.compareAndSet(type, null)
              ? promise.setSuccess()
              : context.write(message, promise);
    }
  }

  private static LettuceConnectionFactory factory(int port, ClientResources resources) {
    TimeoutOptions none = TimeoutOptions.builder().timeoutCommands(false).build();
    return new LettuceConnectionFactory(
        new RedisStandaloneConfiguration("127.0.0.1", port),
        LettuceClientConfiguration.builder()
            .clientResources(resources)
            .clientOptions(ClientOptions.builder().timeoutOptions(none).build())
            .commandTimeout(Duration.ofSeconds(1))
            .build());
  }

  private void run(BiConsumer<RedisServerProcess, Instance> test) {
    assumeTrue(
        SpringInternals.writesInBackground(
            nonLockingRedisCacheWriter(new LettuceConnectionFactory())));
    ClientResources resources = ClientResources.builder().nettyCustomizer(this).build();
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app =
            new Instance(
                redis.port(),
                beans ->
                    beans.registerBean(
                        LettuceConnectionFactory.class, () -> factory(redis.port(), resources)),
                Instance.ADOPTED,
                "spring.cache.redis.time-to-live=" + Instance.SHORT_TTL)) {
      test.accept(redis, app);
      assertThat(lost).hasValue(null);
    } finally {
      var _ = resources.shutdown();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"EVAL", "SET"})
  void writeWhoseReplyNeverComes_isRetriedAsAnEviction(String command) {
    run((redis, app) -> {
      redis.console().command("SET", "books::1", "old");
      lost.set(command);
      if (command.equals("SET")) {
        app.library.save("1", "new");
      } else {
        app.cache("books").evict("1");
      }
      eventually(() -> redis.console().command("EXISTS", "books::1").equals(0L));
    });
  }

  @Test
  void putWhoseLeaseRevocationGetsNoReply_isSentAfterTheClientsTimeout() {
    run((redis, app) -> {
      app.library.save("1", "first");
      app.awaitIdle();
      assertThat(redis.console().command("EXISTS", "books::1")).isEqualTo(1L);
      lost.set("UNLINK");
      app.library.save("2", "second");
      eventually(() -> redis.console().command("EXISTS", "books::2").equals(1L));
    });
  }
}
