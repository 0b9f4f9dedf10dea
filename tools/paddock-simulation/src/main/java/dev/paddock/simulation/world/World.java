/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.world;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.simulation.plan.Kind;
import dev.paddock.simulation.plan.Plan;
import dev.paddock.simulation.plan.Step;
import dev.paddock.spi.Environment;
import dev.paddock.testkit.ExecutionObserver;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.RedisRequest;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One simulation run: processes, servers, a network and faults, all determined by one seed. The
 * first phase injects faults and checks safety. The second has no faults, and checks that all work
 * finishes and that no timer, subscription, load or lease is left.
 */
public abstract class World {
  private static final double[] CLOCK_RATES = {0.997, 1.003, 0.999, 1.001, 1.0};

  public final long seed;
  public final Plan plan;
  public final Scheduler scheduler = new Scheduler();
  public final Trace trace;
  public final Network network;
  public final Map<Kind, Long> faultCounts = new EnumMap<>(Kind.class);
  public final List<InMemoryRedis> servers = new ArrayList<>();
  public final SplittableRandom random;
  protected final int processCount;
  private final InMemoryRedis.@Nullable Saved[] snapshots;
  private final boolean clocksDrift;
  private @Nullable Violation violation;
  private int connectionCount;

  @SuppressWarnings("this-escape") // The servers' interceptors use the world only once it runs.
  protected World(
      long seed,
      Plan plan,
      int processes,
      int serverCount,
      SplittableRandom random,
      boolean traced) {
    this.seed = seed;
    this.plan = plan;
    this.processCount = processes;
    this.random = random;
    this.trace = new Trace(traced, scheduler);
    this.network =
        new Network(scheduler, random.split(), plan, faultCounts, processes, serverCount);
    this.clocksDrift = plan.has(Kind.RATE);
    if (clocksDrift) {
      faultCounts.put(Kind.RATE, 1L);
    }
    this.snapshots = new InMemoryRedis.Saved[serverCount];
    for (int i = 0; i < serverCount; i++) {
      addServer(i);
    }
  }

  private void addServer(int index) {
    InMemoryRedis server =
        new InMemoryRedis(new ServerEnvironment(randomClockRate(), random.split()));
    server.setInterceptor(request -> {
      RequestFate fate =
          network.decideFate(
              processOf(request.client()), index, request, () -> isRepeatable(request));
      return fate.repeatedAfter() == null || mayArriveTwice(request)
          ? fate
          : withoutDuplicate(fate);
    });
    servers.add(server);
  }

  private static RequestFate withoutDuplicate(RequestFate fate) {
    return new RequestFate(
        fate.requestDelay(), fate.executed(), null, fate.replyDelay(), fate.answer());
  }

  private double randomClockRate() {
    return clocksDrift ? CLOCK_RATES[random.nextInt(CLOCK_RATES.length)] : 1;
  }

  public static int processOf(String client) {
    return client.charAt(0) - 'A';
  }

  /** Returns whether Paddock must tolerate a duplicate of this request after its reply. */
  protected abstract boolean isRepeatable(RedisRequest request);

  /** Returns whether Paddock must tolerate a duplicate of this request before its reply. */
  protected boolean mayArriveTwice(RedisRequest request) {
    return true;
  }

  protected abstract void runOperation(Step step);

  protected abstract void injectFault(Step step);

  /** Returns whether to inject this fault now. Worlds skip faults that Paddock cannot tolerate. */
  protected boolean mayInjectFault(Step step) {
    return true;
  }

  /** Kills a process, and starts a replacement. */
  protected abstract void kill(int process);

  protected abstract Machine machine(int process);

  protected abstract void onDataLost(int server, boolean rolledBack);

  protected abstract void beforeClockJump(int server);

  protected abstract void start();

  /** Checks that all work finishes, after the faults have ended. */
  protected abstract void runFinalChecks();

  public Machine newMachine() {
    long wrong = random.nextInt(3) == 0 ? random.nextLong(-3_600_000, 3_600_000) : 0;
    return new Machine(scheduler, random.split(), randomClockRate(), wrong);
  }

