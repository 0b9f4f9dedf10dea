/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.load;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.client.ClaimLoop;
import dev.paddock.internal.client.OpenLoad;
import dev.paddock.spring.boot.internal.Workers;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.interceptor.CacheOperationInvoker.ThrowableWrapper;

/** Runs one caller's method for one key, and hands its result to Spring's put. */
public final class SharedLoad {
  /** A cached method. Its argument is the innermost load, which is the parent of nested loads. */
  public interface Method<T extends @Nullable Object> extends Function<@Nullable OpenLoad, T> {}

  private final ProtectedEntry entry;
  private final Caller caller;
  private final @Nullable OpenLoad parent;
  private final Predicate<@Nullable Object> cacheable;
  private final Consumer<@Nullable Object> put;
  private volatile @Nullable OpenLoad ownLoad;

  public SharedLoad(
      ProtectedEntry entry,
      Caller caller,
      @Nullable OpenLoad parent,
      Predicate<@Nullable Object> cacheable,
      Consumer<@Nullable Object> put) {
    this.entry = entry;
    this.caller = caller;
    this.parent = parent;
    this.cacheable = cacheable;
    this.put = put;
  }

  public @Nullable OpenLoad grantedLoad() {
    OpenLoad load = ownLoad;
    return load != null && load.isGranted() ? load : null;
  }

  /** Returns the value. Another caller's failure is thrown as a SharedFailureException. */
  public @Nullable Object get(Method<@Nullable Object> method) {
    OpenLoad outer = OpenLoad.find(entry.id(), parent);
    if (outer != null) {
      return deferToOuterLoad(outer, method.apply(parent));
    }
    return entry.get(
        load -> {
          ProtectedEntry.Store store = prepareStore(load);
          Object value;
          try {
            value = load.<@Nullable Object, RuntimeException>run(() -> method.apply(load));
          } catch (RuntimeException | Error e) {
            finishAndStore(load, store, null, true);
            throw e;
          }
          // Ignore the returned future, because a blocking put has already completed.
          finishAndStore(load, store, value, false);
          return value;
        },
        this::claimant,
        parent);
  }

  /** Stores the result of a call that was nested too deeply to be protected. */
  public void storeWithoutLease(@Nullable Object value) {
    OpenLoad outer = OpenLoad.find(entry.id(), parent);
    if (outer != null) {
      // Leave the put to the enclosing load of this key, because a put now would revoke that load.
      deferToOuterLoad(outer, value);
    } else if (cacheable.test(value)) {
      entry.putWithoutLease(() -> put.accept(value));
    }
  }

  public CompletableFuture<@Nullable Object> retrieve(
      Method<CompletableFuture<@Nullable Object>> method, CompletableFuture<?> cancelled) {
    OpenLoad outer = OpenLoad.find(entry.id(), parent);
    if (outer != null) {
      return Workers.startCatching(() -> method.apply(parent))
          .thenApply(value -> deferToOuterLoad(outer, value));
    }
    return Workers.startCatching(
        () -> entry.retrieve(load -> start(load, method), this::claimant, parent, cancelled));
  }

  private CompletableFuture<@Nullable Object> start(
      OpenLoad load, Method<CompletableFuture<@Nullable Object>> method) {
    ProtectedEntry.Store store = prepareStore(load);
    CompletableFuture<@Nullable Object> result =
        Workers.startCatching(() -> load.run(() -> method.apply(load)));
    return result
        .handle((value, failure) -> finishAndStore(load, store, value, failure != null))
        .thenCompose(written -> written.thenCompose(done -> result));
  }

  private ProtectedEntry.Store prepareStore(OpenLoad load) {
    ownLoad = load;
    return entry.prepareStore(load);
  }

  private CompletionStage<?> finishAndStore(
      OpenLoad load, ProtectedEntry.Store store, @Nullable Object value, boolean failed) {
    load.markReturned();
    if (!failed && cacheable.test(value)) {
      return store.put(() -> put.accept(value));
    }
    Runnable nested = load.nestedPut;
    CompletableFuture<?> written = nested == null ? completedFuture(true) : store.put(nested);
    if (!failed) {
      store.onUncacheable(value);
    }
    return written;
  }

  private Claimant claimant() {
    return caller.claimant().observedBy(caller.trace().waitObserver(entry.engine().name()));
  }

  private @Nullable Object deferToOuterLoad(OpenLoad outer, @Nullable Object value) {
    if (cacheable.test(value)) {
      outer.nestedPut = () -> put.accept(value);
    }
    return value;
  }

  /** Returns another caller's failure in the form in which this caller's method would throw it. */
  public static RuntimeException unwrapSharedFailure(ClaimLoop.SharedFailureException passed) {
    return unchecked(unwrapFailure(passed));
  }

  /** Strips Spring's and Paddock's wrappers from a method's exception. */
  public static Throwable unwrapFailure(Throwable thrown) {
    Throwable cause = thrown.getCause();
    return cause != null
            && (thrown instanceof ThrowableWrapper
                || thrown instanceof ValueRetrievalException
                || thrown instanceof ClaimLoop.SharedFailureException)
        ? unwrapFailure(cause)
        : thrown;
  }

  public static RuntimeException unchecked(Throwable thrown) {
    if (thrown instanceof Error error) {
      throw error;
    }
    return thrown instanceof RuntimeException runtime ? runtime : new ThrowableWrapper(thrown);
  }
}
