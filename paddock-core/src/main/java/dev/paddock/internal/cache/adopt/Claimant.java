/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt;

import dev.paddock.internal.cache.loader.WaitObserver;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Describes a caller that has asked to load a key, so that the engine can decide how it waits.
 *
 * @param method identifies the loading code, by which load times are grouped; null if unknown
 * @param arguments the method's arguments; null if callers with equal arguments may be different
 *     tenants, who must not share a failure
 * @param holdsDbConnection whether the caller holds a database connection that its load would use
 * @param waitedNanos how long the call has already waited, which counts towards {@code maxWait}
 * @param loadsWithoutWaiting whether the caller loads even while another load of the key is running
 * @param holdsLock whether the caller may hold a lock that a load needs; evaluated on any thread
 * @param mayWrite whether the caller may have an uncommitted change of the key's row; see {@link
 *     Grant#isUnshared}
 * @param hasDeferredPuts whether the caller has loaded values that will be stored at its commit
 * @param isTimed whether a time limit or circuit breaker around the call also measures its wait
 * @param observer is notified of the call's waits, unless its loader is an observer itself
 * @param batch the batch in which the caller loads this key with others; null for a single read
 */
public record Claimant(
    @Nullable Object method,
    @Nullable List<?> arguments,
    boolean holdsDbConnection,
    long waitedNanos,
    boolean loadsWithoutWaiting,
    BooleanSupplier holdsLock,
    boolean mayWrite,
    boolean hasDeferredPuts,
    boolean isTimed,
    @Nullable WaitObserver observer,
    @Nullable ClaimBatch batch) {
  /** A caller of which nothing is known. The withers add to it. */
  public static final Claimant UNKNOWN =
      new Claimant(null, null, false, 0, false, () -> false, false, false, false, null, null);

  /**
   * A loader that supplies its caller's {@link Claimant}. Waiters get the loaded value only if that
   * value can be stored.
   */
  public interface Provider {
    Claimant claimant();
  }

  /** Returns a caller of which only the invocation is known. */
  public static Claimant of(@Nullable Object method, @Nullable List<?> arguments) {
    return UNKNOWN.withInvocation(method, arguments);
  }

  public Claimant withInvocation(@Nullable Object method, @Nullable List<?> arguments) {
    Copy copy = new Copy(this);
    copy.method = method;
    copy.arguments = arguments;
    return copy.toClaimant();
  }

  public Claimant withDbConnection(boolean holdsDbConnection) {
    Copy copy = new Copy(this);
    copy.holdsDbConnection = holdsDbConnection;
    return copy.toClaimant();
  }

  public Claimant withWaitedNanos(long waitedNanos) {
    Copy copy = new Copy(this);
    copy.waitedNanos = waitedNanos;
    return copy.toClaimant();
  }

  /** Returns a copy that waits for no other load, and may wait a full timeout for its permit. */
  public Claimant withoutWaiting() {
    Copy copy = new Copy(this);
    copy.waitedNanos = 0;
    copy.loadsWithoutWaiting = true;
    return copy.toClaimant();
  }

  public Claimant withLockCheck(BooleanSupplier holdsLock) {
    Copy copy = new Copy(this);
    copy.holdsLock = holdsLock;
    return copy.toClaimant();
  }

  public Claimant withMayWrite(boolean mayWrite) {
    Copy copy = new Copy(this);
    copy.mayWrite = mayWrite;
    return copy.toClaimant();
  }

  public Claimant withDeferredPuts(boolean hasDeferredPuts) {
    Copy copy = new Copy(this);
    copy.hasDeferredPuts = hasDeferredPuts;
    return copy.toClaimant();
  }

  public Claimant withTimeLimit(boolean isTimed) {
    Copy copy = new Copy(this);
    copy.isTimed = isTimed;
    return copy.toClaimant();
  }

  public Claimant observedBy(@Nullable WaitObserver observer) {
    Copy copy = new Copy(this);
    copy.observer = observer;
    return copy.toClaimant();
  }

  public Claimant inBatch(ClaimBatch batch) {
    Copy copy = new Copy(this);
    copy.batch = batch;
    return copy.toClaimant();
  }

  /** A mutable copy, so that each wither names only what it changes. */
  private static final class Copy {
    @Nullable Object method;
    @Nullable List<?> arguments;
    boolean holdsDbConnection;
    long waitedNanos;
    boolean loadsWithoutWaiting;
    BooleanSupplier holdsLock;
    boolean mayWrite;
    boolean hasDeferredPuts;
    boolean isTimed;
    @Nullable WaitObserver observer;
    @Nullable ClaimBatch batch;

    Copy(Claimant original) {
      method = original.method;
      arguments = original.arguments;
      holdsDbConnection = original.holdsDbConnection;
      waitedNanos = original.waitedNanos;
      loadsWithoutWaiting = original.loadsWithoutWaiting;
      holdsLock = original.holdsLock;
      mayWrite = original.mayWrite;
      hasDeferredPuts = original.hasDeferredPuts;
      isTimed = original.isTimed;
      observer = original.observer;
      batch = original.batch;
    }

    Claimant toClaimant() {
      return new Claimant(
          method,
          arguments,
          holdsDbConnection,
          waitedNanos,
          loadsWithoutWaiting,
          holdsLock,
          mayWrite,
          hasDeferredPuts,
          isTimed,
          observer,
          batch);
    }
  }
}