  /** Returns a unique connection name, whose first letter identifies the process. */
  public String connectionName(int process) {
    return (char) ('A' + process) + "" + ++connectionCount;
  }

  /**
   * Describes the generated inputs. The world must not be run afterwards, because this method
   * consumes random numbers.
   */
  public String describeInputs() {
    return plan.steps().stream().map(step -> step.atMicros() + " " + step).toList()
        + " "
        + random.nextLong();
  }

  /** Runs both phases, and returns the first violation or null. */
  public @Nullable Violation run() {
    start();
    if (violation != null) {
      return violation;
    }
    long base = scheduler.now();
    long last = 0;
    for (Step step : plan.steps()) {
      if (!Plan.isContinuous(step.kind())) {
        scheduler.after(step.atMicros() * 1_000, () -> runStep(step));
      }
      if (step.kind() == Kind.ROLLED_BACK) {
        long before = Math.max(0, step.atMicros() - step.spanMicros());
        scheduler.after(before * 1_000, () -> takeSnapshot(step.target()));
      }
      last = Math.max(last, step.atMicros() * 1_000);
    }
    long end = base + last + Duration.ofMillis(500).toNanos();
    scheduler.runUntil(this::hasViolation, end);
    if (violation == null) {
      endFaults();
      scheduler.runUntil(this::hasViolation, network.lastArrivalNanos());
    }
    if (violation == null) {
      runFinalChecks();
    }
    return violation;
  }

  /** Like {@link #run}, but also reports an uncaught exception as a violation. */
  public @Nullable Violation runCatching() {
    try {
      return run();
    } catch (RuntimeException | AssertionError e) {
      StackTraceElement[] stack = e.getStackTrace();
      reportViolation(Invariant.I13, e + (stack.length == 0 ? "" : " at " + stack[0]));
      return violation;
    }
  }

  public boolean hasViolation() {
    return violation != null;
  }

  public @Nullable Violation violation() {
    return violation;
  }

  public void reportViolation(Invariant invariant, String what) {
    if (violation == null) {
      violation = new Violation(invariant, what, scheduler.now());
      trace.add("CHECK", () -> "VIOLATION " + invariant + ": " + what);
    }
  }

  private void endFaults() {
    trace.add("world", () -> "faults end here");
    network.setFaultFree(true);
    for (int i = 0; i < servers.size(); i++) {
      servers.get(i).setReadOnly(false);
      servers.get(i).setOutOfMemory(false);
      network.adjustOutageCount(i, -1_000);
      for (int process = 0; process < processCount; process++) {
        network.adjustPartitionCount(process, i, true, true, -1_000);
      }
    }
    for (int process = 0; process < processCount; process++) {
      machine(process).thaw();
    }
  }

  private void takeSnapshot(int server) {
    snapshots[server] = servers.get(server).save();
    trace.add("server" + server, () -> "takes a snapshot for a later rollback");
  }

  private void recordFault(Step step) {
    faultCounts.merge(step.kind(), 1L, Long::sum);
    trace.add("FAULT", step::toString);
  }

