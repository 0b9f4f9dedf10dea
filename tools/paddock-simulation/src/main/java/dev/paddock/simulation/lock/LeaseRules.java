/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.World;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.RedisRequest;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Checks the lock scripts on one server against an independent record of holders and tokens. */
final class LeaseRules {
  /** For how many lease times Redis remembers a running holder after the end of its lease. */
  static final int RETAINED_LEASE_TIMES = 10;

  private final World world;
  private final InMemoryRedis server;
  private final StoreKey key;
  private final ToLongFunction<String> ttlMaxMillis;
  private final boolean singleServer;
  private @Nullable KeyState stateBeforeRequest;
  private @Nullable String holder;
  private long deadlineMillis;
  private long highestToken;
  private boolean clockJumped;
  private boolean dataLost;

  /**
   * Creates the checks for one lock key.
   *
   * @param ttlMaxMillis returns the longest TTL that an owner's lease may have
   * @param singleServer false for a Redlock server, whose tokens are only votes and are not checked
   */
  LeaseRules(
      World world,
      InMemoryRedis server,
      StoreKey key,
      ToLongFunction<String> ttlMaxMillis,
      boolean singleServer) {
    this.world = world;
    this.server = server;
    this.key = key;
    this.ttlMaxMillis = ttlMaxMillis;
    this.singleServer = singleServer;
  }

  void beforeClockJump() {
    clockJumped = true;
    holder = null;
  }

  void onDataLost() {
    dataLost = true;
    holder = null;
  }

  /** Returns the owner of the lease, or an empty string if it has ended. */
  String storedOwner() {
    KeyState state = server.state(key);
    return hasEnded(state) ? "" : owner(state);
  }

  /** Returns the part of a key's TTL for which the holder is only remembered. */
  private static long retainedMillis(KeyState state) {
    return Long.parseLong(state.fields().getOrDefault("k", "0"));
  }

  private static long leftMillis(KeyState state) {
    return state.ttlMillis() - retainedMillis(state);
  }

  private static boolean hasEnded(@Nullable KeyState state) {
    return state == null || (state.ttlMillis() >= 0 && leftMillis(state) < 0);
  }

  /** Returns when the lease expires on this server's clock, or 0 if there is no lease. */
  long expiresAtMillis() {
    KeyState state = server.state(key);
    return state == null ? 0 : server.clockMillis() + leftMillis(state);
  }

  void beforeRequest() {
    stateBeforeRequest = server.state(key);
  }

  private static String owner(@Nullable KeyState state) {
    return state == null ? "" : state.fields().getOrDefault("o", "");
  }

  void afterRequest(
      RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
    String name = RedisText.name(request);
    if (!name.startsWith("LEASE_") && !name.startsWith("REDLOCK_")) {
      return;
    }
    KeyState after = server.state(key);
    long now = server.clockMillis();
    if (after != null
        && (after.ttlMillis() < 0
            || retainedMillis(after) > RETAINED_LEASE_TIMES * LeaseServers.MAX_LEASE_TIME.toMillis()
            || (leftMillis(after) > ttlMaxMillis.applyAsLong(owner(after)) && !clockJumped))) {
      world.reportViolation(
          Invariant.I7, name + " left the lease with a TTL of " + after.ttlMillis() + " ms");
    }
    if (request.args().isEmpty() || name.endsWith("INSPECT")) {
      return;
    }
    String owner = RedisText.arg(request, 0);
    if (owner.length() != 32) {
      return;
    }
    String previous = owner(stateBeforeRequest);
    if (name.equals("LEASE_ACQUIRE")
        && request.args().size() > 7
        && !previous.isEmpty()
        && previous.equals(RedisText.arg(request, 7))
        && owner(after).equals(owner)) {
      // Treat the lock as free, because this script call also released the previous holder's lease.
      previous = "";
      holder = null;
    }
    // A request for the lock may replace a remembered holder, or restart that holder's countdown.
    boolean mayChange = name.equals("LEASE_ACQUIRE") && hasEnded(stateBeforeRequest);
    if (!previous.isEmpty()
        && !previous.equals(owner)
        && !mayChange
        && (!owner(after).equals(previous)
            || after == null
            || stateBeforeRequest == null
            || after.ttlMillis() != stateBeforeRequest.ttlMillis())) {
      world.reportViolation(
          Invariant.I5,
          name
              + " of "
              + shortId(owner)
              + " changed the lease of "
              + shortId(previous)
              + (after == null ? ", which is gone" : ""));
    }
    List<String> words = error == null ? RedisText.words(reply) : List.of("ERROR");
    String status = words.get(0);
    if (name.endsWith("_EXTEND")) {
      if (status.equals("EXTENDED") && !previous.equals(owner)) {
        world.reportViolation(
            Invariant.I5, "an extension of " + shortId(owner) + " recreated a deleted lease");
      }
      if (status.equals("EXTENDED") && owner.equals(holder) && after != null) {
        deadlineMillis = now + leftMillis(after);
      }
    } else if (name.endsWith("_EXPIRE")) {
      if (owner.equals(holder) && status.equals("RELEASED") && after != null) {
        deadlineMillis = now + leftMillis(after);
      }
    } else if (name.endsWith("_RELEASE")) {
      if (owner.equals(holder) && status.equals("RELEASED")) {
        holder = null;
      }
    } else if (name.endsWith("_ACQUIRE") && status.equals("GRANTED")) {
      if (holder != null && !holder.equals(owner) && now < deadlineMillis) {
        world.reportViolation(
            Invariant.I1,
            "the lease was granted to "
                + shortId(owner)
                + " while "
                + shortId(holder)
                + " held it for another "
                + (deadlineMillis - now)
                + " ms");
      }
      String token = words.get(2);
      if (token.chars().allMatch(c -> c >= '0' && c <= '9')) {
        checkToken(owner, previous, Long.parseLong(token));
      } else {
        world.reportViolation(
            Invariant.I3, "the server granted a token that is not a number: " + token);
      }
      holder = owner;
      if (after != null) {
        deadlineMillis = now + leftMillis(after);
      }
    }
  }

  private void checkToken(String owner, String previous, long token) {
    if (!singleServer || previous.equals(owner)) {
      return;
    }
    // Require increasing tokens, unless the server both lost its data and had a clock jump.
    if (token <= highestToken && !(dataLost && clockJumped)) {
      world.reportViolation(
          token == highestToken ? Invariant.I2 : Invariant.I3,
          "the server granted token " + token + " after " + highestToken);
    }
    highestToken = Math.max(highestToken, token);
  }

  private static String shortId(String owner) {
    return owner.isEmpty() ? "nobody" : owner.substring(0, 6);
  }
}
