/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.docs;

import dev.paddock.CacheAside;
import dev.paddock.Codecs;
import dev.paddock.Paddock;

/** The plain Java example of the cache-aside guide. */
final class CacheAsideExample {
  private CacheAsideExample() {}

  static CacheAside<String, String> names(Paddock paddock) {
    CacheAside<String, String> names =
        paddock.cacheAside("names", Codecs.string()).loadLimit("database", 20).build();
    return names;
  }
}
