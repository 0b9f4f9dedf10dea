/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.paddock.internal.cache.loader.ThreadBoundLoader.NeedsCallerThreadException;
import dev.paddock.spring.boot.internal.cache.load.SharedLoad;
import dev.paddock.spring.boot.internal.context.CallerScope;
import java.time.Duration;
import java.util.Collections;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a blocking load from running as another tenant, in a cache with a computed key prefix and a
 * load timeout or background refresh. If the executor's thread computes another prefix than the
 * caller's, it lacks the caller's thread-locals, and the load moves to the caller's thread.
 *
 * <p>Later calls with that prefix stay on their threads from the start. They could otherwise never
 * refresh a value, because the caller of a background refresh has left by the time of the check.
 * That does not apply to a prefix that has once passed the check. Its decorator works, and fails
 * only now and then, as when a refresh outlives its web request.
 */
final class PrefixGuard {
  private static final int MAX_CONTEXTS = 10_000;

  /** How soon a lost context is checked again, in case its first check was an unlucky one. */
  private static final Duration RECHECK_AFTER = Duration.ofMinutes(1);

  /** A decorator may carry a prefix that is lost without one, so the two are remembered apart. */
  private record Context(@Nullable String prefix, boolean hasDecorator) {}

  private final RedisCacheSettings settings;
  private final CacheWarnings warnings;
  private final Set<Context> lostContexts =
      newBoundedSet(Caffeine.newBuilder().expireAfterWrite(RECHECK_AFTER));
  private final Set<Context> carriedContexts = newBoundedSet(Caffeine.newBuilder());

  PrefixGuard(RedisCacheSettings settings) {
    this.settings = settings;
    this.warnings = new CacheWarnings(settings.cacheName());
  }

  private static Set<Context> newBoundedSet(Caffeine<Object, Object> builder) {
    return Collections.newSetFromMap(
        builder
            .maximumSize(MAX_CONTEXTS)
            .executor(Runnable::run)
            .<Context, Boolean>build()
            .asMap());
  }

  /** Wraps a loader. Must be called on the caller's thread. */
  GuardedLoader guard(Object boundKey, Callable<?> loader) {
    return new GuardedLoader(PrefixedKeyFormat.prefixOf(boundKey), loader);
  }

  final class GuardedLoader implements Callable<@Nullable Object> {
    private final Thread callerThread = Thread.currentThread();
    private final Callable<?> loader;
    private final CallerScope scope;
    private final Context context;
    private volatile boolean needsCallerThread;

    private GuardedLoader(@Nullable String prefix, Callable<?> loader) {
      this.loader = loader;
      this.scope = LoaderWrappers.scopeOf(loader);
      this.context = new Context(prefix, scope.hasDecorator());
    }

    /** Once true, it stays true, even if the bounded set forgets the context. */
    boolean needsCallerThread() {
      if (lostContexts.contains(context)) {
        needsCallerThread = true;
      }
      return needsCallerThread;
    }

    @Override
    public @Nullable Object call() throws Exception {
      if (Thread.currentThread().equals(callerThread)) {
        return loader.call();
      }
      if (!scope.hasDecorator()) {
        return checkPrefixAndLoad();
      }
      // Apply the decorator already here, so that the check sees what the method will see.
      return scope.<@Nullable Object>resume(() -> {
        try {
          return checkPrefixAndLoad();
        } catch (Exception e) {
          throw SharedLoad.toUnchecked(e);
        }
      });
    }

    private @Nullable Object checkPrefixAndLoad() throws Exception {
      if (computesCallersPrefix()) {
        carriedContexts.add(context);
        return loader.call();
      }
      needsCallerThread = true;
      if (!carriedContexts.contains(context)) {
        lostContexts.add(context);
      }
      warnings.warnOnce(
          PrefixGuard.class,
          "some loads run on their caller's thread, without a load timeout or background refresh,"
              + " because Paddock's executor computes another key prefix than the caller. Define a"
              + " TaskDecorator bean that carries the tenant to a cached method, even after its"
              + " request has ended");
      throw new NeedsCallerThreadException();
    }

    private boolean computesCallersPrefix() {
      try {
        return Objects.equals(settings.computedPrefix(), context.prefix);
      } catch (RuntimeException noTenant) {
        return false;
      }
    }
  }
}
