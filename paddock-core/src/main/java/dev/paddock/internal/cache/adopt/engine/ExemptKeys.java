/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.adopt.engine;

import dev.paddock.internal.LongKeys;
import dev.paddock.internal.cache.adopt.KeyRange;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keys that a {@link PendingClear} skips. Keeps only the digest of a long key. */
final class ExemptKeys {
  private final Map<Object, Boolean> leasesRevokedByKey = new HashMap<>();

  @Nullable Boolean put(KeyRange key, boolean leasesRevoked) {
    return leasesRevokedByKey.put(LongKeys.identify(key.text()), leasesRevoked);
  }

  boolean getOrDefault(KeyRange key, boolean ifAbsent) {
    return leasesRevokedByKey.getOrDefault(LongKeys.identify(key.text()), ifAbsent);
  }

  boolean containsKey(KeyRange key) {
    return size() > 0 && leasesRevokedByKey.containsKey(LongKeys.identify(key.text()));
  }

  void remove(KeyRange key) {
    leasesRevokedByKey.remove(LongKeys.identify(key.text()));
  }

  void clear() {
    leasesRevokedByKey.clear();
  }

  int size() {
    return leasesRevokedByKey.size();
  }
}
