/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import dev.paddock.LeaseInspection;
import dev.paddock.LeaseLock;
import dev.paddock.PaddockException;
import dev.paddock.cli.doctor.Discovery.Open;
import dev.paddock.cli.tool.Address;
import dev.paddock.cli.tool.Screen;
import dev.paddock.redis.lettuce.LettuceServers;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Runs the checks and trials on the servers that {@link Discovery} found. */
final class Examination {
  private static final long RATE_MILLIS = 250;
  private static final int WARM_UP = 10;
  private static final long PING_NANOS_MAX = Duration.ofSeconds(5).toNanos();

  /**
   * The doctor's options.
   *
   * @param commandTimeout the application's timeout, against which latency is assessed
   * @param scanKeys the approximate maximum number of keys to scan on each server
   */
  record Settings(
      Address address,
      Duration timeout,
      Duration longestLease,
      Duration commandTimeout,
      Acl acl,
      boolean readOnly,
      int pings,
      long scanKeys) {
    boolean caches() {
      return acl.features().contains(Feature.CACHE);
    }

    boolean leases() {
      return !Collections.disjoint(acl.features(), List.of(Feature.LEASES, Feature.REDLOCK));
    }
  }

  /** The findings, and the ACL for the topology that was found. */
  record Result(List<Finding> findings, Acl acl, boolean reached) {}

  private final Settings settings;
  private final Screen screen;
  private final Judge judge;
  private final List<Open> open;

  private Examination(Settings settings, Screen screen, LettuceServers servers) {
    this.settings = settings;
    this.screen = screen;

    this.judge =
        new Judge(
            settings.caches(),
            settings.leases(),
            settings.address().isRedlock(),
            settings.commandTimeout());
    this.open = new Discovery(settings, screen, judge, servers).run();
  }

  /** Discovers the servers and, unless only the ACL is wanted, checks them. */
  static Result run(Settings settings, Screen screen, boolean aclOnly) throws InterruptedException {
    try (LettuceServers servers = LettuceServers.create(settings.timeout())) {
      Examination examination = new Examination(settings, screen, servers);

      if (!aclOnly) {
        examination.check();
      }
      return new Result(
          examination.judge.findings(), examination.acl(), !examination.open.isEmpty());
    } finally {
      screen.endProgress();
    }
  }

  private Acl acl() {
    Set<Feature> features = EnumSet.copyOf(settings.acl().features());
    RedisURI uri = settings.address().named().get(0);
    if (!uri.getSentinels().isEmpty()) {
      features.add(Feature.SENTINEL);
    }
    if (uri.getDatabase() != 0) {
      features.add(Feature.DATABASE);
    }
    if (uri.getClientName() != null) {
      features.add(Feature.CLIENT_NAME);
    }
    if (open.stream().anyMatch(one -> one.facts().isCluster())) {
      features.add(Feature.CLUSTER);
    }
    boolean redis6 =
        open.stream().anyMatch(one -> one.facts().text("redis_version").startsWith("6."));
    return new Acl(features, settings.acl().prefixes(), !redis6);
  }

  private void check() throws InterruptedException {
    List<Open> complete = new ArrayList<>();
    for (Open one : open) {
      complete.add(new Open(one.address(), one.connection(), measured(one)));
    }
    awaitRate(complete);
    List<NodeFacts> facts = new ArrayList<>();
    for (Open one : complete) {
      NodeFacts node = withLaterClock(one);
      facts.add(node);
      judge.version(node);
      judge.role(node, !isNamed(one));
      judge.link(node);
      if (!node.isReplica()) {
        judge.replicas(node);
      }
      judge.persistence(node);
      judge.memory(node);
      judge.scripts(node);
      judge.latency(node);
      if (!node.isReplica()) {
        scan(one);
      }
      judge.add(
          new PermissionCheck(one.connection(), acl(), settings.readOnly()).run(one.address()));
    }
    judge.clocks(facts);
    if (settings.address().isRedlock()) {
      judge.twice(facts);
      standing();
    }
    if (!settings.readOnly() && !open.isEmpty()) {
      tryOperations();
    }
  }

  private void tryOperations() throws InterruptedException {
    screen.progress("trying real operations");
    Trial trial = new Trial(judge, settings.timeout());
    if (settings.caches()) {
      for (String prefix : settings.acl().prefixes()) {
        CacheTrial.run(trial, settings, prefix);
      }
    }
    // A Redlock client would try to readmit the non-voting servers, and a check must not change the
    // group.
    boolean degradedRedlock =
        judge.findings().stream()
            .anyMatch(
                finding ->
                    finding.check().equals("redlock") && finding.level() != Finding.Level.OK);
    if (settings.leases() && !degradedRedlock) {
      var primaries =
          open.stream().filter(one -> !one.facts().isReplica()).map(Open::connection).toList();
      trial.attempt(
          "lease",
          "acquired, extended and released a lease",
          Finding.Level.FAULT,
          () -> LeaseTrial.run(settings, primaries));
    }
  }

