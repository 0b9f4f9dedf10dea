/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.util.Objects.requireNonNull;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.spring.boot.internal.lock.LeasedKey;
import dev.paddock.spring.boot.internal.lock.LeasedMethod;
import dev.paddock.spring.boot.internal.lock.LeasedScopes;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * A Spring Integration lock registry on any lease store. Locks are reentrant, owned by a thread,
 * and renewed until unlocked. The owner can read its fencing token from {@link CurrentLease}.
 *
 * <p>After a lease is lost, re-entering throws {@link CannotAcquireLockException}, as a store
 * failure does, and the last {@code unlock} throws {@link ConcurrentModificationException}.
 * Thread-safe; needs {@code spring-integration-core}.
 */
@SuppressWarnings("rawtypes") // LockRegistry has no type parameter before Spring Integration 7
public final class PaddockLockRegistry implements LockRegistry {
  private static final long WAIT_SLICE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final LeaseLock leases;
  private final String prefix;
  private final LeaseOptions options;
  private final Map<Owner, Hold> holds = new ConcurrentHashMap<>();

  /**
   * Creates a registry with a lease time of 30 seconds.
   *
   * @param leases not closed by the registry
   * @param registryKey leases are named {@code registryKey:lockKey}
   */
  public PaddockLockRegistry(LeaseLock leases, String registryKey) {
    this(leases, registryKey, LeaseOptions.defaults().leaseTime());
  }

  /**
   * Creates a registry.
   *
   * @param leases not closed by the registry
   * @param registryKey leases are named {@code registryKey:lockKey}
   * @param leaseTime how long a crashed process keeps its locks
   */
  public PaddockLockRegistry(LeaseLock leases, String registryKey, Duration leaseTime) {
    this.leases = requireNonNull(leases, "leases");
    this.prefix = requireNonNull(registryKey, "registryKey") + ":";
    this.options = LeasedMethod.loggingLoss().portableLeaseTime(leaseTime).renewUntilReleased();
  }

  @Override
  public Lock obtain(Object lockKey) {
    return new NamedLock(prefix + LeasedKey.text(requireNonNull(lockKey, "lockKey")));
  }

  private record Owner(String name, Thread thread) {}

  private record Hold(Lease lease, LeasedScopes.Scope scope, int count) {
    Hold plus(int change) {
      return new Hold(lease, scope, count + change);
    }
  }

  private final class NamedLock implements Lock {
    private final String name;

    NamedLock(String name) {
      this.name = name;
    }

    @Override
    public void lock() {
      acquire(Long.MAX_VALUE, false);
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      var unused = tryLock(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    }

    @Override
    public boolean tryLock() {
      return acquire(0, false);
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      try {
        return acquire(Math.max(0, unit.toNanos(time)), true);
      } catch (PaddockInterruptedException e) {
        Thread.interrupted();
        throw new InterruptedException(e.getMessage());
      }
    }

    private boolean acquire(long waitNanos, boolean interruptibly) {
      Owner owner = new Owner(name, Thread.currentThread());
      Hold hold = holds.get(owner);
      if (hold != null) {
        if (!hold.lease().isValid()) {
          throw new CannotAcquireLockException("Lock " + name + " was lost; unlock it first");
        }
        holds.put(owner, hold.plus(1));
        return true;
      }
      long left = waitNanos;
      do {
        Optional<Lease> lease = request(Math.min(left, WAIT_SLICE_NANOS), interruptibly);
        if (lease.isPresent()) {
          holds.put(owner, new Hold(lease.get(), LeasedScopes.enter(lease.get()), 1));
          return true;
        }
        left -= WAIT_SLICE_NANOS;
      } while (left > 0);
      return false;
    }

    private Optional<Lease> request(long waitNanos, boolean interruptibly) {
      LeaseOptions waiting = options.waitTime(Duration.ofNanos(waitNanos));
      try {
        return interruptibly
            ? leases.tryAcquire(name, waiting)
            : leases.tryAcquireAsync(name, waiting).join();
      } catch (StoreException | CompletionException e) {
        throw new CannotAcquireLockException("Cannot acquire lock " + name, e);
      }
    }

    @Override
    public void unlock() {
      Owner owner = new Owner(name, Thread.currentThread());
      Hold hold = holds.remove(owner);
      if (hold == null) {
        throw new IllegalMonitorStateException("This thread does not hold lock " + name);
      }
      if (hold.count() > 1) {
        holds.put(owner, hold.plus(-1));
        return;
      }
      hold.scope().exit();
      LeaseOutcome outcome = hold.lease().release();
      if (outcome == LeaseOutcome.LOST || outcome == LeaseOutcome.EXPIRED) {
        throw new ConcurrentModificationException(
            "Lock " + name + " was lost before it was unlocked");
      }
    }

    @Override
    public Condition newCondition() {
      throw new UnsupportedOperationException("Distributed locks have no conditions");
    }
  }
}
