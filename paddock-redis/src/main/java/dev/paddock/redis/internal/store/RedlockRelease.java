/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.StoreException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.StoreFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Releases a lease on all servers. See {@link RedlockLeaseStore#release} for the result. */
final class RedlockRelease implements RedlockRound.Listener<Boolean> {
  private final RedlockGroup group;
  private final ReleaseRetrier retrier;
  private final String name;
  private final String owner;
  private final CompletableFuture<Boolean> result = new CompletableFuture<>();
  private final List<RedlockServer> serversToRetry = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private @Nullable RedlockRound<Boolean> round;
  private int answerCount;
  private int releasedCount;
  private int notOwnerCount;

  private RedlockRelease(RedlockGroup group, ReleaseRetrier retrier, String name, String owner) {
    this.group = group;
    this.retrier = retrier;
    this.name = name;
    this.owner = owner;
  }

  static CompletionStage<Boolean> start(
      RedlockGroup group, ReleaseRetrier retrier, String name, String owner) {
    RedlockRelease release = new RedlockRelease(group, retrier, name, owner);
    SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
    RedlockRound<Boolean> round =
        new RedlockRound<>(
            serial,
            group.environment(),
            group.servers(),
            group.size(),
            group.commandTimeoutNanos(),
            server -> send(server, name, owner),
            release);
    release.round = round;
    serial.execute(round::start);
    return release.result;
  }

  /** Releases the lease on one server, even if that server is misconfigured or may not vote. */
  static CompletionStage<Boolean> send(RedlockServer server, String name, String owner) {
    byte[][] keys = RedlockKeys.forLock(name);
    return ResentReleaseGuard.send(
        server.transport(),
        keys[0],
        name,
        () ->
            server.callScript(
                LeaseScript.LEASE_RELEASE.text(),
                "RELEASE",
                "the lease " + name + " on " + server,
                new byte[][] {keys[0], keys[1]},
                new byte[][] {RedlockGroup.ascii(owner), server.publishMode()},
                LeaseReplies::decodeRelease),
        Boolean::booleanValue);
  }

  @Override
  public void onResult(
      RedlockServer server, @Nullable Boolean reply, @Nullable StoreException error) {
    answerCount++;
    if (reply == null) {
      serversToRetry.add(server);
      failures.add(server + ": " + (error == null ? "" : error.getMessage()));
    } else if (reply) {
      releasedCount++;
    } else {
      notOwnerCount++;
    }
    if (releasedCount >= group.majority()) {
      result.complete(true);
    } else if (notOwnerCount >= group.majority()) {
      result.complete(false);
    } else if (answerCount == group.size()) {
      result.completeExceptionally(
          StoreFailures.unknownOutcome(
              "RELEASE of the lease "
                  + name
                  + ": no majority of the servers agreed; "
                  + releasedCount
                  + " released it, "
                  + notOwnerCount
                  + " did not have it; "
                  + String.join("; ", failures)));
    }
    if (answerCount == group.size()) {
      if (round != null) {
        round.stopWaiting();
      }
      retrier.release(serversToRetry, name, owner, group.maxLeaseMillis());
    }
  }
}
