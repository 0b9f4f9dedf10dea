/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooKeeper;

/**
 * Deletes a lock's node after the store has closed, retrying through outages. If the application
 * owns the client, the session outlives the store, so ZooKeeper does not delete the node. The
 * store's timers have stopped by then, so this class uses {@link
 * CompletableFuture#delayedExecutor}.
 */
final class OrphanedNodeDeleter {
  private static final long RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final NodeLayout layout;
  private final Acquisition lease;

  OrphanedNodeDeleter(NodeLayout layout, Acquisition lease) {
    this.layout = layout;
    this.lease = lease;
  }

  void deleteAfter(long nanos) {
    CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS).execute(this::tryDelete);
  }

  @SuppressWarnings("ReferenceEquality") // Futures are compared by identity.
  private void tryDelete() {
    CompletableFuture<Boolean> newRelease = new CompletableFuture<>();
    CompletionStage<Boolean> current = lease.startOrJoinRelease(newRelease);
    current.whenComplete((deleted, error) -> {
      if (error != null) {
        deleteAfter(RETRY_DELAY_NANOS);
      }
    });
    if (current == newRelease) {
      try {
        delete(layout.absolutePath(lease.lockName()), newRelease);
      } catch (Exception e) {
        // Stop retrying. The client was closed, which ended its session and removed the node.
        newRelease.complete(false);
      }
    }
  }

  private void delete(String path, CompletableFuture<Boolean> result) {
    ZooKeeper handle = lease.session().handle();
    handle.getData(
        path,
        false,
        (code, asked, context, data, stat) -> {
          if (code == Code.OK.intValue()
              && lease.session().ownsNode(stat)
              && NodeLayout.parseOwner(Session.NodeData.of(data, stat).text())
                  .equals(lease.owner())) {
            handle.delete(
                path,
                stat.getVersion(),
                (outcome, deleted, none) -> completeDelete(outcome, result),
                null);
          } else {
            completeDelete(code, result);
          }
        },
        null);
  }

  private static void completeDelete(int code, CompletableFuture<Boolean> result) {
    if (code == Code.CONNECTIONLOSS.intValue() || code == Code.SESSIONMOVED.intValue()) {
      result.completeExceptionally(KeeperException.create(Code.get(code)));
    } else {
      result.complete(true);
    }
  }
}
