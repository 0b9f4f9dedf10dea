/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Records evictions in the transactional outbox.
 *
 * <ul>
 *   <li>{@code OutboxWriteHooks} decorates the writes of adopted caches, and {@code OutboxCall}
 *       tracks one call of an annotated method.
 *   <li>{@code JdbcRecorder} inserts rows, and {@code TransactionStart} records when a transaction
 *       began.
 *   <li>{@code Outboxes} and {@code Relays} run a relay for each table, and {@code SpareDelivery}
 *       bypasses a stuck connection.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.outbox;

import org.jspecify.annotations.NullMarked;
