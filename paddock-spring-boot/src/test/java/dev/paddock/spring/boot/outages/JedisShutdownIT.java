/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

/**
 * Closes an application while an adopted cache's eviction waits for a new connection to a silent
 * shard. Stopping the Jedis factory does not fail such a command, so it can still succeed.
 */
@Tag("ci")
@Tag("any-jdk")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class JedisShutdownIT {
  private static final String ID = "1";

  @AutoClose
  private static final RedisClusterProcess cluster =
      RedisClusterProcess.start("--cluster-node-timeout", "600000");

  private final PaddockThreads threads = new PaddockThreads();
  private final RedisServerProcess shard =
      cluster.masterOfSlot(ClusterFeature.ADOPTED_CACHE.slotOf(ID));

  @AfterEach
  void threadsEndOnceTheShardAnswers() {
    shard.resume();
    threads.awaitEnd();
  }

  @Test
  void close_whileTheShardStaysSilent_givesUp() {
    Instance app = start("paddock.command-timeout=1s");
    Thread caller = evictOnSilentShard(app);

    CompletableFuture<?> closing = app.closeInBackground();

    eventually(closing::isDone);
    assertThat(closing).isCompleted();
    assertThat(caller.isAlive()).as("the eviction still waits").isTrue();
  }

  @Test
  void close_ifTheShardAnswersInTime_waitsForTheEviction() {
    Instance app = start("paddock.command-timeout=10m");
    JedisConnectionFactory factory = app.context.getBean(JedisConnectionFactory.class);
    evictOnSilentShard(app);

    CompletableFuture<?> closing = app.closeInBackground();
    eventually(() -> !factory.isRunning());
    await().during(Duration.ofSeconds(1)).until(() -> !closing.isDone());
    shard.resume();

    closing.join();
    assertThat(shard.console().command("EXISTS", "books::" + ID)).isEqualTo(0L);
  }

  private Instance start(String commandTimeout) {
    Instance app =
        ClusterClient.JEDIS.start(
            shard.port(),
            ClusterFeature.Job.class,
            Instance.ADOPTED,
            "spring.data.redis.jedis.pool.max-idle=0",
            commandTimeout);
    app.cache("books").put(ID, "Tides");
    return app;
  }

  /** Returns the evicting thread once it is opening its connection. */
  private Thread evictOnSilentShard(Instance app) {
    shard.pause();
    Thread caller = new Thread(() -> app.cache("books").evict(ID));
    caller.start();
    eventually(
        () ->
            Stream.of(caller.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("makeObject")));
    return caller;
  }
}
