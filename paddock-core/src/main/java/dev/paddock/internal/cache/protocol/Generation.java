/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

/**
 * Identifies a period in which a server loses no acknowledged write. A restart or a failover starts
 * a new generation.
 *
 * @param id equal in all processes for the same generation; 0 if the server cannot tell
 * @param coversShard whether all keys of the {@linkplain FillStore#shardOf shard} have this ID
 */
public record Generation(long id, boolean coversShard) {
  /** The generation of a server that does not show its restarts and failovers. */
  public static final Generation UNKNOWN = new Generation(0, true);
}
