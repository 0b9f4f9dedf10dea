/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.internal.SerialExecutor;
import dev.paddock.redis.internal.store.RedlockReplies.CountersReply;
import dev.paddock.redis.internal.store.RedlockReplies.ReadmitReply;
import dev.paddock.redis.internal.store.RedlockReplies.ReadmitStatus;
import dev.paddock.redis.internal.store.RedlockReplies.ServerStatus;
import dev.paddock.redis.internal.store.RedlockReplies.TokenCounter;
import dev.paddock.redis.internal.store.RedlockReplies.VotingStatus;
import dev.paddock.spi.Environment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Monitors the servers of a Redlock, and lets restarted ones vote again once that is safe. */
final class RedlockMonitor {
  /*
   * A restarted server answers AMNESIA until it is readmitted. A server is checked periodically,
   * after each AMNESIA, and when the leases that it may have forgotten expire. Many clients can
   * readmit a server concurrently, because each step is one script that verifies the run ID, the
   * time and the voting status on the server.
   *
   * To readmit a server X:
   *   1. ASK X for its run ID, and for when all leases that it may have forgotten will expire.
   *   2. Collect the token counters from voting servers, which must be a majority without X.
   *   3. REPAIR X if its run ID is unchanged. This raises its counters, and X votes again.
   *
   * Why a majority is enough: take a granted token T that X has forgotten. The voting servers whose
   * counter is below T are always a minority. That was so when T was granted, and a server only
   * starts voting with the counters of a majority, at least one of which remembers T. So the
   * counters collected for X cover T too. T was granted before the collection, because X has not
   * voted since its restart.
   *
   * If no majority votes, a token may be forgotten everywhere, so no server can be readmitted. An
   * operator must then bootstrap the group.
   */
  private static final long MAX_CHECK_INTERVAL_MILLIS = 10_000;
  private static final long MIN_CHECK_INTERVAL_MILLIS = 500;
  private static final long RETRY_DELAY_MILLIS = 1_000;
  private static final long MIN_RECHECK_GAP_MILLIS = 100;

  // The minimum delay between checks of a restarted server that may not vote yet. Redis counts its
  // uptime in whole seconds, so the server may report "a few ms left" for a whole second.
  private static final long MIN_READMIT_POLL_MILLIS = 250;

  private final RedlockGroup group;
  private final long checkIntervalMillis;
  private final List<ServerMonitor> serverMonitors = new ArrayList<>();

  RedlockMonitor(RedlockGroup group) {
    this.group = group;
    this.checkIntervalMillis =
        Math.max(
            MIN_CHECK_INTERVAL_MILLIS,
            Math.min(MAX_CHECK_INTERVAL_MILLIS, group.maxLeaseMillis() / 3));
    for (RedlockServer server : group.servers()) {
      serverMonitors.add(new ServerMonitor(server));
    }
  }

  /** Starts the periodic checks, after the store has tried to contact every server. */
  void start() {
    serverMonitors.forEach(watch -> watch.serial.execute(() -> watch.scheduleCheck(0)));
  }

  /** Checks a server now, unless it was just checked or is waiting for old leases to expire. */
  void requestCheck(RedlockServer server) {
    serverMonitors.get(server.index()).checkUnlessRecent();
  }

  void close() {
    serverMonitors.forEach(watch -> watch.serial.execute(watch::cancelScheduledCheck));
  }

  /** Monitors one server. Only tasks that run on {@code serial} change its fields. */
  private final class ServerMonitor {
    final SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
    private final RedlockServer server;
    private Environment.@Nullable Timer timer;
    private boolean checkInProgress;
    private boolean awaitsLeaseExpiry;
    private long lastCheckNanos = group.environment().nanoTime();

    ServerMonitor(RedlockServer server) {
      this.server = server;
    }

    void scheduleCheck(long millis) {
      cancelScheduledCheck();
      if (!group.isClosed()) {
        timer =
            group.schedule(
                () -> serial.execute(this::checkAndReadmit), TimeUnit.MILLISECONDS.toNanos(millis));
      }
    }

    void cancelScheduledCheck() {
      if (timer != null) {
        timer.cancel();
        timer = null;
      }
    }

    void checkUnlessRecent() {
      serial.execute(() -> {
        if (checkInProgress || awaitsLeaseExpiry) {
          return;
        }
        long since = TimeUnit.NANOSECONDS.toMillis(group.environment().nanoTime() - lastCheckNanos);
        if (since >= MIN_RECHECK_GAP_MILLIS) {
          checkAndReadmit();
        }
      });
    }

