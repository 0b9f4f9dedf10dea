/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load;

import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.StoreKey;
import org.jspecify.annotations.Nullable;

/**
 * The collaborators that the stages of one {@link Flight} share.
 *
 * @param entryToRefresh the fresh value that the flight replaces before it expires, if any
 */
record FlightContext<K, V>(
    FlightTable<K, V> table,
    StoreKey key,
    FlightMode mode,
    @Nullable StoredEntry entryToRefresh,
    SerialExecutor serial,
    FlightCallers<K, V> callers,
    CallerResponder<K, V> responder,
    Hedging<K, V> hedging,
    LoadTimeouts<K, V> timeouts,
    FlightLease lease) {}
