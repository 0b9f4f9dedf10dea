/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.StoreException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.internal.store.RedlockReplies.ServerStatus;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Checks the servers of a Redlock at startup, waiting up to the connect timeout. Unless {@code
 * waitForAll} is set, answers from a majority are enough after one command timeout.
 */
final class RedlockStartupCheck implements RedlockRound.Listener<ServerStatus> {
  private final RedlockGroup group;
  private final Duration connectTimeout;
  private final boolean requireSameConfig;
  private final boolean waitForAll;
  private final SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
  private final CompletableFuture<List<RedlockServer>> result = new CompletableFuture<>();
  private final List<RedlockServer> responders = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private Environment.@Nullable Timer slowServerTimer;
  private boolean slowServerWaitOver;
  private int answerCount;

  RedlockStartupCheck(RedlockGroup group, Duration connectTimeout) {
    this(group, connectTimeout, true, false);
  }

  RedlockStartupCheck(
      RedlockGroup group, Duration connectTimeout, boolean requireSameConfig, boolean waitForAll) {
    this.group = group;
    this.connectTimeout = connectTimeout;
    this.requireSameConfig = requireSameConfig;
    this.waitForAll = waitForAll;
  }

  /**
   * Returns the servers that answered. If they are not a majority, or one of them is misconfigured,
   * the group is closed and the stage fails.
   */
  CompletionStage<List<RedlockServer>> start() {
    RedlockRound<ServerStatus> round =
        new RedlockRound<>(
            serial,
            group.environment(),
            group.servers(),
            group.size(),
            connectTimeout.toNanos(),
            group::refreshStatus,
            this);
    serial.execute(() -> {
      slowServerTimer =
          group.schedule(
              () ->
                  serial.execute(() -> {
                    slowServerWaitOver = true;
                    completeIfDecided();
                  }),
              waitForAll
                  ? connectTimeout.toNanos()
                  : Math.min(connectTimeout.toNanos(), group.commandTimeoutNanos()));
      round.start();
    });
    CompletionStage<List<RedlockServer>> done = result;
    done.whenComplete((servers, error) -> {
      serial.execute(() -> {
        round.stopWaiting();
        if (slowServerTimer != null) {
          slowServerTimer.cancel();
        }
      });
      if (error != null) {
        group.close();
      }
    });
    return result;
  }

  @Override
  public void onResult(
      RedlockServer server, @Nullable ServerStatus status, @Nullable StoreException error) {
    answerCount++;
    if (status != null) {
      responders.add(server);
    } else {
      failures.add(server + ": " + (error == null ? "no answer" : error.getMessage()));
    }
    completeIfDecided();
  }

  private void completeIfDecided() {
    for (RedlockServer server : responders) {
      String fault = server.misconfiguration();
      if (fault != null && (requireSameConfig || !server.isInOtherGroup())) {
        result.completeExceptionally(StoreFailures.noEffect("Redlock can't be opened: " + fault));
        return;
      }
    }
    if (responders.size() == group.size()
        || (responders.size() >= group.majority() && slowServerWaitOver)) {
      result.complete(List.copyOf(responders));
    } else if (answerCount == group.size()) {
      if (responders.size() >= group.majority()) {
        result.complete(List.copyOf(responders));
      } else {
        result.completeExceptionally(
            StoreFailures.noEffect(
                "Redlock can't be opened: only "
                    + responders.size()
                    + " of "
                    + group.size()
                    + " servers answered, "
                    + group.majority()
                    + " are needed; "
                    + String.join("; ", failures)));
      }
    }
  }
}
