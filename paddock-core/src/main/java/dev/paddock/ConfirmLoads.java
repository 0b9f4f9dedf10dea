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
 * arrive during its load do not take that value. They share one <em>confirming</em> load, which
 * replaces it. Without such callers there is no second load. In Spring, a caller in a read-write
 * transaction runs its own method, because it may have changed the row itself.
 *
 * <p>This applies to a {@link CacheAside} and to adopted Spring caches.
 *
 * @see CacheAsideBuilder#confirmLoads
 */
public enum ConfirmLoads {
  /**
   * A key is in doubt for an hour after another client's delete. Paddock notices the delete by a
   * <em>receipt</em>, a small key that expires just before the value. Every load that had waiters
   * leaves one, and so do up to 1,000 other loads per cache, process and TTL.
   */
  AUTO,

  /**
   * Every key is in doubt, so a stampede usually costs two loads. This also covers keys that were
   * not cached before. The extra keys that this mode writes expire within seconds.
   *
   * <p>If a transaction deletes a key through a template and loads it again, another request's old
   * row can still end up in the cache. To avoid that, evict through the cache, after the commit.
   */
  ALWAYS,

  /** Never repeats a load because of another client's delete, and writes no extra key. */
  NEVER
}
