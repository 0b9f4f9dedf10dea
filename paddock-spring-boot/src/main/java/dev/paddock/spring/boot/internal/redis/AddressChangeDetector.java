/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Detects when a connection factory changes its server or database. */
final class AddressChangeDetector {
  private final Supplier<Object> address;
  private final Object initialAddress;
  private final Runnable onFirstChange;
  private final AtomicBoolean changeSeen = new AtomicBoolean();

  AddressChangeDetector(RedisConnectionFactory factory, boolean plain, Runnable onFirstChange) {
    this.address = FactoryAddress.supplier(factory, plain);
    this.initialAddress = address.get();
    this.onFirstChange = onFirstChange;
  }

  /**
   * Returns whether the address has ever changed. Changing it back does not reset the result,
   * because the near cache has already missed invalidations.
   */
  boolean hasAddressChanged() {
    if (!changeSeen.get()
        && !address.get().equals(initialAddress)
        && changeSeen.compareAndSet(false, true)) {
      onFirstChange.run();
    }
    return changeSeen.get();
  }
}
