/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.cli.common.Durations;
import dev.paddock.cli.common.Quoting;
import dev.paddock.cli.doctor.ServerInfo.Replica;
import dev.paddock.redis.internal.store.StoredForm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks whether the servers' state and configuration are suitable for caches and locks. */
final class ServerChecks {
  /** Leases tolerate a clock drift of up to 1%. */
  private static final double MAX_DRIFT_PPM = 10_000;

  /** The default tagSkew: the clock difference between servers that tag invalidation tolerates. */
  private static final long TAG_SKEW_MICROS = 100_000;

  /**
   * The shortest assumed failover time. Fencing tokens are based on the server's clock, so they can
   * decrease if the new primary's clock is behind by more than the failover took.
   */
  private static final long MIN_FAILOVER_MICROS = 1_000_000;

  private static final long MAX_HOST_SKEW_MICROS = 1_000_000;
  private static final long LAG_WARNING_SECONDS = 2;
  private static final long LAG_FAULT_SECONDS = 10;
  private static final long LAG_WARNING_BYTES = 1 << 20;

  /** Latency is a warning once it reaches the command timeout divided by this number. */
  private static final int LATENCY_WARNING_DIVISOR = 20;

  private static final int MEMORY_WARNING_PERCENT = 90;
  private static final int MAX_CACHED_SCRIPTS = 500;

  private final boolean usesCaches;
  private final boolean redlock;
  private final Duration commandTimeout;
  private final List<Finding> findings = new ArrayList<>();
  private boolean usesLeases;
  private boolean foundLocks;

  ServerChecks(boolean usesCaches, boolean usesLeases, boolean redlock, Duration commandTimeout) {
    this.commandTimeout = commandTimeout;
    this.usesCaches = usesCaches;
    this.usesLeases = usesLeases;
    this.redlock = redlock;
  }

  /** Makes the following checks protect locks, even if the user did not ask for that. */
  void noteLocksFound() {
    usesLeases = true;
    foundLocks = true;
  }

  List<Finding> findings() {
    return List.copyOf(findings);
  }

  private void ok(String check, String node, String text) {
    findings.add(Finding.ok(check, node, text));
  }

  void warn(String check, String node, String text, String advice) {
    findings.add(Finding.warning(check, node, text, advice));
  }

  void fault(String check, String node, String text, String advice) {
    findings.add(Finding.fault(check, node, text, advice));
  }

  void add(Finding finding) {
    findings.add(finding);
  }

  /** Returns sentences that tell the user how caches and locks behave without a primary. */
  String outageEffects() {
    String onCaches =
        ". Meanwhile, calls to adopted Spring caches fail unless your CacheErrorHandler lets them"
            + " continue, and each process loads independently for Paddock's own caches";
    return (usesCaches ? onCaches : "")
        + (usesLeases && !redlock ? ". No lock can be acquired" : "");
  }

  /**
   * Appends a tip on skipping the lock checks to the advice. Those checks run by default, even on a
   * Redis that holds only caches.
   */
  private String lockAdvice(String advice) {
    return usesCaches && !foundLocks
        ? advice
            + ". Only locks are at risk: if this Redis holds none, pass --for spring or --for cache"
        : advice;
  }

  /** Warns about servers older than Redis 6. */
  void checkVersion(ServerInfo node) {
    String version = node.infoText("redis_version");
    String valkey = node.infoText("valkey_version");
    if (!version.matches("\\d+\\..*")) {
      warnSkipped("version", node.address(), "INFO");
    } else if (version.matches("[0-5]\\..*")) {
      warn(
          "version",
          node.address(),
          "Redis " + version + " is older than any tested version",
          "upgrade if the fill or lease check fails");
    } else {
      ok("version", node.address(), valkey.isEmpty() ? "Redis " + version : "Valkey " + valkey);
    }
  }

