/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.async.Backoff;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.RedisAddress.HostPort;
import dev.paddock.spi.Environment;
import java.lang.System.Logger.Level;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Polls every Sentinel, and moves a store to the primary that they name. Thread-safe; never blocks.
 *
 * <p>If they disagree, the highest configuration epoch wins, as it does among the Sentinels. With
 * equal or unknown epochs, the answer that changed last wins. Ties go to the first Sentinel.
 *
 * <p>Polling is necessary because, after SENTINEL FAILOVER, the old primary still accepts writes
 * for ten seconds or more. Subscribing to {@code +switch-master} would gain at most 250 ms, and
 * could not replace the poll. The leading Sentinel sends that event only after reconfiguring the
 * other replicas, a disconnect loses it, and an ACL may forbid it.
 */
public final class SentinelWatch {
  private static final System.Logger log = System.getLogger("dev.paddock.redis");
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MAX_RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long a Sentinel's last answer stays valid after the Sentinel starts failing. This gives the
   * other Sentinels time to learn of the primary in that answer.
   */
  private static final long ANSWER_TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A client's connection to one Sentinel. No method blocks or throws. */
  public interface SentinelClient {
    String address();

    /**
     * Sends {@code SENTINEL subcommand name}, connecting first if need be. Calls never overlap.
     *
     * @return the flattened reply, a {@link RedisReplyException} for an error reply, or another
     *     failure once the client's timeout is over
     */
    CompletionStage<List<byte[]>> sendCommand(String subcommand, String name);

    void close();
  }

  private record Answer(HostPort primary, long configEpoch, long changeSequence) {}

  private final Environment environment;
  private final String primaryName;
  private final ConnectErrors connectErrors;
  private final Redactor redactor;
  private final List<Poller> pollers;
  private final SerialExecutor serial =
      new SerialExecutor(thrown -> log.log(Level.ERROR, "Watching the Sentinels failed", thrown));
  private final CompletableFuture<HostPort> firstPrimary = new CompletableFuture<>();
  private volatile boolean closed;

  // Only tasks that run on `serial` access these fields and those of the pollers.
  private @Nullable Function<HostPort, CompletionStage<?>> primaryChangeCallback;
  private @Nullable HostPort currentPrimary;
  private @Nullable HostPort lastFailedPrimary;
  private boolean switchingPrimary;

  /**
   * The pause after a failed switch to a new primary. The retry also waits for the next poll, so
   * the limit is one poll interval below the longest retry delay.
   */
  private final Backoff switchBackoff =
      new Backoff(POLL_INTERVAL_NANOS, MAX_RETRY_DELAY_NANOS - POLL_INTERVAL_NANOS);

  private long answerChangeCount;

  /** Creates a watch that owns the Sentinel connections, and closes them in {@link #close}. */
  public SentinelWatch(
      Environment environment,
      String primaryName,
      List<? extends SentinelClient> sentinels,
      ConnectErrors connectErrors,
      Redactor redactor) {
    this.environment = environment;
    this.primaryName = primaryName;
    this.connectErrors = connectErrors;
    this.redactor = redactor;
    this.pollers = sentinels.stream().map(Poller::new).toList();
  }

  /** Starts polling, and returns the primary to connect to. Fails if no Sentinel names one. */
  public CompletableFuture<HostPort> start() {
    serial.execute(() -> pollers.forEach(Poller::poll));
    return firstPrimary;
  }

  /**
   * Registers the callback that switches the store to a new primary. Its calls never overlap.
   *
   * @param callback must not block or throw. Its stage fails if the server is a replica or is
   *     unreachable, and the switch is then retried
   */
  public void setPrimaryChangeCallback(Function<HostPort, CompletionStage<?>> callback) {
    serial.execute(() -> this.primaryChangeCallback = callback);
  }

  public void close() {
    closed = true;
    firstPrimary.cancel(false);
    pollers.forEach(each -> each.sentinel.close());
  }

  private @Nullable HostPort reportedPrimary() {
    return pollers.stream()
        .filter(each -> !each.answerExpired)
        .map(each -> each.lastAnswer)
        .filter(Objects::nonNull)
        .max(
            Comparator.comparingLong(Answer::configEpoch).thenComparingLong(Answer::changeSequence))
        .map(Answer::primary)
        .orElse(null);
  }

  private void completeFirstPrimary() {
    if (firstPrimary.isDone()) {
      return;
    }
    currentPrimary = reportedPrimary();
    List<Throwable> errors =
        pollers.stream().map(each -> each.lastPollFailure).filter(Objects::nonNull).toList();
    if (currentPrimary != null) {
      firstPrimary.complete(currentPrimary);
    } else if (errors.size() < pollers.size()) {
      firstPrimary.completeExceptionally(connectErrors.unknownPrimaryName());
    } else {
      firstPrimary.completeExceptionally(connectErrors.noSentinelAnswered(errors));
    }
  }

  private void switchPrimaryIfNeeded() {
    HostPort next = reportedPrimary();
    if (primaryChangeCallback == null
        || switchingPrimary
        || next == null
        || next.equals(currentPrimary)) {
      return;
    }
    if (!next.equals(lastFailedPrimary)) {
      switchBackoff.reset();
    }
    switchingPrimary = true;
    primaryChangeCallback
        .apply(next)
        .whenComplete((done, failure) -> runSerially(() -> onSwitchResult(next, failure)));
  }

