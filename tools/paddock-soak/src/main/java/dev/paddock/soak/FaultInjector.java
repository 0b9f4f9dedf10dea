/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.ServerClocks;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Injects one or two faults at a time, with healthy periods in between. The seed determines the
 * faults and their durations, but their effects also depend on timing. Faults are drawn without
 * replacement, so that even a short run covers many kinds.
 */
final class FaultInjector {
  private static final long MIN_NANOS_LEFT_FOR_EXCLUSIVE_FAULT = TimeUnit.SECONDS.toNanos(10);
  private static final long LOAD_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int SECOND_FAULT_PERCENT = 25;

  /**
   * How long checks stay suspended after data loss or a clock jump, so that affected values can
   * expire.
   */
  private static final long GRACE_AFTER_FAULT_NANOS = TimeUnit.SECONDS.toNanos(4);

  @FunctionalInterface
  private interface Repair {
    void run() throws IOException, InterruptedException;
  }

  private final SplittableRandom random;
  private final Deployment deployment;
  private final WorkerPool workerPool;
  private final History history;
  private final @Nullable ServerClocks clocks;
  private final @Nullable Partitions partitions;
  private final PrintStream progress;
  private final long startNanos = System.nanoTime();
  private final Map<Fault, Integer> faultCounts = new EnumMap<>(Fault.class);
  private final Map<Fault, String> excludedFaults;
  private final Deque<Fault> upcomingFaults = new ArrayDeque<>();
  private final Set<Integer> faultedWorkers = new HashSet<>();
  private boolean serverFaulted;

  FaultInjector(
      long seed,
      Deployment deployment,
      WorkerPool workerPool,
      History history,
      @Nullable ServerClocks clocks,
      @Nullable Partitions partitions,
      Map<Fault, String> excludedFaults,
      PrintStream progress) {
    this.random = new SplittableRandom(seed);
    this.deployment = deployment;
    this.workerPool = workerPool;
    this.history = history;
    this.clocks = clocks;
    this.partitions = partitions;
    this.excludedFaults = excludedFaults;
    this.progress = progress;
  }

  Map<String, Integer> faultCounts() {
    Map<String, Integer> all = new TreeMap<>();
    faultCounts.forEach((fault, n) -> all.put(fault.description(), n));
    return all;
  }

  void run(long endNanos) throws IOException, InterruptedException {
    while (remainingNanos(endNanos) > 0) {
      TimeUnit.MILLISECONDS.sleep(
          Math.min(random.nextInt(500, 1500), Math.max(1, remainingNanos(endNanos) / 1_000_000)));
      List<Repair> repairs = new ArrayList<>();
      try {
        Fault first = nextFault(endNanos);
        if (first == null) {
          continue;
        }
        repairs.add(inject(first));
        if (!first.isExclusive() && random.nextInt(100) < SECOND_FAULT_PERCENT) {
          TimeUnit.MILLISECONDS.sleep(random.nextInt(50, 300));
          Fault second = nextFault(endNanos);
          if (second != null && second.isExclusive()) {
            upcomingFaults.addFirst(second);
          } else if (second != null) {
            repairs.add(0, inject(second));
          }
        }
        if (!first.isExclusive()) {
          TimeUnit.MILLISECONDS.sleep(random.nextInt(300, 3000));
        }
      } finally {
        for (Repair repair : repairs) {
          repair.run();
        }
        faultedWorkers.clear();
        serverFaulted = false;
      }
    }
  }

  private static long remainingNanos(long endNanos) {
    return endNanos - System.nanoTime();
  }

  private @Nullable Fault nextFault(long endNanos) {
    if (upcomingFaults.isEmpty()) {
      List<Fault> all = new ArrayList<>(Fault.allExcept(excludedFaults.keySet()));
      for (int i = all.size() - 1; i > 0; i--) {
        all.set(i, all.set(random.nextInt(i + 1), all.get(i)));
      }
      upcomingFaults.addAll(all);
    }
    Fault fault = upcomingFaults.poll();
    // Near the end of the run, skip exclusive faults, such as failovers, because they are slow.
    // poll() returns null only if every fault is excluded from this run.
    return fault != null
            && fault.isExclusive()
            && remainingNanos(endNanos) < MIN_NANOS_LEFT_FOR_EXCLUSIVE_FAULT
        ? null
        : fault;
  }

  private Repair inject(Fault fault) throws IOException, InterruptedException {
    int slot = chooseWorker(fault);
    RedisServerProcess server =
        serverFaulted || fault.isExclusive() ? null : deployment.randomPrimary(random);
    Repair repair = inject(fault, slot, server);
    faultCounts.merge(fault, 1, Integer::sum);
    return repair;
  }

  private void log(Fault fault, String target) {
    progress.printf(
        Locale.ROOT,
        "  %6.1f s  %s: %s%n",
        (System.nanoTime() - startNanos) / 1e9,
        fault.description(),
        target);
    progress.flush();
  }

  private int chooseWorker(Fault fault) {
    boolean link = fault.name().startsWith("LINK") && deployment.sharedProxies().isEmpty();
    List<Integer> free = new ArrayList<>();
    for (int slot = 0; slot < workerPool.size(); slot++) {
      if (!faultedWorkers.contains(slot) && (!link || workerPool.proxies(slot) != null)) {
        free.add(slot);
      }
    }
    return free.get(random.nextInt(free.size()));
  }

