/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.miss;

import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.StaleValue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gives {@link ClaimLoop} access to the application's key during one miss or early refresh. */
public interface AppKey<V> {
  /** A cached value, which may be null. */
  record Found<V>(@Nullable V value) {}

  /** A hit that is due for an early refresh, with its bytes and the TTL that it would get now. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Hit<V>(@Nullable V value, byte[] bytes, @Nullable Duration timeToLive) {}

  enum SharingScope {
    FLEET,
    /** The load is shared only within this process, because the read from Redis failed. */
    PROCESS_IN_OUTAGE,
    /** The load is shared only within this process, because the value in Redis is unusable. */
    PROCESS,
    /** The load is not shared. Only the load limit applies. */
    CALLER
  }

  /** Access to a value that the engine cannot read itself; see {@link ValueAccess#SIGNALLED}. */
  interface SignalledValue<V> {
    /** Reads the value again. A failure counts as a miss. */
    @Nullable Found<V> readAgain();

    /** Returns whether to reread before loading, in case a value was stored since the miss. */
    default boolean needsReread(Claim claim, Grant grant) {
      return true;
    }

    /** Ends a load by storing an empty entry, which makes its waiters reread the value. */
    default CompletableFuture<Grant.Fill> notifyWaiters(Grant grant) {
      return grant.fill(new byte[0], Duration.ofMillis(1));
    }
  }

  Protector protector();

  /** Returns the key's ID in this process. Annotated methods and cache-asides use the same ID. */
  Object id();

  /** Returns which callers can share the load. The result may change between two attempts. */
  SharingScope sharingScope();

  byte[] engineKey();

  /** Returns whether the application has chosen to fail a call that waits for {@code maxWait}. */
  boolean failsAfterMaxWait();

  /** Returns the callbacks for a {@link ValueAccess#SIGNALLED} key, or null for a direct key. */
  default @Nullable SignalledValue<V> signalledValue() {
    return null;
  }

  /**
   * Decodes another load's value, or rereads the key if it uses {@link SignalledValue}. Returns
   * null if that gives no usable value, and throws if the value cannot be deserialized.
   */
  @Nullable Found<V> decode(byte[] bytes);

  default byte @Nullable [] unreadableBytes() {
    return null;
  }

  /** Returns the stale value that the caller's read has found, or null if it found none. */
  default @Nullable StaleValue staleValue() {
    return null;
  }

  /** Returns the bytes of a cached value that the caller's policy rejected. Called once. */
  default byte @Nullable [] rejectedBytes() {
    return null;
  }

  /**
   * Returns whether the caller's transaction has evicted the key, and if so revokes the leases of
   * the key's other loads. Called once, before the caller first asks to load.
   */
  default boolean revokeLeasesIfEvicted() {
    return false;
  }

  /** Returns whether this thread has just evicted the key, perhaps before a commit. */
  default boolean wasEvictedByCaller() {
    return false;
  }

  /** Returns whether blocking callers share a load even without Paddock, because of a lock. */
  default boolean sharesLoadsThroughLock() {
    return false;
  }

  /** Returns whether the loaded value is stored only after the caller's transaction commits. */
  default boolean storesAtCommit() {
    return false;
  }

  /**
   * Returns a task that evicts the key, and blocks only for a blocking caller. Since a transaction
   * may retain it, the task must not refer to the call's arguments or value.
   */
  default Runnable evictionTask() {
    return () -> {};
  }

  /**
   * Registers a task to run if the caller's read-write transaction rolls back or has an unknown
   * outcome. It replaces any task that the transaction registered earlier for this key. The
   * rollback starts all tasks, and then waits briefly for their futures.
   */
  default void onRollback(Supplier<CompletableFuture<?>> step) {}

  /**
   * Starts an engine operation. An implementation may send the operation's Redis commands on this
   * thread, until {@code isDone} returns true for the operation's result.
   */
  default <T extends @Nullable Object> T send(Supplier<T> work, Predicate<T> isDone) {
    return work.get();
  }

  /** Sends a {@link Claim}. If it is cancelled, {@link ClaimLoop} may send a new one. */
  default Claim claim(Supplier<Claim> claim, boolean blocking, boolean refresh) {
    return send(claim, sent -> !blocking || sent.answer().isDone());
  }

  /**
   * Sends one {@link Claim} of a blocking bulk read. It must not wait for the reply, so that the
   * claims of all keys travel concurrently.
   *
   * @param withOtherKeys false if the call reads only this key
   */
  default Claim claimInBatch(Supplier<Claim> claim, boolean withOtherKeys) {
    return claim.get();
  }

  /** Returns how many commands of a bulk read the client can have in flight without a queue. */
  default int maxConcurrentCommands() {
    return Integer.MAX_VALUE;
  }

  /** Returns whether an asynchronous load that did not have to wait may start on this thread. */
  default boolean mayLoadOnThisThread() {
    return false;
  }
}
