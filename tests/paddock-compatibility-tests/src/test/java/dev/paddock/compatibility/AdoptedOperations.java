/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

/** Operations on an adopted cache. They use only strings, so another process can run them. */
interface AdoptedOperations {

  /** Calls a cached method of {@link Products}, which loads {@code value} on a miss. */
  String get(String method, String key, String value);

  /** Calls a cached method in the background, and returns once the method is running. */
  void startLoad(String method, String key);

  /** Completes the load that was started last, and returns what its caller received. */
  String finishLoad(String value);

  /** Makes the load that was started last throw. */
  void failLoad();

  void put(String key, String value);

  void evict(String key);

  void clear();
}
