/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Controls when a key is loaded a second time, in case another client deleted it during the first
 * load.
 *
 * <p>A plain {@code DEL}, as from {@code RedisTemplate.delete}, does not stop a load that has
 * already read the old row. A key that may get such deletes is <em>in doubt</em>. Callers that
 * arrive while it is loading do not take that load's value. They share one <em>confirming</em>
 * load, which replaces the value. If no caller arrives, there is no second load. In Spring, a
 * caller in a read-write transaction runs its own method, because it may have changed the row
 * itself.
 *
 * <p>This applies to a {@link CacheAside} and to adopted Spring caches.
 *
 * @see CacheAsideBuilder#confirmLoads
 */
public enum ConfirmLoads {
  /**
   * Treats a key as in doubt for an hour after another client has deleted it. To notice deletes,
   * Paddock stores a <em>receipt</em>: a small key that expires just before the value. A receipt
   * without its value reveals a delete. Every load that had waiters leaves a receipt, and so do up
   * to 1,000 other loads per cache, process and TTL.
   */
  AUTO,

  /**
   * Treats every key as in doubt, even if it was not cached before, so a stampede usually costs two
   * loads. Every load leaves a {@linkplain #AUTO receipt}, which expires within seconds.
   *
   * <p>If a transaction deletes a key through a template and loads it again, the old row that
   * another request has read can still end up in the cache. To avoid that, evict through the cache,
   * after the commit.
   */
  ALWAYS,

  /** Never repeats a load because of another client's delete, and writes no extra key. */
  NEVER
}
