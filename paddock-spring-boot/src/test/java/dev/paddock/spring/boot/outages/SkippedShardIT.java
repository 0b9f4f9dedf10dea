/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** With Jedis, Spring's clear skips a dead primary of a Cluster and reports success. */
@Tag("ci")
@ExtendWith(OutputCaptureExtension.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class SkippedShardIT {
  private static final String JEDIS = "spring.data.redis.client-type=jedis";

  private static Instance start(RedisClusterProcess cluster) {
    int port = cluster.masters().get(0).port();
    return new Instance(
        port,
        Instance.ADOPTED,
        JEDIS,
        "spring.data.redis.cluster.nodes=127.0.0.1:" + port,
        "paddock.caches.drafts.return-when-queued=true");
  }

  @Test
  void clear_thatSkipsADeadShard_returnsAndIsReplayed(CapturedOutput output) {
    try (RedisClusterProcess cluster =
            RedisClusterProcess.start("--cluster-replica-validity-factor", "0");
        Instance app = start(cluster)) {
      var drafts =
          app.context.getBean(CacheAsideFactory.class).create("drafts", Templates.plain(app));
      byte[] tag = "{a}".getBytes(UTF_8);
      RedisServerProcess dead = cluster.masterOf(tag);
      dead.console().command("MSET", "books::{a}", "old", "drafts::{a}", "old");
      eventually(() -> dead.console().command("WAIT", "1", "100").equals(1L));
      cluster.nodes().stream()
          .skip(3)
          .forEach(replica ->
              replica.console().command("CONFIG", "SET", "cluster-replica-no-failover", "yes"));
      dead.kill();
      List<RedisServerProcess> alive =
          cluster.nodes().stream().filter(RedisServerProcess::isRunning).toList();
      eventually(() ->
          alive.stream()
              .allMatch(node -> node.console().text("CLUSTER", "NODES").contains("master,fail ")));

      app.cache("books").clear();
      drafts.deleteMatching("drafts::*");
      eventually(() ->
          ProtectionContext.adoptedStores(app.context.getBeanFactory())
              .allMatch(store -> store.route().whenCommandsFinish().isDone()));
      alive.forEach(
          node -> node.console().command("CONFIG", "SET", "cluster-replica-no-failover", "no"));
      RedisServerProcess heir = cluster.awaitMaster(tag);

      // Jedis learns the new topology from the application's requests.
      eventually(() -> catchThrowable(() -> Templates.plain(app).hasKey("{a}")) == null);
      eventually(() -> heir.console().command("EXISTS", "books::{a}", "drafts::{a}").equals(0L));
      assertThat(output).contains("a clear may have skipped its keys");
    }
  }

  @Tag("full")
  @Test
  void clear_whoseCheckIsDenied_isNotReplayed(CapturedOutput output) {
    try (RedisClusterProcess cluster = RedisClusterProcess.start();
        Instance app = start(cluster)) {
      cluster
          .nodes()
          .forEach(node -> node.console().command("ACL", "SETUSER", "default", "-dbsize"));

      app.cache("books").clear();
      app.awaitIdle();

      assertThat(cluster.masters().get(0).console().text("INFO", "commandstats"))
          .containsPattern("cmdstat_dbsize:.*rejected_calls=1,");
      assertThat(output).doesNotContain("skipped its keys");
    }
  }

  @Test
  void clear_onASingleServer_sendsNoCheck() {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app = new Instance(redis.port(), Instance.ADOPTED, JEDIS)) {
      app.cache("books").clear();
      app.awaitIdle();

      assertThat(redis.console().text("INFO", "commandstats"))
          .contains("cmdstat_keys")
          .doesNotContain("dbsize", "cluster");
    }
  }
}