  /**
   * Checks that the server can take writes. It is a fault if it is still loading, is unexpectedly a
   * replica, or is a cluster node in a Redlock. A Redlock server with replicas is a warning.
   */
  void checkRole(ServerInfo node, boolean mayBeReplica) {
    if (node.infoNumber("loading", 0) != 0) {
      fault(
          "role",
          node.address(),
          "it is still loading its data",
          "wait for it to finish" + outageEffects());
    }
    if (node.infoText("role").isEmpty()) {
      warn(
          "role",
          node.address(),
          "not checked: INFO is denied or incomplete",
          "allow INFO, or make sure that this is the primary");
    } else if (node.isReplica() && !mayBeReplica) {
      fault(
          "role",
          node.address(),
          "it is a replica of "
              + node.infoText("master_host")
              + ":"
              + node.infoText("master_port")
              + ": all writes fail",
          "connect to the primary or the Sentinels (redis-sentinel://)");
    } else if (redlock && node.isCluster()) {
      fault(
          "role",
          node.address(),
          "a cluster node cannot be part of a Redlock",
          "use independent standalone primaries");
    } else if (redlock && node.infoNumber("connected_slaves", 0) > 0) {
      warn(
          "role",
          node.address(),
          "it has " + node.infoNumber("connected_slaves", 0) + " replicas",
          "a promoted replica may lack votes: remove the replicas, or make sure that"
              + " none is promoted");
    } else {
      ok("role", node.address(), node.isReplica() ? "replica" : "primary");
    }
  }

  /**
   * Checks a primary's replicas. A lag of 2 s or over 1 MiB is a warning, and a lag of 10 s or an
   * unfinished sync is a fault. For leases, {@code min-replicas-to-write 0} is also a warning.
   */
  void checkReplicas(ServerInfo primary) {
    long offset = primary.infoNumber("master_repl_offset", 0);
    for (Replica replica : primary.replicas()) {
      String name = replica.host() + ":" + replica.port();
      long behind = Math.max(0, offset - replica.offset());
      String lag =
          (replica.lagSeconds() < 0 ? "never seen" : "last seen " + replica.lagSeconds() + " s ago")
              + ", "
              + behind
              + " bytes behind";
      String lost =
          "a failover would lose unreplicated invalidations and leases; check the"
              + " replica's log, load and network";
      if (!replica.state().equals("online")) {
        fault("replica", name, "not in sync (" + replica.state() + "), " + lag, lost);
      } else if (replica.lagSeconds() >= LAG_FAULT_SECONDS) {
        fault("replica", name, lag, lost);
      } else if (replica.lagSeconds() >= LAG_WARNING_SECONDS || behind > LAG_WARNING_BYTES) {
        warn("replica", name, lag, lost);
      } else {
        ok("replica", name, "in sync: " + lag);
      }
    }
    if (usesLeases && !redlock && !primary.replicas().isEmpty()) {
      String least = primary.settings().get("min-replicas-to-write");
      if ("0".equals(least)) {
        warn(
            "replica",
            primary.address(),
            "a partitioned primary keeps granting leases (min-replicas-to-write 0)",
            lockAdvice(
                "set min-replicas-to-write 1 and min-replicas-max-lag, or check fencing tokens"
                    + " at the resource"));
      }
    }
  }

  /** Reports a fault if a replica is disconnected from its primary. */
  void checkPrimaryLink(ServerInfo replica) {
    if (!replica.isReplica()) {
      return;
    }
    String from = replica.infoText("master_host") + ":" + replica.infoText("master_port");
    if (replica.infoText("master_link_status").equals("up")) {
      ok("replica", replica.address(), "connected to " + from);
    } else {
      fault(
          "replica",
          replica.address(),
          "is disconnected from its primary "
              + from
              + (replica.infoNumber("master_sync_in_progress", 0) == 1
                  ? " (sync in progress)"
                  : ""),
          "check its log; check masterauth, masteruser and the network");
    }
  }

