/**
 * Stampede-proof caches and distributed locks.
 *
 * <p>To cache values, connect with {@link dev.paddock.Paddock} and build a {@link
 * dev.paddock.Cache}. To run work in one process at a time, use a {@link dev.paddock.LeaseLock}.
 *
 * <p>The documentation uses these terms:
 *
 * <ul>
 *   <li>The <em>store</em> is the server that holds values and leases, usually Redis.
 *   <li>The <em>source</em> is the database or service behind a cache, and a <em>loader</em> is
 *       your function that reads a value from it.
 *   <li>The <em>fleet</em> is all the processes that share a cache or a lock.
 *   <li>A <em>lease</em> is the permission to load a key or to hold a lock for a limited time.
 *   <li>A <em>fill</em> stores a loaded value, unless the key was written or invalidated during the
 *       load.
 *   <li>A value is <em>fresh</em> until its time to live (TTL) ends. If the cache keeps it longer,
 *       it is <em>stale</em>.
 *   <li>A <em>negative entry</em> records that the source has no value for a key.
 *   <li>The <em>executor</em> runs asynchronous calls, background loads and callbacks. By default
 *       it uses virtual threads, and platform threads while every carrier is busy.
 * </ul>
 */
@NullMarked
package dev.paddock;

import org.jspecify.annotations.NullMarked;
