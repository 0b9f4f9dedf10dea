/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.LoadLimit;
import dev.paddock.Loader;
import dev.paddock.Paddock;
import dev.paddock.spi.StoreFactory;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A fleet-wide load limit with blocking callers on real servers. */
final class LoadLimitIT extends ClientSuite {
  @Test
  void loadLimit_whileRedisIsOutOfMemory_stillCapsConcurrentLoadsAcrossProcesses()
      throws Exception {
    RedisServerProcess server = closing(RedisServerProcess.start());
    server.console().command("CONFIG", "SET", "maxmemory", "1");
    assertLimits(client.store(server.uri()));
  }

  @Test
  @Tag("ci")
  void loadLimit_onACluster_isEnforced() throws Exception {
    RedisClusterProcess cluster = closing(RedisClusterProcess.start());
    assertLimits(client.store(cluster.uri()));
  }

  @Test
  @Tag("ci")
  void loadLimit_whoseKeyTheAclDenies_stillLoads_andLogsAclAdvice() {
    RedisServerProcess server = closing(RedisServerProcess.start());
    server.console().command("ACL", "SETUSER", "default", "resetkeys", "~c:*", "~pdk:*:c:*");
    Warnings warnings = closing(new Warnings());
    Cache<String, String> cache =
        strings(paddock(client.store(server.uri()), LIMIT))
            .loadLimit(new LoadLimit("db", 2, LIMIT))
            .maxWait(LIMIT)
            .build();

    assertThat(cache.get("k", key -> "v")).isEqualTo("v");

    until(() -> !warnings.containing("load limit db").isEmpty());
    assertThat(warnings.containing("pdk:* keys in the ACL"))
        .singleElement()
        .asString()
        .contains("PERMITS");
  }

  private void assertLimits(StoreFactory store) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    AutoCloseable stop = threads::shutdownNow;
    closing(stop);
    CountDownLatch open = new CountDownLatch(1);
    AtomicInteger running = new AtomicInteger();
    AtomicInteger peak = new AtomicInteger();
    List<Paddock> fleet = new ArrayList<>();
    List<Future<String>> answers = new ArrayList<>();
    for (int process = 0; process < 3; process++) {
      Paddock paddock = paddock(store, LIMIT);
      fleet.add(paddock);
      Cache<String, String> cache =
          strings(paddock).loadLimit(new LoadLimit("db", 2, LIMIT)).maxWait(LIMIT).build();
      Loader<String, String> loader =
          (key, context) -> {
            peak.accumulateAndGet(running.incrementAndGet(), Math::max);
            open.await();
            String value = cache.get("parent of " + key, inner -> "v");
            running.decrementAndGet();
            return value;
          };
      for (int i = 0; i < 4; i++) {
        String key = process + "-" + i;
        answers.add(threads.submit(() -> cache.get(key, loader)));
      }
    }
    until(() ->
        running.get() == 2
            && fleet.stream().mapToInt(each -> each.loadLimits().get(0).queued()).sum() == 10);
    open.countDown();
    for (Future<String> answer : answers) {
      assertThat(answer.get()).isEqualTo("v");
    }
    assertThat(peak).hasValue(2);
  }
}
