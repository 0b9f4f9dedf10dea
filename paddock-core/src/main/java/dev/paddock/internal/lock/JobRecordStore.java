/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.spi.LeaseStore;
import java.util.concurrent.CompletionStage;

/**
 * An optional ability of a {@link LeaseStore}: keeping a text for each cron job, which outlasts the
 * job's leases. An empty text stands for a record that does not exist.
 */
public interface JobRecordStore {
  /**
   * A record's text, and where it was found.
   *
   * @param server changes with each restart and failover, or is empty if the store cannot tell
   */
  record Reply(String text, String server) {}

  CompletionStage<Reply> readJobRecord(String name);

  /**
   * Atomically replaces a record if it has the expected text.
   *
   * @return the text that the record had before, which equals {@code expected} on success
   */
  CompletionStage<Reply> exchangeJobRecord(
      String name, String expected, String replacement, long ttlMillis);
}
