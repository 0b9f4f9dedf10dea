/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import static java.util.Objects.requireNonNull;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseInspection;
import dev.paddock.LeaseListener;
import dev.paddock.LeaseOptions;
import dev.paddock.PaddockClosedException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.internal.Checks;
import dev.paddock.internal.DeadlineTimer;
import dev.paddock.internal.EventDispatcher;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.Backoff;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Acquires, tracks and releases the leases of one {@link dev.paddock.LeaseLock}. */
public final class LeaseEngine {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  private static final int MAX_NAME_LENGTH = 200;
  private static final long FIRST_BACKOFF_NANOS = 100_000_000L;
  private static final long MAX_BACKOFF_NANOS = 1_000_000_000L;

  private final Environment env;
  private final LeaseGateway gateway;
  private final LeaseGateway unreportedGateway;
  private final CompletionExecutor completionExecutor;
  private final DeadlineTimer deadlineTimer;
  private final EventDispatcher<LeaseEvent> events;
  private final ConcurrentHashMap<String, LeaseQueue> queues = new ConcurrentHashMap<>();
  private final Set<HeldLease> held = ConcurrentHashMap.newKeySet();
  private final Set<DelayedRelease> delayedReleases = ConcurrentHashMap.newKeySet();
  private final Set<RenewalAfterLoss> renewalsAfterLoss = ConcurrentHashMap.newKeySet();
  private final Queue<BackgroundRelease> pausedBackgroundReleases = new ConcurrentLinkedQueue<>();
  private final Queue<SentBackgroundRelease> sentBackgroundReleases = new ConcurrentLinkedQueue<>();
  private final LeaseIdentity identity;
  private final AtomicBoolean closed = new AtomicBoolean();

  sealed interface AcquireAnswer {}

  /** A granted lease. Its validity counts from when the request was sent. */
  record LockGrant(
      String name, String owner, long token, long sentNanos, long sentWallMillis, long validMillis)
      implements AcquireAnswer {}

  /** Another owner holds the lease, which expires in {@code leftMillis} (0 if unknown). */
  record HeldByAnother(long leftMillis) implements AcquireAnswer {}

  record UnsentRelease(
      String name, String owner, long retryWindowNanos, Consumer<@Nullable Boolean> onResult) {}

  private record BackgroundRelease(
      String name,
      String owner,
      long giveUpAtNanos,
      boolean wasAcquired,
      Backoff backoff,
      long pauseNanos) {
    BackgroundRelease(String name, String owner, long giveUpAtNanos, boolean wasAcquired) {
      this(
          name,
          owner,
          giveUpAtNanos,
          wasAcquired,
          new Backoff(FIRST_BACKOFF_NANOS, MAX_BACKOFF_NANOS),
          0);
    }

    BackgroundRelease withNextPause(long randomBits) {
      return new BackgroundRelease(
          name, owner, giveUpAtNanos, wasAcquired, backoff, backoff.nextJitteredNanos(randomBits));
    }
  }

  private record SentBackgroundRelease(String name, CompletableFuture<Boolean> mayHaveReleased) {}

