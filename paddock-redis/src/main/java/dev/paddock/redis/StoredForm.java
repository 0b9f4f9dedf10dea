/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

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
 * What lies where in Redis, for tools that look at it: whose key a key is, what a lease record of a
 * value says, which scripts are sent. Whoever decides by it what to load or to write goes past the
 * protocol: only the scripts of the stores judge and change what is there in one step.
 *
 * <p>Stateless and thread-safe. {@code docs/internals/protocol.md} describes the form.
 *
 * @since 0.1.0
 */
public final class StoredForm {
  /** What all keys begin with that are not those of values. */
  public static final String KEYS = "pdk:";

  private static final Pattern LEASE =
      Pattern.compile("pdk:lease:\\{[0-9a-z]+}(?::(.*))?", Pattern.DOTALL);
  private static final Pattern FENCE =
      Pattern.compile("pdk:fence:\\{[0-9a-z]+}:(.*)", Pattern.DOTALL);
  private static final Pattern REDLOCK =
      Pattern.compile("pdk:\\{redlock}:(?:l:(.*)|([ce]))", Pattern.DOTALL);
  private static final Pattern BARRIER = Pattern.compile("pdk:(?:tag|all):(.*)", Pattern.DOTALL);
  private static final Pattern FILL_LEASE =
      Pattern.compile("pdk:\\{[0-9a-z]+}:(.*)", Pattern.DOTALL);

  private StoredForm() {}

  /** What a key is for. */
  public enum Role {
    /** The lease record of a value, around loads and invalidations. Its name is the value's key. */
    FILL_LEASE(true),
    /** A lease by name on one primary. */
    LEASE(true),
    /** The last token of a bucket of such leases. */
    LEASE_COUNTER(false),
    /** The last token that an application's key has accepted. */
    FENCE(false),
    /** A barrier of a tag, or of all values of a cache. */
    BARRIER(true),
    /** A lease by name on one of the servers of a Redlock. */
    REDLOCK_LEASE(true),
    /** The counters of a server of a Redlock. */
    REDLOCK_COUNTERS(false),
    /** What says whether a server of a Redlock may vote. */
    REDLOCK_EPOCH(false),
    /** None of Paddock's own keys. A value may be such a key. */
    OTHER(false);

    private final boolean lasting;

    Role(boolean hasTimeToLive) {
      this.lasting = !hasTimeToLive;
    }

    /**
     * Tells whether such a key always has a TTL.
     *
     * @return false for what must never go by itself, and for {@link #OTHER}, of which nothing is
     *     known
     */
    public boolean hasTimeToLive() {
      return !lasting;
    }
  }

  /**
   * A key by its parts.
   *
   * @param role what it is for
   * @param name the name of the lease, the key of the value, or what else it is of; empty if it is
   *     of nothing by itself
   */
  public record StoredKey(Role role, String name) {
    /** Checks the values. */
    public StoredKey {
      requireNonNull(role, "role");
      requireNonNull(name, "name");
    }
  }

  /**
   * Takes a key apart.
   *
   * @param key the whole key
   * @return what it is for, by its form alone; bytes of the name that are not UTF-8 are U+FFFD
   */
  public static StoredKey key(byte[] key) {
    String text = new String(key, UTF_8);
    if (!text.startsWith(KEYS)) {
      return new StoredKey(Role.OTHER, text);
    }
    Matcher matcher = REDLOCK.matcher(text);
    if (matcher.matches()) {
      return matcher.group(1) != null
          ? new StoredKey(Role.REDLOCK_LEASE, matcher.group(1))
          : new StoredKey(
              "c".equals(matcher.group(2)) ? Role.REDLOCK_COUNTERS : Role.REDLOCK_EPOCH, "");
    }
    matcher = LEASE.matcher(text);
    if (matcher.matches()) {
      return matcher.group(1) == null
          ? new StoredKey(Role.LEASE_COUNTER, "")
          : new StoredKey(Role.LEASE, matcher.group(1));
    }
    matcher = FENCE.matcher(text);
    if (matcher.matches()) {
      return new StoredKey(Role.FENCE, matcher.group(1));
    }
    matcher = BARRIER.matcher(text);
    if (matcher.matches()) {
      return new StoredKey(Role.BARRIER, matcher.group(1));
    }
    matcher = FILL_LEASE.matcher(text);
    return matcher.matches()
        ? new StoredKey(Role.FILL_LEASE, matcher.group(1))
        : new StoredKey(Role.OTHER, text);
  }

  /**
   * Returns the key of a value's lease record.
   *
   * @param key the value's key
   * @return a key of the same cluster slot
   */
  public static byte[] fillLeaseKey(StoreKey key) {
    return SlotTags.leaseKey(key.bytes());
  }

