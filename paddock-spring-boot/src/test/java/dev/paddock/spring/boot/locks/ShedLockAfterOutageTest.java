/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseLock;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.testkit.VirtualEnvironment;
import java.time.Duration;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** A ShedLock lock of ten minutes has lost its lease, on a store that still has the lock. */
@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
final class ShedLockAfterOutageTest {
  private static final Duration AT_MOST = Duration.ofMinutes(10);

  private final VirtualEnvironment time = new VirtualEnvironment(1);
  private final SessionStore store = new SessionStore();
  private SimpleLock lock;

  @BeforeEach
  void loseTheLease() {
    LeaseLock leases =
        LeaseLock.newBuilder().environment(time).store((env, options) -> store).build();
    // ShedLock's clock drops microseconds, so a start from Instant.now() could lie in its future.
    var job = new LockConfiguration(ClockProvider.now(), "job", AT_MOST, Duration.ZERO);
    lock = new PaddockLockProvider(leases).lock(job).orElseThrow();
    store.silent = true;
    time.advance(Duration.ofSeconds(20));
    store.silent = false;
  }

  private boolean isRenewed() {
    store.renewed = false;
    time.advance(Duration.ofSeconds(10));
    return store.renewed;
  }

  @Test
  void hungJob_keepsItsLockUntilLockAtMostFor() {
    time.advance(AT_MOST.minusMinutes(2));
    assertThat(isRenewed()).isTrue();

    time.advance(Duration.ofMinutes(2));
    assertThat(isRenewed()).isFalse();
    lock.unlock();
  }

  @Test
  void extension_failsAndFreesTheLock() {
    assertThat(isRenewed()).isTrue();

    assertThat(lock.extend(AT_MOST, Duration.ZERO)).isEmpty();

    assertThat(store.released).isTrue();
    assertThat(isRenewed()).isFalse();
  }

  @Test
  void extension_correctsTheWarningThatTheLockIsKept(CapturedOutput output) {
    time.advance(Duration.ofSeconds(10));
    assertThat(output).containsOnlyOnce("the lock is kept");
    int logged = output.length();

    assertThat(lock.extend(AT_MOST, Duration.ZERO)).isEmpty();
    time.run();

    assertThat(output.toString().substring(logged))
        .containsOnlyOnce("another process may now run it too");
  }
}
