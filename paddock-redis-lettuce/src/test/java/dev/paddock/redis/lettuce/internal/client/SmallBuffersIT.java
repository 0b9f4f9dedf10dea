/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceClients;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the connections of locks share a small buffer pool, and those of caches do not. */
@Tag("ci")
final class SmallBuffersIT {
  /** Long enough for a first connection on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Set<ByteBufAllocator> allocators = ConcurrentHashMap.newKeySet();
  private volatile ByteBufAllocator applicationsChoice;

  @AutoClose("shutdown")
  private final ClientResources resources =
      ClientResources.builder()
          .nettyCustomizer(
              new NettyCustomizer() {
                @Override
                public void afterBootstrapInitialized(Bootstrap bootstrap) {
                  if (applicationsChoice != null) {
                    bootstrap.option(ChannelOption.ALLOCATOR, applicationsChoice);
                  }
                }

                @Override
                public void afterChannelInitialized(Channel channel) {
                  allocators.add(channel.alloc());
                }
              })
          .build();

  private final LettuceClients clients = LettuceClients.with(resources, ClientOptions.create());

  private static void lockOnce(LeaseStoreFactory store) {
    try (LeaseLock lock =
        LeaseLock.newBuilder()
            .store(store)
            .connectTimeout(TIMEOUT)
            .commandTimeout(TIMEOUT)
            .build()) {
      lock.tryAcquire("job", LeaseOptions.defaults()).orElseThrow().close();
    }
  }

  private void assertOneSmallPool() {
    assertThat(allocators)
        .singleElement()
        .isInstanceOfSatisfying(
            PooledByteBufAllocator.class,
            pool -> assertThat(pool.metric().usedDirectMemory()).isBetween(1L, 512L * 1024));
  }

  @Test
  void locksOnAServerAndBehindSentinels_shareOneSmallPool() {
    try (SentinelGroup group = SentinelGroup.start(TIMEOUT)) {
      lockOnce(clients.leases(RedisURI.create(group.primary().uri())));
      lockOnce(clients.leases(RedisUris.parse(group.uri())));
    }
    assertOneSmallPool();
  }

  @Test
  void locksOnACluster_shareOneSmallPool_evenIfItIsDetected() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      RedisURI node = RedisURI.create(cluster.masters().get(0).uri());
      lockOnce(clients.leases(List.of(node)));
      lockOnce(clients.leases(node));
    }
    assertOneSmallPool();
  }

  @Test
  void allocatorThatTheApplicationSets_wins() {
    applicationsChoice = UnpooledByteBufAllocator.DEFAULT;
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      lockOnce(clients.leases(RedisURI.create(redis.uri())));
    }
    assertThat(allocators).containsOnly(applicationsChoice);
  }

  @Test
  void caches_stayOnNettysDefault_soThatLargeValuesStayOffTheHeap() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Paddock.newBuilder()
          .store(clients.connect(RedisURI.create(redis.uri()), ReadFrom.UPSTREAM))
          .connectTimeout(TIMEOUT)
          .build()
          .close();
    }
    assertThat(allocators).containsOnly(ByteBufAllocator.DEFAULT);
  }
}
