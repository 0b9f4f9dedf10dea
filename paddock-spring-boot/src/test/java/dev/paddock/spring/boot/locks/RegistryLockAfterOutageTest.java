/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.PaddockLockRegistry;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A registry's lock has lost its lease, on a store that still has the lock. */
@Timeout(60)
final class RegistryLockAfterOutageTest {
  private final VirtualEnvironment time = new VirtualEnvironment(1);
  private final SessionStore store = new SessionStore();

  private boolean isRenewed() {
    store.renewed = false;
    time.advance(Duration.ofSeconds(10));
    return store.renewed;
  }

  @Test
  void lock_isKeptUntilItsUnlock_whichReportsTheLoss() throws InterruptedException {
    LeaseLock leases =
        LeaseLock.newBuilder().environment(time).store((env, options) -> store).build();
    Lock lock = new PaddockLockRegistry(leases, "jobs").obtain("import");
    assertThat(lock.tryLock(0, TimeUnit.SECONDS)).isTrue();
    store.silent = true;
    time.advance(Duration.ofSeconds(20));
    store.silent = false;

    time.advance(Duration.ofHours(2));
    assertThat(isRenewed()).isTrue();

    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThat(store.released).isTrue();
    assertThat(isRenewed()).isFalse();
  }
}
