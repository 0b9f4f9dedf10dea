/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.LeaseInspection;
import dev.paddock.LeaseLock;
import dev.paddock.PaddockException;
import dev.paddock.cli.doctor.Discovery.ConnectedServer;
import dev.paddock.cli.tool.Address;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.redis.lettuce.internal.client.LettuceServers;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Runs the checks and trials on the servers that {@link Discovery} found. */
final class Doctor {
  private static final long DRIFT_INTERVAL_MILLIS = 250;
  private static final int WARM_UP_PINGS = 10;
  private static final long LATENCY_TEST_MAX_NANOS = Duration.ofSeconds(5).toNanos();

  /**
   * The doctor's options.
   *
   * @param commandTimeout the application's timeout, against which latency is assessed
   * @param maxKeysToScan the approximate maximum number of keys to scan on each server
   */
  record Settings(
      Address address,
      Duration timeout,
      Duration longestLease,
      Duration commandTimeout,
      Acl acl,
      boolean readOnly,
      int pings,
      long maxKeysToScan) {
    boolean usesCaches() {
      return acl.features().contains(Feature.CACHE);
    }

    boolean usesLeases() {
      return !Collections.disjoint(acl.features(), List.of(Feature.LEASES, Feature.REDLOCK));
    }
  }

  record Result(List<Finding> findings, Acl acl, boolean reachable) {}

  private final Settings settings;
  private final Terminal terminal;
  private final ServerChecks checks;
  private final List<ConnectedServer> connectedServers;
  private final Map<String, KeyCounts> keysByServer = new HashMap<>();
  private final Map<String, Finding> scanFailuresByServer = new HashMap<>();

  private Doctor(Settings settings, Terminal terminal, LettuceServers servers) {
    this.settings = settings;
    this.terminal = terminal;

    this.checks =
        new ServerChecks(
            settings.usesCaches(),
            settings.usesLeases(),
            settings.address().isRedlock(),
            settings.commandTimeout());
    this.connectedServers = new Discovery(settings, terminal, checks, servers).run();
  }

  /** Discovers the servers and, unless only the ACL is wanted, checks them. */
  static Result run(Settings settings, Terminal terminal, boolean aclOnly)
      throws InterruptedException {
    try (LettuceServers servers = settings.address().newServers(settings.timeout())) {
      Doctor doctor = new Doctor(settings, terminal, servers);
      if (!aclOnly || !settings.usesLeases()) {
        doctor.scanPrimaries();
      }
      if (!aclOnly) {
        doctor.check();
      }
      return new Result(doctor.checks.findings(), doctor.acl(), !doctor.connectedServers.isEmpty());
    } finally {
      terminal.eraseProgress();
    }
  }

  private Acl acl() {
    Set<Feature> features = EnumSet.copyOf(settings.acl().features());
    if (foundLocks()) {
      features.add(Feature.LEASES);
    }
    RedisURI uri = settings.address().redisUris().get(0);
    if (!uri.getSentinels().isEmpty()) {
      features.add(Feature.SENTINEL);
    }
    if (uri.getDatabase() != 0) {
      features.add(Feature.DATABASE);
    }
    if (uri.getClientName() != null) {
      features.add(Feature.CLIENT_NAME);
    }
    if (connectedServers.stream().anyMatch(server -> server.serverInfo().isCluster())) {
      features.add(Feature.CLUSTER);
    }
    boolean redis6 =
        connectedServers.stream()
            .anyMatch(server -> server.serverInfo().infoText("redis_version").startsWith("6."));
    return new Acl(features, settings.acl().prefixes(), !redis6);
  }

  /** Returns whether the scan found locks, which must keep working whatever {@code --for} says. */
  private boolean foundLocks() {
    return !settings.address().isRedlock()
        && keysByServer.values().stream().anyMatch(KeyCounts::hasLocks);
  }

