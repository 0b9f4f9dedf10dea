/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which of an application's connections take their buffers from Paddock's small pool. */
@Tag("ci")
final class BufferPoolIT {
  private final List<Channel> channels = new CopyOnWriteArrayList<>();

  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  @AutoClose("shutdown")
  private final ClientResources resources =
      ClientResources.builder()
          .nettyCustomizer(
              new NettyCustomizer() {
                @Override
                public void afterChannelInitialized(Channel channel) {
                  channels.add(channel);
                }
              })
          .build();

  @Test
  void locksSubscriptionsAndTracking_shareOnePool_andValuesStayOnNettysDefault() {
    try (Instance app =
            new Instance(
                redis.port(),
                context -> context.registerBean(ClientResources.class, () -> resources),
                ADOPTED,
                "paddock.caches.books.near-max-entries=10");
        Instance other = new Instance(redis.port(), ADOPTED)) {
      HeldQuery query = new HeldQuery(() -> "Tides");
      var load = Library.later(() -> other.library.find("1", query));
      query.awaitRuns(1);
      var wait = Library.later(() -> app.library.find("1", query));
      Instance.awaitSubscribers(1, redis);
      ByteBufAllocator pool = allocatorOf("cmd=subscribe");
      query.release();
      assertThat(wait.join()).isEqualTo(load.join());
      assertThat(pool).isNotSameAs(ByteBufAllocator.DEFAULT);

      eventually(() -> {
        app.library.find("1", () -> "unused");
        return redis.console().text("INFO", "clients").contains("tracking_clients:1");
      });
      assertThat(allocatorOf("flags=t ")).isSameAs(pool);

      int connectionsBeforeLock = channels.size();
      app.context
          .getBean(LeaseLock.class)
          .tryAcquire("job", LeaseOptions.defaults())
          .orElseThrow()
          .close();
      List<ByteBufAllocator> allocators = channels.stream().map(Channel::alloc).toList();
      assertThat(allocators.subList(connectionsBeforeLock, allocators.size())).containsOnly(pool);
      assertThat(allocators.subList(0, connectionsBeforeLock))
          .containsOnly(pool, ByteBufAllocator.DEFAULT)
          .filteredOn(pool::equals)
          .hasSize(2);
    }
  }

  /** Returns the allocator of the one connection whose line in CLIENT LIST contains a text. */
  private ByteBufAllocator allocatorOf(String text) {
    Map<Integer, ByteBufAllocator> byPort =
        channels.stream()
            .filter(Channel::isActive)
            .collect(
                Collectors.toMap(
                    each -> ((InetSocketAddress) each.localAddress()).getPort(), Channel::alloc));
    List<String> lines =
        redis.console().text("CLIENT", "LIST").lines().filter(line -> line.contains(text)).toList();
    assertThat(lines).hasSize(1);
    return byPort.get(Integer.valueOf(lines.get(0).replaceFirst(".* addr=\\S+:(\\d+) .*", "$1")));
  }
}
