/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Paddock;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.TransportTesting;
import io.lettuce.core.RedisClient;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.pubsub.api.sync.RedisPubSubCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that connecting preloads the classes for pub/sub and for loading a key, so that the first
 * stampede does not wait for class loading.
 */
@Tag("ci")
final class PubSubPreloaderIT {
  /** Connects and stays idle until its input ends. */
  static final class Idle {
    public static void main(String[] arguments) throws IOException {
      try (Paddock paddock =
          Paddock.newBuilder()
              .store(LettuceRedis.connect(arguments[0]))
              .connectTimeout(TransportTesting.TEST_TIMEOUT)
              .build()) {
        System.out.println("connected: " + paddock.problems());
        System.out.println(System.in.read());
      }
    }

    private Idle() {}
  }

  @Test
  void newJvm_preloadsPubSubClasses_withoutASecondConnection(@TempDir Path folder)
      throws Exception {
    Path output = folder.resolve("output");
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      long before = connections(redis);
      Process jvm =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-verbose:class",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Idle.class.getName(),
                  redis.uri())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      try {
        TransportTesting.waitUntil(() -> {
          String printed = Files.readString(output);
          return printed.contains("connected: ")
              && printed.contains(RedisPubSubCommands.class.getName())
              && printed.contains("dev.paddock.internal.cache.load.fill.FillWriter");
        });
        assertThat(connections(redis)).isEqualTo(before + 1);
      } finally {
        jvm.destroyForcibly().waitFor();
      }
    }
  }

  private static long connections(RedisServerProcess redis) {
    return redis.console().text("CLIENT", "LIST").lines().count();
  }

  @Test
  void pregeneratedProxyClass_isTheClassOfLettucesStandalonePubSubSyncApi() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        RedisClient client = RedisClient.create(redis.uri())) {
      assertThat(client.connectPubSub().sync().getClass())
          .isSameAs(PubSubPreloader.generateProxyClass(false));
    }
  }

  @Test
  void pregeneratedProxyClass_isTheClassOfLettucesClusterPubSubSyncApi() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start();
        RedisClusterClient client = RedisClusterClient.create(cluster.nodes().get(0).uri())) {
      assertThat(client.connectPubSub().sync().getClass())
          .isSameAs(PubSubPreloader.generateProxyClass(true));
    }
  }
}
