/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

final class SentinelDeployment implements Deployment {
  /**
   * Sentinel's down-after-milliseconds: longer than any injected pause, so that pauses cause no
   * failover.
   */
  private static final Duration DOWN_AFTER = Duration.ofSeconds(3);

  private final SentinelGroup group;

  private SentinelDeployment(SentinelGroup group) {
    this.group = group;
  }

  static Deployment start(@Nullable Path program) {
    return new SentinelDeployment(
        program == null
            ? SentinelGroup.start(DOWN_AFTER)
            : SentinelGroup.start(DOWN_AFTER, List.of(program.toString())));
  }

  @Override
  public List<String> uris() {
    return List.of(group.uri());
  }

  @Override
  public List<RedisServerProcess> servers() {
    return group.servers();
  }

  @Override
  public List<RedisServerProcess> processes() {
    List<RedisServerProcess> all = new ArrayList<>(group.sentinels());
    all.addAll(group.servers());
    return all;
  }

  @Override
  public Map<Fault, String> unsupportedFaults() {
    return Map.of(Fault.SLOT_MOVE, "no slots");
  }

  @Override
  public RedisServerProcess randomPrimary(SplittableRandom random) {
    return group.primary();
  }

  @Override
  public String describePrimaries() {
    return Integer.toString(group.primary().port());
  }

  @Override
  public void awaitStable() {
    group.awaitSync();
  }

  @Override
  public void killPrimary(SplittableRandom random) {
    RedisServerProcess old = group.killPrimary();
    group.awaitNewPrimary(old);
    old.restart();
    group.awaitSync();
  }

  @Override
  public void failOver(SplittableRandom random) {
    int old = group.primary().port();
    Deployment.retryFailover(group::failover, () -> group.primary().port() != old);
    group.awaitSync();
  }

  @Override
  public void moveSlot(SplittableRandom random) {
    throw new SoakException("no slots");
  }

  @Override
  public void close() {
    group.close();
  }
}
