/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/** The result of {@link Lease#extend()}. */
public enum ExtensionOutcome {
  /** The lease was extended. */
  EXTENDED,
  /** The lease was not extended because it was already lost, expired or released. */
  LOST,
  /** The store failed or timed out. The lease remains valid for the time already granted. */
  UNKNOWN
}
