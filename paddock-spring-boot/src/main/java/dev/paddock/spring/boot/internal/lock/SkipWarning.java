/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Counts a method's calls that found the lock taken, and warns at most once a minute. */
final class SkipWarning {
  private final Consumer<String> log;
  private final LongSupplier nanoClock;
  private final AtomicLong skippedCalls = new AtomicLong();
  private final AtomicLong nextWarningNanos;

  SkipWarning(Consumer<String> log, LongSupplier nanoClock) {
    this.log = log;
    this.nanoClock = nanoClock;
    this.nextWarningNanos = new AtomicLong(nanoClock.getAsLong());
  }

  void onSkip() {
    long count = skippedCalls.incrementAndGet();
    long now = nanoClock.getAsLong();
    long due = nextWarningNanos.get();
    if (now - due >= 0 && nextWarningNanos.compareAndSet(due, now + TimeUnit.MINUTES.toNanos(1))) {
      log.accept(
          "skipped a call because its lock was taken ("
              + count
              + " so far; logged at most once a minute). The caller got no error. If every call"
              + " must run, set whenHeld = FAIL and handle the LeaseTimeoutException.");
    }
  }
}
