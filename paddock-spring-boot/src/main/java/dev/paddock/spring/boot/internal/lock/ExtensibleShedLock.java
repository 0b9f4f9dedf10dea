/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.ExtensionOutcome;
import java.util.Optional;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

public abstract class ExtensibleShedLock extends AbstractSimpleLock {
  protected ExtensibleShedLock(LockConfiguration configuration) {
    super(configuration);
  }

  /** Extends the lease, or returns empty if it was lost. Throws if the store does not respond. */
  protected final Optional<SimpleLock> tryExtend(
      Supplier<ExtensionOutcome> extension, SimpleLock extendedLock) {
    return switch (StoreRetry.extendWithRetries(extension)) {
      case EXTENDED -> Optional.of(extendedLock);
      case LOST -> {
        doUnlock();
        yield Optional.empty();
      }
      case UNKNOWN ->
          throw new LockException(
              "Cannot extend lock " + lockConfiguration.getName() + ": no answer from the store");
    };
  }
}
