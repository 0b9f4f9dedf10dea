/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.FenceOutcome;
import dev.paddock.Lease;
import dev.paddock.redis.internal.store.Digits;
import dev.paddock.redis.internal.store.ScriptArguments;
import dev.paddock.redis.internal.store.ScriptText;
import dev.paddock.redis.internal.store.SlotTags;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write to one of the application's Redis keys that is rejected if its fencing token is stale. It
 * is a Lua script that any client can send; with Lettuce, use {@code FencedWrites}.
 *
 * <pre>{@code
 * FencedWrite write = FencedWrite.set(key, value, Duration.ofHours(1), lease);
 * FenceOutcome outcome = FencedWrites.send(connection.async(), write).toCompletableFuture().join();
 * }</pre>
 *
 * <p>The script compares and writes atomically. A key's <em>fence</em> records its last token. The
 * key accepts a greater token, or the same token from the same lease. A holder that was paused past
 * its lease therefore changes nothing once its successor has claimed or written the key. If the new
 * value depends on the old one, send a {@link #claim} before you read it.
 *
 * <p>Other commands can still write the key, and a failover, flush or eviction can lose the fence.
 * To avoid losing the lease and the fence together, keep them on different servers.
 *
 * <p>The value is a plain string under its own key. The fence is a hash {@code
 * pdk:fence:{TAG}:<key>} in the same cluster slot. It stays when the value is deleted or expires,
 * and takes about 150 bytes for each key that was ever claimed or written.
 *
 * <p>Immutable and thread-safe, as long as the arrays are not modified.
 */
public final class FencedWrite {
  private static final ScriptText SCRIPT = ScriptText.of("FENCED_WRITE");
  private static final byte[] EMPTY_BYTES = {};
  private static final String NO_LEASE_ID = "-";

  private final byte[][] keys;
  private final byte[][] args;

  private FencedWrite(
      byte[] key, long token, String uniqueId, String operation, byte[] value, long millis) {
    if (token < 1) {
      throw new IllegalArgumentException("a fencing token is at least 1, is " + token);
    }
    this.keys = new byte[][] {key, SlotTags.fenceKey(key)};
    this.args =
        new byte[][] {
          Digits.encodeToken(token),
          requireNonNull(uniqueId, "uniqueId").getBytes(UTF_8),
          operation.getBytes(US_ASCII),
          value,
          Long.toString(millis).getBytes(US_ASCII)
        };
  }

  /**
   * Rejects earlier lock holders from now on, without changing the value or its TTL. Send the claim
   * before you read a value that you will write, and read from the primary. Without the claim, a
   * stale holder can write after your read, and your write would overwrite that update. A missing
   * key stays missing, and is fenced too.
   *
   * @param key the application's key
   * @param lease supplies the token, even if the lease is no longer valid
   * @return the claim, to be sent; rejected if a later holder has claimed or written the key
   */
  public static FencedWrite claim(byte[] key, Lease lease) {
    return new FencedWrite(key, lease.fencingToken(), lease.uniqueId(), "FLOOR", EMPTY_BYTES, 0);
  }

  /**
   * Sets a value.
   *
   * @param key the application's key
   * @param timeToLive at least 1 ms; null for no expiry
   * @param lease supplies the token, even if the lease is no longer valid
   * @throws IllegalArgumentException if the time to live is under 1 ms
   */
  public static FencedWrite set(
      byte[] key, byte[] value, @Nullable Duration timeToLive, Lease lease) {
    return set(key, value, timeToLive, lease.fencingToken(), lease.uniqueId());
  }

  /**
   * Sets a value.
   *
   * @param key the application's key
   * @param timeToLive at least 1 ms; null for no expiry
   * @param token the fencing token; at least 1
   * @param uniqueId the {@link Lease#uniqueId()} of the lease that the token belongs to
   * @throws IllegalArgumentException if the time to live or the token is too small
   */
  public static FencedWrite set(
      byte[] key, byte[] value, @Nullable Duration timeToLive, long token, String uniqueId) {
    if (timeToLive != null && timeToLive.toMillis() < 1) {
      throw new IllegalArgumentException("timeToLive must be at least 1 ms, is " + timeToLive);
    }
    return new FencedWrite(
        key,
        token,
        uniqueId,
        "SET",
        requireNonNull(value, "value"),
        timeToLive == null
            ? 0
            : Math.min(timeToLive.toMillis(), ScriptArguments.MAX_DURATION_MILLIS));
  }

  /**
   * Deletes a value. The key keeps rejecting stale tokens.
   *
   * @param key the application's key
   * @param lease supplies the token, even if the lease is no longer valid
   */
  public static FencedWrite delete(byte[] key, Lease lease) {
    return new FencedWrite(key, lease.fencingToken(), lease.uniqueId(), "DEL", EMPTY_BYTES, 0);
  }

  /**
   * Makes a key refuse all tokens up to {@code floor}. When moving locks to another store, pass
   * {@link dev.paddock.LeaseLock#tokenFloor} of the new token epoch. Never lowers the fence.
   *
   * @param key the application's key
   * @param floor the greatest token that is refused; at least 1
   * @return the write, to be sent; rejected if the fence is already higher
   * @throws IllegalArgumentException if the floor is less than 1
   */
  public static FencedWrite raiseFloor(byte[] key, long floor) {
    return new FencedWrite(key, floor, NO_LEASE_ID, "FLOOR", EMPTY_BYTES, 0);
  }

  /** Returns a copy of the script, for {@code EVAL}. */
  public byte[] script() {
    return SCRIPT.bytes().clone();
  }

  /**
   * Returns the script's SHA-1, for {@code EVALSHA}. In a pipeline or {@code MULTI}, use {@code
   * EVAL} instead: a retry after {@code NOSCRIPT} would run after later commands.
   *
   * @return 40 hexadecimal digits
   */
  public String sha1() {
    return SCRIPT.sha1();
  }

  /** Returns a copy of the script's two keys, which share a cluster slot. */
  public byte[][] keys() {
    return keys.clone();
  }

  /** Returns a copy of the script's arguments. */
  public byte[][] args() {
    return args.clone();
  }

  /**
   * Parses the script's reply.
   *
   * @param reply the two strings that the script returns
   * @return whether the write was accepted
   * @throws IllegalArgumentException if the reply is not from this script
   */
  public FenceOutcome outcome(List<byte[]> reply) {
    long token = Digits.parseToken(args[0]);
    if (reply.size() == 2) {
      long last = Digits.parseToken(reply.get(1));
      String status = new String(reply.get(0), ISO_8859_1);
      if (last >= 0 && status.equals("ACCEPTED")) {
        return new FenceOutcome.Accepted(token);
      }
      if (last >= 0 && status.equals("REJECTED")) {
        return new FenceOutcome.Rejected(token, last);
      }
    }
    throw new IllegalArgumentException("unexpected reply to a fenced write");
  }
}
