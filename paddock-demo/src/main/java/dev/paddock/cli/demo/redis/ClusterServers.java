/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

final class ClusterServers implements LocalServers.WithFailover, LocalServers.WithSlots {
  private final RedisClusterProcess cluster;
  private @Nullable String keyOfKilledMaster;
  private @Nullable RedisServerProcess migrationTarget;

  private ClusterServers(RedisClusterProcess cluster) {
    this.cluster = cluster;
  }

  static ClusterServers start() {
    return new ClusterServers(LocalServers.wrapFailures(() -> RedisClusterProcess.start()));
  }

  @Override
  public String uri() {
    return cluster.uri();
  }

  @Override
  public List<RedisServerProcess> processes() {
    return cluster.nodes();
  }

  @Override
  public String killMaster(String key) {
    keyOfKilledMaster = key;
    return LocalServers.address(
        LocalServers.wrapFailures(() -> cluster.killMasterOf(key.getBytes(UTF_8))));
  }

  @Override
  public void awaitFailover() {
    String key = keyOfKilledMaster;
    if (key != null) {
      LocalServers.wrapFailures(() -> cluster.awaitMaster(key.getBytes(UTF_8)));
    }
  }

  @Override
  public void restartKilledServers() {
    LocalServers.wrapFailures(() -> {
      cluster.nodes().stream()
          .filter(each -> !each.isRunning())
          .forEach(RedisServerProcess::restart);
      cluster.awaitStable();
      return cluster;
    });
  }

  @Override
  public long moveSlot(String key) {
    return LocalServers.wrapFailures(() -> {
      int slot = RedisClusterProcess.slotOf(key.getBytes(UTF_8));
      RedisServerProcess to = cluster.otherMaster(slot);
      RedisClusterProcess.SlotMigration migration = cluster.migrate(slot, to);
      migrationTarget = to;
      long startNanos = System.nanoTime();
      migration.begin();
      migration.moveAll();
      long nanos = System.nanoTime() - startNanos;
      migration.finish();
      return TimeUnit.NANOSECONDS.toMillis(nanos);
    });
  }

  @Override
  public boolean isMigrated(String key) {
    RedisServerProcess to = migrationTarget;
    return to != null && "1".equals(to.console().text("EXISTS", key));
  }

  @Override
  public void close() {
    cluster.close();
  }
}
