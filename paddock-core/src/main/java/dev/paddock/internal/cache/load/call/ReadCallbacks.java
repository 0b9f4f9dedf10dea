/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import dev.paddock.internal.cache.protocol.StoredEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The callbacks through which a flight hands callers back to the read path. */
public interface ReadCallbacks<K, V> {
  /** Checks and serves an entry that the store considers fresh. Runs as a {@link Call.Step}. */
  void serveFreshEntry(Call<K, V> call, @Nullable StoredEntry entry);

  /** Serves a stale entry that the caller accepts. Runs as a {@link Call.Step}. */
  void serveStaleEntry(Call<K, V> call, StoredEntry entry);

  /** Restarts calls that could not use the result they waited for. All have the same key. */
  void startOver(List<Call<K, V>> calls);
}
