/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import java.time.Duration;

/**
 * A snapshot of an outbox's backlog and counters. The backlog covers all processes, as of the
 * relay's last count. The counters cover this process since the outbox was built.
 *
 * @param backlog committed rows that are not marked as delivered
 * @param oldestAge the time since the oldest of them was inserted; zero without a backlog
 * @param delivered rows that Redis confirmed, including repeats
 * @param repeated rows that were sent again because Redis may have lost them
 * @param failures failed attempts to deliver a row
 * @param databaseAvailable whether the last poll succeeded
 */
public record OutboxState(
    long backlog,
    Duration oldestAge,
    long delivered,
    long repeated,
    long failures,
    boolean databaseAvailable) {}
