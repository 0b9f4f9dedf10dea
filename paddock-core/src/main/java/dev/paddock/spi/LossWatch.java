/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import java.util.function.Consumer;

/**
 * An optional ability of a {@link LeaseStore}: reporting a lost lease as soon as the store notices,
 * for example when a session expires. Without it, Paddock finds out at the next extension.
 */
public interface LossWatch {

  /** How certain the loss is. */
  enum Signal {
    /** The lease may be lost. Paddock checks immediately by extending it. */
    SUSPECT,
    /** The lease is certainly lost. */
    LOST
  }

  /**
   * Starts watching a granted lease.
   *
   * @param owner the owner from the {@link LeaseRequest}
   * @param onSignal receives each signal, on any thread; does not block or throw
   * @return an action that stops the watch; it must be idempotent and must not block or throw
   */
  Runnable watch(String name, String owner, Consumer<Signal> onSignal);
}
