/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.StoreException;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.Backoff;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The redirect and retry policy of all clients. Thread-safe; never blocks.
 *
 * <pre>
 * MOVED                               follow, and refresh the topology
 * ASK                                 follow once, after ASKING
 * TRYAGAIN after ASK                  resend with one key declared
 * TRYAGAIN                            back off and start over
 * CLUSTERDOWN, MASTERDOWN, READONLY   refresh; on a cluster, back off and start over
 * no reply                            refresh; start over if redirected or the primary changed
 * </pre>
 *
 * <p>Retries are safe, because every script may run twice or late. They end within one command
 * timeout, counted from the first failure. PARTIAL, LOADING, BUSY, OOM and NOPERM are not retried.
 * TRYAGAIN is normal for a fill during a slot migration, since one of its keys is missing.
 *
 * <p>This replaces Lettuce's routing, which queues for a dead node indefinitely. Lettuce also hides
 * what a retry must know: whether the command may have run, the time left and which node answered.
 *
 * @param <N> the client's handle of a server
 */
public final class CommandRouter<N> {
  /**
   * The fraction of the command timeout that retries may use. Stopping early lets the caller see
   * the real error instead of a timeout.
   */
  private static final double RETRY_BUDGET_FRACTION = 0.9;

  private static final int MAX_REDIRECTS = 5;
  private static final long MIN_BACKOFF_NANOS = 5_000_000;
  private static final long MAX_BACKOFF_NANOS = 100_000_000;

  /** The topology as a client knows it. No method blocks. */
  public interface ServerLookup<N> {
    /** Returns the slot of a key; the same for all keys outside a cluster. */
    default int slotOf(byte[] key) {
      return 0;
    }

    @Nullable N primary(int slot);

    /** Returns the target of a redirect. An empty {@code host} means the host of {@code from}. */
    default N redirectTarget(N from, String host, int port) {
      return from;
    }

    void refreshTopology();

    default boolean isCluster() {
      return false;
    }

    /** Returns whether this is a cluster that runs Redis 7 or later. */
    default boolean isAtLeastVersion7() {
      return false;
    }
  }

  public enum SendMode {
    PLAIN,
    ASKING,
    /**
     * Preceded by ASKING, and with the script's second key moved from KEYS to the end of ARGV.
     * During a slot migration, the new primary rejects a two-key command unless both keys exist.
     * Leaving a key undeclared is safe, because ASK means that neither key is on the old primary.
     */
    ASKING_ONE_KEY
  }

  /** Sends a command to one server. Called again for each redirect or retry. */
  @FunctionalInterface
  public interface Command<N, T extends @Nullable Object> {
    CompletionStage<T> send(N server, int slot, SendMode mode);
  }

  private final Environment environment;
  private final ServerLookup<N> servers;
  private final long retryBudgetNanos;
  private final Set<RoutedCall<?>> awaitingRetry = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public CommandRouter(Environment environment, ServerLookup<N> servers, long commandNanos) {
    this.environment = environment;
    this.servers = servers;
    this.retryBudgetNanos = (long) (commandNanos * RETRY_BUDGET_FRACTION);
  }

  public <T extends @Nullable Object> CompletionStage<T> send(byte[] key, Command<N, T> command) {
    return startCall(servers.slotOf(key), command, false);
  }

  /**
   * Sends a keyless command, such as SCAN, to the primary that owns {@code key}. A cluster never
   * redirects keyless commands, so this method first reads the key there to detect a moved slot.
   */
  public <T> CompletionStage<T> sendKeyless(
      byte[] key, Command<N, byte @Nullable []> read, Command<N, T> command) {
    if (!servers.isCluster()) {
      return send(key, command);
    }
    return send(
        key,
        (server, slot, mode) -> {
          CompletableFuture<T> result = new CompletableFuture<>();
          read.send(server, slot, mode)
              .whenComplete((value, error) -> {
                if (error == null || isSlotMigrationError(error)) {
                  forwardResult(command.send(server, slot, mode), result);
                } else {
                  result.completeExceptionally(error);
                }
              });
          return result;
        });
  }

  private <T extends @Nullable Object> CompletionStage<T> startCall(
      int slot, Command<N, T> command, boolean splittable) {
    RoutedCall<T> attempt = new RoutedCall<>(slot, command, splittable);
    attempt.sendToPrimary();
    return attempt.result;
  }

