/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.MarkerStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A store proxy that follows the connection factory to a new server or database. Other instances
 * may cache in the new database, so evictions, replays and the outbox must reach it. After the
 * change, the proxy therefore uses the factory's connections instead of Paddock's own.
 */
final class AddressFollowingStore {
  private final FillStore originalStore;
  private final AddressChangeDetector addressChangeDetector;
  private final Supplier<CompletionStage<? extends FillStore>> factoryStoreOpener;
  private final AtomicReference<CompletableFuture<FillStore>> factoryStore =
      new AtomicReference<>(CompletableFuture.failedFuture(new IllegalStateException("not open")));
  private final FillStore adoptedStoreProxy = newProxy(FillStore.class, FillStore::adopted);
  private final MarkerStore markerStoreProxy = newProxy(MarkerStore.class, FillStore::markers);
  private volatile boolean closed;

  private AddressFollowingStore(
      FillStore originalStore,
      AddressChangeDetector addressChangeDetector,
      Supplier<CompletionStage<? extends FillStore>> factoryStoreOpener) {
    this.originalStore = originalStore;
    this.addressChangeDetector = addressChangeDetector;
    this.factoryStoreOpener = factoryStoreOpener;
  }

  static FillStore of(
      FillStore originalStore,
      AddressChangeDetector detector,
      Supplier<CompletionStage<? extends FillStore>> opener) {
    return new AddressFollowingStore(originalStore, detector, opener)
        .newProxy(FillStore.class, store -> store);
  }

  private <T> T newProxy(Class<T> type, Function<FillStore, T> part) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, args) -> invoke(part, proxy, method, args)));
  }

  @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
  private @Nullable Object invoke(
      Function<FillStore, ?> part, Object proxy, Method method, Object[] args) throws Throwable {
    return switch (method.getName()) {
      case "equals" -> proxy == args[0];
      case "hashCode" -> System.identityHashCode(proxy);
      case "adopted" -> adoptedStoreProxy;
      case "markers" -> markerStoreProxy;
      case "close" -> {
        closed = true;
        originalStore.close();
        yield latestOpenAttempt().thenAccept(FillStore::close);
      }
      default ->
          closed || !addressChangeDetector.hasAddressChanged()
              ? call(method, part.apply(originalStore), args)
              : invokeOnFactoryStore(part, proxy, method, args);
    };
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The future is returned to the proxy's caller.
  private @Nullable Object invokeOnFactoryStore(
      Function<FillStore, ?> part, Object proxy, Method method, Object[] args) throws Throwable {
    if (method.getReturnType() == CompletionStage.class) {
      return getOrOpenStore()
          .thenCompose(
              store -> (CompletionStage<?>) requireNonNull(call(method, part.apply(store), args)));
    }
    FillStore store =
        latestOpenAttempt().exceptionally(failure -> originalStore).getNow(originalStore);
    if (!store.equals(originalStore)) {
      return call(method, part.apply(store), args);
    }
    // A synchronous method cannot wait for the new store to open. Meanwhile, bulk operations go key
    // by key, and the old store can still read the clock or subscribe.
    return switch (method.getName()) {
      case "shardOf" -> proxy;
      case "silentNanos" -> Long.MAX_VALUE;
      default ->
          method.isDefault()
              ? InvocationHandler.invokeDefault(proxy, method, args)
              : call(method, part.apply(store), args);
    };
  }

  /**
   * Does not use Spring's {@code ReflectionUtils}, whose module cannot access the store's types.
   */
  private static @Nullable Object call(Method method, Object target, Object[] args) {
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      // No method of a store declares a checked exception.
      throw (RuntimeException) requireNonNull(e.getCause());
    } catch (IllegalAccessException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  private CompletableFuture<FillStore> latestOpenAttempt() {
    return requireNonNull(factoryStore.get());
  }

  private CompletableFuture<FillStore> getOrOpenStore() {
    CompletableFuture<FillStore> last = latestOpenAttempt();
    if (last.isCompletedExceptionally()) {
      CompletableFuture<Boolean> chosen = new CompletableFuture<>();
      if (factoryStore.compareAndSet(
          last, chosen.thenCompose(go -> factoryStoreOpener.get().thenApply(store -> store)))) {
        // Check `closed` only after setting factoryStore, so that close() cannot miss a new store.
        var _ = closed ? chosen.cancel(false) : chosen.complete(true);
      }
    }
    return latestOpenAttempt();
  }
}
