/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

final class SentinelServers implements LocalServers.WithFailover {
  /**
   * Sentinel's down-after-milliseconds: long enough to avoid a false failover while the workers
   * start.
   */
  private static final Duration DOWN_AFTER = Duration.ofSeconds(2);

  private final SentinelGroup group;
  private @Nullable RedisServerProcess killedPrimary;

  private SentinelServers(SentinelGroup group) {
    this.group = group;
  }

  static SentinelServers start() {
    return new SentinelServers(LocalServers.wrapFailures(() -> SentinelGroup.start(DOWN_AFTER)));
  }

  @Override
  public String uri() {
    return group.uri();
  }

  @Override
  public List<RedisServerProcess> processes() {
    List<RedisServerProcess> processes = new ArrayList<>(group.sentinels());
    processes.addAll(group.servers());
    return processes;
  }

  @Override
  public String killMaster(String key) {
    RedisServerProcess old = LocalServers.wrapFailures(group::killPrimary);
    killedPrimary = old;
    return LocalServers.address(old);
  }

  @Override
  public void awaitFailover() {
    RedisServerProcess old = killedPrimary;
    if (old != null) {
      LocalServers.wrapFailures(() -> group.awaitNewPrimary(old));
    }
  }

  @Override
  public void restartKilledServers() {
    LocalServers.wrapFailures(() -> {
      group.servers().stream()
          .filter(each -> !each.isRunning())
          .forEach(RedisServerProcess::restart);
      group.awaitSync();
      return group;
    });
  }

  @Override
  public void close() {
    group.close();
  }
}
