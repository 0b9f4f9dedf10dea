/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import dev.paddock.cli.demo.setup.CacheSpec;
import dev.paddock.cli.demo.setup.DemoException;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts the commands on the demo's keys by running MONITOR on each server. This includes the
 * commands of killed processes and excludes other users of the same Redis. Commands inside scripts
 * and between servers are ignored, because they cost the client no round trip.
 */
public final class CommandCounter implements AutoCloseable {
  private static final long MONITOR_OUTPUT_TIMEOUT_SECONDS = 10;

  private static final Pattern MONITOR_LINE =
      Pattern.compile("[0-9.]+ \\[\\d+ (\\S+)\\] \"([^\"]*)\".*", Pattern.DOTALL);

  /** The commands that move keys between cluster masters. */
  private static final Set<String> MIGRATION_COMMANDS =
      Set.of("MIGRATE", "RESTORE", "RESTORE-ASKING");

  private final RedisConnection redis;
  private final boolean withReplicas;
  private final String prefix;
  private final String markerPrefix;
  private final Monitor.SharedResources resources = new Monitor.SharedResources();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  // Guarded by lock.
  private final Map<String, MonitoredServer> servers = new TreeMap<>();
  private long count;
  private long lastMarkerSent;

  /**
   * A monitored server. The counter sends it numbered ECHO commands (markers). Once a marker
   * appears in the MONITOR output, all earlier commands have been counted.
   */
  private static final class MonitoredServer {
    final Monitor monitor;
    long lastMarkerSeen;
    boolean disconnected;

    MonitoredServer(Monitor monitor) {
      this.monitor = monitor;
    }
  }

  private CommandCounter(RedisConnection redis, boolean withReplicas, String prefix) {
    this.redis = redis;
    this.withReplicas = withReplicas;
    this.prefix = prefix;
    this.markerPrefix = prefix + "mark-";
  }

  /**
   * Starts monitoring.
   *
   * @param withReplicas whether to monitor replicas too, in case one is promoted
   * @throws DemoException if a server is unreachable or rejects MONITOR
   * @throws RedisException if the topology cannot be read
   */
  public static CommandCounter open(RedisConnection redis, boolean withReplicas, String prefix) {
    CommandCounter meter = new CommandCounter(redis, withReplicas, prefix);
    try {
      meter.refreshMonitors();
      return meter;
    } catch (DemoException | RedisException e) {
      meter.close();
      throw e;
    }
  }

  /** Updates the set of monitored servers to match the current topology. */
  private void refreshMonitors() {
    List<RedisURI> wanted = redis.servers(withReplicas);
    Set<String> addresses = wanted.stream().map(Monitor::address).collect(Collectors.toSet());
    Set<MonitoredServer> left = new HashSet<>();
    Set<String> known = new HashSet<>();
    lock.lock();
    try {
      servers
          .entrySet()
          .removeIf(each ->
              (each.getValue().disconnected || !addresses.contains(each.getKey()))
                  && left.add(each.getValue()));
      known.addAll(servers.keySet());
    } finally {
      lock.unlock();
    }
    left.forEach(each -> each.monitor.close());
    for (RedisURI uri : wanted) {
      if (!known.contains(Monitor.address(uri))) {
        startMonitor(uri);
      }
    }
  }

  private void startMonitor(RedisURI uri) {
    String address = Monitor.address(uri);
    Monitor monitor;
    try {
      monitor =
          new Monitor(resources, uri, line -> onLine(address, line), () -> onDisconnect(address));
    } catch (RedisException e) {
      throw monitorFailure(address, e);
    }
    lock.lock();
    try {
      servers.put(address, new MonitoredServer(monitor));
    } finally {
      lock.unlock();
    }
    try {
      monitor.begin();
    } catch (RedisException e) {
      onDisconnect(address);
      throw monitorFailure(address, e);
    }
  }

  private static DemoException monitorFailure(String address, RedisException e) {
    Throwable root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return new DemoException("MONITOR at " + address + " failed: " + root.getMessage(), e);
  }

