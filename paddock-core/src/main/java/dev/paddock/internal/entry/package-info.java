/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Cache entries: how they are built, when they are usable, and their local copies.
 *
 * <ul>
 *   <li>{@code EntryFactory} sets the TTL and tags, {@code EntryCoder} encodes and compresses, and
 *       {@code EntryPolicy} decides whether an entry is usable.
 *   <li>{@code LocalState} holds the local data that an invalidation discards, including the {@code
 *       NearCache}.
 *   <li>{@code Barriers} caches invalidation timestamps. {@code MarkerVersions} and {@code
 *       MarkerCommands} detect lost markers.
 *   <li>{@code KeySpace} rejects colliding keys, and {@code BatchedChangeLog} reaches the outbox's
 *       change log, which {@code WatchedChangeLog} bypasses while only the log is unavailable.
 * </ul>
 *
 * <p>A value records the versions of its markers, and each cache logs its recent tag invalidations.
 * Recreating a lost marker with the current time would load every value with a new tag twice, and
 * recreating it with the load's start would forget an invalidation during that load. The log tells
 * these cases apart. Every write reads its markers first, because cached versions would waste the
 * loads after a flush.
 */
@NullMarked
package dev.paddock.internal.entry;

import org.jspecify.annotations.NullMarked;
