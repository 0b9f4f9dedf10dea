/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.Objects.requireNonNull;

import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Observes one cache lookup at the level of the writer, below all of the application's decorators,
 * key prefixes and serializers. It can also answer the lookup with bytes from another caller's
 * load.
 */
public final class WriterRead {
  private static final ThreadLocal<@Nullable WriterRead> CURRENT = new ThreadLocal<>();

  /** A read that Redis has answered. An untrusted value counts as a miss. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Reply(AdoptedRead read, byte @Nullable [] value, boolean trusted) {}

  private volatile @Nullable Reply reply;
  private final Thread reader = Thread.currentThread();
  private volatile @Nullable Thread replier;
  private int reads;
  private volatile @Nullable AdoptedCache asked;
  private byte @Nullable [] replay;
  private @Nullable Reply synchronizedHit;
  private boolean rejecting;

  static @Nullable WriterRead current() {
    return CURRENT.get();
  }

  public <T extends @Nullable Object> T during(Supplier<T> lookup) {
    WriterRead outer = CURRENT.get();
    CURRENT.set(this);
    try {
      return lookup.get();
    } finally {
      CURRENT.set(outer);
    }
  }

  /** Returns an observer that answers the last read of the same lookup with the given value. */
  public WriterRead replaying(byte[] value) {
    WriterRead again = new WriterRead();
    again.replay = value;
    again.reads = reads;
    again.reply = reply;
    return again;
  }

  /** Returns the bytes that answer a read, or null if it goes to Redis. */
  byte @Nullable [] onRead(byte[] key) {
    if (replay == null) {
      reads++;
      return null;
    }
    // On another thread, a per-call prefix may yield a different key for the same lookup.
    return reads == 1 || Arrays.equals(key, requireNonNull(reply).read().key()) ? replay : null;
  }

  void onReply(Reply received) {
    if (replay == null) {
      replier = Thread.currentThread();
      reply = received;
    }
  }

  void onSynchronizedHit(Reply hit) {
    synchronizedHit = synchronizedHit == null ? hit : synchronizedHit;
  }

  /** Marks the bytes that a {@code sync} lookup found as unreadable. False if it found none. */
  public boolean rejectHit() {
    rejecting = synchronizedHit != null;
    return rejecting;
  }

  /** Returns the rejected bytes of a key, once. */
  byte @Nullable [] takeUnreadable(byte[] key) {
    Reply hit = synchronizedHit;
    if (!rejecting || hit == null || !Arrays.equals(hit.read().key(), key)) {
      return null;
    }
    rejecting = false;
    return hit.value();
  }

  /** Whether this is the Redis client's thread that delivered the reply. */
  public boolean onClientThread() {
    return Thread.currentThread().equals(replier) && !reader.equals(replier);
  }

  void onAsked(AdoptedCache cache) {
    asked = cache;
  }

  /** Returns the engine of the cache that was asked, if it has a load limit. */
  public dev.paddock.@Nullable Cache<Object, Object> limitedEngine() {
    AdoptedCache cache = asked;
    return cache != null && cache.engine().configuration().loadLimit() != null
        ? cache.engine()
        : null;
  }

  public boolean reachedWriter() {
    return reads > 0;
  }

  public @Nullable Reply reply() {
    return reply;
  }
}
