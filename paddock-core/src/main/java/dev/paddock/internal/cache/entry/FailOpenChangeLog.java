/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.async.Backoff;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.outbox.ChangeLog;
import dev.paddock.internal.cache.outbox.Invalidation;
import dev.paddock.internal.cache.protocol.ChangeLogRequest;
import dev.paddock.spi.Environment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Skips the outbox's {@link ChangeLog} while Redis denies access to it, or while the log's shard is
 * down and the cached key's shard is up.
 */
public final class FailOpenChangeLog implements ChangeLog {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final long REPLY_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long MIN_RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long MAX_RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** The store operations that the change log needs. No stage may stay incomplete forever. */
  public interface Store {
    CompletionStage<List<Long>> send(List<ChangeLogRequest> requests);

    boolean mayBeOnOtherShard(Invalidation target);

    /** Sends a read to the target's server, to find out whether it responds. */
    CompletionStage<?> ping(Invalidation target);

    boolean isClosed();
  }

  private final Environment env;
  private final Store store;
  private final Predicate<Throwable> isRefusal;
  private final BatchedChangeLog log;
  private final AtomicBoolean skipped = new AtomicBoolean();
  private final AtomicBoolean probeScheduled = new AtomicBoolean();
  private final AtomicBoolean reportingLoss = new AtomicBoolean();

  public FailOpenChangeLog(Environment env, Store store, Predicate<Throwable> isRefusal) {
    this.env = env;
    this.store = store;
    this.isRefusal = isRefusal;
    this.log = new BatchedChangeLog(env, store::send);
  }

  @Override
  public CompletableFuture<?> record(byte[] subject, long writer, @Nullable Invalidation target) {
    return sendUnlessSkipped(() -> log.record(subject, writer), target)
        .whenComplete((recorded, failure) -> {
          // Without a target, no caller waits for this change or will record it again.
          if (failure != null && target == null) {
            log.markChangesLost();
            reportLostChanges();
          }
        });
  }

  @Override
  public CompletableFuture<Boolean> isUnchanged(
      List<byte[]> subjects, long sinceNanos, long writer, @Nullable Invalidation target) {
    return sendUnlessSkipped(() -> log.isUnchanged(subjects, sinceNanos, writer), target)
        .exceptionally(outage -> false);
  }

  @Override
  public boolean isAvailable() {
    return !skipped.get();
  }

  private CompletableFuture<Boolean> sendUnlessSkipped(
      Supplier<CompletableFuture<Boolean>> command, @Nullable Invalidation target) {
    if (skipped.get()) {
      return completedFuture(true);
    }
    Supplier<CompletableFuture<Boolean>> unlessRefused =
        () -> command.get().exceptionallyCompose(this::skipIfRefused);
    if (target == null || !store.mayBeOnOtherShard(target)) {
      return unlessRefused.get();
    }
    ReplyWatchdog watch = new ReplyWatchdog(unlessRefused, target);
    watch.watchReply(unlessRefused.get(), false);
    return watch.result;
  }

  private CompletableFuture<Boolean> skipIfRefused(Throwable failure) {
    Throwable cause = FutureErrors.unwrap(failure);
    if (!(cause instanceof BatchedChangeLog.LogRefusedException) && !isRefusal.test(cause)) {
      if (log.replyCount() == 0) {
        scheduleProbe();
      }
      return CompletableFuture.failedFuture(cause);
    }
    skip("Redis refuses it. Check that it allows scripts, that key, HGET, HSET and HDEL.");
    return completedFuture(true);
  }

  /**
   * Waits for the change log's reply to one request. If the reply is late or fails, pings the
   * cached key's shard. If two pings succeed before the log answers, skips the log. One ping is not
   * enough, because the log's shard and the key's may both be just recovering.
   */
  private final class ReplyWatchdog {
    final CompletableFuture<Boolean> result = new CompletableFuture<>();
    private final Supplier<CompletableFuture<Boolean>> command;
    private final Invalidation target;

