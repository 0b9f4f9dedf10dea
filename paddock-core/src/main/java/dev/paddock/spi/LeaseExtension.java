/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

/**
 * The result of {@link LeaseStore#extend}.
 *
 * @param extended true if the lease was extended; false if it has certainly expired or belongs to
 *     someone else
 * @param millis how long the extended lease is valid, counted from before the request was sent; 0
 *     if it was not extended
 */
public record LeaseExtension(boolean extended, long millis) {
  /** The lease has expired or belongs to someone else. */
  public static final LeaseExtension LOST = new LeaseExtension(false, 0);
}
