/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The state that belongs to the calling thread and its transaction.
 *
 * <ul>
 *   <li>{@code CacheTransaction} holds the work that waits for a commit, and {@code
 *       CommitRevocations} and {@code CommitEvictions} repeat its evictions then. {@code
 *       WriteTiming} knows the caches that hold writes back until then, and {@code ThreadEvictions}
 *       what a thread has just evicted.
 *   <li>Caches reach the outbox through {@code OutboxRecorder}, {@code OutboxDeliveries} and {@code
 *       ChangeCheck}.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.transaction;

import org.jspecify.annotations.NullMarked;
