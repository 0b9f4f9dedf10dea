/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.Logs;

/** The {@link PaddockSwitch} for {@code paddock.enabled=false}. Switching only logs a warning. */
public final class InactiveSwitch implements PaddockSwitch {
  @Override
  public ProtectionMode get(String cache) {
    return ProtectionMode.OFF;
  }

  @Override
  public void set(String cache, ProtectionMode mode) {
    reset();
  }

  @Override
  public void setAll(ProtectionMode mode) {
    reset();
  }

  @Override
  public void reset() {
    Logs.of(PaddockSwitch.class)
        .warn("Protection cannot be switched, because Paddock is inactive. See paddock.enabled.");
  }
}
