/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static java.util.Objects.requireNonNull;

import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Counts the commands that clients send to a real server, using MONITOR. Commands that run inside
 * scripts are not counted.
 *
 * <p>This class is thread-safe. It uses one thread and two connections, and does not count its own
 * commands.
 *
 * @since 0.1.0
 */
public final class CommandCounter implements AutoCloseable {
  private static final Pattern MONITOR_LINE =
      Pattern.compile("[0-9.]+ \\[\\d+ (lua|[^\\]]+)\\] \"([^\"]*)\"(?: \"([^\"]*)\")?.*");
  private static final long CATCH_UP_TIMEOUT_SECONDS = 30;

  private final RedisCommands monitorConnection;
  private final RedisCommands echoConnection;
  private final Set<String> ignoredClients;
  private final Thread monitorThread;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition echoSeenOrFailed = lock.newCondition();

  // The following fields are guarded by the lock.
  private final Map<String, Long> counts = new TreeMap<>();
  private long echoesSent;
  private long echoesSeen;
  private boolean closed;
  private @Nullable IOException failure;

  private CommandCounter(
      RedisCommands monitorConnection, RedisCommands echoConnection, Set<String> ignoredClients) {
    this.monitorConnection = monitorConnection;
    this.echoConnection = echoConnection;
    this.ignoredClients = ignoredClients;
    this.monitorThread = new Thread(this::readMonitorLines, "paddock-command-counter");
    this.monitorThread.setDaemon(true);
  }

  /**
   * Starts counting the commands that the server receives after this method returns.
   *
   * @param server the server; its {@link RedisServerProcess#console()} is not counted
   * @param clientAddresses other clients to exclude; see {@link RedisCommands#clientAddress()}
   */
  public static CommandCounter on(RedisServerProcess server, String... clientAddresses) {
    Set<String> ignoredClients = new HashSet<>(Arrays.asList(clientAddresses));
    ignoredClients.add(server.console().clientAddress());
    RedisCommands monitor = server.connect();
    RedisCommands echo = server.connect();
    ignoredClients.add(echo.clientAddress());
    monitor.text("MONITOR");
    CommandCounter counter = new CommandCounter(monitor, echo, ignoredClients);
    counter.monitorThread.start();
    return counter;
  }

  /**
   * Returns the counts, including every command that the server executed before this call.
   *
   * @return the counts by upper-case command name; subcommands are not distinguished
   * @throws IllegalStateException if the connection was lost, or the monitor does not catch up
   */
  public Map<String, Long> counts() {
    awaitMonitorCaughtUp();
    lock.lock();
    try {
      return Map.copyOf(counts);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the sum of the {@link #counts()}. */
  public long total() {
    return counts().values().stream().mapToLong(Long::longValue).sum();
  }

  /** Resets the counts to zero. */
  public void reset() {
    awaitMonitorCaughtUp();
    lock.lock();
    try {
      counts.clear();
    } finally {
      lock.unlock();
    }
  }

  private void awaitMonitorCaughtUp() {
    long echoNumber;
    lock.lock();
    try {
      echoNumber = ++echoesSent;
    } finally {
      lock.unlock();
    }
    echoConnection.text("ECHO", "mark-" + echoNumber);
    lock.lock();
    try {
      long left = TimeUnit.SECONDS.toNanos(CATCH_UP_TIMEOUT_SECONDS);
      while (echoesSeen < echoNumber) {
        if (failure != null) {
          throw new IllegalStateException("the MONITOR connection was lost", failure);
        }
        if (left <= 0) {
          throw new IllegalStateException("timed out waiting for MONITOR to catch up");
        }
        left = echoSeenOrFailed.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    } finally {
      lock.unlock();
    }
  }

  private void readMonitorLines() {
    try {
      while (true) {
        countMonitorLine(String.valueOf(monitorConnection.readPushMessage()));
      }
    } catch (IOException e) {
      lock.lock();
      try {
        if (!closed) {
          failure = e;
          echoSeenOrFailed.signalAll();
        }
      } finally {
        lock.unlock();
      }
    }
  }

  private void countMonitorLine(String line) {
    Matcher matcher = MONITOR_LINE.matcher(line);
    if (!matcher.matches()) {
      return;
    }
    String client = requireNonNull(matcher.group(1));
    String name = requireNonNull(matcher.group(2)).toUpperCase(Locale.ROOT);
    lock.lock();
    try {
      if (client.equals(echoConnection.clientAddress())) {
        String mark = String.valueOf(matcher.group(3));
        if (mark.startsWith("mark-")) {
          echoesSeen = Math.max(echoesSeen, Long.parseLong(mark.substring(5)));
          echoSeenOrFailed.signalAll();
        }
      } else if (!client.equals("lua") && !ignoredClients.contains(client)) {
        counts.merge(name, 1L, Long::sum);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Stops counting. Calling it again has no effect. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
    monitorConnection.close();
    echoConnection.close();
  }
}
