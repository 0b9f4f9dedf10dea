/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

/**
 * Whether Paddock protects an adopted cache, a coordinated cache or a cache-aside from stampedes.
 * Locks, the outbox and the TTLs in Paddock's properties work in every mode.
 *
 * @see PaddockSwitch
 */
public enum ProtectionMode {
  /** One caller across all instances loads a missing key, and the others wait for its value. */
  ON,

  /** Behaves like {@link #OFF}, but counts the loads that protection would have avoided. */
  OBSERVE,

  /** Reads and writes go straight to the application's cache. Load limits do not apply. */
  OFF
}