  private void onSwitchResult(HostPort next, @Nullable Throwable failure) {
    String message =
        "The Sentinels name "
            + RedisUriText.formatAddress(next.name(), next.port())
            + " as the primary of "
            + primaryName;
    if (failure == null) {
      log.log(Level.INFO, message + ", and Paddock has moved there");
      currentPrimary = next;
      lastFailedPrimary = null;
      switchingPrimary = false;
      return;
    }
    log.log(
        next.equals(lastFailedPrimary) ? Level.DEBUG : Level.WARNING,
        message
            + ", but Paddock can't move there yet: "
            + ConnectErrors.describeConnectFailure(failure, redactor));
    lastFailedPrimary = next;
    runLater(
        () -> switchingPrimary = false, switchBackoff.nextJitteredNanos(environment.randomLong()));
  }

  private void runSerially(Runnable task) {
    serial.execute(() -> {
      if (!closed) {
        task.run();
      }
    });
  }

  private void runLater(Runnable task, long nanos) {
    try {
      environment.schedule(() -> runSerially(task), nanos);
    } catch (RejectedExecutionException closing) {
      closed = true;
    }
  }

  private static @Nullable HostPort parseAddress(List<byte[]> reply) {
    return reply.size() == 2
        ? new HostPort(decodeUtf8(reply.get(0)), Integer.parseInt(decodeUtf8(reply.get(1))))
        : null;
  }

  private static long parseConfigEpoch(List<byte[]> fields) {
    for (int i = 0; i + 1 < fields.size(); i += 2) {
      if (decodeUtf8(fields.get(i)).equals("config-epoch")) {
        return Long.parseLong(decodeUtf8(fields.get(i + 1)));
      }
    }
    return 0;
  }

  private static String decodeUtf8(byte[] bytes) {
    return new String(bytes, UTF_8);
  }

  /** Polls one Sentinel independently, so that a hung Sentinel does not delay the others. */
  private final class Poller {
    final SentinelClient sentinel;
    final Backoff backoff = new Backoff(RETRY_DELAY_NANOS, MAX_RETRY_DELAY_NANOS);
    boolean polledOnce;
    @Nullable Answer lastAnswer;
    @Nullable Throwable lastPollFailure;
    boolean failing;
    long failingSinceNanos;
    boolean answerExpired;

    Poller(SentinelClient sentinel) {
      this.sentinel = sentinel;
    }

    void poll() {
      // Read the config-epoch again after a failure, because the Sentinel may have restarted
      // without its configuration.
      Answer previous = failing ? null : lastAnswer;
      sentinel
          .sendCommand("GET-MASTER-ADDR-BY-NAME", primaryName)
          .thenCompose(reply -> resolveConfigEpoch(parseAddress(reply), previous))
          .whenComplete((answer, failure) -> runSerially(() -> onPollResult(answer, failure)));
    }

    /**
     * Pairs the primary with its configuration epoch. If {@code previous} has the same primary, its
     * epoch is reused. Otherwise the epoch is read with SENTINEL MASTER. That command's reply also
     * has an address, which is ignored because it is stale during a failover.
     */
    private CompletionStage<@Nullable Answer> resolveConfigEpoch(
        @Nullable HostPort primary, @Nullable Answer previous) {
      if (primary == null || (previous != null && previous.primary().equals(primary))) {
        return CompletableFuture.completedFuture(primary == null ? null : previous);
      }
      return sentinel
          .sendCommand("MASTER", primaryName)
          .exceptionallyCompose(failure ->
              FutureErrors.unwrap(failure) instanceof RedisReplyException
                  ? CompletableFuture.completedFuture(List.of())
                  : CompletableFuture.failedFuture(failure))
          .thenApply(fields -> new Answer(primary, parseConfigEpoch(fields), 0));
    }

    private void onPollResult(@Nullable Answer answer, @Nullable Throwable failure) {
      polledOnce = true;
      lastPollFailure = failure == null ? null : FutureErrors.unwrap(failure);
      if (answer == null) {
        recordFailure();
      } else {
        recordAnswer(answer);
      }
      runLater(
          this::poll,
          failing ? backoff.nextJitteredNanos(environment.randomLong()) : POLL_INTERVAL_NANOS);
      if (firstPrimary.isDone()) {
        switchPrimaryIfNeeded();
      } else if (pollers.stream().allMatch(each -> each.polledOnce)) {
        completeFirstPrimary();
      } else if (answer != null) {
        runLater(SentinelWatch.this::completeFirstPrimary, POLL_INTERVAL_NANOS);
      }
    }

    private void recordAnswer(Answer answer) {
      long change = 0;
      if (lastAnswer != null) {
        change =
            lastAnswer.primary().equals(answer.primary())
                ? lastAnswer.changeSequence()
                : ++answerChangeCount;
      }
      lastAnswer = new Answer(answer.primary(), answer.configEpoch(), change);
      if (answerExpired) {
        log.log(Level.INFO, "The Sentinel at " + sentinel.address() + " answers again");
      }
      failing = false;
      backoff.reset();
      answerExpired = false;
    }

    private void recordFailure() {
      long now = environment.nanoTime();
      if (!failing) {
        failing = true;
        failingSinceNanos = now;
      } else if (!answerExpired && now - failingSinceNanos >= ANSWER_TTL_NANOS) {
        answerExpired = true;
        log.log(
            Level.WARNING,
            "The Sentinel at "
                + sentinel.address()
                + " does not name the primary of "
                + primaryName
                + ". Paddock follows a failover only while another one does. Cause: "
                + (lastPollFailure == null
                    ? "it knows no primary of that name"
                    : ConnectErrors.describeConnectFailure(lastPollFailure, redactor)));
      }
    }
  }
}
