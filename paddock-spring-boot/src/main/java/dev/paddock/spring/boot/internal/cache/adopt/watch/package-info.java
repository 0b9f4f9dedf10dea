/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Notices the deletes and listings that the application sends through its own Redis client.
 *
 * <p>{@code ClientWatcher} attaches a {@code LettuceTap} or a {@code JedisPoolTap} to each
 * connection factory. Both hand encoded commands to a {@code CommandParser}, which picks out each
 * {@code WatchedCommand}. {@code DirectDeletes} then tells the running loads.
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import org.jspecify.annotations.NullMarked;
