/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.tracing.MicrometerTracing;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** The connections that Paddock derives from a factory with Sentinels. */
@Tag("ci")
final class SentinelConnectionsIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final Set<String> traced = ConcurrentHashMap.newKeySet();

  @Test
  void plannedFailover_movesCachesAndLocks_andSentinelPollsAreNotTraced() {
    ClientResources resources = tracingResources();
    try (SentinelGroup group = SentinelGroup.start(LIMIT)) {
      var factory =
          new LettuceConnectionFactory(
              settings(group),
              LettuceClientConfiguration.builder().clientResources(resources).build());
      try (Paddock paddock =
              Paddock.newBuilder()
                  .store(DedicatedLettuceStores.cacheStoreFactory(factory))
                  .build();
          LeaseLock lock =
              LeaseLock.newBuilder()
                  .store(DedicatedLettuceStores.leaseStoreFactory(factory))
                  .build()) {
        Cache<String, String> cache = paddock.<String, String>cache("c", Codecs.string()).build();
        // Keep the old primary from being demoted, so that clients can learn of the failover only
        // from the Sentinels.
        group.primary().console().command("ACL", "SETUSER", "default", "-slaveof", "-replicaof");

        RedisServerProcess next = group.awaitNewPrimary(group.failover());

        next.console().command("SELECT", 2);
        await()
            .atMost(LIMIT)
            .ignoreExceptionsInstanceOf(StoreException.class)
            .untilAsserted(() -> {
              String id = UUID.randomUUID().toString();
              cache.put(id, "v");
              assertThat(lock.tryAcquire("job-" + id, LeaseOptions.defaults())).isPresent();
              assertThat(next.console().command("EXISTS", "c:" + id)).isEqualTo(1L);
              assertThat((List<?>) next.console().command("KEYS", "*job-" + id)).isNotEmpty();
            });
        assertThat(traced).contains("evalsha").doesNotContain("sentinel");
      }
    } finally {
      resources.shutdown().syncUninterruptibly();
    }
  }

  private static RedisSentinelConfiguration settings(SentinelGroup group) {
    var settings = new RedisSentinelConfiguration().master(SentinelGroup.NAME);
    for (RedisServerProcess sentinel : group.sentinels()) {
      sentinel.console().command("ACL", "SETUSER", "watcher", "on", ">secret", "+sentinel");
      settings.sentinel("127.0.0.1", sentinel.port());
    }
    settings.setSentinelUsername("watcher");
    settings.setSentinelPassword("secret");
    settings.setDatabase(2);
    return settings;
  }

  private ClientResources tracingResources() {
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }

              @Override
              public void onStop(Observation.Context context) {
                traced.add(String.valueOf(context.getContextualName()));
              }
            });
    return ClientResources.builder().tracing(new MicrometerTracing(registry, "redis")).build();
  }
}
