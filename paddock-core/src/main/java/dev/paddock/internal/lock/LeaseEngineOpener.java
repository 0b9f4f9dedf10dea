/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.Lease;
import dev.paddock.LeaseListener;
import dev.paddock.PaddockClosedException;
import dev.paddock.PaddockException;
import dev.paddock.StoreException;
import dev.paddock.internal.OptionWording;
import dev.paddock.internal.RetryingStoreOpener;
import dev.paddock.internal.StoreFailures;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Opens the store and then creates the {@link LeaseEngine}, which needs the store's lease limits
 * and timeout. Thread-safe.
 */
public final class LeaseEngineOpener {
  final Environment env;
  private final RetryingStoreOpener<LeaseEngine> opener;

  /** Opens the store. With {@code startWithoutStore}, a failure is retried in the background. */
  public LeaseEngineOpener(
      LeaseStoreFactory factory,
      Environment env,
      StoreOptions options,
      List<LeaseListener> listeners,
      LeaseIdentity identity,
      boolean startWithoutStore) {
    this.env = env;
    OptionWording wording = OptionWording.current();
    opener =
        new RetryingStoreOpener<>(
            env,
            () -> {
              LeaseStore store = wording.withRewordedErrors(() -> factory.open(env, options));
              return wording.applyWhileBuilding(
                  () -> new LeaseEngine(env, store, options, listeners, identity));
            },
            late -> late.store().close());
    if (startWithoutStore) {
      opener.openOrRetry("No lease is granted until then.");
    } else {
      opener.openNow();
    }
  }

  @Nullable LeaseEngine openedEngine() {
    return opener.openedStore();
  }

  public LeaseEngine engine(String name) {
    LeaseEngine engine = opener.openedStore();
    if (engine == null) {
      throw notOpenException(name);
    }
    return engine;
  }

  public <T> CompletableFuture<T> withEngine(
      String name, Function<LeaseEngine, CompletableFuture<T>> operation) {
    LeaseEngine engine = opener.openedStore();
    return engine == null
        ? CompletableFuture.failedFuture(notOpenException(name))
        : operation.apply(engine);
  }

  private PaddockException notOpenException(String name) {
    String prefix = "can't use the lease " + name + ": ";
    if (opener.isClosed()) {
      return new PaddockClosedException(prefix + "closed before the store was reached");
    }
    StoreException why = opener.notOpenException();
    return StoreFailures.noEffect(prefix + why.getMessage(), why.getCause());
  }

  /** Submits a task, even if the store has not opened yet. Returns false if it is rejected. */
  boolean tryExecute(Runnable task) {
    try {
      env.executor().execute(task);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  public List<Lease> held() {
    LeaseEngine engine = opener.openedStore();
    return engine == null ? List.of() : engine.held();
  }

  LocalHold localHold(String name) {
    LeaseEngine engine = opener.openedStore();
    return engine == null ? LocalHold.NONE : engine.localHold(name);
  }

  public void close() {
    LeaseEngine engine = opener.stopRetrying();
    if (engine == null) {
      env.close();
    } else {
      engine.close();
    }
  }
}