  /**
   * Warns if a restart could lose leases (except on Redlock) or restore invalidated values. A
   * failed write to disk is a fault.
   */
  void checkPersistence(ServerInfo node) {
    String address = node.address();
    if (node.infoText("aof_enabled").isEmpty()) {
      if (!redlock) {
        warn(
            "persistence",
            address,
            "not checked: INFO is denied or incomplete",
            usesLeases
                ? "allow INFO, or make sure that appendonly is yes"
                : "allow INFO, or make sure that a restart restores no old values");
      }
      return;
    }
    boolean appends = node.infoNumber("aof_enabled", 0) == 1;
    String save = node.settings().get("save");
    boolean snapshots = save != null && !save.isEmpty();
    if (node.infoText("rdb_last_bgsave_status").equals("err")
        || node.infoText("aof_last_write_status").equals("err")
        || node.infoText("aof_last_bgrewrite_status").equals("err")) {
      fault(
          "persistence",
          address,
          "the last write to disk failed: Redis refuses writes (MISCONF)",
          "check its log, free disk space and the permissions of its data directory");
    }
    if (appends) {
      String sync = node.settings().getOrDefault("appendfsync", "");
      ok(
          "persistence",
          address,
          "append-only file"
              + (sync.isEmpty() ? "" : " (appendfsync " + sync + ")")
              + (usesLeases && !redlock && !sync.equals("always")
                  ? ": a crash can lose the most recent leases"
                  : ""));
    } else if (snapshots && usesCaches) {
      warn(
          "persistence",
          address,
          "snapshots only (save " + save + "): a restart brings back values invalidated since",
          usesLeases
              ? "set appendonly yes"
              : "set save \"\" for a cache, or flush it after a restart");
    } else if (redlock) {
      ok(
          "persistence",
          address,
          "not needed: a restarted server votes only after catching up. If a majority"
              + " restarts together, bootstrap the group again");
    } else if (usesLeases) {
      warn(
          "persistence",
          address,
          (snapshots ? "snapshots only" : save == null ? "no append-only file" : "none")
              + ": a restart loses leases, which allows a second holder",
          lockAdvice("set appendonly yes, or check fencing tokens at the resource"));
    } else if (save == null) {
      warn(
          "persistence",
          address,
          "no append-only file; snapshots not checked (CONFIG GET is denied)",
          "disable snapshots or flush after a restart, which would restore invalidated values");
    } else {
      ok("persistence", address, "none, and a cache needs none");
    }
  }

  /**
   * Warns if a cache server has no maxmemory, or if a server that cannot evict is 90% full. If
   * locks are used, any eviction policy other than noeviction is a fault.
   */
  void checkMemory(ServerInfo node) {
    String address = node.address();
    String policy = node.infoText("maxmemory_policy");
    long max = node.infoNumber("maxmemory", -1);
    if (max < 0) {
      warn(
          "memory",
          address,
          "not checked: INFO is denied or incomplete",
          usesLeases
              ? "make sure that maxmemory-policy is noeviction"
              : "make sure that maxmemory is set");
      return;
    }
    boolean evicts = !policy.isEmpty() && !policy.equals("noeviction");
    if (usesLeases && evicts) {
      fault(
          "memory",
          address,
          "maxmemory-policy "
              + policy
              + " may evict "
              + (redlock ? "votes" : "leases")
              + (policy.startsWith("allkeys") ? " and fencing counters" : ""),
          redlock
              ? "set maxmemory-policy noeviction: Redlock refuses such a server"
              : lockAdvice("set maxmemory-policy noeviction, or keep locks on a separate Redis"));
    }
    long used = node.infoNumber("used_memory", 0);
    if (max == 0) {
      if (usesCaches) {
        warn(
            "memory",
            address,
            "maxmemory is not set: the server can grow until it is killed",
            usesLeases
                ? "set maxmemory"
                : "set maxmemory, and an evicting maxmemory-policy such as allkeys-lru");
      } else if (!evicts) {
        ok("memory", address, "noeviction; " + megabytes(used) + " used, maxmemory not set");
      }
      return;
    }
    String share = megabytes(used) + " of " + megabytes(max) + " used, " + policy;
    if (!evicts && used >= max / 100 * MEMORY_WARNING_PERCENT) {
      warn(
          "memory",
          address,
          share + ": nearly full",
          "raise maxmemory: a full Redis rejects writes, so it stores no values and grants no leases");
    } else if (!(usesLeases && evicts)) {
      ok("memory", address, share);
    }
  }

