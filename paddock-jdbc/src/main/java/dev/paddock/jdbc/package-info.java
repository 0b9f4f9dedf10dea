/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Fenced writes and transactional invalidations on SQL databases.
 *
 * <ul>
 *   <li>{@link dev.paddock.jdbc.FencedRow} protects single rows from a lock holder whose lease has
 *       expired;
 *   <li>{@link dev.paddock.jdbc.FenceTable} protects a whole transaction in the same way;
 *   <li>{@link dev.paddock.jdbc.Outbox} commits cache invalidations together with your data.
 * </ul>
 */
@NullMarked
package dev.paddock.jdbc;

import org.jspecify.annotations.NullMarked;

/*
 * OutboxRelay delivers the rows of an OutboxTable. NextDueRowFinder schedules its scans, RelayStatement
 * sets the isolation level, and CustomHandlerExecutor runs custom handlers.
 */
