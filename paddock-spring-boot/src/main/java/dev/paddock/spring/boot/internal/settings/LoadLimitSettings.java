/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import dev.paddock.LoadLimit;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The properties {@code paddock.load-limits.<name>.*} of one {@link LoadLimit}. */
public final class LoadLimitSettings {
  /** Concurrent loads across all instances: 1 to 1000000, required. */
  private @Nullable Integer permits;

  /** When the permits of a dead instance expire: 100 ms to 1 minute, 3s by default. */
  private @Nullable Duration leaseTime;

  public @Nullable Integer getPermits() {
    return permits;
  }

  public void setPermits(@Nullable Integer permits) {
    this.permits = permits;
  }

  public @Nullable Duration getLeaseTime() {
    return leaseTime;
  }

  public void setLeaseTime(@Nullable Duration leaseTime) {
    this.leaseTime = leaseTime;
  }
}
