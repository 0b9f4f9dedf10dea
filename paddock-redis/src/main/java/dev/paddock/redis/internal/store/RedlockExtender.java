/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.StoreException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.internal.store.LeaseReplies.TtlUpdate;
import dev.paddock.spi.LeaseExtension;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Extends a lease on a majority, and then restores it on the servers that lack it. This lets a
 * renewed lease survive a rolling restart. Once a restarted server may vote again, its restored
 * lease counts toward the majority of later extensions.
 */
final class RedlockExtender {
  private final RedlockGroup group;

  /** Extensions in progress. Removed on release, so that a late reply cannot restore the lease. */
  private final Map<String, Extension> extensionsByOwner = new ConcurrentHashMap<>();

  private volatile String holderName = "";

  RedlockExtender(RedlockGroup group) {
    this.group = group;
  }

  /** Sets the holder name for {@code restoreLease}. All leases of a store have the same one. */
  void setHolderName(String label) {
    holderName = label;
  }

  CompletionStage<LeaseExtension> extend(String name, String owner, long token, long leaseMillis) {
    byte[][] keys = RedlockKeys.forLock(name);
    byte[][] args = {
      RedlockGroup.ascii(owner),
      ScriptArguments.paddedMillis(leaseMillis),
      group.configFingerprint()
    };
    return new Extension("EXTEND", name, owner, leaseMillis)
        .start(server ->
            server.callUnlessMisconfigured(
                RedlockScript.REDLOCK_EXTEND.text(),
                "EXTEND",
                "the lease " + name + " on " + server,
                keys,
                args,
                reply ->
                    new TtlUpdate(
                        LeaseReplies.decodeExtension(reply, leaseMillis).extended(), token)))
        .thenApply(kept ->
            kept
                ? new LeaseExtension(true, RedisLeaseStore.minusDriftAllowance(leaseMillis))
                : LeaseExtension.LOST);
  }

  /**
   * Sets the TTL of a released lease, so that the lock stays taken for its minimum hold time. The
   * TTL may exceed the group's longest lease, because the holder no longer relies on the lease.
   */
  CompletionStage<Boolean> expireAfter(String name, String owner, long millis) {
    byte[][] keys = RedlockKeys.forLock(name);
    return new Extension("RELEASE", name, owner, millis)
        .start(server ->
            ResentReleaseGuard.send(
                server.transport(),
                keys[0],
                name,
                () ->
                    server.callUnlessMisconfigured(
                        RedlockScript.REDLOCK_EXPIRE.text(),
                        "RELEASE",
                        "the lease " + name + " on " + server,
                        keys,
                        new byte[][] {
                          RedlockGroup.ascii(owner),
                          ScriptArguments.unpaddedMillis(millis),
                          server.publishMode(),
                          group.configFingerprint()
                        },
                        LeaseReplies::decodeTtlUpdate),
                TtlUpdate::leaseFound));
  }

  void stopRestoringLease(String owner) {
    extensionsByOwner.remove(owner);
  }

  /** One attempt to set the TTL on a majority. The lease is lost only if a majority lacks it. */
  private final class Extension implements RedlockRound.Listener<TtlUpdate> {
    private final String operation;
    private final String name;
    private final String owner;
    private final long leaseMillis;
    private final SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
    private final CompletableFuture<Boolean> result = new CompletableFuture<>();
    private final List<String> failures = new ArrayList<>();
    private final List<RedlockServer> serversToRestore = new ArrayList<>();
    private final CompletableFuture<Boolean> allAnswered = new CompletableFuture<>();
    private long token;
    private int answerCount;
    private int extendedCount;
    private int leaseMissingCount;

    Extension(String operation, String name, String owner, long leaseMillis) {
      this.operation = operation;
      this.name = name;
      this.owner = owner;
      this.leaseMillis = leaseMillis;
    }

    CompletionStage<Boolean> start(Function<RedlockServer, CompletionStage<TtlUpdate>> request) {
      extensionsByOwner.put(owner, this);
      RedlockRound<TtlUpdate> round =
          new RedlockRound<>(
              serial,
              group.environment(),
              group.servers(),
              group.size(),
              group.commandTimeoutNanos(),
              request,
              this);
      CompletionStage<Boolean> done = allAnswered;
      done.thenRun(round::stopWaiting);
      serial.execute(round::start);
      return result;
    }

    /** Recreates the lease on a server that lacks it. If this fails, the next extension retries. */
    private void restoreLease(RedlockServer server) {
      byte[] key = RedlockKeys.forLock(name)[0];
      byte[][] args = {
        RedlockGroup.ascii(owner),
        ScriptArguments.unpaddedMillis(leaseMillis),
        RedlockGroup.ascii(Long.toString(token)),
        ScriptArguments.paddedMillis(
            server.nowMillis(key) + group.commandTimeoutNanos() / 1_000_000L),
        holderName.getBytes(UTF_8)
      };
      server.callUnlessMisconfigured(
          LeaseScript.REDLOCK_RESTORE.text(),
          "RESTORE",
          "the lease " + name + " on " + server,
          new byte[][] {key},
          args,
          reply -> LeaseReplies.decodeExtension(reply, leaseMillis));
    }

    @Override
    public void onResult(
        RedlockServer server, @Nullable TtlUpdate reply, @Nullable StoreException error) {
      answerCount++;
      if (reply == null) {
        failures.add(server + ": " + (error == null ? "" : error.getMessage()));
      } else if (reply.leaseFound()) {
        extendedCount++;
        token = Math.max(token, reply.token());
        if (extendedCount >= group.majority()) {
          result.complete(true);
        }
      } else {
        leaseMissingCount++;
        serversToRestore.add(server);
        if (leaseMissingCount >= group.majority()) {
          result.complete(false);
        }
      }
      if (extendedCount >= group.majority() && extensionsByOwner.containsKey(owner)) {
        serversToRestore.forEach(this::restoreLease);
        serversToRestore.clear();
      }
      if (answerCount == group.size()) {
        extensionsByOwner.remove(owner, this);
        allAnswered.complete(true);
        result.completeExceptionally(
            StoreFailures.unknownOutcome(
                operation
                    + " of the lease "
                    + name
                    + ": no majority of the servers agreed; "
                    + extendedCount
                    + " extended it, "
                    + leaseMissingCount
                    + " do not have it; "
                    + String.join("; ", failures)));
      }
    }
  }
}
