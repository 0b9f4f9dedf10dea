/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.transaction;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.OwnEvictions;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The {@link OwnEvictions} of the application's own keys, which several kinds of cache can share.
 * It tells them of this thread's Spring transaction and web request.
 */
public final class ThreadEvictions {
  public static final String REQUEST_HOLDER_CLASS =
      "org.springframework.web.context.request.RequestContextHolder";

  private static final @Nullable Method CURRENT_REQUEST = findRequestGetter();
  private static final OwnEvictions EVICTIONS = new OwnEvictions(System::nanoTime);

  static {
    EVICTIONS.setCurrentRequest(ThreadEvictions::currentRequest);
  }

  private record Forget(long transaction) implements Runnable {
    @Override
    public void run() {
      EVICTIONS.onTransactionEnd(transaction);
    }
  }

  private ThreadEvictions() {}

  public static void add(KeyRange range) {
    if (CurrentTransaction.isReadWrite()) {
      CacheTransaction transaction = CacheTransaction.getOrRegister();
      transaction.onEnd(new Forget(transaction.id));
      EVICTIONS.addInTransaction(range, transaction.id);
    } else {
      EVICTIONS.add(range);
    }
  }

  public static boolean cover(byte[] engineKey) {
    return EVICTIONS.cover(engineKey);
  }

  /** Identifies the web request that this thread is serving. Returns 0 if there is none. */
  public static long currentRequest() {
    return CURRENT_REQUEST == null
        ? 0
        : System.identityHashCode(ReflectionUtils.invokeMethod(CURRENT_REQUEST, null));
  }

  private static @Nullable Method findRequestGetter() {
    try {
      return ClassUtils.forName(REQUEST_HOLDER_CLASS, ThreadEvictions.class.getClassLoader())
          .getMethod("getRequestAttributes");
    } catch (ReflectiveOperationException | LinkageError noWeb) {
      return null;
    }
  }
}