  private void check() throws InterruptedException {
    if (foundLocks()) {
      checks.noteLocksFound();
    }
    List<ConnectedServer> complete = new ArrayList<>();
    for (ConnectedServer server : connectedServers) {
      complete.add(
          new ConnectedServer(server.address(), server.connection(), measureLatency(server)));
    }
    awaitDriftInterval(complete);
    List<ServerInfo> facts = new ArrayList<>();
    for (ConnectedServer server : complete) {
      ServerInfo node = takeSecondClockReading(server);
      facts.add(node);
      checks.checkVersion(node);
      checks.checkRole(node, !mustBePrimary(server));
      checks.checkPrimaryLink(node);
      if (!node.isReplica()) {
        checks.checkReplicas(node);
      }
      checks.checkPersistence(node);
      checks.checkMemory(node);
      checks.checkScripts(node);
      checks.checkLatency(node);
      reportKeys(server.address());
      checks.add(
          new PermissionCheck(server.connection(), acl(), settings.readOnly())
              .run(server.address()));
      if (settings.acl().usesTracking() && !node.isReplica()) {
        checks.add(TrackingCheck.run(server.connection(), node));
      }
    }
    checks.checkClocks(facts);
    if (settings.address().isRedlock()) {
      checks.checkDuplicates(facts);
      checkRedlockVotes();
    }
    if (!settings.readOnly() && !connectedServers.isEmpty()) {
      tryOperations();
    }
  }

  private void tryOperations() throws InterruptedException {
    terminal.showProgress("trying real operations");
    Trial trial = new Trial(checks, settings.timeout());
    if (settings.usesCaches()) {
      for (String prefix : settings.acl().prefixes()) {
        CacheTrial.run(trial, settings, prefix);
      }
    }
    // Skip the lease trial if the Redlock group is degraded. A client would try to readmit the
    // non-voting servers, and the doctor must not change the group.
    boolean degradedRedlock =
        checks.findings().stream()
            .anyMatch(finding ->
                finding.check().equals("redlock") && finding.level() != Finding.Level.OK);
    if ((settings.usesLeases() || foundLocks()) && !degradedRedlock) {
      var primaries =
          connectedServers.stream()
              .filter(server -> !server.serverInfo().isReplica())
              .map(ConnectedServer::connection)
              .toList();
      trial.attempt(
          "lease",
          "acquired, extended and released a lease",
          Finding.Level.FAULT,
          () -> LeaseTrial.run(settings, primaries));
    }
  }

  /**
   * Returns whether the server must be a primary: the user gave its address, and it is not a
   * cluster node.
   */
  private boolean mustBePrimary(ConnectedServer server) {
    return !server.serverInfo().isCluster()
        && settings.address().redisUris().stream()
            .anyMatch(uri -> LettuceServers.address(uri).equals(server.address()));
  }

  private ServerInfo measureLatency(ConnectedServer server) {
    ServerInfo facts = server.serverInfo();
    List<Long> pings = new ArrayList<>();
    try {
      long begin = System.nanoTime();
      for (int i = 0; i < settings.pings() + WARM_UP_PINGS; i++) {
        long sent = System.nanoTime();
        var _ = server.connection().sync().ping();
        if (i >= WARM_UP_PINGS) {
          pings.add(System.nanoTime() - sent);
        }
        if (i % 10 == 0) {
          terminal.showProgress(server.address() + ": PING " + i + " of " + settings.pings());
        }
        if (System.nanoTime() - begin > LATENCY_TEST_MAX_NANOS) {
          break;
        }
      }
    } catch (RedisCommandExecutionException e) {
      checks.warnSkipped("latency", server.address(), "PING");
      pings.clear();
    } catch (RedisException e) {
      checks.fault(
          "latency",
          server.address(),
          "no answer to PING within " + settings.timeout().toMillis() + " ms",
          "check SLOWLOG, the load and the network");
    }
    return new ServerInfo(
        facts.address(),
        facts.info(),
        facts.settings(),
        facts.clock(),
        null,
        pings,
        facts.cachedScripts());
  }

