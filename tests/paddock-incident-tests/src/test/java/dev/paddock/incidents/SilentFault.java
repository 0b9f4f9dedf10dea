/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static dev.paddock.incidents.RealIncident.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** One job, its rival and a lock store that goes silent. */
final class SilentFault {
  enum Moment {
    /** The silence lasts until the job gives up. A lock left behind would stay for 30 seconds. */
    AS_IT_FIRES(LeaseOptions.defaults().renewFor(Duration.ofHours(1))),
    /** The silence lasts until the lease is lost, and the job then goes on for a while. */
    WHILE_IT_RUNS(LeaseOptions.defaults().leaseTime(LEASE_TIME).renewFor(Duration.ofHours(1))),
    /** Like {@link #WHILE_IT_RUNS}, but the job does not end before its rival has run. */
    LEAVING_IT_HUNG(LeaseOptions.defaults().leaseTime(LEASE_TIME).renewFor(RENEW_FOR));

    @SuppressWarnings("ImmutableEnumChecker") // The options are immutable.
    final LeaseOptions options;

    Moment(LeaseOptions options) {
      this.options = options;
    }
  }

  private static final String LOST = "was lost before its work ended";
  private static final Duration LEASE_TIME = Duration.ofSeconds(4);
  private static final Duration RENEW_FOR = Duration.ofSeconds(16);

  /** Longer than the pause between two renewals, or two attempts to release. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(3);

  private final String id;
  private final Moment moment;
  private final JobRunner runner;
  private final RelayedStore store;
  private final PaddockWarnings warnings;
  private final JobRunner.Job job;
  private final LeaseLock rival;
  private final CompletableFuture<Lease> started = new CompletableFuture<>();
  private final AtomicBoolean mayEnd = new AtomicBoolean();

  SilentFault(
      String id, Moment moment, JobRunner runner, RelayedStore store, PaddockWarnings warnings) {
    this.id = id;
    this.moment = moment;
    this.runner = runner;
    this.store = store;
    this.warnings = warnings;
    this.job = runner.open(store.uri(), id, moment.options);
    this.rival = JobRunner.connect(store.uri());
    for (LeaseLock lock : new LeaseLock[] {job.lock(), rival}) {
      eventually(
          "the warm-up succeeds",
          () -> lock.runIfAcquired("warm-up", LeaseOptions.defaults(), lease -> {}).ran());
    }
  }

  /**
   * Checks that the run is dropped with an exception. Returns the commands of all attempts and
   * their clean-up.
   */
  long dropRun() {
    store.silence();
    long before = store.commands(id);
    mayEnd.set(true);
    assertThatThrownBy(() -> job.runner().accept(this::work))
        .hasStackTraceContaining(StoreException.class.getName());
    assertThat(started).as("the job's start").isNotDone();

    store.heal();
    awaitQuiet();
    long commands = store.commands(id) - before;
    assertThat(rivalRuns(Duration.ZERO)).as("the lock is free").isTrue();
    assertThat(warnings.naming(id)).as("warnings beside the exception").isEmpty();
    return commands;
  }

  /**
   * Checks who runs after the job has lost its lease. Returns the commands from the job's end on,
   * which include one run of the rival.
   */
  long loseLease(boolean keepsRivalOut) throws Exception {
    long startNanos = System.nanoTime();
    CompletableFuture<?> call = Application.inBackground(() -> job.runner().accept(this::work));
    CompletableFuture.anyOf(started, call).get(2, TimeUnit.MINUTES);
    assertThat(started).as("the job's start").isDone();
    // An abandoned lock is free one lease time after the loss, and the store may choose that time.
    Duration leaseTime = Collections.max(List.of(LEASE_TIME, started.join().remaining()));
    boolean onRedis = store.kind() == RelayedStore.Kind.REDIS;
    if (onRedis || store.kind() == RelayedStore.Kind.ETCD) {
      // A renewal makes Redis remember the holder. On etcd, the first one loads many classes, which
      // can take longer than the lease. Wait for two commands, because the relay counts a command
      // before it passes it on.
      long sent = store.commands(id);
      eventually("the lease is renewed", () -> store.commands(id) > sent + 1);
    }
    store.silence();
    eventually("the lease is lost", () -> !started.join().isValid());
    store.heal();
    if (onRedis && keepsRivalOut) {
      // This rival has not noticed the outage, so Redis would not make it wait for the holder.
      eventually("the holder is back", () -> losses().contains("kept"));
    }

    if (keepsRivalOut && moment == Moment.WHILE_IT_RUNS) {
      assertThat(rivalRuns(leaseTime.plus(LEASE_TIME))).as("a second run").isFalse();
    } else {
      eventually("the rival runs beside the job", () -> rivalRuns(Duration.ZERO));
      if (keepsRivalOut) {
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
            .as("the time until the rival replaces a hung job")
            .isGreaterThan(RENEW_FOR.minusSeconds(1));
      }
    }

    String afterOutage = moment == Moment.WHILE_IT_RUNS ? "kept" : "kept free";
    if (keepsRivalOut) {
      eventually("the log says what became of the lock", () -> losses().endsWith(afterOutage));
    }

    long before = store.commands(id);
    mayEnd.set(true);
    call.get(2, TimeUnit.MINUTES);
    assertThat(rivalRuns(LEASE_TIME.dividedBy(2))).as("the lock is free").isTrue();
    awaitQuiet();
    if (keepsRivalOut) {
      // @Leased and ShedLock log the loss at once, before the store can confirm anything.
      boolean plain = runner == JobRunner.RUN_IF_ACQUIRED || runner == JobRunner.ASYNC;
      assertThat(losses()).isEqualTo(plain ? afterOutage : "free " + afterOutage);
    } else if (store.kind().outlivesLeases()) {
      // A ShedLock job's lock may be kept for a moment, until its next extension fails.
      assertThat(losses()).isIn("free", "free kept free");
    } else {
      assertThat(losses()).isEqualTo("free");
    }
    assertThat(warnings.naming(id))
        .filteredOn(warning -> !warning.contains(LOST))
        .doesNotHaveDuplicates();
    return store.commands(id) - before;
  }

  /** Returns one word for each warning of the loss, in the order of the log. */
  private String losses() {
    return warnings.naming(id).stream()
        .filter(warning -> warning.contains(LOST))
        .map(warning -> warning.contains("the lock is kept") ? "kept" : "free")
        .collect(Collectors.joining(" "));
  }

  private void work(Lease lease) {
    started.complete(lease);
    eventually("the job may end", mayEnd::get);
  }

  /** Returns whether the rival gets the lock. It tries again until the store has answered. */
  private boolean rivalRuns(Duration waitTime) {
    AtomicBoolean ran = new AtomicBoolean();
    eventually(
        "the store answers the rival",
        () -> {
          LeaseOptions options = LeaseOptions.defaults().waitTime(waitTime);
          rival.runIfAcquired(JobRunner.lockName(id), options, lease -> ran.set(true));
          return true;
        });
    return ran.get();
  }

  private void awaitQuiet() {
    AtomicLong last = new AtomicLong(-1);
    AtomicLong changedNanos = new AtomicLong();
    eventually(
        "the traffic ends",
        () -> {
          long count = store.commands(id);
          if (last.getAndSet(count) != count) {
            changedNanos.set(System.nanoTime());
          }
          return System.nanoTime() - changedNanos.get() > QUIET_TIME.toNanos();
        });
  }

  void close() throws Exception {
    mayEnd.set(true);
    store.heal();
    rival.close();
    job.instance().close();
    store.close();
  }
}
