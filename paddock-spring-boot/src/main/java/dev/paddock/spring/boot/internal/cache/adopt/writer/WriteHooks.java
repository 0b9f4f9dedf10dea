/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer.Command;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxRecorder;
import org.jspecify.annotations.Nullable;

/** The outbox's hooks into the writes of adopted caches. The defaults apply without an outbox. */
public interface WriteHooks {
  WriteHooks NONE = new WriteHooks() {};

  default OutboxRecorder outboxRecorder() {
    return OutboxRecorder.NONE;
  }

  default boolean hasOutbox() {
    return !OutboxRecorder.NONE.equals(outboxRecorder());
  }

  default void put(AdoptedPut put) throws Throwable {
    if (!put.tryHandleAsFill()) {
      put.send();
    }
  }

  /** Returns the value that was present, or null. */
  default @Nullable Object putIfAbsent(
      AdoptedWrites writes, byte[] key, byte[] value, Command<Throwable> put) throws Throwable {
    return put.send();
  }

  default void beforePut(AdoptedWrites writes, byte[] key) {}

  default void beforeEviction(AdoptedWrites writes, KeyRange range) {}
}
