/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.util.Objects.requireNonNull;

import dev.paddock.LeaseInspection;
import dev.paddock.PaddockException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.async.NoOpSubscription;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedlockReplies.InspectReply;
import dev.paddock.redis.internal.store.RedlockReplies.VotingStatus;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.LeaseExpiry;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lock store that needs a majority of independent Redis servers (Redlock), with fencing tokens.
 * {@code LettuceRedlock} states its guarantees and requirements.
 *
 * <p>An acquire, extension or release ends as soon as a majority agrees. Each of its rounds waits
 * at most one command timeout, and it fails with a {@link StoreException} if too few servers
 * answer.
 *
 * <p>This class is thread-safe. Only {@link #open}, {@link #openToInspect} and {@link #bootstrap}
 * block. The store owns its transports and closes them.
 *
 * <p>The algorithm and its allowance for clock drift (1% plus 2 ms) follow <a
 * href="https://redis.io/docs/latest/develop/use/patterns/distributed-locks/">Distributed Locks
 * with Redis</a>. Paddock adds the fencing tokens and the detection of restarts.
 *
 * @since 0.1.0
 */
public final class RedlockLeaseStore implements LeaseStore, LeaseExpiry {
  /** The default maximum lease time, which is one minute. */
  public static final Duration LEASE_TIME_MAX_DEFAULT = Duration.ofMinutes(1);

  private static final Duration MIN_LEASE_TIME = Duration.ofMillis(10);
  private static final Duration MAX_CONFIGURABLE_LEASE_TIME = Duration.ofDays(1);

  /** Extra time, so that callers get the store's detailed error instead of the engine's timeout. */
  private static final Duration TIMEOUT_MARGIN = Duration.ofMillis(50);

  private final RedlockGroup group;
  private final RedlockMonitor monitor;
  private final ReleaseRetrier retrier;
  private final RedlockExtender extender;

  private RedlockLeaseStore(RedlockGroup group) {
    this.group = group;
    this.monitor = new RedlockMonitor(group);
    this.retrier = new ReleaseRetrier(group);
    this.extender = new RedlockExtender(group);
  }

  /**
   * Opens a store, and waits up to the connect timeout for the servers to answer.
   *
   * @param nodes 3 to 31 independent servers; they are closed with the store, or if opening fails
   * @param leaseTimeMax the longest lease, 10 ms to 1 day; it must be the same in all clients
   * @param environment supplies clocks, timers and randomness; it is not closed
   * @throws IllegalArgumentException if the number of servers or the longest lease is out of range,
   *     or a server name occurs twice
   * @throws StoreException if no majority answers in time, or if a server is listed under two
   *     names, is not standalone, has an evicting {@code maxmemory-policy} or belongs to another
   *     group
   * @throws PaddockInterruptedException if the thread is interrupted while it waits; its flag stays
   *     set
   */
  public static RedlockLeaseStore open(
      List<RedlockNode> nodes,
      Duration leaseTimeMax,
      Environment environment,
      StoreOptions options) {
    CompletableFuture<RedlockLeaseStore> opening =
        openAsync(nodes, leaseTimeMax, environment, options).toCompletableFuture();
    return await(
        opening,
        options.connectTimeout(),
        nodes,
        "opening the store of leases",
        RedlockLeaseStore::close);
  }

  /**
   * Opens a store without blocking.
   *
   * @param nodes 3 to 31 independent servers; they are closed with the store, or if opening fails
   * @param leaseTimeMax the longest lease, 10 ms to 1 day; it must be the same in all clients
   * @param environment supplies clocks, timers and randomness; it is not closed
   * @return the store, or a stage that fails with the {@link StoreException} that {@link #open}
   *     would throw
   * @throws IllegalArgumentException for the same reasons as {@link #open}
   */
  public static CompletionStage<RedlockLeaseStore> openAsync(
      List<RedlockNode> nodes,
      Duration leaseTimeMax,
      Environment environment,
      StoreOptions options) {
    RedlockGroup group = createGroup(nodes, leaseTimeMax, environment, options);
    return new RedlockStartupCheck(group, options.connectTimeout())
        .start()
        .thenApply(opened -> {
          RedlockLeaseStore store = new RedlockLeaseStore(group);
          store.monitor.start();
          return store;
        });
  }

  /**
   * Opens a store for tools that inspect leases or release one by its owner. It opens even without
   * a majority, and {@link #inspect} reports each server's problem. Opening it does not start the
   * periodic checks that let restarted servers vote again.
   *
   * @param nodes 3 to 31 independent servers; they are closed with the store, or if opening fails
   * @param leaseTimeMax the longest lease of the group, 10 ms to 1 day; with any other value, the
   *     servers are reported as members of another group
   * @param environment supplies clocks, timers and randomness; it is not closed
   * @throws IllegalArgumentException for the same reasons as {@link #open}
   * @throws PaddockInterruptedException if the thread is interrupted while it waits; its flag stays
   *     set
   */
  public static RedlockLeaseStore openToInspect(
      List<RedlockNode> nodes,
      Duration leaseTimeMax,
      Environment environment,
      StoreOptions options) {
    RedlockGroup group = createGroup(nodes, leaseTimeMax, environment, options);
    long nanos = options.connectTimeout().toNanos();
    CompletableFuture<?>[] checks = new CompletableFuture<?>[group.size()];
    for (RedlockServer server : group.servers()) {
      checks[server.index()] =
          group
              .withTimeout(nanos, server, group.refreshStatus(server))
              .toCompletableFuture()
              // Ignore an unreachable server here. Later operations report it.
              .exceptionally(unreached -> null);
    }
    CompletableFuture<RedlockLeaseStore> opening =
        CompletableFuture.allOf(checks).thenApply(met -> new RedlockLeaseStore(group));
    return await(
        opening,
        options.connectTimeout(),
        nodes,
        "opening the store of leases",
        RedlockLeaseStore::close);
  }

  /**
   * Prepares the servers to grant leases, and blocks until they are ready. Call it before the first
   * use, and after a majority has lost its data. It does nothing if a majority already votes.
   *
   * @param nodes as for {@link #open}; closed when this returns
   * @param leaseTimeMax as for {@link #open}
   * @param occasion the reason, which decides whether earlier leases must expire first
   * @param environment supplies clocks and timers; it is not closed
   * @throws IllegalArgumentException for the same reasons as {@link #open}
   * @throws StoreException if bootstrapping fails; the message says what to do, and it is safe to
   *     try again
   * @throws PaddockInterruptedException if the thread is interrupted while it waits; its flag stays
   *     set
   */
  public static void bootstrap(
      List<RedlockNode> nodes,
      Duration leaseTimeMax,
      RedlockBootstrap occasion,
      Environment environment,
      StoreOptions options) {
    CompletableFuture<Integer> done =
        bootstrapAsync(nodes, leaseTimeMax, occasion, environment, options).toCompletableFuture();
    Duration timeout =
        options
            .connectTimeout()
            .plus(options.commandTimeout().multipliedBy(5))
            .plus(leaseTimeMax.multipliedBy(2))
            .plusSeconds(5);
    await(done, timeout, nodes, "bootstrapping a group of servers", voting -> {});
  }

  /**
   * Prepares the servers as {@link #bootstrap} does, without blocking.
   *
   * @param nodes as for {@link #open}; closed when this completes
   * @param leaseTimeMax as for {@link #open}
   * @param occasion the reason, which decides whether earlier leases must expire first
   * @param environment supplies clocks and timers; it is not closed
   * @return the number of servers that vote now, or a stage that fails with a {@link
   *     StoreException}
   * @throws IllegalArgumentException for the same reasons as {@link #open}
   */
  public static CompletionStage<Integer> bootstrapAsync(
      List<RedlockNode> nodes,
      Duration leaseTimeMax,
      RedlockBootstrap occasion,
      Environment environment,
      StoreOptions options) {
    requireNonNull(occasion, "occasion");
    RedlockGroup group = createGroup(nodes, leaseTimeMax, environment, options);
    return new RedlockBootstrapper(group, occasion, options.connectTimeout())
        .start()
        .whenComplete((voting, error) -> group.close());
  }

  private static RedlockGroup createGroup(
      List<RedlockNode> nodes,
      Duration leaseTimeMax,
      Environment environment,
      StoreOptions options) {
    requireNonNull(environment, "environment");
    try {
      if (leaseTimeMax.compareTo(MIN_LEASE_TIME) < 0
          || leaseTimeMax.compareTo(MAX_CONFIGURABLE_LEASE_TIME) > 0) {
        throw new IllegalArgumentException(
            "the longest lease must be between "
                + MIN_LEASE_TIME
                + " and "
                + MAX_CONFIGURABLE_LEASE_TIME
                + ", is "
                + leaseTimeMax);
      }
      return new RedlockGroup(nodes, leaseTimeMax, environment, options);
    } catch (IllegalArgumentException e) {
      nodes.forEach(node -> node.transport().close());
      throw e;
    }
  }

  private static <T> T await(
      CompletableFuture<T> stage,
      Duration timeout,
      List<RedlockNode> nodes,
      String what,
      Consumer<T> closer) {
    PaddockException why;
    try {
      // Wait an extra second, so that the stage can time out first with a more detailed error.
      return stage.get(timeout.plusSeconds(1).toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      Throwable cause = FutureErrors.unwrapAll(e);
      boolean may = cause instanceof StoreException known && known.mayHaveHappened();
      throw new StoreException(String.valueOf(cause.getMessage()), cause, may);
    } catch (TimeoutException e) {
      why = StoreFailures.noEffect(what + " took longer than " + timeout, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      why = new PaddockInterruptedException("interrupted while " + what, e);
    }
    CompletionStage<T> late = stage;
    late.thenAccept(closer);
    nodes.forEach(node -> node.transport().close());
    throw why;
  }

  @Override
  public String kind() {
    return "redlock";
  }

  @Override
  public Duration leaseTimeMin() {
    return MIN_LEASE_TIME;
  }

  @Override
  public Duration leaseTimeMax() {
    return Duration.ofMillis(group.maxLeaseMillis());
  }

  /**
   * Returns how long to wait for this store: one command timeout for the votes, another to commit
   * the token or resolve a split vote, and a small margin.
   */
  @Override
  public Duration patience(Duration commandTimeout) {
    return commandTimeout.multipliedBy(2).plus(TIMEOUT_MARGIN);
  }

  @Override
  public CompletionStage<LeaseReply> acquire(LeaseRequest request) {
    checkLeaseTime(request.leaseMillis());
    extender.setHolderName(request.holder());
    return group.isClosed()
        ? CompletableFuture.failedFuture(RedlockGroup.closedException("ACQUIRE", request.name()))
        : RedlockAcquire.start(group, monitor, retrier, request);
  }

  /**
   * Rejects a lease time above the group's maximum. A restarted server forgets its leases, and
   * waits only that maximum before it votes again. A longer lease could still be valid when the
   * server votes for a new holder.
   */
  private void checkLeaseTime(long leaseMillis) {
    if (leaseMillis < 1 || leaseMillis > group.maxLeaseMillis()) {
      throw new IllegalArgumentException(
          "leaseMillis must be between 1 and "
              + group.maxLeaseMillis()
              + ", the longest lease of this group, is "
              + leaseMillis);
    }
  }

  @Override
  public CompletionStage<LeaseExtension> extend(
      String name, String owner, long token, long leaseMillis) {
    checkLeaseTime(leaseMillis);
    return group.isClosed()
        ? CompletableFuture.failedFuture(RedlockGroup.closedException("EXTEND", name))
        : extender.extend(name, owner, token, leaseMillis);
  }

  /**
   * Releases a lease on all servers, and retries in the background on those that do not answer.
   *
   * @return true once a majority has released it, or false once a majority reports that this owner
   *     does not hold it; without either majority, the stage fails with an unknown outcome
   */
  @Override
  public CompletionStage<Boolean> release(String name, String owner) {
    extender.stopRestoringLease(owner);
    return group.isClosed()
        ? CompletableFuture.failedFuture(RedlockGroup.closedException("RELEASE", name))
        : RedlockRelease.start(group, retrier, name, owner);
  }

  /** Sets the lease's remaining TTL on all servers. A majority decides, as in {@link #release}. */
  @Override
  public CompletionStage<Boolean> expireAfter(String name, String owner, long millis) {
    ScriptArguments.requireAtLeast(1, millis, "millis");
    return group.isClosed()
        ? CompletableFuture.failedFuture(RedlockGroup.closedException("RELEASE", name))
        : extender.expireAfter(name, owner, millis);
  }

  /** Subscribes on all servers. The subscription is ready once a majority has confirmed it. */
  @Override
  public HintSubscription subscribe(String name, Runnable onHint) {
    return group.isClosed()
        ? NoOpSubscription.INSTANCE
        : RedlockSubscription.subscribe(group, name, onHint);
  }

  @Override
  public CompletionStage<LeaseInspection> inspect(String name) {
    return group.isClosed()
        ? CompletableFuture.failedFuture(RedlockGroup.closedException("INSPECT", name))
        : new Inspector(name).start();
  }

  private final class Inspector implements RedlockRound.Listener<InspectReply> {
    private final String name;
    private final SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
    private final CompletableFuture<LeaseInspection> result = new CompletableFuture<>();
    private final LeaseInspection.@Nullable Node[] nodes = new LeaseInspection.Node[group.size()];
    private final long sentNanos = group.environment().nanoTime();
    private int answerCount;

    Inspector(String name) {
      this.name = name;
    }

    CompletionStage<LeaseInspection> start() {
      RedlockRound<InspectReply> round =
          new RedlockRound<>(
              serial,
              group.environment(),
              group.servers(),
              group.size(),
              group.commandTimeoutNanos(),
              server -> group.inspectLease(server, name),
              this);
      CompletionStage<LeaseInspection> done = result;
      done.whenComplete((report, error) -> serial.execute(round::stopWaiting));
      serial.execute(round::start);
      return result;
    }

    @Override
    public void onResult(
        RedlockServer server, @Nullable InspectReply reply, @Nullable StoreException error) {
      answerCount++;
      nodes[server.index()] = describeNode(server, reply, error);
      if (answerCount == group.size()) {
        List<LeaseInspection.Node> all = new ArrayList<>();
        for (LeaseInspection.Node node : nodes) {
          all.add(requireNonNull(node));
        }
        result.complete(new LeaseInspection(name, verdict(all), all));
      }
    }

    private LeaseInspection.Node describeNode(
        RedlockServer server, @Nullable InspectReply reply, @Nullable StoreException error) {
      if (reply == null) {
        return new LeaseInspection.Node(
            server.toString(),
            null,
            0,
            Duration.ZERO,
            null,
            error == null ? "no answer" : String.valueOf(error.getMessage()),
            null);
      }
      Environment environment = group.environment();
      long half = TimeUnit.NANOSECONDS.toMillis((environment.nanoTime() - sentNanos) / 2);
      LeaseReplies.Inspection lease = reply.lease();
      return new LeaseInspection.Node(
          server.toString(),
          lease.owner(),
          lease.token(),
          Duration.ofMillis(lease.remainingMillis()),
          Duration.ofMillis(lease.nowMillis() + half - environment.wallMillis()),
          server.misconfiguration() != null
              ? server.misconfiguration()
              : reply.votingStatus() == VotingStatus.VOTING
                  ? null
                  : "may not vote: it lost its data, or was never in this group",
          lease.holderLabel());
    }

    private LeaseInspection.Verdict verdict(List<LeaseInspection.Node> all) {
      Map<String, Integer> owners = new HashMap<>();
      int healthy = 0;
      for (LeaseInspection.Node node : all) {
        // Count only healthy servers, because one that lost its data may have forgotten a lease.
        healthy += node.error() == null ? 1 : 0;
        if (node.owner() != null) {
          owners.merge(node.owner(), 1, Integer::sum);
        }
      }
      int most = owners.values().stream().mapToInt(Integer::intValue).max().orElse(0);
      if (most >= group.majority()) {
        return LeaseInspection.Verdict.HELD;
      }
      if (healthy < group.majority()) {
        return LeaseInspection.Verdict.UNKNOWN;
      }
      return most == 0 ? LeaseInspection.Verdict.FREE : LeaseInspection.Verdict.SPLIT;
    }
  }

  @Override
  public void close() {
    if (group.close()) {
      monitor.close();
    }
  }
}
