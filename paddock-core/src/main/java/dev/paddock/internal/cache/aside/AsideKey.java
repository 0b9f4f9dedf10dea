/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.aside;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.ValuePolicy;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads and loads one of the application's keys for one call, on the calling thread only. Puts and
 * deletes go through its {@link KeyWriter}.
 */
public abstract class AsideKey<V> implements AppKey<V>, AppKey.SignalledValue<V> {
  /** When the calling thread's writes reach the store. */
  public enum WriteTiming {
    IMMEDIATE,
    AT_COMMIT,
    /** The caller controls the connection, as in a pipeline. Such a caller never shares a load. */
    UNKNOWN
  }

  public static final class StoreUnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public StoreUnavailableException() {
      super(null, null, false, false);
    }
  }

  private static final UnprotectedMode MODE_WITHOUT_ENGINE = new UnprotectedMode(null, false);

  SharingScope sharingScope = SharingScope.FLEET;

  @Nullable ValuePolicy<V> policy;

  @Nullable Duration requestedTtl;

  @Nullable V valueRejectedByPolicy;

  /** What a bulk read has found under this key; null if the key has yet to be read. */
  @Nullable Found<V> prefetched;

  /** Whether a read or write of this key has ended in a {@link StoreUnavailableException}. */
  boolean foundStoreUnavailable;

  /** Returns whether a Paddock cache backs this key. If not, only plain commands are sent. */
  protected abstract boolean hasEngine();

  protected boolean engineStoresValue() {
    return true;
  }

  protected abstract byte[] encode(V value);

  protected abstract @Nullable V deserialize(byte[] bytes);

  protected abstract @Nullable V read();

  /**
   * Reads keys of this cache-aside with few commands, and calls {@link #setPrefetched} on each. A
   * key that it leaves out, such as one that may hold another type, is then {@link #read} alone.
   */
  protected abstract void prefetch(List<AsideKey<V>> keys);

  /** Records the value that {@link #prefetch} has read, or null for a miss. */
  protected final void setPrefetched(@Nullable V value) {
    prefetched = new Found<>(value);
  }

  protected abstract void throwIfWrongType();

  protected abstract KeyWriter<V> writer();

  /** Writes a value without a lease. Returns false if the key already has a value. */
  protected boolean writeIfAbsent(V value, @Nullable Duration timeToLive) {
    return false;
  }

  /** Runs a read or write. Throws {@link StoreUnavailableException} during an outage. */
  protected abstract <T extends @Nullable Object> T withCircuitBreaker(Supplier<T> command);

  /** Returns the Redis failure that this call has already run into in {@link #send}, or null. */
  protected @Nullable RuntimeException earlierRedisFailure() {
    return null;
  }

  protected abstract Claimant claimant();

  /** Runs the loader. A subclass may override this method to run it inside a tracing span. */
  protected <T, E extends Exception> @Nullable T load(ValueLoader<T, E> loader) throws E {
    return loader.load();
  }

  protected @Nullable Duration effectiveTtl(@Nullable Duration requestedTtl) {
    return requestedTtl;
  }

  /** Returns whether the call passes a TTL of its own. */
  protected final boolean hasRequestedTtl() {
    return requestedTtl != null;
  }

  protected final boolean policySetsTtlOf(V value) {
    return isHit(value) && requireNonNull(policy).timeToLiveOf(value) != null;
  }

  /** Returns the stored value if the call's {@link ValuePolicy} sets its TTL, or else null. */
  protected final @Nullable V valueIfPolicySetsTtl(byte[] bytes) {
    try {
      V value = deserialize(bytes);
      return value != null && policySetsTtlOf(value) ? value : null;
    } catch (RuntimeException e) {
      return null;
    }
  }

  /** Returns whether the caller is in a transaction, which rules out an early refresh. */
  protected boolean isInTransaction() {
    return false;
  }

  protected WriteTiming writeTiming() {
    return WriteTiming.IMMEDIATE;
  }

  /** Returns how calls bypass the engine while protection is off, or null while it is on. */
  protected final @Nullable UnprotectedMode unprotectedMode() {
    return hasEngine() ? protector().unprotectedMode() : MODE_WITHOUT_ENGINE;
  }

  /**
   * Stores a loaded value when the caller's transaction commits. If the commit never happens, the
   * load ends without storing. Used with {@link WriteTiming#AT_COMMIT}.
   */
  protected void fillAtCommit(ActiveLoad load, Runnable fill) {
    fill.run();
  }

  protected boolean isAtDeferredFillLimit() {
    return false;
  }

  /** Cancels this key's pending {@link #fillAtCommit}, which would block a new load. */
  protected void cancelFillAtCommit() {}

  protected final boolean isHit(@Nullable V storedValue) {
    return requireNonNull(policy).isHit(storedValue);
  }

  /**
   * Validates the requested TTL. Only a miss calls this method, because a TTL that the application
   * computes from a deadline may be zero, and a hit must still succeed.
   */
  final void checkTimeToLive() {
    if (requestedTtl != null) {
      DefaultCacheAside.checkTimeToLive(requestedTtl);
    }
  }

  /** Pairs a value with its TTL, or returns null if the value must not be stored. */
  final @Nullable AsideValue<V> toStorable(@Nullable V value) {
    if (value == null) {
      return null;
    }
    Duration own = requireNonNull(policy).timeToLiveOf(value);
    return own != null && own.isZero()
        ? null
        : new AsideValue<>(this, value, effectiveTtl(own == null ? requestedTtl : own));
  }

  /**
   * Guesses the stored bytes of the value that the {@link ValuePolicy} rejected, by serializing it
   * again. That saves a round trip. If the guess is wrong, the engine replies with the real bytes.
   */
  @Override
  public final byte @Nullable [] rejectedBytes() {
    try {
      return valueRejectedByPolicy == null || !engineStoresValue()
          ? null
          : encode(valueRejectedByPolicy);
    } catch (RuntimeException e) {
      return null;
    }
  }

  @Override
  public final SharingScope sharingScope() {
    return sharingScope;
  }

  @Override
  public final @Nullable SignalledValue<V> signalledValue() {
    return engineStoresValue() ? null : this;
  }

  @Override
  public final @Nullable Found<V> decode(byte[] bytes) {
    try {
      return foundIfHit(
          engineStoresValue()
              ? deserialize(bytes)
              : this.<@Nullable V>withCircuitBreaker(this::read));
    } catch (StoreUnavailableException e) {
      return null;
    }
  }

  @Override
  public final @Nullable Found<V> readAgain() {
    try {
      return foundIfHit(this.<@Nullable V>withCircuitBreaker(this::read));
    } catch (RuntimeException e) {
      // Report a miss rather than fail the call, because the application did not ask for this read.
      return null;
    }
  }

  private @Nullable Found<V> foundIfHit(@Nullable V value) {
    return isHit(value) ? new Found<>(value) : null;
  }

  @Override
  public final Runnable evictionTask() {
    // If the engine stores the value, delete through the engine. A plain DEL leaves the receipt
    // behind, and to ConfirmLoads.AUTO a receipt without a value means another client's delete.
    return engineStoresValue()
        ? () -> new AsideWrite<>(this).deleteInBackground()
        : () -> runIgnoringOutage(writer()::delete);
  }

  final void runIgnoringOutage(Runnable command) {
    try {
      withCircuitBreaker(() -> {
        command.run();
        return true;
      });
    } catch (StoreUnavailableException e) {
      // Ignore the outage: it has been reported, and the caller already has its value.
      foundStoreUnavailable = true;
    }
  }

  public static IllegalStateException wrongTypeException(Object key, @Nullable Throwable cause) {
    return new IllegalStateException(
        "WRONGTYPE: the Redis key "
            + key
            + " holds another type, such as a hash or a list, instead of a string, and was left untouched",
        cause);
  }
}