  private static String megabytes(long bytes) {
    return String.format(Locale.ROOT, "%.1f MiB", bytes / 1024.0 / 1024);
  }

  /** Checks the p99 latency of PING: 5% of the command timeout is a warning, 100% a fault. */
  void checkLatency(ServerInfo node) {
    List<Long> pings = node.pingNanos();
    if (pings.isEmpty()) {
      return;
    }
    long p99 = pings.get((int) Math.ceil(pings.size() * 0.99) - 1);
    String text =
        "PING min "
            + Durations.formatNanos(pings.get(0))
            + ", median "
            + Durations.formatNanos(pings.get((pings.size() - 1) / 2))
            + ", p99 "
            + Durations.formatNanos(p99)
            + ", samples: "
            + pings.size();
    if (p99 >= commandTimeout.toNanos()) {
      fault(
          "latency",
          node.address(),
          text,
          "this exceeds the commandTimeout of "
              + Durations.format(commandTimeout)
              + ", so caches lose their protection; check SLOWLOG, the load and the network");
    } else if (p99 >= commandTimeout.toNanos() / LATENCY_WARNING_DIVISOR) {
      warn(
          "latency",
          node.address(),
          text,
          "check SLOWLOG, the load and the network; keep commandTimeout far above it");
    } else {
      ok("latency", node.address(), text);
    }
  }

  void checkScripts(ServerInfo node) {
    Long cached = node.cachedScripts();
    long all = node.infoNumber("number_of_cached_scripts", -1);
    if (cached == null) {
      warnSkipped("scripts", node.address(), "SCRIPT EXISTS");
      return;
    }
    String text =
        cached
            + " of Paddock's "
            + StoredForm.scripts().size()
            + " are cached; the rest are sent on first use";
    if (all > MAX_CACHED_SCRIPTS) {
      warn(
          "scripts",
          node.address(),
          text + ". " + all + " scripts are cached in all",
          "a client sends generated scripts, which waste memory: pass values as arguments instead");
    } else {
      ok("scripts", node.address(), text);
    }
  }

  /** Warns about wrong TTLs or an incomplete scan. A missing TTL or a wrong type is a fault. */
  void checkKeys(String address, KeyCounts keys) {
    boolean good = true;
    if (!keys.missingTtl().isEmpty()) {
      good = false;
      fault(
          "keys",
          address,
          keys.missingTtlCount()
              + (keys.missingTtlCount() == 1 ? " key has" : " keys have")
              + " no TTL and would never expire: "
              + String.join(", ", keys.missingTtl()),
          "Paddock always sets a TTL: find what wrote or PERSISTed them. Such a lease"
              + " expires one lease time after the next acquire attempt, or now with paddock"
              + " lease release --force");
    }
    if (!keys.excessiveTtl().isEmpty()) {
      good = false;
      warn(
          "keys",
          address,
          keys.excessiveTtlCount()
              + (keys.excessiveTtlCount() == 1 ? " key lasts" : " keys last")
              + " longer than any lease: "
              + String.join(", ", keys.excessiveTtl()),
          "find out what set the TTL; the server's clock may have been set back");
    }
    if (!keys.wrongType().isEmpty()) {
      good = false;
      fault(
          "keys",
          address,
          "keys of the wrong type: " + String.join(", ", keys.wrongType()),
          "another client writes under pdk: - find it and delete these keys");
    }
    if (!keys.unexpectedTtl().isEmpty()) {
      good = false;
      warn(
          "keys",
          address,
          "keys that must not expire have a TTL: " + String.join(", ", keys.unexpectedTtl()),
          "PERSIST them: without its counter, fencing token order depends on the server's clock");
    }
    StringBuilder text = new StringBuilder();
    keys.countsByRole().entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(one ->
            text.append(text.isEmpty() ? "" : ", ")
                .append(one.getValue())
                .append(' ')
                .append(keyLabel(one.getKey(), one.getValue())));
    String what =
        (text.isEmpty() ? "none of Paddock's own" : text.toString())
            + (keys.complete()
                ? ", among " + keys.total()
                : "; only about " + keys.scanned() + " of " + keys.total() + " scanned");
    if (!keys.complete()) {
      warn("keys", address, what, "raise --scan-keys to scan more");
    } else if (good) {
      ok("keys", address, what);
    }
  }

