/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import org.springframework.integration.support.locks.DistributedLock;

/** A registry lock that also implements {@code DistributedLock} of Spring Integration 7+. */
public final class DistributedRegistryLock extends RegistryLock implements DistributedLock {
  private DistributedRegistryLock(String name, RegistrySettings settings) {
    super(name, settings);
  }

  /**
   * Creates a lock. The return type is the superclass, so that the JVM's verifier need not load
   * this class to check calling code. Loading it would fail before Spring Integration 7.
   */
  public static RegistryLock create(String name, RegistrySettings settings) {
    return new DistributedRegistryLock(name, settings);
  }
}
