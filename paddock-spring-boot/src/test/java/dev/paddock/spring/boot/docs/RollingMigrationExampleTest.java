/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import static dev.paddock.spring.boot.docs.LockExamples.both;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Test;

/** The provider that takes two locks, from the guide to the lock adapters. */
final class RollingMigrationExampleTest {
  private final LockConfiguration job =
      new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO);
  private final OneLock previous = new OneLock();
  private final OneLock next = new OneLock();

  private static final class OneLock implements LockProvider {
    boolean taken;

    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
      if (taken) {
        return Optional.empty();
      }
      taken = true;
      return Optional.of(() -> taken = false);
    }
  }

  @Test
  void job_holdsBothLocksUntilItUnlocks() {
    SimpleLock lock = both(previous, next).lock(job).orElseThrow();
    assertThat(previous.taken && next.taken).isTrue();

    lock.unlock();
    assertThat(previous.taken || next.taken).isFalse();
  }

  @Test
  void eitherLockIsTaken_jobIsSkipped_andLeavesTheOtherFree() {
    previous.taken = true;
    assertThat(both(previous, next).lock(job)).isEmpty();
    assertThat(next.taken).isFalse();

    previous.taken = false;
    next.taken = true;
    assertThat(both(previous, next).lock(job)).isEmpty();
    assertThat(previous.taken).isFalse();
  }

  @Test
  void secondStoreIsDown_firstLockIsFreed() {
    LockProvider down =
        configuration -> {
          throw new IllegalStateException("down");
        };

    assertThatThrownBy(() -> both(previous, down).lock(job)).hasMessage("down");
    assertThat(previous.taken).isFalse();
  }
}
