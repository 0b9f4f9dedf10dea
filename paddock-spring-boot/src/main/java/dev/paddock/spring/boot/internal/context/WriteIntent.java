/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.context;

import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tells the code behind the application's cache decorators why this thread is writing. */
public enum WriteIntent {
  /** The default: an eviction, a clear, or a direct put by application code. */
  OTHER,
  /** Stores a cacheable method's result after a miss, so there is no old value to replace. */
  FILL,
  /** Stores the result of a {@code CachePut} method. */
  UPDATE,
  /** Only adds an eviction to the outbox, and leaves Redis alone. */
  OUTBOX_ONLY;

  /** This thread's intent. Null means OTHER, so that idle threads do not pin the class loader. */
  private static final ThreadLocal<@Nullable WriteIntent> CURRENT = new ThreadLocal<>();

  public static WriteIntent current() {
    WriteIntent intent = CURRENT.get();
    return intent == null ? OTHER : intent;
  }

  void makeCurrent() {
    CURRENT.set(this == OTHER ? null : this);
  }

  public void run(Runnable write) {
    WriteIntent outer = current();
    makeCurrent();
    try {
      write.run();
    } finally {
      outer.makeCurrent();
    }
  }

  /** Runs a write with this intent, even if a transaction-aware cache defers it to the commit. */
  public void run(Cache cache, Runnable write) {
    if (!(cache instanceof TransactionAwareCacheDecorator)
        || !TransactionSynchronizationManager.isSynchronizationActive()) {
      run(write);
      return;
    }
    TransactionSynchronizationManager.registerSynchronization(new SetIntentAfterCommit(this));
    try {
      write.run();
    } finally {
      TransactionSynchronizationManager.registerSynchronization(new SetIntentAfterCommit(OTHER));
    }
  }

  /** Sets the intent after the commit. Not a record, because Spring drops equal callbacks. */
  private static final class SetIntentAfterCommit implements TransactionSynchronization {
    private final WriteIntent intent;

    SetIntentAfterCommit(WriteIntent intent) {
      this.intent = intent;
    }

    @Override
    public void afterCommit() {
      intent.makeCurrent();
    }

    @Override
    public void afterCompletion(int status) {
      OTHER.makeCurrent();
    }
  }
}
