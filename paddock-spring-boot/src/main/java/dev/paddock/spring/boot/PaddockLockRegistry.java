/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.util.Objects.requireNonNull;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.spring.boot.internal.lock.DistributedRegistryLock;
import dev.paddock.spring.boot.internal.lock.LeasedMethod;
import dev.paddock.spring.boot.internal.lock.LockNames;
import dev.paddock.spring.boot.internal.lock.RegistryLock;
import dev.paddock.spring.boot.internal.lock.RegistrySettings;
import dev.paddock.spring.boot.internal.lock.TimedLease;
import dev.paddock.spring.boot.internal.lock.declaration.LockKeyExpression;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.locks.Lock;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.util.ClassUtils;

/**
 * A Spring Integration lock registry on any lease store. Declare it as the application's {@code
 * LockRegistry} bean:
 *
 * <pre>{@code
 * PaddockLockRegistry lockRegistry(LeaseLock leases) {
 *   return new PaddockLockRegistry(leases, "orders");
 * }
 * }</pre>
 *
 * <p>Locks are reentrant and owned by a thread, which can read its fencing token from {@link
 * CurrentLease}. They are renewed until they are unlocked or their thread ends. On Spring
 * Integration 7 they implement {@code DistributedLock}, and one that is taken with a time to live
 * expires after it.
 *
 * <p>Locking, renewing and unlocking wait up to 10 seconds for a failing store, even {@code
 * tryLock()}. A longer wait time extends that. Long waits are split into one-minute requests, and
 * the call fails if the store is down when one of them ends. Names and durations are limited as in
 * {@link PaddockLockProvider}.
 *
 * <p>Each re-entry checks the lease in the store, so a {@code LockRegistryLeaderInitiator} that has
 * lost its lock steps down at its next heartbeat. While the store does not respond, re-entry
 * succeeds until the lease expires. After a lease is lost, re-entering throws {@link
 * CannotAcquireLockException}, as a store failure does, and the last {@code unlock} throws {@link
 * ConcurrentModificationException}. That {@code unlock} also throws it if the lock has expired.
 * Unlocking from another thread throws {@link IllegalMonitorStateException}. Thread-safe; needs
 * {@code spring-integration-core}.
 */
@SuppressWarnings("rawtypes") // LockRegistry has no type parameter before Spring Integration 7
public final class PaddockLockRegistry
    implements LockRegistry, ExpirableLockRegistry, RenewableLockRegistry {
  private static final boolean HAS_DISTRIBUTED_LOCK_API =
      ClassUtils.isPresent(
          "org.springframework.integration.support.locks.DistributedLock",
          PaddockLockRegistry.class.getClassLoader());

  private final String lockNamePrefix;
  private final RegistrySettings settings;

  // Each lock strongly references its key in this map, so the entry lasts as long as the lock.
  private final Map<String, WeakReference<RegistryLock>> locks = new WeakHashMap<>();
  private volatile boolean renewsLocksWithTtl;

  /**
   * Creates a registry with a lease time of 30 seconds.
   *
   * @param leases provides the locks; the registry does not close it
   * @param registryKey the prefix of the lease names, which are {@code registryKey:lockKey}
   */
  public PaddockLockRegistry(LeaseLock leases, String registryKey) {
    this(leases, registryKey, LeaseOptions.defaults().leaseTime());
  }

  /**
   * Creates a registry. The lease time is not a limit like {@code RedisLockRegistry}'s {@code
   * expireAfter}: a live thread keeps its lock, even a pool thread that never unlocks. For a lock
   * that expires, use {@code DistributedLock.lock(ttl)} or {@code tryLock(waitTime, ttl)}.
   *
   * @param leases provides the locks; the registry does not close it
   * @param registryKey the prefix of the lease names, which are {@code registryKey:lockKey}
   * @param leaseTime how long a crashed process keeps its locks; capped at 365 days
   */
  public PaddockLockRegistry(LeaseLock leases, String registryKey, Duration leaseTime) {
    this.lockNamePrefix = requireNonNull(registryKey, "registryKey") + ":";
    this.settings =
        new RegistrySettings(
            requireNonNull(leases, "leases"),
            LeasedMethod.optionsThatLogLeaseLoss()
                .portableLeaseTime(TimedLease.capLeaseTime(requireNonNull(leaseTime, "leaseTime"))),
            () -> renewsLocksWithTtl);
  }

  @Override
  public Lock obtain(Object lockKey) {
    return getOrCreateLock(lockKey);
  }

  private RegistryLock getOrCreateLock(Object lockKey) {
    String name =
        LockNames.leaseName(
            lockNamePrefix + LockKeyExpression.formatKey(requireNonNull(lockKey, "lockKey")));
    synchronized (locks) {
      WeakReference<RegistryLock> known = locks.get(name);
      RegistryLock lock = known == null ? null : known.get();
      if (lock == null) {
        lock =
            HAS_DISTRIBUTED_LOCK_API
                ? DistributedRegistryLock.create(name, settings)
                : new RegistryLock(name, settings);
        locks.remove(name);
        locks.put(name, new WeakReference<>(lock));
      }
      return lock;
    }
  }

  /** Does nothing, because the registry forgets a lock once it is neither held nor referenced. */
  @Override
  public void expireUnusedOlderThan(long age) {}

  /**
   * Like {@link #renewLock(Object, Duration)}, with the registry's lease time.
   *
   * @throws IllegalStateException if this thread does not hold the lock or has lost it, or the
   *     store is down
   */
  @Override
  public void renewLock(Object lockKey) {
    getOrCreateLock(lockKey).renew(null);
  }

  /**
   * Sets a new, possibly shorter, time to live for the current thread's lock. This does not turn
   * off a lock's automatic renewal.
   *
   * @throws IllegalStateException if this thread does not hold the lock or has lost it, or the
   *     store is down
   */
  @Override
  public void renewLock(Object lockKey, Duration ttl) {
    getOrCreateLock(lockKey).renew(requireNonNull(ttl, "ttl"));
  }

  /** Turns on renewal for locks taken with a TTL from now on. The scheduler itself is not used. */
  @Override
  public void setRenewalTaskScheduler(TaskScheduler renewalTaskScheduler) {
    renewsLocksWithTtl = true;
  }
}
