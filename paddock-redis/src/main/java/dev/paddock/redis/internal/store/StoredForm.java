/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses Paddock's Redis keys and records and lists its scripts, for tools that inspect a server.
 * Do not use it to decide what to load or write. That would bypass the protocol, because only the
 * stores' scripts check and change the data atomically.
 *
 * <p>This class is stateless and thread-safe. {@code docs/internals/protocol.md} describes the
 * stored format.
 *
 * @since 0.1.0
 */
public final class StoredForm {
  /** The prefix of all of Paddock's keys, except those of cached values. */
  public static final String KEYS = "pdk:";

  /** The prefix of the keys of cron jobs' records, which are strings. They share a cluster slot. */
  public static final String JOB_KEYS = "pdk:lease:{cron-job}:";

  private static final Pattern LOCK_KEY =
      Pattern.compile("pdk:lease:\\{[0-9a-z]+}(?::(.*))?", Pattern.DOTALL);
  private static final Pattern FENCE_KEY =
      Pattern.compile("pdk:fence:\\{[0-9a-z]+}:(.*)", Pattern.DOTALL);
  private static final Pattern REDLOCK_KEY =
      Pattern.compile("pdk:\\{redlock}:(?:l:(.*)|([ce]))", Pattern.DOTALL);
  private static final Pattern INVALIDATION_KEY =
      Pattern.compile("pdk:(?:tag|all):(.*)", Pattern.DOTALL);
  private static final Pattern FILL_LEASE_KEY =
      Pattern.compile("pdk:\\{[0-9a-z]+}:(.*)", Pattern.DOTALL);

  private StoredForm() {}

  /** What a key is for. */
  public enum Role {
    /**
     * The temporary lease record that coordinates the loads and invalidations of a value. {@link
     * StoredKey#name()} is the value's key.
     */
    FILL_LEASE(true),
    /** A distributed lock on one primary. */
    LEASE(true),
    /** The last fencing token that was issued for a hash bucket of {@link #LEASE} locks. */
    LEASE_COUNTER(false),
    /** The last fencing token that was accepted for a write to one of the application's keys. */
    FENCE(false),
    /** The invalidation timestamp of a tag or a whole cache. */
    BARRIER(true),
    /** A distributed lock on one of the servers of a Redlock. */
    REDLOCK_LEASE(true),
    /** The fencing token counters on one Redlock server. */
    REDLOCK_COUNTERS(false),
    /** The record that decides whether a server of a Redlock may vote. */
    REDLOCK_EPOCH(false),
    /** Any other key, such as a cached value or the lease record of an adopted value. */
    OTHER(false);

    private final boolean persistent;

    Role(boolean hasTimeToLive) {
      this.persistent = !hasTimeToLive;
    }

    /**
     * Returns whether such a key always has a TTL.
     *
     * @return false for keys that must never expire, and for {@link #OTHER}, whose TTL is unknown
     */
    public boolean hasTimeToLive() {
      return !persistent;
    }
  }

  /**
   * A parsed key.
   *
   * @param role what the key is for
   * @param name what the key belongs to, such as the name of a lock or the key of a value; empty if
   *     it belongs to nothing in particular
   */
  public record StoredKey(Role role, String name) {
    /** Rejects null components. */
    public StoredKey {
      requireNonNull(role, "role");
      requireNonNull(name, "name");
    }
  }

  /**
   * Parses a key, judging only by its spelling. Malformed UTF-8 in the name becomes U+FFFD.
   *
   * @param key the full Redis key
   */
  public static StoredKey key(byte[] key) {
    String text = new String(key, UTF_8);
    if (!text.startsWith(KEYS)) {
      return new StoredKey(Role.OTHER, text);
    }
    Matcher matcher = REDLOCK_KEY.matcher(text);
    if (matcher.matches()) {
      return matcher.group(1) != null
          ? new StoredKey(Role.REDLOCK_LEASE, matcher.group(1))
          : new StoredKey(
              "c".equals(matcher.group(2)) ? Role.REDLOCK_COUNTERS : Role.REDLOCK_EPOCH, "");
    }
    matcher = LOCK_KEY.matcher(text);
    if (matcher.matches()) {
      return matcher.group(1) == null
          ? new StoredKey(Role.LEASE_COUNTER, "")
          : new StoredKey(Role.LEASE, matcher.group(1));
    }
    matcher = FENCE_KEY.matcher(text);
    if (matcher.matches()) {
      return new StoredKey(Role.FENCE, matcher.group(1));
    }
    matcher = INVALIDATION_KEY.matcher(text);
    if (matcher.matches()) {
      return new StoredKey(Role.BARRIER, matcher.group(1));
    }
    matcher = FILL_LEASE_KEY.matcher(text);
    return matcher.matches()
        ? new StoredKey(Role.FILL_LEASE, matcher.group(1))
        : new StoredKey(Role.OTHER, text);
  }

  /** Returns the key of a value's lease record, which is in the same cluster slot as the value. */
  public static byte[] fillLeaseKey(StoreKey key) {
    return SlotTags.leaseKey(key.bytes());
  }

  /** Returns the Redis key of the named lock on a single primary. */
  public static byte[] leaseKey(String name) {
    return LeaseKeys.leaseAndCounterKeys(name)[0];
  }

  /** Returns the Redis key of the named lock on each server of a Redlock. */
  public static byte[] redlockLeaseKey(String name) {
    return RedlockKeys.forLock(name)[0];
  }

