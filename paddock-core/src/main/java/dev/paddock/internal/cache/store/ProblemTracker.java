/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.store;

import dev.paddock.CacheProblem;
import dev.paddock.CacheProblem.Kind;
import dev.paddock.internal.MemoryShortage;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.RedisError;
import dev.paddock.spi.Environment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tracks the problems of all caches and logs them, at most once a minute per cache and kind. */
public final class ProblemTracker {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** After this long without recurring, a problem is resolved by a success on any key or shard. */
  private static final long RECOVERY_QUIET_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The problems that {@link #current} lists even if they have not recurred for 10 seconds. */
  private static final Set<Kind> LONG_LIVED_KINDS =
      EnumSet.of(
          Kind.NOTIFICATIONS_UNAVAILABLE,
          Kind.LOAD_LIMIT_DEGRADED,
          Kind.INVALIDATIONS_QUEUED,
          Kind.INVALIDATIONS_OVERFLOWED);

  /**
   * How long an unresolved, long-lived problem stays listed after its last report. The exception is
   * {@code INVALIDATIONS_QUEUED}, which stays listed until it is resolved.
   */
  private static final long LONG_LIVED_EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(10);

  private record Id(String cache, Kind kind) {}

  private record Occurrence(Object subject, String cause, long reportedAtNanos) {}

  private final Environment env;
  private final Map<String, OptionWording> wordings = new ConcurrentHashMap<>();
  private final Map<Id, Occurrence> activeProblems = new ConcurrentHashMap<>();
  private final Map<Id, Long> lastWarningNanos = new ConcurrentHashMap<>();
  private final Set<Id> loggedProblems = ConcurrentHashMap.newKeySet();

  ProblemTracker(Environment env) {
    this.env = env;
  }

  public void registerWording(String cache, OptionWording wording) {
    wordings.put(cache, wording);
  }

  /** Records a problem. The subject identifies what failed, such as a key, and is not logged. */
  void report(String cache, Kind kind, Object subject, String cause, @Nullable Throwable error) {
    Id id = new Id(cache, kind);
    long now = env.nanoTime();
    activeProblems.put(id, new Occurrence(subject, cause, now));
    Long last = lastWarningNanos.putIfAbsent(id, now);
    if (last == null
        || (now - last >= LOG_INTERVAL_NANOS && lastWarningNanos.replace(id, last, now))) {
      loggedProblems.add(id);
      LOGGER.log(System.Logger.Level.WARNING, "Cache " + cache + ": " + message(id, cause), error);
    }
  }

  /** Records a success; returns whether it ended a problem. */
  boolean resolve(String cache, Kind kind, Object subject) {
    if (isEmpty()) {
      return false;
    }
    Id id = new Id(cache, kind);
    Occurrence last = activeProblems.get(id);
    boolean ended =
        last != null
            && (last.subject.equals(subject)
                || env.nanoTime() - last.reportedAtNanos >= RECOVERY_QUIET_PERIOD_NANOS)
            && activeProblems.remove(id, last);
    if (ended && loggedProblems.remove(id)) {
      LOGGER.log(System.Logger.Level.INFO, "Cache " + cache + " has recovered from " + kind);
    }
    return ended;
  }

  public boolean isEmpty() {
    return activeProblems.isEmpty();
  }

  boolean has(String cache, Kind kind) {
    return activeProblems.containsKey(new Id(cache, kind));
  }

  public List<CacheProblem> current() {
    List<CacheProblem> all = new ArrayList<>();
    activeProblems.forEach((id, last) -> {
      long lasts =
          LONG_LIVED_KINDS.contains(id.kind)
              ? LONG_LIVED_EXPIRY_NANOS
              : RECOVERY_QUIET_PERIOD_NANOS;
      if (id.kind == Kind.INVALIDATIONS_QUEUED || env.nanoTime() - last.reportedAtNanos < lasts) {
        all.add(new CacheProblem(id.cache, id.kind, message(id, last.cause)));
      }
    });
    all.sort(Comparator.comparing(CacheProblem::cache).thenComparing(CacheProblem::kind));
    return List.copyOf(all);
  }

  private String message(Id id, String cause) {
    OptionWording wording = wordings.getOrDefault(id.cache, OptionWording.PLAIN_JAVA);
    if ((id.kind == Kind.STORE_UNAVAILABLE || id.kind == Kind.WRITES_REJECTED)
        && MemoryShortage.isExplained(cause)) {
      return wording.reword(cause) + ".";
    }
    boolean denied = RedisError.of(cause).isDenial();
    return wording.reword(cause)
        + ". "
        + switch (id.kind) {
          case STORE_UNAVAILABLE ->
              wording.outageDescription()
                  + " Check that Redis is reachable"
                  + (denied ? " and that the ACL allows the cache's keys." : ".");
          case WRITES_REJECTED ->
              "Paddock cannot coordinate loads, and values may not be stored. "
                  + adviceOnRejectedWrite(cause);
          case STORE_FULL ->
              "New values are not cached. Raise maxmemory or set an eviction policy.";
          case TAGS_UNAVAILABLE ->
              "Cached values can't be used."
                  + (denied ? " Allow MGET and the pdk:* keys in the ACL." : "");
          case NOTIFICATIONS_UNAVAILABLE ->
              "Changes are noticed later. If Redis is reachable, check that it has free memory and"
                  + " connections, and allows pub/sub on the pdk:* channels.";
          case VALUES_UNREADABLE ->
              "Such values are reloaded. Check that all processes store the same types in the same format."
                  + wording.rewordOrOmit(" They need the same schemaVersion.")
                  + wording.rewordOrOmit(" Check that the codec reads what it writes.");
          case VALUES_NOT_STORED ->
              "Such values are loaded on every read. Check "
                  + wording.rewordOrOmit("the codec, ")
                  + wording.rewordOrOmit("maxValueBytes, ")
                  + "the values and the rate of invalidations.";
          case LOAD_LIMIT_DEGRADED ->
              "The source may see more or fewer loads than configured. Check that Redis is reachable,"
                  + " and that all processes use the same size.";
          case REFRESH_FAILING ->
              "Callers get the old value until it expires. Check the loader and its source."
                  + wording.rewordOrOmit(
                      " If the loader needs the request's session or scope, set "
                          + OptionWording.REFRESH_ON_CALLER_TERM
                          + "(true).");
          case OVERLOADED -> "Reduce concurrency, or check for a slow source.";
          case INVALIDATIONS_QUEUED ->
              "Other processes may serve the old values until Redis accepts them.";
          case INVALIDATIONS_OVERFLOWED ->
              wording.rewordOrOmit("Raise maxQueuedInvalidations. ")
                  + "Check why Redis rejects writes."
                  + wording.rewordOrOmit(" To lose no invalidation, use the transactional outbox.");
        };
  }

  private static String adviceOnRejectedWrite(String cause) {
    if (RedisError.of(cause).isDenial()) {
      return "Allow scripts and the pdk:* keys in the ACL.";
    }
    if (RedisError.isWriteAfterTimeRefused(cause)) {
      // Redis 3.2 and later mention replicate_commands, and may only be misconfigured.
      return cause.contains("replicate_commands")
          ? "This Redis is too old, or needs lua-replicate-commands yes: upgrade it, or set that."
          : "This Redis is too old for Paddock: upgrade it.";
    }
    return "Check that Redis is a reachable primary with Lua scripting, free memory"
        + " and enough replicas for min-replicas-to-write.";
  }
}
