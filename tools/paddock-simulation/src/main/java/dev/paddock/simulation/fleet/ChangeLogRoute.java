/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.outbox.Invalidator;
import dev.paddock.internal.cache.outbox.Invalidators;
import dev.paddock.jdbc.internal.DeliveryRoute;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.World;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Records one process's invalidations in the {@link ChangeLog} and checks its loads against that
 * log, as the Spring module does. Reports a load that skips the log prematurely (I31).
 */
final class ChangeLogRoute implements DeliveryRoute {
  private static final byte[] CACHE = "the cache".getBytes(UTF_8);

  final ChangeLog log;

  /** Whether this process has invalidated a key without the change log knowing of it yet. */
  boolean hasUnloggedChange;

  private final World world;
  private final Pod pod;
  private long logCommands;
  private long reads;

  ChangeLogRoute(World world, Pod pod, boolean sharded) {
    this.world = world;
    this.pod = pod;
    this.log = ChangeLog.open(pod.paddock(), sharded, failure -> false);
  }

  void onExecuted(String command) {
    if (command.equals("GET")) {
      reads++;
    } else if (command.equals("CHANGE_LOG")) {
      logCommands++;
      hasUnloggedChange &= !log.isAvailable();
    }
  }

  CompletableFuture<Boolean> isUnchanged(String key, long sinceNanos) {
    Invalidation target = invalidator().ofKey(pod.cache(), key);
    boolean available = log.isAvailable();
    long commandsBefore = logCommands;
    long readsBefore = reads;
    return log.isUnchanged(
            List.of(target.target().bytes(), CACHE), sinceNanos, ChangeLog.ANONYMOUS_WRITER, target)
        .thenApply(unchanged -> {
          if (available && unchanged && logCommands == commandsBefore && reads < readsBefore + 2) {
            world.reportViolation(
                Invariant.I31,
                pod.name + " passed " + key + " before its shard had answered twice");
          }
          return unchanged;
        });
  }

  @Override
  public CompletionStage<?> logChange(
      Invalidation invalidation, byte @Nullable [] custom, long writer) {
    byte[] subject =
        invalidation.kind() == Invalidation.Kind.KEY ? invalidation.target().bytes() : CACHE;
    return log.record(subject, writer, invalidation)
        .thenRun(() -> hasUnloggedChange |= !log.isAvailable());
  }

  @Override
  public Invalidator invalidator() {
    return Invalidators.of(pod.paddock());
  }

  @Override
  public void deliver(String cache, byte[] payload) {
    throw new IllegalStateException("the simulation writes no custom rows");
  }

  @Override
  public DeliveryRoute forRelay() {
    return this;
  }
}
