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
 *   <li>{@code LocalCaches} holds the local data that an invalidation discards, including the
 *       {@code NearCache}.
 *   <li>{@code BarrierCache} caches invalidation timestamps. {@code MarkerVersions} and {@code
 *       MarkerCommands} detect lost markers.
 *   <li>{@code KeySpace} rejects colliding keys, and {@code BatchedChangeLog} reaches the outbox's
 *       change log, which {@code FailOpenChangeLog} skips while only the log is unavailable.
 * </ul>
 *
 * <p>A <em>marker</em> records the last invalidation of a tag or cache, and a value records the
 * versions of its markers. A missing marker is either new or lost. Creating it with the current
 * time would load every value with a new tag twice, and creating it with the load's start time
 * would forget an invalidation during that load. Each cache therefore logs its recent tag
 * invalidations, which tells the two cases apart. Every write first reads its markers from Redis.
 * Cached versions are wrong after a flush, and readers would reject a value stored with them.
 */
@NullMarked
package dev.paddock.internal.cache.entry;

import org.jspecify.annotations.NullMarked;
