/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.StoreException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedlockReplies.CountersReply;
import dev.paddock.redis.internal.store.RedlockReplies.ReadmitReply;
import dev.paddock.redis.internal.store.RedlockReplies.ReadmitStatus;
import dev.paddock.redis.internal.store.RedlockReplies.VotingStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Enables voting on Redlock servers that are new, or after a majority has lost its data. */
final class RedlockBootstrapper {
  /*
   * For MEMORY_LOST, the reachable servers may have forgotten leases, so this class waits for those
   * leases to expire. It then raises each token counter to the maximum over all servers, and at
   * least to the latest server time in microseconds. That time exceeds any forgotten token, because
   * counters start from the clock and grow more slowly than the clock. NEW_SERVERS skips the wait,
   * but requires that all servers answer and that none has a counter.
   *
   * If a majority already votes, nothing is done. The other servers are readmitted automatically.
   */
  private static final long MAX_POLL_INTERVAL_MILLIS = 5_000;

  private final RedlockGroup group;
  private final RedlockBootstrap reason;
  private final Duration connectTimeout;
  private final CompletableFuture<Integer> votingServerCount = new CompletableFuture<>();

  RedlockBootstrapper(RedlockGroup group, RedlockBootstrap reason, Duration connectTimeout) {
    this.group = group;
    this.reason = reason;
    this.connectTimeout = connectTimeout;
  }

  CompletionStage<Integer> start() {
    boolean strict = reason == RedlockBootstrap.NEW_SERVERS;
    onSuccess(
        new RedlockStartupCheck(group, connectTimeout, strict, true).start(),
        servers -> collectCounters(servers, this::bootstrapIfNeeded));
    return votingServerCount;
  }

  private <T> void onSuccess(CompletionStage<T> stage, Consumer<T> then) {
    stage.whenComplete((value, error) -> {
      try {
        if (error != null) {
          votingServerCount.completeExceptionally(FutureErrors.unwrapAll(error));
        } else {
          then.accept(value);
        }
      } catch (RuntimeException e) {
        votingServerCount.completeExceptionally(e);
      }
    });
  }

  /** Sends a request to several servers. The result omits those that fail or time out. */
  private <T> CompletionStage<Map<RedlockServer, T>> sendToAll(
      List<RedlockServer> servers, Function<RedlockServer, CompletionStage<T>> request) {
    CompletableFuture<Map<RedlockServer, T>> all = new CompletableFuture<>();
    // Sort the replies by server, so that later commands are sent in a deterministic order.
    Map<RedlockServer, T> replies = new TreeMap<>(Comparator.comparingInt(RedlockServer::index));
    int[] answers = new int[1];
    SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
    RedlockRound<T> round =
        new RedlockRound<>(
            serial,
            group.environment(),
            servers,
            group.size(),
            group.commandTimeoutNanos(),
            request,
            (server, reply, error) -> {
              if (reply != null) {
                replies.put(server, reply);
              }
              if (++answers[0] == servers.size()) {
                all.complete(replies);
              }
            });
    CompletionStage<Map<RedlockServer, T>> done = all;
    done.whenComplete((map, error) -> serial.execute(round::stopWaiting));
    serial.execute(round::start);
    return all;
  }

  private void collectCounters(
      List<RedlockServer> servers, Consumer<Map<RedlockServer, CountersReply>> then) {
    onSuccess(
        sendToAll(servers, group::readTokenCounters),
        all -> {
          if (all.size() < group.majority()) {
            throw bootstrapFailure(
                "only " + all.size() + " of " + group.size() + " servers answered");
          }
          then.accept(all);
        });
  }

  private static StoreException bootstrapFailure(String why) {
    return StoreFailures.unknownOutcome(
        "the group can't be bootstrapped: " + why + "; it grants no leases until it is");
  }

  private void bootstrapIfNeeded(Map<RedlockServer, CountersReply> replies) {
    long voting =
        replies.values().stream().filter(one -> one.votingStatus() == VotingStatus.VOTING).count();
    if (voting >= group.majority()) {
      votingServerCount.complete((int) voting);
      return;
    }
    List<RedlockServer> servers = List.copyOf(replies.keySet());
    if (reason == RedlockBootstrap.MEMORY_LOST) {
      waitForLeasesToExpire(servers);
      return;
    }
    if (replies.size() < group.size()) {
      throw bootstrapFailure(
          "all servers of a new group must answer, but "
              + replies.size()
              + " of "
              + group.size()
              + " did");
    }
    replies.forEach((server, counters) -> {
      if (counters.votingStatus() != VotingStatus.AMNESIA || !counters.tokenCounters().isEmpty()) {
        throw bootstrapFailure(
            server + " is not new, it has granted leases: use MEMORY_LOST, which waits for them");
      }
    });
    enableVoting(servers, replies, "NEW");
  }

  private void waitForLeasesToExpire(List<RedlockServer> servers) {
    onSuccess(
        sendToAll(
            servers,
            server ->
                group.callReadmitScript(server, RedlockGroup.ascii("FOUND_ASK"), new byte[0])),
        asked -> {
          if (asked.size() < group.majority()) {
            throw bootstrapFailure(
                "only " + asked.size() + " of " + group.size() + " servers answered");
          }
          long wait = 0;
          for (ReadmitReply each : asked.values()) {
            wait =
                Math.max(
                    wait,
                    each.status() == ReadmitStatus.WAITING
                        ? each.waitMillis()
                        : each.status() == ReadmitStatus.OTHER_RUN ? 1 : 0);
          }
          List<RedlockServer> left = List.copyOf(asked.keySet());
          if (wait > 0) {
            schedule(
                () -> waitForLeasesToExpire(left), Math.min(wait + 1, MAX_POLL_INTERVAL_MILLIS));
          } else {
            collectCounters(left, all -> enableVoting(left, all, "FOUND"));
          }
        });
  }

  private void schedule(Runnable task, long millis) {
    if (group.schedule(task, TimeUnit.MILLISECONDS.toNanos(millis)) == null) {
      throw bootstrapFailure("the environment was closed meanwhile");
    }
  }

  private void enableVoting(
      List<RedlockServer> servers, Map<RedlockServer, CountersReply> all, String what) {
    Map<String, Long> counters = new TreeMap<>();
    long latest = 0;
    for (CountersReply each : all.values()) {
      latest = Math.max(latest, each.nowMillis());
      RedlockMonitor.mergeGreatestTokens(counters, each.tokenCounters());
    }
    for (int bucket = 0; bucket < RedlockKeys.COUNTER_BUCKETS; bucket++) {
      counters.merge(Integer.toString(bucket), (latest + 1) * 1000, Math::max);
    }
    onSuccess(
        sendToAll(
            servers,
            server -> {
              CountersReply own = all.get(server);
              return group.callReadmitScript(
                  server,
                  RedlockMonitor.encodeReadmitArgs(what, own == null ? "" : own.runId(), counters));
            }),
        replies -> {
          List<String> others = new ArrayList<>();
          int voting = 0;
          for (RedlockServer server : group.servers()) {
            @Nullable ReadmitReply answer = replies.get(server);
            if (answer != null && answer.status() == ReadmitStatus.VOTING) {
              voting++;
            } else {
              others.add(server + ": " + (answer == null ? "no answer" : answer.status()));
            }
          }
          if (voting < group.majority()) {
            throw bootstrapFailure(String.join("; ", others));
          }
          votingServerCount.complete(voting);
        });
  }
}
