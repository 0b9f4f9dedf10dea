/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

/** Operations on Paddock. They use only strings, so another process can run them. */
interface Operations {
  /** Reads a key. On a miss it loads {@code value}, with the key as its tag. */
  String get(String key, String value);

  /** Returns the cached value, or null. */
  String getIfPresent(String key);

  /** Reads a key through a near cache. */
  String getNear(String key, String value);

  /** Reads a key through {@code @Cacheable}. */
  String getAnnotated(String key, String value);

  /** Like {@link #getAnnotated}, with a value whose classes a JSON round trip would change. */
  String getAnnotatedImmutable(String key, String value);

  /** Starts to load a key, and returns once this process holds the fill lease. */
  void startLoad(String key);

  /** Completes the load that was started last, and waits for its fill. */
  void finishLoad(String value);

  void put(String key, String value);

  void putNear(String key, String value);

  void invalidate(String key);

  void invalidateTag(String tag);

  void evictAnnotated(String key);

  /** Returns the fencing token of the acquired lock, or null if the lock is held. */
  String tryLock(String uri, String name);

  /** Waits for the lock, and returns its fencing token. */
  String awaitLock(String uri, String name);

  /** Starts a job under the lock, and returns its fencing token once it has been renewed. */
  String startJob(String uri, String name);

  /** Ends the job that was started last, and waits for the release of its lock. */
  void finishJob();

  /** Extends the lock that was acquired last, and returns the outcome. */
  String extendLock();

  /** Releases the lock that was acquired last, and returns the outcome. */
  String unlock();

  /**
   * Sets a key with the token of the lock that was acquired last, or deletes it if the value is
   * null. Returns "accepted", or "rejected by" and the token that the key has seen.
   */
  String writeFenced(String key, String value);

  /** Claims a key for the lock that was acquired last. Returns the same as {@link #writeFenced}. */
  String claim(String key);

  /** Makes the key reject tokens up to the floor. Returns the same as {@link #writeFenced}. */
  String raiseFloor(String key, String floor);
}
