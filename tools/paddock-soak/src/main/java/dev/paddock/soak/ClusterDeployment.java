/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

final class ClusterDeployment implements Deployment {
  private final RedisClusterProcess cluster;

  private ClusterDeployment(RedisClusterProcess cluster) {
    this.cluster = cluster;
  }

  static Deployment start(@Nullable Path program) {
    return new ClusterDeployment(
        program == null ? RedisClusterProcess.start() : RedisClusterProcess.start(program));
  }

  @Override
  public List<String> uris() {
    return List.of(cluster.uri());
  }

  @Override
  public List<RedisServerProcess> servers() {
    return cluster.nodes();
  }

  @Override
  public List<RedisServerProcess> processes() {
    return cluster.nodes();
  }

  @Override
  public Map<Fault, String> unsupportedFaults() {
    return Map.of();
  }

  @Override
  public RedisServerProcess randomPrimary(SplittableRandom random) {
    List<RedisServerProcess> masters = cluster.masters();
    return masters.get(random.nextInt(masters.size()));
  }

  @Override
  public String describePrimaries() {
    return cluster.masters().stream()
        .map(RedisServerProcess::port)
        .sorted()
        .map(String::valueOf)
        .collect(Collectors.joining(","));
  }

  @Override
  public void awaitStable() {
    cluster.awaitStable();
  }

  @Override
  public void killPrimary(SplittableRandom random) {
    byte[] key = randomKey(random);
    RedisServerProcess old = cluster.killMasterOf(key);
    cluster.awaitMaster(key);
    old.restart();
    cluster.awaitStable();
  }

  @Override
  public void failOver(SplittableRandom random) {
    List<RedisServerProcess> replicas =
        cluster.nodes().stream()
            .filter(node ->
                AdminCommands.commandAsText(node, "INFO", "replication").contains("role:slave"))
            .toList();
    RedisServerProcess replica = replicas.get(random.nextInt(replicas.size()));
    Deployment.retryFailover(
        () -> AdminCommands.command(replica, "CLUSTER", "FAILOVER"),
        () -> AdminCommands.commandAsText(replica, "INFO", "replication").contains("role:master"));
    cluster.awaitStable();
  }

  @Override
  public void moveSlot(SplittableRandom random) {
    int slot = RedisClusterProcess.slotOf(randomKey(random));
    RedisClusterProcess.SlotMigration migration = cluster.migrate(slot, cluster.otherMaster(slot));
    migration.begin();
    Deployment.pause(random.nextInt(50, 500));
    migration.moveAll();
    Deployment.pause(random.nextInt(50, 500));
    migration.moveAll();
    migration.finish();
  }

  /** Picks an existing key if possible, so that the fault affects a slot in use. */
  private byte[] randomKey(SplittableRandom random) {
    List<?> keys = (List<?>) requireNonNull(cluster.console().command("KEYS", "pdk:*"));
    return keys.isEmpty()
        ? ("key" + random.nextInt()).getBytes(UTF_8)
        : (byte[]) requireNonNull(keys.get(random.nextInt(keys.size())));
  }

  @Override
  public void close() {
    cluster.close();
  }
}
