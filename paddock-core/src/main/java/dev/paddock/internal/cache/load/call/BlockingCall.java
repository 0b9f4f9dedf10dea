/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.call;

import dev.paddock.CallOptions;
import dev.paddock.Loader;
import dev.paddock.Lookup;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.async.CallerStack;
import dev.paddock.spi.StoreKey;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A call whose thread waits at a mailbox and runs the steps that arrive there. A loader therefore
 * runs on the calling thread, with its transaction, MDC and security context.
 *
 * <p>The thread that creates the call must await it. Any thread may answer it or send it a step.
 */
public final class BlockingCall<K, V> extends Call<K, V> {
  /*
   * The mailbox is a lock-free stack that the caller's thread empties atomically. The outcome is
   * set once, by the first answer, failure or interrupt.
   *
   * An accepted step is always either run or dropped. When await() ends, it sets the mailbox to
   * CLOSED and drops the remaining steps. If a load is dropped, another caller takes it over.
   */
  private static final class QueuedStep {
    static final QueuedStep CLOSED = new QueuedStep(() -> {}, null);

    final Step step;
    @Nullable QueuedStep below;

    QueuedStep(Step step, @Nullable QueuedStep below) {
      this.step = step;
      this.below = below;
    }
  }

  private record Failed(Throwable cause, Thread origin) {
    Failed(Throwable cause) {
      this(cause, Thread.currentThread());
    }
  }

  private static final VarHandle MAILBOX = varHandle("mailbox", QueuedStep.class);
  private static final VarHandle OUTCOME = varHandle("outcome", Object.class);

  private final Thread thread = Thread.currentThread();
  private volatile @Nullable QueuedStep mailbox; // Updated through MAILBOX.

  /** A {@link Lookup} or a {@link Failed}; null until the call ends. Updated through OUTCOME. */
  private volatile @Nullable Object outcome;

  private volatile boolean loaderReturned;

  private static VarHandle varHandle(String name, Class<?> type) {
    try {
      return MethodHandles.lookup().findVarHandle(BlockingCall.class, name, type);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  public BlockingCall(
      K key,
      StoreKey storeKey,
      @Nullable Loader<K, V> loader,
      CallOptions<K, V> options,
      long startNanos) {
    super(key, storeKey, loader, options, startNanos, false);
  }

  @Override
  public boolean execute(Step step) {
    if (outcome != null) {
      return false;
    }
    QueuedStep mail = new QueuedStep(step, null);
    QueuedStep top = mailbox;
    while (top != QueuedStep.CLOSED) {
      mail.below = top;
      if (MAILBOX.compareAndSet(this, top, mail)) {
        LockSupport.unpark(thread);
        return true;
      }
      top = mailbox;
    }
    return false;
  }

  @Override
  public void answer(Lookup<V> value) {
    setOutcomeAndWake(value);
  }

  @Override
  public void answerInline(Lookup<V> value) {
    // Skip the unpark, because this is already the caller's thread.
    OUTCOME.compareAndSet(this, null, value);
  }

  @Override
  public void fail(Throwable error) {
    setOutcomeAndWake(new Failed(error));
  }

  private void setOutcomeAndWake(Object result) {
    if (OUTCOME.compareAndSet(this, null, result)) {
      LockSupport.unpark(thread);
    }
  }

  @Override
  public void onLoaderReturned() {
    loaderReturned = true;
  }

  @Override
  public boolean hasEnded() {
    return outcome != null;
  }

  @Override
  public boolean blocksCallerThread() {
    return true;
  }

  /**
   * Waits for the answer, running steps meanwhile. If an interrupt ends the wait, it throws {@link
   * PaddockInterruptedException} and runs no further steps.
   */
  public Lookup<V> await() {
    boolean interrupted = false;
    try {
      while (outcome == null) {
        QueuedStep mail = mailbox == null ? null : (QueuedStep) MAILBOX.getAndSet(this, null);
        if (mail != null) {
          runOldestFirst(mail);
          continue;
        }
        LockSupport.park(this);
        if (Thread.interrupted()) {
          interrupted = true;
          // If this caller's loader has returned, keep waiting. The only step left is to store the
          // value, and that step has a timeout.
          if (!loaderReturned) {
            setOutcomeAndWake(
                new Failed(
                    new PaddockInterruptedException(
                        "interrupted while waiting for " + storeKey, null)));
          }
        }
      }
    } catch (Error e) {
      // End only this call, because a loader's Error has already been reported to its flight.
      setOutcomeAndWake(new Failed(e));
      throw e;
    } finally {
      dropSteps((QueuedStep) MAILBOX.getAndSet(this, QueuedStep.CLOSED));
      if (interrupted) {
        thread.interrupt();
      }
    }
    return result();
  }

  private void runOldestFirst(QueuedStep newest) {
    QueuedStep oldest = reverseInPlace(newest);
    try {
      while (oldest != null && outcome == null) {
        Step step = oldest.step;
        oldest = oldest.below;
        step.run();
      }
    } finally {
      dropSteps(oldest);
    }
  }

  private static @Nullable QueuedStep reverseInPlace(QueuedStep newest) {
    QueuedStep reversed = null;
    QueuedStep next = newest;
    while (next != null) {
      QueuedStep below = next.below;
      next.below = reversed;
      reversed = next;
      next = below;
    }
    return reversed;
  }

  private static void dropSteps(@Nullable QueuedStep first) {
    for (QueuedStep mail = first; mail != null; mail = mail.below) {
      mail.step.onDropped();
    }
  }

  @SuppressWarnings("unchecked") // An outcome that is not Failed is a Lookup<V>.
  private Lookup<V> result() {
    Object result = outcome;
    if (result == null) {
      throw new IllegalStateException("ended without an answer");
    }
    if (!(result instanceof Failed failed)) {
      return (Lookup<V>) result;
    }
    if (failed.cause instanceof Error e) {
      throw e;
    }
    if (failed.cause instanceof RuntimeException e) {
      // Keep a trace from this thread, which may lead into the caller's own fallback function.
      throw failed.origin == thread ? e : CallerStack.applyTo(e);
    }
    throw new IllegalStateException(failed.cause);
  }
}