  /**
   * Returns the key of a lease on one primary.
   *
   * @param name the lease
   * @return its key
   */
  public static byte[] leaseKey(String name) {
    return LeaseKeys.of(name)[0];
  }

  /**
   * Returns the key of a lease on each server of a Redlock.
   *
   * @param name the lease
   * @return its key
   */
  public static byte[] redlockLeaseKey(String name) {
    return RedlockKeys.of(name)[0];
  }

  /**
   * Counts the processes in the line of a lease on one primary: its field {@code q}.
   *
   * @param line the field; null if there is none
   * @return how many wait; a line holds about a hundred at most
   */
  public static int waiting(byte @Nullable [] line) {
    return line == null ? 0 : line.length / LeaseLine.PLACE;
  }

  /**
   * The lease record of a value.
   *
   * @param owner who loads; null after a release
   * @param epoch 16 hexadecimal digits; null if there is none, and so no lease
   * @param seq the number of the lease in the epoch
   * @param deadlineMillis until when it lasts, milliseconds of the server's clock
   * @param length for how long it was granted or extended last
   * @param holdOffMillis until when nobody may load after an invalidation, by the server's clock; 0
   *     for no such time
   * @param awaited whether somebody waits for the load
   * @param degradedOwner who has the one load beside the lease; null if nobody has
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
     * Tells whether the lease keeps others from loading: it ends at once if the clock steps back.
     *
     * @param nowMillis the server's clock
     * @return as the scripts judge it; true for a cool-down too, whose owner is null
     */
    public boolean isLive(long nowMillis) {
      long left = deadlineMillis - nowMillis;
      return epoch != null && left > 0 && left <= length.toMillis();
    }
  }

  private static final Pattern RECORD =
      Pattern.compile(
          "([0-9a-f-]{32}) ([0-9a-f]{16}) ([0-9]{10}) ([0-9]{16}) ([0-9]{16}) ([0-9]{16}) ([01])"
              + " ([0-9a-f-]{32})(?: .*)?",
          Pattern.DOTALL);
  private static final String NOBODY = "-".repeat(32);
  private static final String NO_EPOCH = "0".repeat(16);

  /**
   * Reads the lease record of a value.
   *
   * @param record what is stored under {@link #fillLeaseKey}
   * @return the record; null if this is none, and so counts as no record
   */
  public static @Nullable FillLease fillLease(byte[] record) {
    Matcher matcher = RECORD.matcher(new String(record, ISO_8859_1));
    if (!matcher.matches()) {
      return null;
    }
    return new FillLease(
        owner(matcher.group(1)),
        matcher.group(2).equals(NO_EPOCH) ? null : matcher.group(2),
        Long.parseLong(matcher.group(3)),
        Long.parseLong(matcher.group(4)),
        Duration.ofMillis(Long.parseLong(matcher.group(5))),
        Long.parseLong(matcher.group(6)),
        matcher.group(7).equals("1"),
        owner(matcher.group(8)));
  }

  private static @Nullable String owner(String text) {
    return text.equals(NOBODY) ? null : text;
  }

  /** How many bytes of a stored value {@link #valueHead} needs: the payload comes later. */
  public static final int VALUE_HEAD = EntryFormat.FIXED;

  /**
   * What the first bytes of a stored value say.
   *
   * @param tagged whether it has tags, which only caches with {@code tagLag} store
   * @param loadStartMillis when its load began, by the server's clock; 0 if that can't be read
   */
  public record ValueHead(boolean tagged, long loadStartMillis) {}

  /**
   * Reads the beginning of what is stored under a key.
   *
   * @param head its first {@link #VALUE_HEAD} bytes
   * @return what they say; null if no Paddock has written this
   */
  public static @Nullable ValueHead valueHead(byte[] head) {
    return EntryFormat.head(head);
  }

  /**
   * Lists the scripts that stores send.
   *
   * @return the SHA-1 under which a server caches it, by the script's name
   */
  public static Map<String, String> scripts() {
    Map<String, String> all = new LinkedHashMap<>();
    for (Script script : Script.values()) {
      all.put(script.name(), script.text().sha1());
    }
    all.put("KEEP_MARKER", RedisMarkerStore.KEEP.sha1());
    all.put("READ_MARKER", RedisMarkerStore.READ.sha1());
    for (LeaseScript script : LeaseScript.values()) {
      all.put(script.name(), script.text().sha1());
    }
    all.put("PERMITS", RedisFillStore.PERMITS.sha1());
    for (RedlockScript script : RedlockScript.values()) {
      all.put(script.name(), script.text().sha1());
    }
    return all;
  }
}
