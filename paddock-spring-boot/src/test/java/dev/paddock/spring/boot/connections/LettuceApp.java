/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.metrics.CommandLatencyRecorder;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.RedisCommand;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.reactivestreams.Subscription;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
import reactor.core.publisher.BaseSubscriber;

/** An application that shows how its Lettuce client treats slow readers and slow servers. */
final class LettuceApp implements AutoCloseable {
  /** A list whose items fill many packets. */
  static final String LONG_LIST = "export";

  private static final String MAINTENANCE_PUSH =
      ">4\r\n$9\r\nMIGRATING\r\n:1\r\n:10\r\n$5\r\n[\"1\"]\r\n";

  final Instance instance;
  private final List<Channel> channels = new CopyOnWriteArrayList<>();
  private final ClientResources resources;
  private final ReactiveStringRedisTemplate template;

  /** Lets only STRLEN time out soon, so that a slow machine fails no other command. */
  private static final class Timeouts extends TimeoutOptions.TimeoutSource {
    @Override
    public long getTimeout(RedisCommand<?, ?, ?> command) {
      return command.getType() == CommandType.STRLEN ? 1 : 60_000;
    }
  }

  LettuceApp(RedisConfiguration servers, boolean readsFromReplicas, boolean withPaddock) {
    NettyCustomizer recorder =
        new NettyCustomizer() {
          @Override
          public void afterChannelInitialized(Channel channel) {
            channels.add(channel);
          }
        };
    // Recording latencies wraps each command too, and is on if LatencyUtils is on the class path.
    resources =
        ClientResources.builder()
            .nettyCustomizer(recorder)
            .commandLatencyRecorder(CommandLatencyRecorder.disabled())
            .build();
    var timeouts = TimeoutOptions.builder().timeoutSource(new Timeouts()).build();
    var settings =
        LettuceClientConfiguration.builder()
            .clientResources(resources)
            .commandTimeout(Duration.ofMinutes(1))
            .clientOptions(ClusterClientOptions.builder().timeoutOptions(timeouts).build());
    if (readsFromReplicas) {
      settings.readFrom(ReadFrom.REPLICA);
    }
    var factory = new LettuceConnectionFactory(servers, settings.build());
    instance =
        new Instance(
            1,
            context -> context.registerBean(LettuceConnectionFactory.class, () -> factory),
            Instance.ADOPTED,
            "paddock.enabled=" + withPaddock);
    template = new ReactiveStringRedisTemplate(factory);
  }

  /** Returns whether a read outlasts its timeout after the servers have announced maintenance. */
  boolean waitsLongerInMaintenance(List<RedisServerProcess> servers) {
    template.opsForValue().get("session").block();
    for (Channel channel : channels) {
      if (channel.isActive()) {
        var push = Unpooled.copiedBuffer(MAINTENANCE_PUSH, US_ASCII);
        channel
            .eventLoop()
            .submit(() -> channel.pipeline().fireChannelRead(push))
            .syncUninterruptibly();
      }
    }
    servers.forEach(server -> server.console().command("CLIENT", "PAUSE", 500));
    try {
      template.opsForValue().size("session").block();
      return true;
    } catch (QueryTimeoutException e) {
      return false;
    }
  }

  /**
   * Returns whether the client stops reading {@link #LONG_LIST} for a reader that wants no more.
   */
  boolean stopsReadingForSlowReader() {
    // Connect first, so that the next two commands are sent in their order.
    template.opsForList().size(LONG_LIST).block();
    var reader =
        new BaseSubscriber<String>() {
          @Override
          protected void hookOnSubscribe(Subscription subscription) {
            request(1);
          }
        };
    template.opsForList().range(LONG_LIST, 0, -1).subscribe(reader);
    var next = template.opsForList().size(LONG_LIST).toFuture();
    eventually(() -> next.isDone() || channels.stream().anyMatch(c -> !c.config().isAutoRead()));
    boolean stopped = !next.isDone();
    reader.requestUnbounded();
    eventually(next::isDone);
    return stopped;
  }

  boolean guardsEveryConnection() {
    return channels.stream()
        .filter(Channel::isActive)
        .allMatch(channel ->
            channel.pipeline().toMap().values().stream()
                .anyMatch(handler -> handler.getClass().getName().contains("ReplyGuard")));
  }

  @Override
  public void close() {
    try {
      instance.close();
    } finally {
      resources.shutdown(0, 1, TimeUnit.MINUTES).syncUninterruptibly();
    }
  }
}