  /** Reports a fault if the cluster is down or has unassigned slots. */
  void checkSlots(
      String address,
      BitSet missing,
      boolean serving,
      @Nullable String served,
      @Nullable String masters) {
    if (!missing.isEmpty()) {
      fault(
          "cluster",
          address,
          (missing.cardinality() == 1 ? "the slot " : "the slots ")
              + formatRanges(missing)
              + (missing.cardinality() == 1 ? " has" : " have")
              + " no master: "
              + (serving ? "their keys are unavailable" : "the cluster is down"),
          "redis-cli --cluster fix " + Quoting.shellWord(address) + " assigns them");
    } else if (serving) {
      ok("cluster", address, served + " slots are served by " + masters + " masters");
    } else {
      fault(
          "cluster",
          address,
          "the cluster is down: " + served + " of 16384 slots are served",
          "check for failed masters: their keys are unavailable");
    }
  }

  private static String formatRanges(BitSet slots) {
    StringBuilder text = new StringBuilder();
    int from = slots.nextSetBit(0);
    while (from >= 0) {
      int to = slots.nextClearBit(from);
      text.append(text.isEmpty() ? "" : ", ").append(from);
      text.append(to - from > 1 ? "-" + (to - 1) : "");
      from = slots.nextSetBit(to);
    }
    return text.toString();
  }

  void warnNotVoting(String node, String error) {
    warn("redlock", node, error, votingAdvice(error));
  }

  private static String votingAdvice(String error) {
    if (error.startsWith("may not vote")) {
      return "it rejoins automatically one longestLease after its start, if a client is"
          + " running and a majority votes";
    }
    // Add advice for connection errors. The other error messages contain their own advice.
    return error.contains("could not be reached")
            || error.startsWith("no answer")
            || error.startsWith("not sent")
        ? "start it, or check its log and the network"
        : "";
  }

  private static String keyLabel(StoredForm.Role role, long count) {
    String s = count == 1 ? "" : "s";
    return switch (role) {
      case FILL_LEASE -> "fill lease" + s + " or recent invalidation" + s;
      case LEASE -> "lease" + s;
      case LEASE_COUNTER -> "fencing counter" + s;
      case FENCE -> "fence" + s;
      case BARRIER -> "barrier" + s;
      case REDLOCK_LEASE -> "Redlock lease" + s;
      case REDLOCK_COUNTERS -> "Redlock counter" + s;
      case REDLOCK_EPOCH -> "Redlock epoch" + s;
      case OTHER -> "other" + s;
    };
  }

  /**
   * Checks the clocks, allowing half a round trip for measurement error. It is a warning if servers
   * differ by over 100 ms from each other, or by over 1 s from this host. It is a fault if a clock
   * drifts by over 1%, or if servers other than a Redlock's differ by over 1 s.
   */
  void checkClocks(List<ServerInfo> nodes) {
    for (ServerInfo node : nodes) {
      ClockReading clock = node.clock();
      if (clock == null) {
        warnSkipped("clock", node.address(), "TIME");
        continue;
      }
      String ahead = formatOffset(clock.aheadMicros(), clock.errorMicros()) + " this host's";
      if (Math.abs(clock.aheadMicros()) - clock.errorMicros() > MAX_HOST_SKEW_MICROS) {
        warn(
            "clock",
            node.address(),
            ahead,
            "Paddock uses only the server's clock, but one of the two is wrong: check NTP");
      } else {
        ok("clock", node.address(), ahead);
      }
      checkDrift(node, clock, node.secondClockReading());
    }
    checkSkew(nodes);
  }