  /** Waits until the first clock readings are old enough for second readings to show drift. */
  private void awaitDriftInterval(List<ConnectedServer> all) throws InterruptedException {
    long last =
        all.stream()
            .map(server -> server.serverInfo().clock())
            .mapToLong(clock -> clock == null ? Long.MIN_VALUE : clock.atNanos())
            .max()
            .orElse(Long.MIN_VALUE);
    if (last != Long.MIN_VALUE) {
      long left = TimeUnit.MILLISECONDS.toNanos(DRIFT_INTERVAL_MILLIS) - (System.nanoTime() - last);
      var _ = new CountDownLatch(1).await(Math.max(0, left), TimeUnit.NANOSECONDS);
    }
  }

  private ServerInfo takeSecondClockReading(ConnectedServer server) {
    ServerInfo facts = server.serverInfo();
    ClockReading later = null;
    try {
      later = Discovery.readClock(server.connection());
    } catch (RedisException e) {
      checks.fault(
          "connection", server.address(), "it stopped responding", "check its log and load");
    }
    return new ServerInfo(
        facts.address(),
        facts.info(),
        facts.settings(),
        facts.clock(),
        later,
        facts.pingNanos(),
        facts.cachedScripts());
  }

  /** Scans before the other checks, because their advice depends on whether there are locks. */
  private void scanPrimaries() throws InterruptedException {
    for (ConnectedServer server : connectedServers) {
      if (settings.maxKeysToScan() > 0 && !server.serverInfo().isReplica()) {
        scan(server);
      }
    }
  }

  private void scan(ConnectedServer server) throws InterruptedException {
    try {
      keysByServer.put(
          server.address(),
          new KeyScan(server.address(), settings.maxKeysToScan(), terminal)
              .run(server.connection()));
    } catch (ExecutionException | RedisException e) {
      scanFailuresByServer.put(
          server.address(),
          Finding.warning(
              "keys",
              server.address(),
              "scan failed: " + e.getMessage(),
              "grant the tools feature and access to all pdk: keys, or skip this with"
                  + " --scan-keys 0"));
    }
  }

  private void reportKeys(String address) {
    KeyCounts keys = keysByServer.get(address);
    Finding failure = scanFailuresByServer.get(address);
    if (keys != null) {
      checks.checkKeys(address, keys);
    } else if (failure != null) {
      checks.add(failure);
    }
  }

  /** Reports a warning for each Redlock server that cannot vote, and a fault if too few can. */
  private void checkRedlockVotes() {
    int voting = 0;
    try (LeaseLock lock =
        LeaseLock.newBuilder()
            .connectTimeout(settings.timeout())
            .commandTimeout(settings.timeout())
            .store(settings.address().inspectionStore(settings.longestLease()))
            .build()) {
      List<LeaseInspection.Node> nodes = lock.inspect("paddock-doctor").join().nodes();
      for (LeaseInspection.Node node : nodes) {
        String error = node.error();
        if (error == null) {
          voting++;
          checks.add(Finding.ok("redlock", node.node(), "it votes"));
        } else {
          checks.warnNotVoting(node.node(), error);
        }
      }
      int majority = nodes.size() / 2 + 1;
      String text = voting + " of " + nodes.size() + " servers vote, " + majority + " are needed";
      if (voting < majority) {
        checks.fault(
            "redlock",
            "",
            text + ": no lease is granted",
            "start the missing servers; on first use, or after a majority lost its data,"
                + " run paddock lease bootstrap");
      } else {
        checks.add(Finding.ok("redlock", "", text));
      }
    } catch (IllegalArgumentException | PaddockException e) {
      checks.fault("redlock", "", String.valueOf(e.getMessage()), "list 3 to 31 distinct servers");
    }
  }
}
