/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import static java.util.Objects.requireNonNull;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseRun;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.World;
import dev.paddock.spi.LeaseStore;
import dev.paddock.testkit.RedisRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Simulates processes that fire the same job. A subclass supplies the store and its faults. */
public abstract class JobWorld extends World {
  static final Duration COMMAND_TIMEOUT = Duration.ofMillis(100);
  static final int PROCESSES = 3;
  static final Duration LONGEST_JOB = Duration.ofSeconds(5);

  /** The amount for a job with the longest lease, which is renewed after a loss. */
  static final long PLAIN_JOB = 997;

  private static final Duration REOPEN_DELAY = Duration.ofMillis(200);

  /** One process, from its start to its death. */
  static final class Instance {
    final int process;
    final Machine machine;
    final List<CompletableFuture<?>> calls = new ArrayList<>();
    private @Nullable LeaseLock lock;

    Instance(int process, Machine machine) {
      this.process = process;
      this.machine = machine;
    }

    boolean isOpen() {
      return lock != null;
    }

    LeaseLock lock() {
      return requireNonNull(lock);
    }
  }

  final JobRules rules = new JobRules(this);
  final List<Instance> instances = new ArrayList<>();

  JobWorld(long seed, Plan plan, SplittableRandom random, boolean traced) {
    super(seed, plan, PROCESSES, 1, random, traced);
  }

  /** Creates a world on Redis for two of three seeds, and otherwise on a store with sessions. */
  public static World of(long seed, UnaryOperator<Plan> planFilter, boolean traced) {
    SplittableRandom random = new SplittableRandom(seed);
    return random.nextInt(3) == 0
        ? new SessionJobWorld(seed, planFilter.apply(SessionJobWorld.plan(random)), random, traced)
        : new RedisJobWorld(seed, planFilter.apply(RedisJobPlans.generate(random)), random, traced);
  }

  abstract CompletionStage<? extends LeaseStore> openStore(Instance instance);

  /** Returns the options of a job that is renewed for a limited time. */
  abstract LeaseOptions limitedOptions(long amount);

  /** Returns whether the instance goes on renewing a lock after its lease has run out. */
  abstract boolean renewsAfterLoss(Instance instance);

  /** Waits until the store has forgotten the finished jobs, and returns false if it does not. */
  abstract boolean awaitFreeLock();

  void onEvent(Instance instance, LeaseEvent event) {}

  void onJobStart(Lease lease, JobRules.Job job) {}

  @Override
  protected void start() {
    for (int i = 0; i < PROCESSES; i++) {
      instances.add(newInstance(i));
    }
    runUntil(Duration.ofSeconds(10), () -> instances.stream().allMatch(Instance::isOpen));
  }

  private Instance newInstance(int process) {
    Instance instance = new Instance(process, newMachine());
    open(instance);
    return instance;
  }

  private void open(Instance instance) {
    openStore(instance)
        .whenComplete((store, error) -> {
          if (store == null) {
            instance.machine.schedule(() -> open(instance), REOPEN_DELAY.toNanos());
          } else {
            instance.lock = newLock(instance, store);
          }
        });
  }

  private LeaseLock newLock(Instance instance, LeaseStore store) {
    return LeaseLock.newBuilder()
        .holder("simulation")
        .store((environment, options) -> store)
        .environment(instance.machine)
        .commandTimeout(COMMAND_TIMEOUT)
        .listener(event -> {
          trace.add("process" + instance.process, instance.machine, event::toString);
          onEvent(instance, event);
        })
        .build();
  }

  @Override
  protected void runOperation(Step step) {
    Instance instance = instances.get(step.target());
    if (instance.isOpen() && !instance.machine.isFrozen()) {
      Duration work = Duration.ofMillis(random.nextLong(LONGEST_JOB.toMillis()));
      instance.calls.add(fire(instance, step.amount(), work));
    }
  }

  /** Fires a job of the plan. The amount chooses its options. */
  CompletableFuture<?> fire(Instance instance, long amount, Duration work) {
    return call(instance, amount, work);
  }

  final CompletableFuture<LeaseRun<Boolean>> call(Instance instance, long amount, Duration work) {
    JobRules.Job job = newJob(instance, amount);
    return instance
        .lock()
        .callIfAcquiredAsync(LeaseServers.LOCK_NAME, job.options, lease -> run(job, lease, work));
  }

  final JobRules.Job newJob(Instance instance, long amount) {
    LeaseOptions limited = limitedOptions(amount);
    boolean makesWay = amount % 10 < 2;
    LeaseOptions options =
        !makesWay
            ? limited
            : amount % 2 == 0 ? limited.interruptOnLoss() : limited.renewUntilReleased();
    return rules.new Job(instance.machine, options, makesWay || !renewsAfterLoss(instance));
  }

  /** Runs work that ignores its lease's loss. */
  final CompletionStage<Boolean> run(JobRules.Job job, Lease lease, Duration work) {
    job.onStart(lease);
    onJobStart(lease, job);
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    job.machine.schedule(
        () -> {
          job.onEnd();
          done.complete(true);
        },
        work.toNanos());
    return done.minimalCompletionStage();
  }

  @Override
  protected void runFinalChecks() {
    if (!runUntil(LONGEST_JOB.multipliedBy(3), this::allAnswered)) {
      reportViolation(Invariant.I13, "a job's call was never answered");
    }
    if (!awaitFreeLock()) {
      reportViolation(Invariant.I6, "the lock stays taken after the last job");
    }
    // Let the last retries of releases end.
    runUntil(Duration.ofSeconds(5), () -> false);
    for (Instance instance : instances) {
      if (!hasViolation() && !runsJob(instance)) {
        reportViolation(Invariant.I6, "a job does not run after recovery");
      }
    }
    // A Redis store goes on reading the server's clock for some minutes after its last command.
    runUntil(Duration.ofMinutes(20), () -> false);
    if (instances.stream().anyMatch(instance -> instance.machine.pendingTimers() > 0)) {
      reportViolation(Invariant.I12, "timers are left");
    }
  }

  /** Returns whether the instance gets the lock in a single attempt. */
  final boolean runsJob(Instance instance) {
    var call = call(instance, PLAIN_JOB, Duration.ZERO);
    return runUntil(Duration.ofSeconds(1), call::isDone) && call.join().ran();
  }

  private boolean allAnswered() {
    return instances.stream()
        .flatMap(instance -> instance.calls.stream())
        .allMatch(CompletableFuture::isDone);
  }

  @Override
  protected void kill(int process) {
    machine(process).kill();
    instances.set(process, newInstance(process));
  }

  @Override
  protected Machine machine(int process) {
    return instances.get(process).machine;
  }

  @Override
  protected boolean isRepeatable(RedisRequest request) {
    return false;
  }

  // This world's plans have none of the faults that the methods below handle.

  @Override
  protected void injectFault(Step step) {}

  @Override
  protected void onDataLost(int server, boolean rolledBack) {}

  @Override
  protected void beforeClockJump(int server) {}
}