  private void checkDrift(ServerInfo node, ClockReading first, @Nullable ClockReading later) {
    if (later == null || later.atNanos() == first.atNanos()) {
      return;
    }
    double ppm = first.driftPpm(later);
    double uncertain = first.driftErrorPpm(later);
    if (Math.abs(ppm) - uncertain > MAX_DRIFT_PPM) {
      fault(
          "clock",
          node.address(),
          String.format(
              Locale.ROOT,
              "it runs %.1f %% %s than this host's, +-%.1f %%",
              Math.abs(ppm) / 1e4,
              ppm > 0 ? "faster" : "slower",
              uncertain / 1e4),
          "leases tolerate 1 % plus 2 ms of drift and may overlap beyond that. Let NTP"
              + " slew instead of step, then run doctor again");
    }
  }

  private void checkSkew(List<ServerInfo> nodes) {
    String first = "";
    String last = "";
    int read = 0;
    ClockReading lowest = null;
    ClockReading highest = null;
    for (ServerInfo node : nodes) {
      ClockReading clock = node.clock();
      if (clock == null) {
        continue;
      }
      read++;
      if (lowest == null || clock.aheadMicros() < lowest.aheadMicros()) {
        lowest = clock;
        first = node.address();
      }
      if (highest == null || clock.aheadMicros() >= highest.aheadMicros()) {
        highest = clock;
        last = node.address();
      }
    }
    if (lowest == null || highest == null || read < 2) {
      return;
    }
    long apart = highest.aheadMicros() - lowest.aheadMicros();
    long uncertain = highest.errorMicros() + lowest.errorMicros();
    long minSkew = apart - uncertain;
    String text =
        "the clocks differ by "
            + formatMillis(apart)
            + " +-"
            + formatMillis(uncertain)
            + (minSkew > TAG_SKEW_MICROS ? ": " + last + " is ahead of " + first : "");
    if (minSkew > MIN_FAILOVER_MICROS && !redlock) {
      fault(
          "clock",
          "",
          text,
          "after a quick failover, fencing tokens could decrease and tag invalidations"
              + " could be missed: check NTP");
    } else if (minSkew > TAG_SKEW_MICROS) {
      warn(
          "clock",
          "",
          text,
          redlock
              ? "leases depend on clock rates, not offsets, but one clock is wrong: check NTP"
              : "check NTP, or raise tagSkew (default 100 ms) above this difference");
    } else {
      ok("clock", "", text);
    }
  }

  private static String formatOffset(long micros, long uncertain) {
    return formatMillis(Math.abs(micros))
        + " +-"
        + formatMillis(uncertain)
        + (micros < 0 ? " behind" : " ahead of");
  }

  private static String formatMillis(long micros) {
    return String.format(Locale.ROOT, "%.1f ms", micros / 1e3);
  }

  /** Reports a fault if a Redlock lists a server twice, which would give it two votes. */
  void checkDuplicates(List<ServerInfo> nodes) {
    Map<String, String> seen = new HashMap<>();
    for (ServerInfo node : nodes) {
      String run = node.infoText("run_id");
      String other = run.isEmpty() ? null : seen.putIfAbsent(run, node.address());
      if (other != null) {
        fault(
            "redlock",
            node.address(),
            other.equals(node.address())
                ? "it is listed twice"
                : "it is the same server as " + other,
            "it would have two votes: list only independent servers, each once");
      }
    }
  }

  /** Warns that a check was skipped, so that it is not mistaken for one that passed. */
  void warnSkipped(String check, String address, String command) {
    warn(
        check,
        address,
        "not checked: the command is denied or unsupported (" + command + ")",
        "allow " + command + " to enable this check");
  }
}