    ReplyWatchdog(Supplier<CompletableFuture<Boolean>> command, Invalidation target) {
      this.command = command;
      this.target = target;
    }

    void watchReply(CompletableFuture<Boolean> reply, boolean shardAnswered) {
      long replies = log.replyCount();
      CompletableFuture<Boolean> overdue = new CompletableFuture<>();
      Environment.Timer timer = schedule(() -> overdue.complete(true), REPLY_TIMEOUT_NANOS);
      var _ =
          reply.whenComplete((answer, failure) -> {
            timer.cancel();
            if (failure == null) {
              result.complete(answer);
            } else {
              overdue.complete(true);
            }
          });
      var _ = overdue.whenComplete((due, never) -> onReplyOverdue(reply, replies, shardAnswered));
    }

    private void onReplyOverdue(
        CompletableFuture<Boolean> reply, long replies, boolean shardAnswered) {
      if (log.replyCount() != replies && !reply.isDone()) {
        // Keep waiting: the log is responding, and this request is only queued behind others.
        watchReply(reply, false);
        return;
      }
      store
          .ping(target)
          .whenComplete((pong, outage) -> {
            if (result.isDone()) {
              return;
            }
            if (outage == null && !shardAnswered) {
              watchReply(reply.isCompletedExceptionally() ? command.get() : reply, true);
            } else if (outage == null && log.replyCount() == replies) {
              skip("its shard does not answer.");
              result.complete(true);
            } else {
              var _ = reply.exceptionally(result::completeExceptionally);
            }
          });
    }
  }

  /**
   * Schedules another request to a change log that has never answered, to find out whether Redis
   * denies access. Until the log answers or is skipped, loads that check it cannot store values.
   */
  private void scheduleProbe() {
    if (!store.isClosed() && probeScheduled.compareAndSet(false, true)) {
      schedule(
          () -> {
            probeScheduled.set(false);
            var _ = isUnchanged(List.of(new byte[0]), 0, ANONYMOUS_WRITER, null);
          },
          MIN_RETRY_DELAY_NANOS);
    }
  }

  private void skip(String reason) {
    if (!skipped.getAndSet(true)) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "The outbox cannot use the hash "
              + REDIS_KEY
              + ", so a late put or a transaction's snapshot may leave an old value in the cache: "
              + reason);
      log.markChangesLost();
      retryUntilAnswered(this::resume);
    }
  }

  /** Starts using the log again, and marks all keys as changed because changes went unrecorded. */
  private void resume() {
    skipped.set(false);
    log.markChangesLost();
    reportLostChanges();
    LOGGER.log(System.Logger.Level.INFO, "The outbox uses the hash " + REDIS_KEY + " again.");
  }

  /** Reports to the log that changes went unrecorded, without waiting for another request. */
  private void reportLostChanges() {
    if (log.hasUnreportedLoss() && reportingLoss.compareAndSet(false, true)) {
      retryUntilAnswered(() -> {
        reportingLoss.set(false);
        // Another change may have been lost after the answered request was sent.
        reportLostChanges();
      });
    }
  }

  private void retryUntilAnswered(Runnable then) {
    retryUntilAnswered(new Backoff(MIN_RETRY_DELAY_NANOS, MAX_RETRY_DELAY_NANOS), then);
  }

  private void retryUntilAnswered(Backoff backoff, Runnable then) {
    var _ =
        log.isUnchanged(List.of(new byte[0]), 0, ANONYMOUS_WRITER)
            .whenComplete((answer, failure) -> {
              if (failure == null) {
                then.run();
              } else if (!store.isClosed()) {
                schedule(() -> retryUntilAnswered(backoff, then), backoff.nextNanos());
              }
            });
  }

  private Environment.Timer schedule(Runnable task, long delayNanos) {
    try {
      return env.schedule(task, delayNanos);
    } catch (RejectedExecutionException engineClosed) {
      return () -> {};
    }
  }
}