  private void runStep(Step step) {
    if (!step.kind().isFault()) {
      runOperation(step);
      return;
    }
    if (!mayInjectFault(step)) {
      return;
    }
    recordFault(step);
    int who = step.target();
    long nanos = step.spanMicros() * 1_000;
    switch (step.kind()) {
      case PARTITION -> partition(step, true, true, nanos);
      case ONE_WAY -> partition(step, step.amount() % 2 == 0, step.amount() % 2 == 1, nanos);
      case FREEZE -> {
        Machine machine = machine(who);
        machine.freezeAfterTasks(
            (int) step.amount() % 12, nanos, why -> trace.add("process" + who, machine, () -> why));
      }
      case SLOW_LINK -> {
        network.setLinkDelay(who, (int) step.amount(), nanos);
        scheduler.after(
            Duration.ofSeconds(1).toNanos(),
            () -> network.setLinkDelay(who, (int) step.amount(), 0));
      }
      case KILL -> kill(who);
      case WALL_STEP -> {
        long millis = (step.amount() - 500) * 10;
        machine(who).shiftWallClock(millis);
        trace.add("process" + who, () -> "its wall clock jumps by " + millis + " ms");
      }
      case SERVER_STEP -> {
        long millis = (step.amount() - 500) * 4;
        beforeClockJump(who);
        servers.get(who).stepClock(Duration.ofMillis(millis));
        trace.add("server" + who, () -> "its clock jumps by " + millis + " ms");
      }
      case SERVER_DOWN -> {
        network.adjustOutageCount(who, 1);
        servers.get(who).dropConnections();
        scheduler.after(
            nanos,
            () -> {
              network.adjustOutageCount(who, -1);
              trace.add("server" + who, () -> "is up again");
            });
      }
      case RESTART -> servers.get(who).restart();
      case RESTART_LOST -> {
        servers.get(who).restartEmpty();
        onDataLost(who, false);
      }
      case ROLLED_BACK -> {
        InMemoryRedis.Saved older = snapshots[who];
        if (older != null) {
          servers.get(who).restart(older);
          onDataLost(who, true);
        }
      }
      case SCRIPT_FLUSH -> servers.get(who).scriptFlush();
      case READONLY -> {
        servers.get(who).setReadOnly(true);
        scheduler.after(nanos, () -> servers.get(who).setReadOnly(false));
      }
      case OOM -> {
        servers.get(who).setOutOfMemory(true);
        scheduler.after(nanos, () -> servers.get(who).setOutOfMemory(false));
      }
      case FLUSHALL -> {
        if (!servers.get(who).isReadOnly()) {
          servers.get(who).flushAll();
          onDataLost(who, false);
        }
      }
      default -> injectFault(step);
    }
  }

  private void partition(Step step, boolean to, boolean from, long nanos) {
    // Cut the process off from one server or from all of them, depending on the step's amount.
    for (int i = 0; i < servers.size(); i++) {
      int server = i;
      if (servers.size() == 1
          || step.amount() / 2 % (servers.size() + 1) >= servers.size()
          || step.amount() / 2 % (servers.size() + 1) == server) {
        network.adjustPartitionCount(step.target(), server, to, from, 1);
        scheduler.after(
            nanos, () -> network.adjustPartitionCount(step.target(), server, to, from, -1));
      }
    }
  }

  /** Runs until the condition holds, time is up or an invariant fails; returns the condition. */
  public boolean runUntil(Duration limit, BooleanSupplier condition) {
    scheduler.runUntil(
        () -> hasViolation() || condition.getAsBoolean(), scheduler.now() + limit.toNanos());
    return condition.getAsBoolean();
  }

  /** The environment of a simulated server, whose wall clock may drift. */
  private final class ServerEnvironment implements Environment {
    private final double rate;
    private final SplittableRandom serverRandom;
    private final Executor executor = task -> scheduler.after(0, task);

    ServerEnvironment(double rate, SplittableRandom serverRandom) {
      this.rate = rate;
      this.serverRandom = serverRandom;
    }

    @Override
    public long nanoTime() {
      return scheduler.now();
    }

    @Override
    public long wallMillis() {
      return Machine.WALL_START_MILLIS + (long) (scheduler.now() * rate) / 1_000_000;
    }

    @Override
    public Timer schedule(Runnable task, long delayNanos) {
      return scheduler.after(delayNanos, task)::cancel;
    }

    @Override
    public Executor executor() {
      return executor;
    }

    @Override
    public long randomLong() {
      return serverRandom.nextLong();
    }

    @Override
    public void close() {}
  }

  /** Creates an environment that delivers messages, independently of any process. */
  public Environment networkEnvironment() {
    return new ServerEnvironment(1, random.split());
  }

  /** Adds each executed request to the trace, and then checks it. */
  public abstract class Watcher implements ExecutionObserver {
    private final int server;

    protected Watcher(int server) {
      this.server = server;
    }

    protected int server() {
      return server;
    }

    @Override
    public void after(
        RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
      trace.add(
          "server" + server,
          () ->
              "executes "
                  + RedisText.formatRequest(request)
                  + " of "
                  + request.client()
                  + ": "
                  + (error == null
                      ? RedisText.formatReply(reply)
                      : String.valueOf(error.getMessage())));
      check(request, reply, error);
    }

    protected abstract void check(
        RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error);
  }
}