  /** The future of an acquire. Its value is empty if another owner holds the lease. */
  static final class AcquireFuture extends CompletableFuture<Optional<Lease>> {
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
      return new CompletableFuture<>();
    }
  }

  /** Creates an engine, which takes over closing the store and the environment. */
  public LeaseEngine(
      Environment env,
      LeaseStore store,
      StoreOptions options,
      List<LeaseListener> listeners,
      LeaseIdentity identity) {
    this.identity = identity;
    this.env = env;
    this.completionExecutor = new CompletionExecutor(env);
    this.events = EventDispatcher.ofLeases(listeners);
    Duration timeout = store.patience(options.commandTimeout());
    this.deadlineTimer = new DeadlineTimer(env, timeout.toNanos());
    this.gateway =
        new LeaseGateway(
            store,
            deadlineTimer,
            events,
            OptionWording.current(),
            Checks.millisRoundedUp(timeout),
            env::nanoTime);
    this.unreportedGateway = gateway.withoutListeners();
  }

  Environment env() {
    return env;
  }

  CompletionExecutor completionExecutor() {
    return completionExecutor;
  }

  LeaseIdentity identity() {
    return identity;
  }

  Set<DelayedRelease> delayedReleases() {
    return delayedReleases;
  }

  Set<RenewalAfterLoss> renewalsAfterLoss() {
    return renewalsAfterLoss;
  }

  LeaseStore store() {
    return gateway.store();
  }

  LeaseGateway gateway() {
    return gateway;
  }

  LeaseGateway unreportedGateway() {
    return unreportedGateway;
  }

  EventDispatcher<LeaseEvent> events() {
    return events;
  }

  boolean isClosed() {
    return closed.get();
  }

  double randomUnit() {
    return env.randomUnit();
  }

  private String newOwner() {
    HexFormat hex = HexFormat.of();
    return hex.toHexDigits(env.randomLong()) + hex.toHexDigits(env.randomLong());
  }

  void logQueueFailure(Throwable error) {
    LOGGER.log(System.Logger.Level.ERROR, "a lease queue task failed", error);
  }

  void runCallback(Runnable task) {
    try {
      env.executor().execute(() -> runAndLogFailure(task));
    } catch (RejectedExecutionException e) {
      LOGGER.log(System.Logger.Level.DEBUG, "shut down before a callback could run", e);
    }
  }

  static void runAndLogFailure(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      LOGGER.log(System.Logger.Level.WARNING, "a lease callback failed", e);
    }
  }

  private static String checkName(String name) {
    requireNonNull(name, "name");
    if (name.isEmpty()
        || name.length() > MAX_NAME_LENGTH
        || name.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "the name of a lease must have 1 to "
              + MAX_NAME_LENGTH
              + " characters and no control characters, is \""
              + Checks.excerpt(name)
              + "\"");
    }
    Checks.encodeUtf8("the name of a lease", name);
    return name;
  }

  private void checkOptions(LeaseOptions options) {
    requireNonNull(options, "options");
    Duration time = options.leaseTime();
    Duration min = store().leaseTimeMin();
    Duration max = store().leaseTimeMax();
    if (!options.isLeaseTimePortable() && (time.compareTo(min) < 0 || time.compareTo(max) > 0)) {
      throw new IllegalArgumentException(
          "leaseTime must be between "
              + min
              + " and "
              + max
              + " on "
              + store().kind()
              + ", is "
              + time);
    }
    Duration longest = options.holdTimeMax();
    if (longest != null && longest.compareTo(time) < 0) {
      throw new IllegalArgumentException(
          "renewFor must not be shorter than leaseTime: it is "
              + longest
              + ", leaseTime is "
              + time);
    }
  }

  /** Acquires a lease, or returns empty if it is still taken after the wait time. */
  public Optional<Lease> tryAcquire(String name, LeaseOptions options) {
    PendingAcquire pending = startAcquire(name, options);
    try {
      return pending.result.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      pending.abandon();
      throw new PaddockInterruptedException("interrupted while waiting for the lease " + name, e);
    } catch (ExecutionException e) {
      throw withCallerStack(e.getCause());
    }
  }

  /** Recreates an asynchronous failure, so that it has the caller's stack trace. */
  private static RuntimeException withCallerStack(@Nullable Throwable error) {
    if (error instanceof StoreException e) {
      return new StoreException(String.valueOf(e.getMessage()), e, e.mayHaveHappened());
    }
    if (error instanceof PaddockClosedException e) {
      return new PaddockClosedException(String.valueOf(e.getMessage()));
    }
    return error instanceof RuntimeException e
        ? e
        : new IllegalStateException("acquiring failed", error);
  }

  public CompletableFuture<Optional<Lease>> tryAcquireAsync(String name, LeaseOptions options) {
    CompletableFuture<Optional<Lease>> result = new CompletableFuture<>();
    acquireForCaller(result, name, options, result::complete);
    return result;
  }

  /**
   * Acquires a lease without blocking, and fails the {@code caller} future if that goes wrong.
   * Completing or cancelling {@code caller} stops the wait.
   *
   * @param receiver receives the result on the executor, and returns false to have the lease
   *     released
   */
  void acquireForCaller(
      CompletableFuture<?> caller,
      String name,
      LeaseOptions options,
      Predicate<Optional<Lease>> receiver) {
    PendingAcquire pending = startAcquire(name, options);
    var _ =
        pending.result.whenCompleteAsync(
            (lease, error) -> {
              if (error != null) {
                caller.completeExceptionally(error);
              } else if (caller.isDone() || !receiver.test(lease)) {
                lease.ifPresent(DirectLeaseOps::releaseUnused);
              }
            },
            completionExecutor);
    var _ = caller.whenComplete((value, error) -> pending.stopWaiting());
  }

  private static final class PendingAcquire {
    final AcquireFuture result = new AcquireFuture();
    private @Nullable LeaseQueue queue;
    private LeaseQueue.@Nullable LeaseWaiter waiter;

    /** Cancels the wait, or returns false if it is already over. A later grant is released. */
    boolean stopWaiting() {
      boolean stopped = !result.isDone() && result.cancel(false);
      if (stopped && queue != null && waiter != null) {
        queue.remove(waiter);
      }
      return stopped;
    }

    /** Cancels the wait, and releases the lease even if it has already been granted. */
    void abandon() {
      if (!stopWaiting() && !result.isCompletedExceptionally()) {
        result.join().ifPresent(DirectLeaseOps::releaseUnused);
      }
    }
  }

  /** Acquires a lease. The future completes on a store's or the timer's thread. */
  CompletableFuture<Optional<Lease>> acquireDirectly(String name, LeaseOptions options) {
    return startAcquire(name, options).result;
  }

  /** Acquires a lease for Paddock's own use, of which listeners hear only if something fails. */
  CompletableFuture<Optional<Lease>> acquireUnreported(String name, LeaseOptions options) {
    return startUnreportedAcquire(name, options).result;
  }

  private PendingAcquire startUnreportedAcquire(String name, LeaseOptions options) {
    checkName(name);
    checkOptions(options);
    if (isClosed()) {
      throw new PaddockClosedException("closed: can't acquire the lease " + name);
    }
    PendingAcquire pending = new PendingAcquire();
    if (options.waitTime().isZero()) {
      acquireWithoutWaiting(name, options, pending.result);
    } else {
      LeaseQueue.LeaseWaiter waiter = new LeaseQueue.LeaseWaiter(options, pending.result);
      LeaseQueue queue =
          queues.compute(
              name,
              (n, present) -> {
                LeaseQueue one = present == null ? new LeaseQueue(this, n) : present;
                one.referenceCount++;
                return one;
              });
      pending.queue = queue;
      pending.waiter = waiter;
      queue.add(waiter);
    }
    return pending;
  }

  private PendingAcquire startAcquire(String name, LeaseOptions options) {
    long startNanos = env.nanoTime();
    PendingAcquire pending = startUnreportedAcquire(name, options);
    if (events.hasListeners()) {
      CompletionStage<Optional<Lease>> answered = pending.result;
      answered.whenComplete((lease, error) -> {
        if (error == null) {
          emitAcquireEvent(name, startNanos, lease);
        }
      });
    }
    return pending;
  }

  /**
   * Makes the only attempt of a caller that does not wait. An empty result tells the caller that
   * someone else is doing the work. But a lease that this process is still releasing can also cause
   * a refusal. If that may have happened, the attempt fails with an exception instead.
   */
  private void acquireWithoutWaiting(String name, LeaseOptions options, AcquireFuture result) {
    CompletionStage<Boolean> mayHaveReleased = flushBackgroundReleases(name);
    StoreCallback<AcquireAnswer> complete =
        (answer, error) -> {
          if (error != null) {
            result.completeExceptionally(error);
          } else if (answer instanceof LockGrant grant) {
            HeldLease lease = startHolding(grant, options);
            if (!result.complete(Optional.of(lease))) {
              DirectLeaseOps.releaseUnused(lease);
            }
          } else {
            mayHaveReleased.thenAccept(ownLease -> {
              if (ownLease) {
                failAcquire(
                    name,
                    "may have been refused by a lease that this process was still releasing; try again",
                    (none, failure) -> result.completeExceptionally(requireNonNull(failure)));
              } else {
                result.complete(Optional.empty());
              }
            });
          }
        };
    requestLease(name, options, LeaseRequest.Waiting.NOBODY, null, complete);
  }

  /**
   * Sends a lock's pending background releases now. Completes with true if any of them may have
   * freed a lease that this process still had in the store.
   */
  private CompletionStage<Boolean> flushBackgroundReleases(String name) {
    // Iterate over a copy, because a release that fails immediately joins the queue again.
    if (!pausedBackgroundReleases.isEmpty()) {
      pausedBackgroundReleases.stream()
          .filter(c -> c.name().equals(name))
          .toList()
          .forEach(this::resumeBackgroundRelease);
    }
    CompletionStage<Boolean> any = CompletableFuture.completedFuture(false);
    for (SentBackgroundRelease sent : sentBackgroundReleases) {
      if (sent.name().equals(name)) {
        any = any.thenCombine(sent.mayHaveReleased(), Boolean::logicalOr);
      }
    }
    return any;
  }

  private void emitAcquireEvent(String name, long startNanos, Optional<Lease> lease) {
    Duration waited = Duration.ofNanos(env.nanoTime() - startNanos);
    events.emit(
        lease.isPresent()
            ? new LeaseEvent.Acquired(name, lease.get().fencingToken(), waited)
            : new LeaseEvent.Refused(name, waited));
  }

  /** Keeps a queue registered until the matching call of {@link #releaseQueue}. */
  void retainQueue(LeaseQueue queue) {
    queues.computeIfPresent(
        queue.name(),
        (n, present) -> {
          present.referenceCount++;
          return present;
        });
  }

  void releaseQueue(LeaseQueue queue) {
    queues.computeIfPresent(
        queue.name(),
        (n, present) -> present == queue && --present.referenceCount == 0 ? null : present);
  }

  /** Requests the lease, and retries if concurrent requests blocked each other. Calls back once. */
  void requestLease(
      String name,
      LeaseOptions options,
      LeaseRequest.Waiting waiting,
      @Nullable UnsentRelease predecessor,
      StoreCallback<AcquireAnswer> answer) {
    requestLease(name, options, waiting, predecessor, null, answer);
  }

  private void requestLease(
      String name,
      LeaseOptions options,
      LeaseRequest.Waiting waiting,
      @Nullable UnsentRelease predecessor,
      @Nullable Long contestedSinceNanos,
      StoreCallback<AcquireAnswer> answer) {
    String owner = newOwner();
    long leaseMillis =
        LeaseDurations.clampToStore(LeaseDurations.wantedLeaseMillis(options), store());
    long sentNanos = env.nanoTime();
    long sentWallMillis = env.wallMillis();
    LeaseRequest request =
        new LeaseRequest(
            name,
            owner,
            leaseMillis,
            gateway.timeoutMillis(),
            waiting,
            identity.holder(),
            predecessor == null ? "" : predecessor.owner());
    gateway.<LeaseReply>call(
        "ACQUIRE",
        name,
        () -> gateway.sendAcquire(request),
        (reply, error) -> {
          if (predecessor != null) {
            completeHandover(predecessor, reply);
          }
          if (error != null) {
            if (error.mayHaveHappened()) {
              releaseInBackground(name, owner, leaseMillis);
            }
            answer.accept(null, error);
          } else if (reply != null && reply.contested()) {
            // Retry here, not inside the store, so that each attempt gets a new owner ID. With the
            // same ID, a late release of this attempt could delete the next attempt's lease on a
            // Redlock server, and so admit a second holder.
            long since = contestedSinceNanos == null ? env.nanoTime() : contestedSinceNanos;
            if (env.nanoTime() - since < gateway.timeoutMillis() * 1_000_000L) {
              requestLease(name, options, waiting, null, since, answer);
            } else {
              failAcquire(name, "kept colliding with other requests, and nobody got it", answer);
            }
          } else if (reply != null) {
            onAcquireReply(request, reply, sentNanos, sentWallMillis, answer);
          }
        },
        late -> {
          if (late.status() == LeaseReply.Status.GRANTED) {
            releaseInBackground(name, owner, leaseMillis);
          }
        });
  }

  /**
   * Finishes releasing the previous holder's lease after an attempt to hand it to a local waiter.
   * The reply is null if that attempt failed.
   */
  private void completeHandover(UnsentRelease predecessor, @Nullable LeaseReply reply) {
    if (reply == null) {
      long untilNanos = env.nanoTime() + predecessor.retryWindowNanos();
      releaseInBackground(
          new BackgroundRelease(predecessor.name(), predecessor.owner(), untilNanos, true));
      predecessor.onResult().accept(null);
    } else if (reply.handedOver()) {
      predecessor.onResult().accept(true);
    } else {
      sendRelease(predecessor);
    }
  }

  private void onAcquireReply(
      LeaseRequest request,
      LeaseReply reply,
      long sentNanos,
      long sentWallMillis,
      StoreCallback<AcquireAnswer> answer) {
    switch (reply.status()) {
      case GRANTED -> {
        long validMillis = reply.millis();
        boolean expired =
            env.nanoTime() - sentNanos >= validMillis * 1_000_000L
                || env.wallMillis() - sentWallMillis >= validMillis;
        if (expired || isClosed()) {
          releaseInBackground(request.name(), request.owner(), request.leaseMillis());
          failAcquire(
              request.name(),
              expired
                  ? "was granted too late to be valid: leaseTime is too short for a store or a"
                      + " process this slow"
                  : "was granted after the lock was closed",
              answer);
        } else {
          answer.accept(
              new LockGrant(
                  request.name(),
                  request.owner(),
                  reply.token(),
                  sentNanos,
                  sentWallMillis,
                  validMillis),
              null);
        }
      }
      case HELD -> answer.accept(new HeldByAnother(reply.millis()), null);
      case TOO_LATE -> failAcquire(request.name(), "reached the store too late", answer);
    }
  }

  /** Fails an attempt. Used where an empty result would wrongly imply that the lock is held. */
  private void failAcquire(String name, String why, StoreCallback<AcquireAnswer> answer) {
    gateway.fail(
        "ACQUIRE",
        name,
        answer,
        StoreFailures.noEffect("ACQUIRE of the lease " + name + " " + why));
  }

  HeldLease startHolding(LockGrant grant, LeaseOptions options) {
    HeldLease lease = new HeldLease(this, grant, options);
    held.add(lease);
    lease.start();
    if (isClosed()) {
      lease.markLost(LeaseEvent.LossReason.CLOSED);
    }
    return lease;
  }

  public List<Lease> held() {
    return held.stream()
        .filter(HeldLease::isValid)
        .sorted(Comparator.comparing(HeldLease::name).thenComparingLong(HeldLease::fencingToken))
        .<Lease>map(lease -> lease)
        .toList();
  }

  /** Searches all of this engine's leases, and sends no command. */
  LocalHold localHold(String name) {
    if (held.stream().anyMatch(lease -> lease.name().equals(name) && lease.isValid())
        || renewalsAfterLoss.stream().anyMatch(renewal -> renewal.keeps(name))) {
      return LocalHold.IN_USE;
    }
    return delayedReleases.stream().anyMatch(release -> release.keeps(name))
        ? LocalHold.MINIMUM_HOLD
        : LocalHold.NONE;
  }

  void forget(HeldLease lease) {
    held.remove(lease);
  }

  /**
   * Releases a lease, and retries in the background if the store does not reply.
   *
   * @param retryNanos how long the store may still have the lease
   * @param then receives whether the store had the lease, or null if that is unknown
   */
  void release(String name, String owner, long retryNanos, Consumer<@Nullable Boolean> then) {
    if (isClosed()) {
      then.accept(null);
      return;
    }
    long untilNanos = env.nanoTime() + retryNanos;
    gateway.<Boolean>call(
        "RELEASE",
        name,
        () -> store().release(name, owner),
        (released, error) -> {
          if (error != null) {
            releaseInBackground(
                new BackgroundRelease(name, owner, untilNanos, true)
                    .withNextPause(env.randomLong()));
          }
          then.accept(released);
        },
        null);
  }

  void sendRelease(UnsentRelease release) {
    release(release.name(), release.owner(), release.retryWindowNanos(), release.onResult());
  }

  void releaseOrHandOver(UnsentRelease release) {
    LeaseQueue queue = queues.get(release.name());
    if (queue != null && store().inOrder()) {
      queue.releaseOrHandOver(release);
    } else {
      sendRelease(release);
    }
  }

  /** Releases the lease that a failed attempt may have created. */
  private void releaseInBackground(String name, String owner, long leaseMillis) {
    long untilNanos = env.nanoTime() + (leaseMillis + gateway.timeoutMillis()) * 1_000_000L;
    releaseInBackground(new BackgroundRelease(name, owner, untilNanos, false));
  }

  private void releaseInBackground(BackgroundRelease task) {
    if (isClosed()) {
      if (task.wasAcquired()) {
        warnUnreleased(task.name());
      }
    } else if (env.nanoTime() - task.giveUpAtNanos() >= 0) {
      if (task.wasAcquired()) {
        warnUnreleased(task.name());
      }
      emitCleanedUp(task.name(), task.owner(), null);
    } else if (task.pauseNanos() == 0) {
      sendBackgroundRelease(task);
    } else {
      pausedBackgroundReleases.add(task);
      schedule(() -> resumeBackgroundRelease(task), task.pauseNanos());
    }
  }

  private void resumeBackgroundRelease(BackgroundRelease task) {
    if (pausedBackgroundReleases.remove(task)) {
      if (isClosed()) {
        releaseInBackground(task);
      } else {
        sendBackgroundRelease(task);
      }
    }
  }

  private void sendBackgroundRelease(BackgroundRelease task) {
    SentBackgroundRelease sent = new SentBackgroundRelease(task.name(), new CompletableFuture<>());
    sentBackgroundReleases.add(sent);
    gateway.<Boolean>call(
        "RELEASE",
        task.name(),
        () -> store().release(task.name(), task.owner()),
        (released, error) -> {
          if (error == null) {
            emitCleanedUp(task.name(), task.owner(), released);
          } else {
            releaseInBackground(task.withNextPause(env.randomLong()));
          }
          sentBackgroundReleases.remove(sent);
          sent.mayHaveReleased().complete(!Boolean.FALSE.equals(released));
        },
        null);
  }

  static void warnUnreleased(String name) {
    LOGGER.log(
        System.Logger.Level.WARNING,
        "Gave up releasing lease {0}: no answer from the store, which may keep it until it expires",
        name);
  }

  Environment.Timer schedule(Runnable task, long delayNanos) {
    try {
      return env.schedule(task, delayNanos);
    } catch (RejectedExecutionException e) {
      LOGGER.log(System.Logger.Level.DEBUG, "shut down before a timer was set", e);
      return () -> {};
    }
  }

  private void emitCleanedUp(String name, String owner, @Nullable Boolean released) {
    if (events.hasListeners()) {
      events.emit(new LeaseEvent.CleanedUp(name, owner, released));
    }
  }

  public CompletableFuture<LeaseInspection> inspect(String name) {
    return completionExecutor.copyOnExecutor(inspectDirectly(name));
  }

  CompletableFuture<LeaseInspection> inspectDirectly(String name) {
    checkName(name);
    CompletableFuture<LeaseInspection> result = new CompletableFuture<>();
    if (isClosed()) {
      result.completeExceptionally(
          new PaddockClosedException("closed: can't inspect the lease " + name));
      return result;
    }
    gateway.<LeaseInspection>call(
        "INSPECT",
        name,
        () -> store().inspect(name),
        (report, error) -> {
          if (error != null) {
            result.completeExceptionally(error);
          } else {
            result.complete(identity.withTokenBase(requireNonNull(report)));
          }
        },
        null);
    return result;
  }

  /** Fails all waiters, notifies all holders, and closes the store and environment. Idempotent. */
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    queues.values().forEach(LeaseQueue::close);
    // Sorted, so that a simulation with the same seed is reproducible.
    held.stream()
        .sorted(Comparator.comparingLong(HeldLease::fencingToken))
        .forEach(lease -> lease.markLost(LeaseEvent.LossReason.CLOSED));
    delayedReleases.forEach(DelayedRelease::onClose);
    pausedBackgroundReleases.forEach(this::resumeBackgroundRelease);
    deadlineTimer.expireAll();
    store().close();
    env.close();
  }
}
