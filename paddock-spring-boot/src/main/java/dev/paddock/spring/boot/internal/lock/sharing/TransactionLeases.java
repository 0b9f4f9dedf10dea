/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import dev.paddock.LeaseLock;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The locks that a blocking transaction keeps. Calls find them through their thread. */
public final class TransactionLeases extends KeptLeases implements TransactionSynchronization {
  /** This thread's transactions that keep a lock. JTA may complete one on another thread. */
  private static final ThreadLocal<@Nullable List<TransactionLeases>> OPEN = new ThreadLocal<>();

  private volatile boolean suspended;

  private TransactionLeases() {}

  /** Returns the instance for this thread's transaction, which must be active. */
  public static TransactionLeases getOrRegister() {
    for (TransactionLeases transaction : open()) {
      if (!transaction.suspended) {
        return transaction;
      }
    }
    TransactionLeases added = new TransactionLeases();
    TransactionSynchronizationManager.registerSynchronization(added);
    List<TransactionLeases> open = new ArrayList<>(open());
    open.add(added);
    OPEN.set(open);
    return added;
  }

  /** Returns the lease that one of this thread's transactions keeps, unless it was lost. */
  public static @Nullable KeptLease find(LeaseLock lock, String name) {
    return find(open(), lock, name);
  }

  private static List<TransactionLeases> open() {
    List<TransactionLeases> open = OPEN.get();
    if (open == null) {
      return List.of();
    }
    open.removeIf(KeptLeases::isCompleted);
    return open;
  }

  @Override
  public void suspend() {
    suspended = true;
  }

  @Override
  public void resume() {
    suspended = false;
  }

  @Override
  public void afterCompletion(int status) {
    var released = releaseAll();
    if (open().isEmpty()) {
      OPEN.remove();
    }
    released.join();
  }
}
