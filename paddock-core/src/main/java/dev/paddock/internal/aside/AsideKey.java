/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.aside;

import dev.paddock.Cache;
import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.Grant;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One call's access to one of the application's keys. Only the calling thread uses it. */
public interface AsideKey<V> {
  /** When the calling thread's writes reach the store. */
  enum Timing {
    IMMEDIATE,
    AT_COMMIT,

    /** The caller controls the connection, as in a pipeline, so its loads cannot be shared. */
    UNKNOWN
  }

  /** Thrown by {@link #guarded} if the store is of no use now. */
  final class Unavailable extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Unavailable() {
      super(null, null, false, false);
    }
  }

  /** Returns null if Paddock is switched off, so that only the application's commands are sent. */
  @Nullable Cache<?, ?> engine();

  /** Whether the application has asked for an exception after {@code maxWait}. */
  boolean hasMaxWait();

  /** Identifies the key within this process. */
  Object id();

  byte[] engineKey();

  /**
   * Whether the engine's key holds the value itself. If not, it only signals that there is one, and
   * values pass through {@link #read} and {@link #write} alone.
   */
  default boolean isDirect() {
    return true;
  }

  byte[] encode(V value);

  @Nullable V decode(byte[] bytes);

  @Nullable V read();

  /** Throws {@link #wrongType} if the key holds another Redis type. */
  void checkType();

  void write(V value, @Nullable Duration timeToLive);

  /** Writes a value that has no lease, unless the key has one. Returns false if it did not. */
  default boolean writeIfAbsent(V value, @Nullable Duration timeToLive) {
    return false;
  }

  void delete();

  Deleter deleter();

  /** Runs a read through the circuit breaker, and turns an outage into {@link Unavailable}. */
  <T extends @Nullable Object> T guarded(Supplier<T> read);

  /** Starts work in the engine. This thread may then send its commands until it is done. */
  default <T extends @Nullable Object> T send(Supplier<T> work, Predicate<T> done) {
    return work.get();
  }

  /** Starts the claim of an early refresh, if possible so that it holds up none of the reads. */
  default Claim claimRefresh(Supplier<Claim> claim) {
    return claim.get();
  }

  /** The failure for which this call has already waited in {@link #send}, if any. */
  default @Nullable RuntimeException outage() {
    return null;
  }

  Claimant claimant();

  /** Runs the loader, inside a span if calls are traced. */
  default <E extends Exception> @Nullable V load(ValueLoader<? extends V, E> loader) throws E {
    return loader.load();
  }

  /** The TTL with which a value is stored if the caller asks for the given one. */
  default @Nullable Duration timeToLive(@Nullable Duration requested) {
    return requested;
  }

  /** Whether the caller must not refresh early, because its load might be rolled back. */
  default boolean isInTransaction() {
    return false;
  }

  /** Whether this thread is inside an early refresh of the key. */
  default boolean isRefreshingHere() {
    return RunningLoad.isRefreshing(this::id);
  }

  /** Whether this thread is inside a load of the key, which a claim would wait for. */
  default boolean isLoadingHere() {
    return RunningLoad.exists(id());
  }

  /** Whether the thread holds a connection, so that it must not wait for another without limit. */
  default boolean holdsConnection() {
    return false;
  }

  default Timing timing() {
    return Timing.IMMEDIATE;
  }

  /** Whether this thread's transaction has changed the key, so that no other load suits it. */
  default boolean isChangedInTransaction() {
    return false;
  }

  /** Notes a change of the key. A transaction repeats the fence when it commits. */
  default void onChange(Supplier<CompletableFuture<?>> fence) {}

  /** With {@link Timing#AT_COMMIT}: runs the fill after the commit, or else ends the grant. */
  default void fillAtCommit(Grant grant, Runnable fill) {
    fill.run();
  }

  /** Ends an earlier load of this transaction, which the next one would have to wait for. */
  default void dropFillAtCommit() {}

  static IllegalStateException wrongType(Object key, @Nullable Throwable cause) {
    return new IllegalStateException(
        "WRONGTYPE: the Redis key "
            + key
            + " holds another type than a string, such as a hash or a list, and was left untouched",
        cause);
  }
}
