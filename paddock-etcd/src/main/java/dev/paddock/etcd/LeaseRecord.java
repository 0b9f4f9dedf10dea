/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import org.jspecify.annotations.Nullable;

/** The value of a lock's key. It is text, so that operators can read it with etcdctl. */
record LeaseRecord(String owner, long ttlSeconds, String holder) {
  private static final ByteSequence KEY_PREFIX = ByteSequence.from("paddock/lease/", UTF_8);

  static ByteSequence key(String name) {
    return KEY_PREFIX.concat(ByteSequence.from(name, UTF_8));
  }

  ByteSequence value() {
    return ByteSequence.from(
        owner + " " + ttlSeconds + (holder.isEmpty() ? "" : " " + holder), UTF_8);
  }

  static String parseOwner(ByteSequence value) {
    String text = value.toString(UTF_8);
    int end = text.indexOf(' ');
    return end < 0 ? text : text.substring(0, end);
  }

  static @Nullable String parseHolder(ByteSequence value) {
    String[] parts = value.toString(UTF_8).split(" ", 3);
    return parts.length == 3 ? parts[2] : null;
  }
}
