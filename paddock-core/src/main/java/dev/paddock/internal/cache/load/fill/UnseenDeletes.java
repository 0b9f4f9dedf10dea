/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.fill;

import dev.paddock.CacheConfiguration;
import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.protocol.AcquireReply.Reason;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports that a cache's keys are deleted by plain commands. Thread-safe. */
public final class UnseenDeletes {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");

  private final CacheConfiguration<?, ?> config;
  private final AtomicBoolean noticed = new AtomicBoolean();
  private volatile Supplier<String> confirmAlwaysAdvice =
      () -> ".confirmLoads(ConfirmLoads.ALWAYS)";

  public UnseenDeletes(CacheConfiguration<?, ?> config) {
    this.config = config;
  }

  /** Takes the store's reason for a load. Only {@code AUTO} mode has advice to give. */
  public void onLoadReason(Reason reason) {
    if ((reason == Reason.UNSEEN_DELETE || reason == Reason.REPEATED_DELETES)
        && RawValues.confirmLoads(config) == ConfirmLoads.AUTO
        && noticed.compareAndSet(false, true)) {
      // Log only at INFO: the cause may be just a clear during a load, or Redis freeing memory.
      LOGGER.log(System.Logger.Level.INFO, "Cache " + config.name() + ": " + message());
    }
  }

  public void setConfirmAlwaysAdvice(Supplier<String> advice) {
    confirmAlwaysAdvice = advice;
  }

  /** Returns null until a delete has been noticed. */
  public @Nullable String message() {
    if (!noticed.get()) {
      return null;
    }
    return "a key was deleted before its expiry, but not through the cache."
        + " Other code may have deleted it, or Redis may have evicted it to free memory."
        + " The next load of such a key is confirmed."
        + " If another process deletes keys that may not be cached, confirm all loads, at the price"
        + " of two loads for each herd. To do so, use "
        + confirmAlwaysAdvice.get();
  }
}
