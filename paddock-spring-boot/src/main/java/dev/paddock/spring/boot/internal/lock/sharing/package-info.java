/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Shares a lock's lease with nested calls and with database transactions.
 *
 * <ul>
 *   <li>{@code SharedLease} counts the users of a lease, and the last one releases it.
 *   <li>{@code TransactionJoin} says whether a method joins its caller's transaction, and {@code
 *       KeptLeases} then keeps its lock until that transaction ends. {@code CommitWatch} does the
 *       same for a cancelled publisher's own transaction.
 *   <li>{@code EarlierReads} deals with rows that were read before the lock was taken, through
 *       {@code MySqlSnapshot} and {@code EarlierEntities}.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.lock.sharing;

import org.jspecify.annotations.NullMarked;
