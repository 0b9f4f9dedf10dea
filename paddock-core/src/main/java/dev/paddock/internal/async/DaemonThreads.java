/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.async;

import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * Creates Paddock's threads, except for those of client libraries such as Netty.
 *
 * <p>They inherit no thread-locals, because they serve many callers. Such a thread also starts with
 * the system class loader, which cannot see into an executable jar or a WAR. Each thread therefore
 * gets the application's loader, and passes it on to the threads that it starts, such as those of
 * Reactor's shared pools.
 */
public final class DaemonThreads implements ThreadFactory {
  private final ThreadFactory threads;
  private final @Nullable ClassLoader loader = applicationLoader();

  private DaemonThreads(Thread.Builder builder) {
    this.threads = builder.inheritInheritableThreadLocals(false).factory();
  }

  /** Returns a factory of platform threads that all have the given name. */
  public static ThreadFactory named(String name) {
    return new DaemonThreads(Thread.ofPlatform().daemon().name(name));
  }

  /** Returns a factory of platform threads whose names are the prefix and a number. */
  public static ThreadFactory numbered(String prefix) {
    return new DaemonThreads(Thread.ofPlatform().daemon().name(prefix, 1));
  }

  /** Returns a factory of virtual threads. */
  public static ThreadFactory virtual() {
    return new DaemonThreads(Thread.ofVirtual());
  }

  /**
   * Returns the current thread's context class loader, unless Paddock's own loader sees more. That
   * is the case in an executable jar if the first call comes from the JDK's common pool.
   */
  private static @Nullable ClassLoader applicationLoader() {
    ClassLoader context = Thread.currentThread().getContextClassLoader();
    ClassLoader own = DaemonThreads.class.getClassLoader();
    return context == null || isAncestor(context, own) ? own : context;
  }

  private static boolean isAncestor(ClassLoader candidate, @Nullable ClassLoader loader) {
    return loader != null
        && (candidate.equals(loader) || isAncestor(candidate, loader.getParent()));
  }

  @Override
  public Thread newThread(Runnable task) {
    Thread thread = threads.newThread(task);
    thread.setContextClassLoader(loader);
    return thread;
  }
}
