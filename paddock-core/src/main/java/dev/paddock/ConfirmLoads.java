/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

/**
 * Controls when a key is loaded a second time, because its first load may have read an old row.
 *
 * <p>That can happen shortly after an eviction, if the source does not show the change yet. It can
 * also happen if another client deletes the key with a plain {@code DEL}, which does not stop a
 * running load. Callers that arrive during such a load do not take its value. They share one second
 * load instead. If no caller arrives, there is no second load.
 *
 * <p>This applies to a {@link CacheAside} and to adopted Spring caches.
 *
 * @see CacheAsideBuilder#confirmLoads
 */
public enum ConfirmLoads {
  /**
   * Repeats the first load within five seconds of an eviction, and the first load after another
   * client has deleted a cached value. To notice such deletes, Paddock stores a <em>receipt</em>: a
   * small key that expires just before the value. A receipt without its value reveals a delete.
   * Every load that had waiters leaves a receipt, and so do up to 1,000 other loads per cache,
   * process and TTL.
   */
  AUTO,

  /**
   * Repeats any load, so a stampede usually costs two. This also covers another client's delete of
   * a key that was not cached. Every load leaves a {@linkplain #AUTO receipt}, which expires within
   * seconds.
   */
  ALWAYS,

  /**
   * Never repeats a load, and does not notice the deletes of other clients. A thread that has just
   * evicted a key shares other callers' loads of it, unless it is in a read-write Spring
   * transaction. Use this if the source shows each change before its eviction, as for access
   * tokens.
   */
  NEVER
}
