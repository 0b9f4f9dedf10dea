/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import java.util.concurrent.CompletionStage;

/** A subscription to pub/sub notifications (hints). Notifications may be lost, late or spurious. */
public interface HintSubscription {

  /**
   * Returns a stage that completes with true once the subscription is active. It completes with
   * false if subscribing fails, for example without a connection or the ACL permission. It never
   * completes exceptionally.
   */
  CompletionStage<Boolean> ready();

  /** Ends the subscription. It is idempotent, and never blocks or throws. */
  void close();
}