    private void checkAndReadmit() {
      if (checkInProgress || group.isClosed()) {
        return;
      }
      cancelScheduledCheck();
      checkInProgress = true;
      awaitsLeaseExpiry = false;
      lastCheckNanos = group.environment().nanoTime();
      // Allow one command timeout for reading the server's status, and one for each of the three
      // steps of readmitting it (see the top of the class).
      group
          .withTimeout(
              4 * group.commandTimeoutNanos(),
              server,
              group.refreshStatus(server).thenCompose(this::readmitIfNeeded))
          .whenComplete((nextMillis, error) ->
              serial.execute(() -> {
                checkInProgress = false;
                scheduleCheck(addJitter(error == null ? nextMillis : RETRY_DELAY_MILLIS));
              }));
    }

    private long addJitter(long millis) {
      return millis + (long) (millis / 4.0 * group.randomFraction());
    }

    /** Readmits the server if necessary and safe. Returns the delay in ms until the next check. */
    private CompletionStage<Long> readmitIfNeeded(ServerStatus status) {
      if (status.votingStatus() != VotingStatus.AMNESIA || server.misconfiguration() != null) {
        return CompletableFuture.completedFuture(checkIntervalMillis);
      }
      return group
          .callReadmitScript(server, RedlockGroup.ascii("ASK"), new byte[0])
          .thenCompose(this::onReadmitReply);
    }

    private CompletionStage<Long> onReadmitReply(ReadmitReply reply) {
      return switch (reply.status()) {
        case VOTING, FOREIGN -> CompletableFuture.completedFuture(checkIntervalMillis);
        case OTHER_RUN -> CompletableFuture.completedFuture(RETRY_DELAY_MILLIS);
        case WAITING -> {
          serial.execute(() -> awaitsLeaseExpiry = true);
          yield CompletableFuture.completedFuture(
              Math.max(MIN_READMIT_POLL_MILLIS, reply.waitMillis()));
        }
        case READY -> restoreCounters(reply.runId());
      };
    }

    private CompletionStage<Long> restoreCounters(String runId) {
      CounterCollector collector = new CounterCollector(server);
      return collector
          .start()
          .thenCompose(counters ->
              group.callReadmitScript(server, encodeReadmitArgs("REPAIR", runId, counters)))
          .thenApply(repaired ->
              repaired.status() == ReadmitStatus.VOTING ? checkIntervalMillis : RETRY_DELAY_MILLIS);
    }
  }

  static byte[][] encodeReadmitArgs(String action, String runId, Map<String, Long> counters) {
    List<byte[]> all = new ArrayList<>();
    all.add(RedlockGroup.ascii(action));
    all.add(RedlockGroup.ascii(runId));
    counters.forEach((bucket, token) -> {
      all.add(RedlockGroup.ascii(bucket));
      all.add(RedlockGroup.ascii(Long.toString(token)));
    });
    return all.toArray(new byte[0][]);
  }

  /** Reads the token counters from a majority of the servers, and keeps each counter's maximum. */
  private final class CounterCollector {
    private final RedlockServer serverToReadmit;
    private final CompletableFuture<Map<String, Long>> result = new CompletableFuture<>();
    private final Map<String, Long> greatestTokenByBucket = new TreeMap<>();
    private final SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
    private int answerCount;
    private int voterCount;

    CounterCollector(RedlockServer serverToReadmit) {
      this.serverToReadmit = serverToReadmit;
    }

    CompletionStage<Map<String, Long>> start() {
      List<RedlockServer> others = new ArrayList<>(group.servers());
      others.remove(serverToReadmit);
      RedlockRound<CountersReply> round =
          new RedlockRound<>(
              serial,
              group.environment(),
              others,
              group.size(),
              group.commandTimeoutNanos(),
              server ->
                  server.misconfiguration() == null
                      ? group.readTokenCounters(server)
                      : CompletableFuture.failedFuture(new IllegalStateException("unfit")),
              (server, counters, error) -> {
                answerCount++;
                if (counters != null && counters.votingStatus() == VotingStatus.VOTING) {
                  voterCount++;
                  mergeGreatestTokens(greatestTokenByBucket, counters.tokenCounters());
                }
                if (voterCount >= group.majority()) {
                  // Copy into a TreeMap, so that the counters are sent in a deterministic order.
                  result.complete(new TreeMap<>(greatestTokenByBucket));
                } else if (answerCount == others.size()) {
                  result.completeExceptionally(
                      new IllegalStateException("only " + voterCount + " servers vote"));
                }
              });
      CompletionStage<Map<String, Long>> done = result;
      done.whenComplete((counters, error) -> serial.execute(round::stopWaiting));
      serial.execute(round::start);
      return result;
    }
  }

  static void mergeGreatestTokens(Map<String, Long> greatestTokens, List<TokenCounter> counters) {
    for (TokenCounter each : counters) {
      greatestTokens.merge(each.bucket(), each.token(), Math::max);
    }
  }
}
