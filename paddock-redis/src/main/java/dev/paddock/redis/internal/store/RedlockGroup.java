/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.StoreException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.redis.internal.store.RedlockReplies.ServerStatus;
import dev.paddock.spi.Environment;
import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The servers of a Redlock, with the settings and requests that its operations share. */
final class RedlockGroup {
  static final int MIN_SERVERS = 3;
  static final int MAX_SERVERS = 31;

  private static final String ERROR_SUBJECT = "the server";

  private final List<RedlockServer> servers = new ArrayList<>();
  private final Environment environment;
  private final long commandTimeoutNanos;
  private final long maxLeaseMillis;
  private final byte[] configFingerprint;
  private final AtomicBoolean closed = new AtomicBoolean();

  RedlockGroup(
      List<RedlockNode> nodes,
      Duration leaseTimeMax,
      Environment environment,
      StoreOptions options) {
    List<String> addresses = nodes.stream().map(RedlockNode::address).toList();
    Set<String> different = new HashSet<>(addresses);
    if (nodes.size() < MIN_SERVERS || nodes.size() > MAX_SERVERS) {
      throw new IllegalArgumentException(
          "Redlock needs "
              + MIN_SERVERS
              + " to "
              + MAX_SERVERS
              + " independent servers, preferably an odd number, not "
              + nodes.size());
    }
    if (different.size() < nodes.size()) {
      throw new IllegalArgumentException(
          "a server is named twice in "
              + String.join(",", addresses)
              + ": it would have two votes; name each server once");
    }
    for (RedlockNode node : nodes) {
      servers.add(new RedlockServer(servers.size(), node, environment));
    }
    this.environment = environment;
    this.commandTimeoutNanos = options.commandTimeout().toNanos();
    this.maxLeaseMillis = leaseTimeMax.toMillis();
    this.configFingerprint = RedlockKeys.configFingerprint(addresses, maxLeaseMillis);
  }

  List<RedlockServer> servers() {
    return servers;
  }

  int size() {
    return servers.size();
  }

  int majority() {
    return servers.size() / 2 + 1;
  }

  Environment environment() {
    return environment;
  }

  long commandTimeoutNanos() {
    return commandTimeoutNanos;
  }

  long maxLeaseMillis() {
    return maxLeaseMillis;
  }

  byte[] configFingerprint() {
    return configFingerprint.clone();
  }

  boolean isClosed() {
    return closed.get();
  }

  double randomFraction() {
    return environment.randomUnit();
  }

  /** Schedules a task. Returns null if the environment is closed. */
  Environment.@Nullable Timer schedule(Runnable task, long delayNanos) {
    try {
      return environment.schedule(task, delayNanos);
    } catch (RejectedExecutionException e) {
      return null;
    }
  }

  /** Reads a server's status, and records its run ID and any misconfiguration. */
  CompletionStage<ServerStatus> refreshStatus(RedlockServer server) {
    return server
        .syncClockOnce()
        .thenCompose(nothing ->
            server.callScript(
                RedlockScript.REDLOCK_STATUS.text(),
                "STATUS",
                ERROR_SUBJECT,
                RedlockKeys.forServerState(),
                new byte[][] {configFingerprint},
                RedlockReplies::decodeStatus))
        .thenApply(status -> {
          server.setRunId(status.runId());
          String misconfiguration = findMisconfiguration(server, status);
          boolean foreign = status.votingStatus() == RedlockReplies.VotingStatus.FOREIGN;
          server.setMisconfiguration(
              misconfiguration == null && foreign
                  ? configMismatchMessage(server)
                  : misconfiguration,
              misconfiguration == null && foreign);
          return status;
        });
  }

  private @Nullable String findMisconfiguration(RedlockServer server, ServerStatus status) {
    if (!status.serverMode().isEmpty() && !status.serverMode().equals("standalone")) {
      return server
          + " runs in the mode "
          + status.serverMode()
          + ": Redlock needs independent standalone primaries";
    }
    if (!status.evictionPolicy().isEmpty() && !status.evictionPolicy().equals("noeviction")) {
      return server
          + " has the maxmemory-policy "
          + status.evictionPolicy()
          + ", which may evict leases and counters: set it to noeviction";
    }
    for (RedlockServer other : servers) {
      if (other != server && status.runId().equals(other.runId())) {
        return server
            + " and "
            + other
            + " are the same server (run id "
            + status.runId()
            + "), which would have two votes: name independent servers";
      }
    }
    return null;
  }

  private static String configMismatchMessage(RedlockServer server) {
    return server
        + " votes in a group with other servers, other names for them, or another"
        + " longest lease: give all clients the same configuration; to change the"
        + " group, stop all its clients and bootstrap it again";
  }

  CompletionStage<RedlockReplies.ReadmitReply> callReadmitScript(
      RedlockServer server, byte[]... extraArgs) {
    // A restarted server must wait for the longest lease, plus 1% and 2 ms for clock drift.
    long waitMillis = maxLeaseMillis + maxLeaseMillis / 100 + 2;
    byte[][] args = new byte[2 + extraArgs.length][];
    args[0] = configFingerprint;
    args[1] = ScriptArguments.paddedMillis(waitMillis);
    System.arraycopy(extraArgs, 0, args, 2, extraArgs.length);
    return server.callScript(
        RedlockScript.REDLOCK_READMIT.text(),
        "READMIT",
        ERROR_SUBJECT,
        RedlockKeys.forServerState(),
        args,
        RedlockReplies::decodeReadmit);
  }

  CompletionStage<RedlockReplies.CountersReply> readTokenCounters(RedlockServer server) {
    return server.callScript(
        RedlockScript.REDLOCK_COUNTERS.text(),
        "COUNTERS",
        ERROR_SUBJECT,
        RedlockKeys.forServerState(),
        new byte[][] {configFingerprint},
        RedlockReplies::decodeCounters);
  }

  CompletionStage<RedlockReplies.InspectReply> inspectLease(RedlockServer server, String name) {
    return server.callScript(
        RedlockScript.REDLOCK_INSPECT.text(),
        "INSPECT",
        "the lease " + name,
        RedlockKeys.forLock(name),
        new byte[][] {configFingerprint()},
        RedlockReplies::decodeInspection);
  }

  <T> CompletionStage<T> withTimeout(long nanos, RedlockServer server, CompletionStage<T> stage) {
    CompletableFuture<T> result = new CompletableFuture<>();
    SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
    RedlockRound<T> round =
        new RedlockRound<>(
            serial,
            environment,
            List.of(server),
            size(),
            nanos,
            each -> stage,
            (each, reply, error) -> {
              if (error != null) {
                result.completeExceptionally(error);
              } else {
                result.complete(reply);
              }
            });
    CompletionStage<T> done = result;
    done.whenComplete((reply, error) -> serial.execute(round::stopWaiting));
    serial.execute(round::start);
    return result;
  }

  static byte[] ascii(String text) {
    return text.getBytes(US_ASCII);
  }

  static StoreException closedException(String operation, String name) {
    return StoreErrors.storeClosed(operation, "the lease " + name);
  }

  boolean close() {
    if (!closed.compareAndSet(false, true)) {
      return false;
    }
    servers.forEach(RedlockServer::close);
    return true;
  }

  static void logTaskFailure(Throwable failure) {
    System.getLogger("dev.paddock.redis")
        .log(System.Logger.Level.ERROR, "a Redlock task failed", failure);
  }
}