  /**
   * Returns whether the user gave this server's address directly, in which case it must be a
   * primary.
   */
  private boolean isNamed(Open one) {
    return !one.facts().isCluster()
        && settings.address().named().stream()
            .anyMatch(uri -> LettuceServers.address(uri).equals(one.address()));
  }

  private NodeFacts measured(Open one) {
    NodeFacts facts = one.facts();
    List<Long> pings = new ArrayList<>();
    try {
      long begin = System.nanoTime();
      for (int i = 0; i < settings.pings() + WARM_UP; i++) {
        long sent = System.nanoTime();
        String unused = one.connection().sync().ping();
        if (i >= WARM_UP) {
          pings.add(System.nanoTime() - sent);
        }
        if (i % 10 == 0) {
          screen.progress(one.address() + ": PING " + i + " of " + settings.pings());
        }
        if (System.nanoTime() - begin > PING_NANOS_MAX) {
          break;
        }
      }
    } catch (RedisCommandExecutionException e) {
      judge.unasked("latency", one.address(), "PING");
      pings.clear();
    } catch (RedisException e) {
      judge.fault(
          "latency",
          one.address(),
          "no answer to PING within " + settings.timeout().toMillis() + " ms",
          "check SLOWLOG, the load and the network");
    }
    return new NodeFacts(
        facts.address(),
        facts.info(),
        facts.settings(),
        facts.clock(),
        null,
        pings,
        facts.scripts());
  }

  /** Waits until enough time has passed since the first clock readings to measure drift. */
  private void awaitRate(List<Open> all) throws InterruptedException {
    long last =
        all.stream()
            .map(one -> one.facts().clock())
            .mapToLong(clock -> clock == null ? Long.MIN_VALUE : clock.atNanos())
            .max()
            .orElse(Long.MIN_VALUE);
    if (last != Long.MIN_VALUE) {
      long left = TimeUnit.MILLISECONDS.toNanos(RATE_MILLIS) - (System.nanoTime() - last);
      boolean unused = new CountDownLatch(1).await(Math.max(0, left), TimeUnit.NANOSECONDS);
    }
  }

  private NodeFacts withLaterClock(Open one) {
    NodeFacts facts = one.facts();
    ClockReading later = null;
    try {
      later = Discovery.clock(one.connection());
    } catch (RedisException e) {
      judge.fault("connection", one.address(), "it stopped responding", "check its log and load");
    }
    return new NodeFacts(
        facts.address(),
        facts.info(),
        facts.settings(),
        facts.clock(),
        later,
        facts.pingNanos(),
        facts.scripts());
  }

  private void scan(Open one) throws InterruptedException {
    if (settings.scanKeys() == 0) {
      return;
    }
    try {
      judge.keys(
          one.address(),
          new KeyScan(one.address(), settings.scanKeys(), settings.longestLease(), screen)
              .run(one.connection()));
    } catch (ExecutionException | RedisException e) {
      judge.add(
          Finding.warning(
              "keys",
              one.address(),
              "scan failed: " + e.getMessage(),
              "grant the tools feature and access to all pdk: keys, or skip this with"
                  + " --scan-keys 0"));
    }
  }

  /**
   * Checks the Redlock's servers. A non-voting server is a warning, and a lost majority is a fault.
   */
  private void standing() {
    int voting = 0;
    try (LeaseLock lock =
        LeaseLock.newBuilder()
            .connectTimeout(settings.timeout())
            .commandTimeout(settings.timeout())
            .store(settings.address().leases(settings.longestLease()))
            .build()) {
      List<LeaseInspection.Node> nodes = lock.inspect("paddock-doctor").join().nodes();
      for (LeaseInspection.Node node : nodes) {
        String error = node.error();
        if (error == null) {
          voting++;
          judge.add(Finding.ok("redlock", node.node(), "it votes"));
        } else {
          judge.votesNot(node.node(), error);
        }
      }
      int majority = nodes.size() / 2 + 1;
      String text = voting + " of " + nodes.size() + " servers vote, " + majority + " are needed";
      if (voting < majority) {
        judge.fault(
            "redlock",
            "",
            text + ": no lease is granted",
            "start the missing servers; on first use, or after a majority lost its data,"
                + " run paddock lease bootstrap");
      } else {
        judge.add(Finding.ok("redlock", "", text));
      }
    } catch (IllegalArgumentException | PaddockException e) {
      judge.fault("redlock", "", String.valueOf(e.getMessage()), "list 3 to 31 distinct servers");
    }
  }
}
