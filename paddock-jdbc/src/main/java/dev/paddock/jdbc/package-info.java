/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Fenced writes and transactional invalidations on SQL databases.
 *
 * <ul>
 *   <li>{@link dev.paddock.jdbc.FencedRow}: rows that carry the fencing token of their last write;
 *   <li>{@link dev.paddock.jdbc.FenceTable}: one token for any writes of a transaction;
 *   <li>{@link dev.paddock.jdbc.Outbox}: invalidations that commit with a transaction.
 * </ul>
 */
@NullMarked
package dev.paddock.jdbc;

import org.jspecify.annotations.NullMarked;
