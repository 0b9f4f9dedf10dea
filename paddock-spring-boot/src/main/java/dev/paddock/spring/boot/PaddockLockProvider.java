/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.util.Objects.requireNonNull;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.StoreException;
import dev.paddock.spring.boot.internal.lock.LeasedMethod;
import dev.paddock.spring.boot.internal.lock.LeasedScopes;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/**
 * A ShedLock provider on any lease store. Declare it as the application's {@code LockProvider}
 * bean. Jobs can read their fencing token from {@link CurrentLease}. Thread-safe; needs {@code
 * shedlock-core}.
 */
public final class PaddockLockProvider implements ExtensibleLockProvider {
  private final LeaseLock leases;
  private final String prefix;

  /**
   * Creates a provider that uses lock names as lease names.
   *
   * @param leases not closed by the provider
   */
  public PaddockLockProvider(LeaseLock leases) {
    this(leases, "");
  }

  /**
   * Creates a provider for an application that shares its store with others.
   *
   * @param leases not closed by the provider
   * @param prefix prepended to lock names
   */
  public PaddockLockProvider(LeaseLock leases, String prefix) {
    this.leases = requireNonNull(leases, "leases");
    this.prefix = requireNonNull(prefix, "prefix");
  }

  @Override
  public Optional<SimpleLock> lock(LockConfiguration configuration) {
    LeaseOptions options =
        LeasedMethod.loggingLoss()
            .portableLeaseTime(until(configuration.getLockAtMostUntil()).plusMillis(1));
    try {
      return leases
          .tryAcquire(prefix + configuration.getName(), options)
          .map(lease -> new Held(lease, LeasedScopes.enter(lease), configuration));
    } catch (StoreException e) {
      throw new LockException("Cannot acquire lock " + configuration.getName(), e);
    }
  }

  private static Duration until(Instant end) {
    Duration left = Duration.between(ClockProvider.now(), end);
    return left.isNegative() ? Duration.ZERO : left;
  }

  private static final class Held extends AbstractSimpleLock {
    private final Lease lease;
    private final LeasedScopes.Scope scope;

    Held(Lease lease, LeasedScopes.Scope scope, LockConfiguration configuration) {
      super(configuration);
      this.lease = lease;
      this.scope = scope;
    }

    @Override
    protected void doUnlock() {
      scope.exit();
      lease.releaseAfter(until(lockConfiguration.getLockAtLeastUntil())).join();
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration next) {
      return switch (lease.extend(next.getLockAtMostFor())) {
        case EXTENDED -> Optional.of(new Held(lease, scope, next));
        case LOST -> {
          scope.exit();
          yield Optional.empty();
        }
        case UNKNOWN ->
            throw new LockException(
                "Cannot extend lock " + next.getName() + ": no answer from the store");
      };
    }
  }
}