  /**
   * Counts the processes that are queued for a lock on one primary.
   *
   * @param line the field {@code q} of the lock's hash, or null if it has none
   * @return the length of the queue, which holds at most about a hundred processes
   */
  public static int waiting(byte @Nullable [] line) {
    return line == null ? 0 : line.length / LockWaitQueue.WAITER_ID_LENGTH;
  }

  /**
   * The lease record of a value.
   *
   * @param owner the holder of the lease; null after a release
   * @param epoch 16 hexadecimal digits that identify the period from the key's first lease to its
   *     next fill, put or invalidation; null if the record has no epoch, and therefore no lease
   * @param seq the number of the lease within its epoch
   * @param deadlineMillis when the lease expires, in milliseconds on the server's clock
   * @param length the duration of the latest grant or extension
   * @param holdOffMillis the time on the server's clock until which no lease is granted after an
   *     invalidation; 0 if there is no hold-off
   * @param awaited whether anyone is waiting for the load
   * @param degradedOwner the owner of the one extra load allowed after {@code maxWait}, or null
   */
  public record FillLease(
      @Nullable String owner,
      @Nullable String epoch,
      long seq,
      long deadlineMillis,
      Duration length,
      long holdOffMillis,
      boolean awaited,
      @Nullable String degradedOwner) {

    /**
     * Returns whether the lease keeps others from loading, by the same rule as the scripts. If the
     * clock jumps back to before the latest grant or extension, the lease ends early. The record is
     * also live during the backoff after a failed load, although it has no owner then.
     *
     * @param nowMillis the time on the server's clock
     */
    public boolean isLive(long nowMillis) {
      long left = deadlineMillis - nowMillis;
      return epoch != null && left > 0 && left <= length.toMillis();
    }
  }

  private static final Pattern LEASE_RECORD =
      Pattern.compile(
          "([0-9a-f-]{32}) ([0-9a-f]{16}) ([0-9]{10}) ([0-9]{16}) ([0-9]{16}) ([0-9]{16}) ([01])"
              + " ([0-9a-f-]{32})(?: .*)?",
          Pattern.DOTALL);
  private static final String NO_OWNER = "-".repeat(32);
  private static final String NO_EPOCH = "0".repeat(16);

  /**
   * Parses the lease record of a value.
   *
   * @param record the bytes that are stored under {@link #fillLeaseKey}
   * @return the record, or null if the bytes are malformed, which counts as having no record
   */
  public static @Nullable FillLease fillLease(byte[] record) {
    Matcher matcher = LEASE_RECORD.matcher(new String(record, ISO_8859_1));
    if (!matcher.matches()) {
      return null;
    }
    return new FillLease(
        ownerOrNull(matcher.group(1)),
        matcher.group(2).equals(NO_EPOCH) ? null : matcher.group(2),
        Long.parseLong(matcher.group(3)),
        Long.parseLong(matcher.group(4)),
        Duration.ofMillis(Long.parseLong(matcher.group(5))),
        Long.parseLong(matcher.group(6)),
        matcher.group(7).equals("1"),
        ownerOrNull(matcher.group(8)));
  }

  /**
   * Returns whether a lease key holds the mark of a recent invalidation, instead of a lease record.
   * Callers that arrive during the next load then share a second one.
   *
   * @param record the bytes that are stored under {@link #fillLeaseKey}
   */
  public static boolean isEvictionMark(byte[] record) {
    return record.length == 1 && (record[0] == 'E' || record[0] == 'S');
  }

  private static @Nullable String ownerOrNull(String text) {
    return text.equals(NO_OWNER) ? null : text;
  }

  /** The number of leading bytes of a stored value that {@link #valueHead} needs. */
  public static final int VALUE_HEAD = EntryFormat.FIXED_HEADER_BYTES;

  /**
   * The header fields of a stored value that tools need.
   *
   * @param tagged whether it has tags, which only caches with {@code tagLag} store
   * @param loadStartMillis when its load began, by the server's clock; 0 if that can't be read
   */
  public record ValueHead(boolean tagged, long loadStartMillis) {}

  /**
   * Parses the header of a stored value.
   *
   * @param head the first {@link #VALUE_HEAD} bytes of the value
   * @return the header, or null if {@code head} is too short or does not start with {@code PDK}.
   *     Adopted values have no header. An unknown or damaged format is reported as untagged
   */
  public static @Nullable ValueHead valueHead(byte[] head) {
    return EntryFormat.parseHeader(head);
  }

  /**
   * Lists the scripts for cached values, tag invalidation, load permits and locks.
   *
   * @return a map from each script's name to the SHA-1 under which a server caches it
   */
  public static Map<String, String> scripts() {
    Map<String, String> all = new LinkedHashMap<>();
    for (CacheScript script : CacheScript.values()) {
      all.put(script.name(), script.text().sha1());
    }
    all.put("KEEP_MARKER", RedisMarkerStore.CREATE_OR_EXTEND_SCRIPT.sha1());
    all.put("READ_MARKER", RedisMarkerStore.READ_SCRIPT.sha1());
    for (LeaseScript script : LeaseScript.values()) {
      all.put(script.name(), script.text().sha1());
    }
    all.put("PERMITS", RedisFillStore.PERMITS_SCRIPT.sha1());
    for (RedlockScript script : RedlockScript.values()) {
      all.put(script.name(), script.text().sha1());
    }
    return all;
  }
}
