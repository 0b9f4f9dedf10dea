/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.StoreException;
import dev.paddock.spi.LeaseExtension;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Extends leases on a majority, and then restores them on servers that lack them, so that a renewed
 * lease survives a rolling restart. A restored copy counts toward later extensions once its server
 * votes.
 */
final class RedlockExtensions {
  private final RedlockGroup group;

  /** The latest extension of each owner, until all servers have answered or the owner releases. */
  private final Map<String, Extending> restoring = new ConcurrentHashMap<>();

  private volatile String holder = "";

  RedlockExtensions(RedlockGroup group) {
    this.group = group;
  }

  /** Sets the holder label, which all leases of one lock share. */
  void label(String label) {
    holder = label;
  }

  CompletionStage<LeaseExtension> extend(String name, String owner, long token, long leaseMillis) {
    Extending extending = new Extending(name, owner, token, leaseMillis);
    restoring.put(owner, extending);
    return extending.start();
  }

  void stopRestoring(String owner) {
    restoring.remove(owner);
  }

  /** Extends on a majority; lost only if a majority says so. */
  private final class Extending implements Round.Taker<LeaseExtension> {
    private final String name;
    private final String owner;
    private final long token;
    private final long leaseMillis;
    private final Turns turns = new Turns();
    private final CompletableFuture<LeaseExtension> result = new CompletableFuture<>();
    private final List<String> others = new ArrayList<>();
    private final List<RedlockServer> lacking = new ArrayList<>();
    private final CompletableFuture<Boolean> allAnswered = new CompletableFuture<>();
    private int answers;
    private int extended;
    private int lost;

    Extending(String name, String owner, long token, long leaseMillis) {
      this.token = token;
      this.name = name;
      this.owner = owner;
      this.leaseMillis = leaseMillis;
    }

    CompletionStage<LeaseExtension> start() {
      byte[][] keys = RedlockKeys.of(name);
      byte[][] args = {
        RedlockGroup.ascii(owner), ScriptArguments.millis(leaseMillis), group.fingerprint()
      };
      long valid = RedisLeaseStore.validMillis(leaseMillis);
      Round<LeaseExtension> round =
          new Round<>(
              turns,
              group.environment(),
              group.servers(),
              group.size(),
              group.timeoutNanos(),
              server ->
                  server.vote(
                      RedlockScript.REDLOCK_EXTEND.text(),
                      "EXTEND",
                      "the lease " + name + " on " + server,
                      keys,
                      args,
                      reply -> LeaseReplies.extension(reply, valid)),
              this);
      CompletionStage<Boolean> done = allAnswered;
      done.thenRun(round::end);
      turns.execute(round::start);
      return result;
    }

    /** Best effort: the next extension tries again. */
    private void restore(RedlockServer server) {
      byte[] key = RedlockKeys.of(name)[0];
      byte[][] args = {
        RedlockGroup.ascii(owner),
        ScriptArguments.plain(leaseMillis),
        RedlockGroup.ascii(Long.toString(token)),
        ScriptArguments.millis(server.nowMillis(key) + group.timeoutNanos() / 1_000_000L),
        holder.getBytes(UTF_8)
      };
      server.vote(
          LeaseScript.REDLOCK_RESTORE.text(),
          "RESTORE",
          "the lease " + name + " on " + server,
          new byte[][] {key},
          args,
          reply -> LeaseReplies.extension(reply, leaseMillis));
    }

    @Override
    public void answered(
        RedlockServer server, @Nullable LeaseExtension reply, @Nullable StoreException error) {
      answers++;
      if (reply == null) {
        others.add(server + ": " + (error == null ? "" : error.getMessage()));
      } else if (reply.extended()) {
        extended++;
        if (extended >= group.majority()) {
          result.complete(reply);
        }
      } else {
        lost++;
        lacking.add(server);
        if (lost >= group.majority()) {
          result.complete(LeaseExtension.LOST);
        }
      }
      if (extended >= group.majority() && restoring.containsKey(owner)) {
        lacking.forEach(this::restore);
        lacking.clear();
      }
      if (answers == group.size()) {
        restoring.remove(owner, this);
        allAnswered.complete(true);
        result.completeExceptionally(
            new StoreException(
                "EXTEND of the lease "
                    + name
                    + ": no majority of the servers agreed; "
                    + extended
                    + " extended it, "
                    + lost
                    + " do not have it; "
                    + String.join("; ", others),
                null,
                true));
      }
    }
  }
}