  private Repair inject(Fault fault, int slot, @Nullable RedisServerProcess chosen)
      throws IOException, InterruptedException {
    return switch (fault) {
      case WORKER_STOP, WORKER_KILL -> {
        faultedWorkers.add(slot);
        log(fault, "worker " + slot);
        yield injectWorkerFault(fault, slot);
      }
      case LINK_CUT, LINK_SLOW, LINK_ONE_WAY -> injectLinkFault(fault, slot);
      case SERVER_KILL, FAILOVER, SLOT_MOVE, PARTITION, SPLIT_BRAIN -> {
        log(fault, "primaries: " + deployment.describePrimaries());
        yield injectExclusive(fault);
      }
      default -> {
        RedisServerProcess server = chosen == null ? deployment.randomPrimary(random) : chosen;
        log(fault, "server " + server.port());
        boolean already = serverFaulted;
        serverFaulted = true;
        yield injectServerFault(fault, server, already);
      }
    };
  }

  private Repair injectWorkerFault(Fault fault, int slot) throws IOException, InterruptedException {
    awaitLoad(slot);
    if (fault == Fault.WORKER_KILL) {
      workerPool.kill(slot);
      return () -> workerPool.replace(slot);
    }
    workerPool.pause(slot);
    TimeUnit.MILLISECONDS.sleep(random.nextInt(500, 2000));
    return () -> workerPool.resume(slot);
  }

  /** Waits briefly for the worker to start a load, so that the fault hits a lease holder. */
  private void awaitLoad(int slot) throws InterruptedException {
    long start = System.nanoTime();
    while (!workerPool.isLoading(slot) && System.nanoTime() - start < LOAD_WAIT_NANOS) {
      TimeUnit.MILLISECONDS.sleep(2);
    }
  }

  private Repair injectLinkFault(Fault fault, int slot) {
    List<ProxyGroup> shared = deployment.sharedProxies();
    if (shared.isEmpty()) {
      faultedWorkers.add(slot);
      log(fault, "worker " + slot);
      ProxyGroup links = workerPool.proxies(slot);
      if (links == null) {
        throw new SoakException("worker " + slot + " has no links");
      }
      return injectLinkFault(fault, links);
    }
    serverFaulted = true;
    int which = random.nextInt(shared.size());
    log(fault, "all workers to server " + which);
    return injectLinkFault(fault, shared.get(which));
  }

  private Repair injectLinkFault(Fault fault, ProxyGroup links) {
    return switch (fault) {
      case LINK_CUT -> {
        links.cutConnections();
        yield links::heal;
      }
      case LINK_SLOW -> {
        links.delay(
            Duration.ofMillis(random.nextInt(10, 120)), Duration.ofMillis(random.nextInt(10, 120)));
        yield links::heal;
      }
      default -> {
        links.blackHole(random.nextBoolean());
        yield links::healAndReconnect;
      }
    };
  }

  private Repair injectExclusive(Fault fault) throws InterruptedException {
    if (fault == Fault.SLOT_MOVE) {
      deployment.moveSlot(random);
      return () -> {};
    }
    History.OpenPeriod time = history.startDataLoss(System.nanoTime());
    try {
      switch (fault) {
        case SERVER_KILL -> deployment.killPrimary(random);
        case FAILOVER -> deployment.failOver(random);
        default -> partition(fault, deployment.randomPrimary(random));
      }
      deployment.awaitStable();
    } finally {
      time.end(System.nanoTime() + GRACE_AFTER_FAULT_NANOS);
      workerPool.updateServerPids();
    }
    return () -> {};
  }

  private void partition(Fault fault, RedisServerProcess server) throws InterruptedException {
    if (partitions == null) {
      throw new SoakException("packets can't be dropped");
    }
    if (fault == Fault.SPLIT_BRAIN) {
      partitions.isolateFromServers(server);
    } else {
      partitions.isolateFromAll(server);
    }
    try {
      // Wait long enough to trigger a failover.
      TimeUnit.MILLISECONDS.sleep(random.nextInt(7000, 10_000));
    } finally {
      partitions.heal();
    }
  }

  private Repair injectServerFault(Fault fault, RedisServerProcess server, boolean already)
      throws InterruptedException {
    return switch (fault) {
      case SERVER_STOP -> {
        if (already) {
          yield () -> {};
        }
        server.pause();
        // Keep the pause short enough not to trigger a failover.
        TimeUnit.MILLISECONDS.sleep(random.nextInt(200, 1500));
        server.resume();
        yield () -> {};
      }
      case CLIENT_PAUSE -> {
        AdminCommands.command(
            server,
            "CLIENT",
            "PAUSE",
            random.nextInt(200, 1500),
            random.nextBoolean() ? "ALL" : "WRITE");
        yield () -> {};
      }
      case CLIENT_KILL -> {
        AdminCommands.command(server, "CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
        AdminCommands.command(server, "CLIENT", "KILL", "TYPE", "pubsub");
        yield () -> {};
      }
      case SCRIPT_FLUSH -> {
        AdminCommands.command(server, "SCRIPT", "FLUSH");
        yield () -> {};
      }
      case OUT_OF_MEMORY -> {
        AdminCommands.command(server, "CONFIG", "SET", "maxmemory", "1mb");
        yield () -> AdminCommands.command(server, "CONFIG", "SET", "maxmemory", "0");
      }
      case CLOCK_JUMP -> jumpClock(server);
      default -> throw new IllegalArgumentException(fault.description());
    };
  }

  private Repair jumpClock(RedisServerProcess server) {
    ServerClocks moving = clocks;
    if (moving == null) {
      throw new SoakException("clocks can't be moved");
    }
    Duration by = Duration.ofMillis(random.nextInt(1000, 8000));
    History.OpenPeriod time = history.startClockJump(System.nanoTime());
    moving.set(server.port(), random.nextBoolean() ? by : by.negated());
    return () -> {
      moving.set(server.port(), Duration.ZERO);
      time.end(System.nanoTime() + by.toNanos() + GRACE_AFTER_FAULT_NANOS);
    };
  }
}
