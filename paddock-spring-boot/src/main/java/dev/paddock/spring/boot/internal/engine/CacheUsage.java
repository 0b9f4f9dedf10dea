/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.engine;

/** The ways in which an application uses the engine of an {@link AdoptedCache}. */
public enum CacheUsage {
  ADOPTED,
  COORDINATED,
  ASIDE
}