  private void onLine(String address, String line) {
    lock.lock();
    try {
      MonitoredServer server = servers.get(address);
      int mark = line.indexOf(markerPrefix);
      if (mark >= 0 && server != null) {
        int from = mark + markerPrefix.length();
        server.lastMarkerSeen = Long.parseLong(line.substring(from, line.indexOf('"', from)));
        changed.signalAll();
      } else if (mark < 0 && isExperimentCommand(line, prefix, servers.keySet())) {
        count++;
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns whether a MONITOR line is a command that an experiment sent.
   *
   * @param line for example, {@code 1700000000.123456 [0 127.0.0.1:5555] "GET" "key"}
   * @param servers the servers' own addresses, used to ignore replicated commands
   */
  static boolean isExperimentCommand(String line, String prefix, Set<String> servers) {
    if (!line.contains(prefix) || line.contains(prefix + CacheSpec.PROBE_NAME + ":")) {
      return false;
    }
    Matcher matcher = MONITOR_LINE.matcher(line);
    return matcher.matches()
        && !matcher.group(1).equals("lua")
        && !servers.contains(matcher.group(1))
        && !MIGRATION_COMMANDS.contains(matcher.group(2).toUpperCase(Locale.ROOT));
  }

  private void onDisconnect(String address) {
    lock.lock();
    try {
      MonitoredServer server = servers.get(address);
      if (server != null) {
        server.disconnected = true;
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Reconnects if necessary and resets the count. */
  public void startCounting() throws InterruptedException {
    refreshMonitors();
    requireConnected(awaitMonitorOutput());
    lock.lock();
    try {
      count = 0;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the number of commands since {@link #startCounting()}. Throws if some may have been
   * missed.
   */
  public long awaitCount() throws InterruptedException {
    requireConnected(awaitMonitorOutput());
    return count();
  }

  /**
   * Like {@link #awaitCount()}, but tolerates the loss of the killed server (host:port). Returns
   * null if another server also disconnected, as a replica does when Sentinel promotes it.
   */
  public @Nullable Long awaitCountAfterKill(String killed) throws InterruptedException {
    return Set.of(killed).containsAll(awaitMonitorOutput()) ? count() : null;
  }

  private long count() {
    lock.lock();
    try {
      return count;
    } finally {
      lock.unlock();
    }
  }

  private static void requireConnected(Set<String> disconnected) {
    if (!disconnected.isEmpty()) {
      throw new DemoException(
          "the commands can't be counted: MONITOR at "
              + String.join(", ", disconnected)
              + " disconnected");
    }
  }

  /** Waits for all pending MONITOR output, and returns the servers that have disconnected. */
  private Set<String> awaitMonitorOutput() throws InterruptedException {
    Map<String, MonitoredServer> all;
    long mark;
    lock.lock();
    try {
      mark = ++lastMarkerSent;
      all = new TreeMap<>(servers);
    } finally {
      lock.unlock();
    }
    all.forEach((address, server) -> sendMarker(address, server, mark));
    lock.lock();
    try {
      long left = TimeUnit.SECONDS.toNanos(MONITOR_OUTPUT_TIMEOUT_SECONDS);
      for (Map.Entry<String, MonitoredServer> each : all.entrySet()) {
        MonitoredServer server = each.getValue();
        while (server.lastMarkerSeen < mark && !server.disconnected) {
          if (left <= 0) {
            throw new DemoException(
                "the commands can't be counted: MONITOR at " + each.getKey() + " lags behind");
          }
          left = changed.awaitNanos(left);
        }
      }
      return all.entrySet().stream()
          .filter(each -> each.getValue().disconnected)
          .map(Map.Entry::getKey)
          .collect(Collectors.toCollection(TreeSet::new));
    } finally {
      lock.unlock();
    }
  }

  private void sendMarker(String address, MonitoredServer server, long mark) {
    try {
      server.monitor.sendMarker(markerPrefix + mark);
    } catch (RedisException e) {
      onDisconnect(address);
    }
  }

  /** Disconnects from the servers until the next {@link #startCounting()}. */
  public void suspend() {
    List<MonitoredServer> all;
    lock.lock();
    try {
      all = List.copyOf(servers.values());
      servers.clear();
    } finally {
      lock.unlock();
    }
    // Close outside the lock: closing waits for the disconnect callback, which takes the lock.
    all.forEach(each -> each.monitor.close());
  }

  @Override
  public void close() {
    suspend();
    resources.close();
  }
}
