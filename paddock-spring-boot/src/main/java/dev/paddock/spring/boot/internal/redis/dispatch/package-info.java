/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/**
 * The threads, queues and deadlines of the commands that Paddock sends on borrowed connections.
 *
 * <ul>
 *   <li>{@code CommandDispatcher} sends each {@code Command} on one of the {@code CommandPools}, or
 *       in a {@code CallerThreadScope}. {@code ReplyTracker} knows when Redis last answered.
 *   <li>{@code ShardWorkers} keeps a dead Cluster shard from taking all of a route's threads. It
 *       learns of a failover from a {@code ShardFinder}.
 *   <li>{@code StaleCommands} keeps the retries of lock commands from prolonging an outage.
 *   <li>{@code ReplyDeadlines} times out the commands whose reply is lost.
 *   <li>{@code Disconnects} tells whether a client may have sent a command twice.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.redis.dispatch;

import org.jspecify.annotations.NullMarked;
