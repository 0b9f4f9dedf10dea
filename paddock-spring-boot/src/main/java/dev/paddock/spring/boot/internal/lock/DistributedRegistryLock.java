/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import org.springframework.integration.support.locks.DistributedLock;

/** Adds the interface that exists only in Spring Integration 7 and later. */
public final class DistributedRegistryLock extends RegistryLock implements DistributedLock {
  private DistributedRegistryLock(String name, RegistrySettings settings) {
    super(name, settings);
  }

  /** Returns the superclass, so that the verifier does not load this class with the caller's. */
  public static RegistryLock create(String name, RegistrySettings settings) {
    return new DistributedRegistryLock(name, settings);
  }
}
