/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.suite.spring;

import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.workload.Timeline;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A database row whose cached value shows which of its versions was loaded. */
final class VersionedRow {
  private final String key;
  private final AtomicInteger version = new AtomicInteger();
  private final AtomicInteger loads = new AtomicInteger();

  VersionedRow(String key) {
    this.key = key;
  }

  int incrementVersion() {
    return version.incrementAndGet();
  }

  /** Reads through the cache and returns the version. A load sees the version at its start. */
  int read(AnnotatedReader reader, long loadNanos) {
    byte[] value =
        reader.read(
            key,
            () -> {
              loads.incrementAndGet();
              byte[] loaded = ByteBuffer.wrap(Payload.value()).putInt(version.get()).array();
              Timeline.pause(loadNanos);
              return loaded;
            });
    return ByteBuffer.wrap(value).getInt();
  }

  static int countStale(List<VersionedRow> rows, AnnotatedReader reader) {
    return (int) rows.stream().filter(row -> row.read(reader, 0) < row.version()).count();
  }

  String key() {
    return key;
  }

  int version() {
    return version.get();
  }

  int loads() {
    return loads.get();
  }
}