  /** Reads with one MGET per slot, and key by key from a slot that is migrating. */
  public List<CompletionStage<byte @Nullable []>> getAll(
      List<byte[]> keys,
      RedisTransport transport,
      Function<List<byte[]>, Command<N, List<byte @Nullable []>>> mget) {
    Map<Integer, List<Integer>> bySlot = new LinkedHashMap<>();
    List<CompletableFuture<byte @Nullable []>> results = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      bySlot.computeIfAbsent(servers.slotOf(keys.get(i)), slot -> new ArrayList<>()).add(i);
      results.add(new CompletableFuture<>());
    }
    bySlot.forEach((slot, indexes) -> {
      List<byte[]> names = indexes.stream().map(keys::get).toList();
      if (names.size() == 1) {
        forwardResult(transport.get(names.get(0)), results.get(indexes.get(0)));
        return;
      }
      Iterator<Integer> next = indexes.iterator();
      for (var reply :
          RedisTransport.each(startCall(slot, mget.apply(names), true), names.size())) {
        int index = next.next();
        reply.whenComplete((value, error) ->
            forwardResult(
                isSlotMigrationError(error) ? transport.get(keys.get(index)) : reply,
                results.get(index)));
      }
    });
    return List.copyOf(results);
  }

  private static <T extends @Nullable Object> void forwardResult(
      CompletionStage<T> from, CompletableFuture<T> to) {
    from.whenComplete((value, error) -> {
      if (error == null) {
        to.complete(value);
      } else {
        to.completeExceptionally(error);
      }
    });
  }

  private static boolean isSlotMigrationError(@Nullable Throwable error) {
    if (!(error instanceof RedisReplyException reply)) {
      return false;
    }
    ClusterError.Kind kind = ClusterError.of(reply).kind();
    return kind == ClusterError.Kind.ASK || kind == ClusterError.Kind.TRY_AGAIN;
  }

  public int awaitingRetryCount() {
    return awaitingRetry.size();
  }

  /** Fails the commands that are waiting for their next try. */
  public void close() {
    closed = true;
    awaitingRetry.forEach(RoutedCall::failAsClosed);
  }

  /** One command with its redirects and retries, which run one at a time and so need no lock. */
  private final class RoutedCall<T extends @Nullable Object> {
    final CompletableFuture<T> result = new CompletableFuture<>();
    private final int slot;
    private final Command<N, T> command;
    private final boolean callerRetriesPerKey;
    private long retryDeadlineNanos;
    private @Nullable StoreException unknownOutcomeError;
    private int redirectCount;
    private @Nullable Backoff backoff;

    RoutedCall(int slot, Command<N, T> command, boolean callerRetriesPerKey) {
      this.slot = slot;
      this.command = command;
      this.callerRetriesPerKey = callerRetriesPerKey;
    }

    void sendToPrimary() {
      redirectCount = 0;
      N primary = servers.primary(slot);
      if (primary == null) {
        servers.refreshTopology();
        backOff(StoreFailures.noEffect("not sent to Redis: no node has slot " + slot));
      } else {
        send(primary, SendMode.PLAIN);
      }
    }

    private void send(N server, SendMode mode) {
      command
          .send(server, slot, mode)
          .whenComplete((value, error) -> {
            if (error == null) {
              result.complete(value);
            } else if (error instanceof RedisReplyException reply) {
              onErrorReply(server, mode, reply);
            } else {
              onNoReply(server, error);
            }
          });
    }

    private void onErrorReply(N server, SendMode mode, RedisReplyException error) {
      if (callerRetriesPerKey && isSlotMigrationError(error)) {
        result.completeExceptionally(error);
        return;
      }
      ClusterError reply = ClusterError.of(error);
      switch (reply.kind()) {
        case MOVED -> {
          servers.refreshTopology();
          followRedirect(server, reply, SendMode.PLAIN, error);
        }
        case ASK -> followRedirect(server, reply, SendMode.ASKING, error);
        case TRY_AGAIN -> {
          // If Redis 7 or later redirected with ASK, neither key is on the old primary, so resend
          // with only the first key declared. Otherwise a key may still be there, so back off.
          if (mode == SendMode.ASKING && servers.isAtLeastVersion7()) {
            send(server, SendMode.ASKING_ONE_KEY);
          } else {
            backOff(error);
          }
        }
        case FAILOVER -> {
          servers.refreshTopology();
          if (servers.isCluster()) {
            backOff(error);
          } else {
            fail(error);
          }
        }
        case OTHER -> {
          // Report NOSCRIPT even if an earlier try had an unknown outcome. The caller needs to see
          // NOSCRIPT to fall back to EVAL.
          if (RedisError.of(error) == RedisError.NO_SCRIPT) {
            unknownOutcomeError = null;
          }
          fail(error);
        }
      }
    }

    private void followRedirect(
        N from, ClusterError reply, SendMode mode, RedisReplyException error) {
      if (++redirectCount > MAX_REDIRECTS || reply.port() == 0) {
        backOff(error);
      } else {
        send(servers.redirectTarget(from, reply.host(), reply.port()), mode);
      }
    }

    private void onNoReply(N server, Throwable error) {
      servers.refreshTopology();
      if (error instanceof StoreException lost && lost.mayHaveHappened()) {
        unknownOutcomeError = lost;
      }
      if (!closed && (redirectCount > 0 || !server.equals(servers.primary(slot)))) {
        backOff(error);
      } else {
        fail(error);
      }
    }

    private void backOff(Throwable error) {
      long now = environment.nanoTime();
      if (backoff == null) {
        backoff = new Backoff(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
        retryDeadlineNanos = now + retryBudgetNanos;
      }
      long delay = backoff.nextJitteredNanos(environment.randomLong());
      if (now + delay - retryDeadlineNanos >= 0
          || awaitingRetry.size() >= ConnectionPolicy.MAX_PENDING_COMMANDS) {
        fail(error);
        return;
      }
      awaitingRetry.add(this);
      if (closed) {
        failAsClosed();
        return;
      }
      try {
        environment.schedule(
            () -> {
              if (awaitingRetry.remove(this)) {
                sendToPrimary();
              }
            },
            delay);
      } catch (RejectedExecutionException closing) {
        failAsClosed();
      }
    }

    void failAsClosed() {
      if (awaitingRetry.remove(this)) {
        fail(StoreFailures.noEffect("not sent to Redis: the connection was closed"));
      }
    }

    private void fail(Throwable error) {
      result.completeExceptionally(unknownOutcomeError == null ? error : unknownOutcomeError);
    }
  }
}
