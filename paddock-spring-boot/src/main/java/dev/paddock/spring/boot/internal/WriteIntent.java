/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Why this thread is writing to a cache, for the code below the application's cache decorators. */
public enum WriteIntent {
  /** An eviction, or a put by application code. */
  OTHER,
  /** Stores a cacheable method's result. If that fails, no old value is left behind. */
  FILL,
  /** Stores the result of a {@code CachePut} method. */
  UPDATE,
  /** Only adds an eviction to the outbox, and leaves Redis alone. */
  RECORD;

  private static final ThreadLocal<@Nullable WriteIntent> CURRENT = new ThreadLocal<>();

  public static WriteIntent current() {
    WriteIntent intent = CURRENT.get();
    return intent == null ? OTHER : intent;
  }

  public void run(Runnable write) {
    WriteIntent outer = CURRENT.get();
    CURRENT.set(this);
    try {
      write.run();
    } finally {
      CURRENT.set(outer);
    }
  }

  /** Also covers a write that a transaction-aware cache defers until the commit. */
  public void run(Cache cache, Runnable write) {
    if (!(cache instanceof TransactionAwareCacheDecorator)
        || !TransactionSynchronizationManager.isSynchronizationActive()) {
      run(write);
      return;
    }
    setAfterCommit(this);
    try {
      write.run();
    } finally {
      setAfterCommit(null);
    }
  }

  private static void setAfterCommit(@Nullable WriteIntent intent) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            CURRENT.set(intent);
          }

          @Override
          public void afterCompletion(int status) {
            CURRENT.remove();
          }
        });
  }
}
