/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.StoreException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.proto.CreateRequest;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests within one ZooKeeper session. It never retries them, in this session or the next.
 * Futures fail with a {@link KeeperException}, or with a {@link StoreException} after a timeout.
 */
final class Session {
  private final ZooKeeper handle;
  private final long id;
  private final Duration sessionTimeout;
  private final Environment environment;
  private final Duration commandTimeout;
  private final Object lock = new Object();
  private final SessionExpiryTracker expiryTracker;

  /** Wraps a client that last contacted the leader at {@code leaderContactNanos} or later. */
  Session(
      ZooKeeper handle, Environment environment, Duration commandTimeout, long leaderContactNanos) {
    this.handle = handle;
    this.id = handle.getSessionId();
    this.sessionTimeout = Duration.ofMillis(handle.getSessionTimeout());
    this.environment = environment;
    this.commandTimeout = commandTimeout;
    this.expiryTracker = new SessionExpiryTracker(sessionTimeout.toNanos(), leaderContactNanos);
  }

  record NodeData(String text, Stat stat) {
    static NodeData of(byte @Nullable [] data, Stat stat) {
      return new NodeData(data == null ? "" : new String(data, UTF_8), stat);
    }
  }

  /** A write's result, and the earliest time at which the session can now expire. */
  record WriteResult<T>(T value, long earliestExpiryNanos) {}

  @SuppressWarnings("ReferenceEquality") // Each session has its own ZooKeeper instance.
  boolean usesHandle(ZooKeeper other) {
    return handle == other;
  }

  ZooKeeper handle() {
    return handle;
  }

  /** Returns the session timeout that was negotiated with the server. */
  Duration sessionTimeout() {
    return sessionTimeout;
  }

  boolean ownsNode(Stat stat) {
    return stat.getEphemeralOwner() == id;
  }

  private interface ReplyCallback<T> {
    void accept(int code, String path, @Nullable T value);
  }

  private interface AsyncRequest<T> {
    void send(ReplyCallback<T> answer);
  }

  private <T> CompletableFuture<T> send(String operation, String path, AsyncRequest<T> request) {
    CompletableFuture<T> result = new CompletableFuture<>();
    long sentNanos = environment.nanoTime();
    Environment.Timer deadline;
    try {
      deadline =
          environment.schedule(
              () -> result.completeExceptionally(timeoutException(operation, path)),
              commandTimeout.toNanos());
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(ZkErrors.storeClosed(operation, path));
      return result;
    }
    request.send((code, answered, value) -> {
      deadline.cancel();
      KeeperException.Code known = KeeperException.Code.get(code);
      if (known == KeeperException.Code.OK || known == KeeperException.Code.NONODE) {
        recordReply(sentNanos);
      }
      if (known == KeeperException.Code.OK && value != null) {
        result.complete(value);
      } else {
        result.completeExceptionally(
            KeeperException.create(
                known == null ? KeeperException.Code.SYSTEMERROR : known, answered));
      }
    });
    return result;
  }

  private StoreException timeoutException(String operation, String path) {
    return StoreFailures.unknownOutcome(
        operation
            + " of "
            + path
            + ": ZooKeeper did not answer within "
            + commandTimeout.toMillis()
            + " ms: it is slow, unreachable or has no quorum, or commandTimeout is too short");
  }

  private void recordReply(long sentNanos) {
    synchronized (lock) {
      expiryTracker.recordReply(sentNanos);
    }
  }

  private <T> WriteResult<T> recordWrite(T value, long sentNanos) {
    synchronized (lock) {
      return new WriteResult<>(value, expiryTracker.recordWrite(sentNanos));
    }
  }

  CompletableFuture<WriteResult<Stat>> create(CreateRequest request) {
    long sentNanos = environment.nanoTime();
    return this.<Stat>send(
            "ACQUIRE",
            request.getPath(),
            answer ->
                handle.create(
                    request.getPath(),
                    request.getData(),
                    request.getAcl(),
                    CreateMode.EPHEMERAL,
                    (code, path, context, name, stat) -> answer.accept(code, path, stat),
                    null))
        .thenApply(stat -> recordWrite(stat, sentNanos));
  }

  CompletableFuture<NodeData> read(String operation, String path) {
    return send(
        operation,
        path,
        answer ->
            handle.getData(
                path,
                false,
                (code, asked, context, data, stat) ->
                    answer.accept(code, asked, stat == null ? null : NodeData.of(data, stat)),
                null));
  }

  /**
   * Reads a node after a no-op write. The write needs a quorum, so its success proves that the read
   * is up to date and that the session is alive.
   */
  CompletableFuture<WriteResult<NodeData>> readWithQuorum(String operation, String path) {
    long sentNanos = environment.nanoTime();
    CompletableFuture<List<?>> checked =
        send(
            operation,
            path,
            answer ->
                handle.multi(
                    List.of(Op.check(path, -1)),
                    (code, asked, context, results) -> answer.accept(code, path, results),
                    null));
    // A session's requests run in order, so the read need not wait for the write's reply.
    CompletableFuture<NodeData> read = read(operation, path);
    return checked.thenCombine(read, (results, node) -> recordWrite(node, sentNanos));
  }

  CompletableFuture<Boolean> delete(String path, int version) {
    return send(
        "RELEASE",
        path,
        answer ->
            handle.delete(
                path, version, (code, asked, context) -> answer.accept(code, asked, true), null));
  }

  /** Sets a watch on a node. A missing node is watched too, but the future fails with NONODE. */
  CompletableFuture<Stat> watch(String path, Watcher watcher) {
    return send(
        "WATCH",
        path,
        answer ->
            handle.exists(
                path,
                watcher,
                (code, asked, context, stat) -> answer.accept(code, asked, stat),
                null));
  }

  /** Removes a watch. If this fails, the watch stays until it fires or the session ends. */
  void unwatch(String path, Watcher watcher) {
    handle.removeWatches(
        path, watcher, Watcher.WatcherType.Data, true, (code, asked, context) -> {}, null);
  }
}
