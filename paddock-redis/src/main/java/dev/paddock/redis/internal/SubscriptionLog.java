/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.internal.RedisError;
import dev.paddock.spi.Environment;
import java.lang.System.Logger.Level;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Explains why subscriptions to one server fail. Each kind of warning is rate-limited. */
public final class SubscriptionLog {
  private static final System.Logger log = System.getLogger("dev.paddock.redis");
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int FAILURES_BEFORE_WARNING = 3;

  private final Environment environment;
  private final String serverDescription;
  private final Redactor redactor;
  private final ConnectErrors.ErrorClassifier classifier;
  private final Map<String, Long> lastWarningNanos = new ConcurrentHashMap<>();

  /** Messages name the server by {@code serverDescription}, such as "Redis at host:6379". */
  public SubscriptionLog(
      Environment environment,
      String serverDescription,
      Redactor redactor,
      ConnectErrors.ErrorClassifier classifier) {
    this.environment = environment;
    this.serverDescription = serverDescription;
    this.redactor = redactor;
    this.classifier = classifier;
  }

  void logRejection(String error) {
    String advice = "";
    if (RedisError.of(error).isDenial()) {
      advice = " Grant the ACL user access to Paddock's channels.";
    } else if (RedisError.of(error) == RedisError.OUT_OF_MEMORY) {
      advice = " It is out of memory: raise maxmemory or set an eviction policy.";
    }
    if (throttleWarning(advice) != Level.WARNING) {
      log.log(
          Level.DEBUG,
          () -> serverDescription + " refused a subscription: " + redactor.redact(error));
      return;
    }
    log.log(
        Level.WARNING,
        serverDescription
            + " refuses subscriptions; waiters poll instead."
            + advice
            + " Redis replied: "
            + redactor.redact(error));
  }

  /** Logs a failure. {@code inARow} counts the failures since the last confirmed subscription. */
  void logConnectionFailure(@Nullable Throwable cause, int inARow) {
    List<Throwable> chain = cause == null ? List.of() : Causes.of(cause);
    // Do not warn about an outage, which the store already reports.
    boolean warn = inARow >= FAILURES_BEFORE_WARNING && chain.stream().noneMatch(this::isOutage);
    log.log(
        warn ? throttleWarning("connection") : Level.DEBUG,
        () ->
            "Cannot keep a pub/sub connection to "
                + serverDescription
                + "; waiters poll instead. Check maxclients, and that any proxy forwards"
                + " SUBSCRIBE. Cause: "
                + (cause == null
                    ? "the server closed the connection"
                    : ConnectErrors.describeConnectFailure(cause, redactor)));
  }

  private boolean isOutage(Throwable cause) {
    return classifier.isTimeout(cause)
        || cause instanceof UnknownHostException
        // A subclass such as ConnectException means that the server is unreachable. A plain
        // SocketException, such as a connection reset, does not count as an outage.
        || (cause instanceof SocketException && cause.getClass() != SocketException.class);
  }

  void logListenerFailure(Throwable thrown) {
    log.log(throttleWarning("listener"), "a pub/sub listener threw an exception", thrown);
  }

  private Level throttleWarning(String kind) {
    long now = environment.nanoTime();
    Long last = lastWarningNanos.putIfAbsent(kind, now);
    return last == null
            || (now - last >= WARNING_INTERVAL_NANOS && lastWarningNanos.replace(kind, last, now))
        ? Level.WARNING
        : Level.DEBUG;
  }
}
