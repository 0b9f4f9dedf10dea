/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.LeaseLock;
import dev.paddock.internal.async.DaemonThreads;
import dev.paddock.internal.lock.DirectLeaseOps;
import java.util.concurrent.Executor;

/**
 * Continues an asynchronous call on a thread where the application's code may block. That rules out
 * the JDK's timer thread, and also its common pool, which the waiting callers may have filled.
 */
record LockExecutor(LeaseLock lock) implements Executor {
  @Override
  public void execute(Runnable task) {
    if (!DirectLeaseOps.tryExecute(lock, task)) {
      // The lock has closed, and a call that was still pending must get its exception.
      DaemonThreads.named("paddock-closed-lock").newThread(task).start();
    }
  }
}
