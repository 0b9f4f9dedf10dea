/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import dev.paddock.internal.async.NoOpSubscription;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.LossWatch.Signal;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Notifies a lock's waiters and holder when its key is deleted from etcd. Thread-safe. */
final class WatchRegistry {
  private final EtcdClients clients;
  private final Environment environment;
  private final Set<KeyWatch> watches = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  WatchRegistry(EtcdClients clients, Environment environment) {
    this.clients = clients;
    this.environment = environment;
  }

  /** Notifies a waiter when the lock's key is deleted, or when a delete may have been missed. */
  HintSubscription watchForRelease(String name, Runnable onHint) {
    if (closed) {
      return NoOpSubscription.INSTANCE;
    }
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    Runnable end =
        watch(
            name,
            0,
            new KeyWatch.Listener() {
              @Override
              public void onReady(boolean recreated) {
                ready.complete(true);
                if (recreated) {
                  onHint.run();
                }
              }

              @Override
              public void onDeleted() {
                onHint.run();
              }

              @Override
              public void onBroken() {
                ready.complete(false);
              }
            });
    return new ReleaseSubscription(ready, end);
  }

  private record ReleaseSubscription(CompletableFuture<Boolean> confirmed, Runnable stopWatch)
      implements HintSubscription {
    @Override
    public CompletionStage<Boolean> ready() {
      return confirmed;
    }

    @Override
    public void close() {
      confirmed.complete(false);
      stopWatch.run();
    }
  }

  /**
   * Notifies a lock's holder when its key has been deleted, or may have been. Returns the action
   * that ends the watch.
   *
   * @param revision the first revision after the grant, or 0 if that is unknown
   */
  Runnable watchForLoss(String name, long revision, Consumer<Signal> onSignal) {
    if (closed) {
      return () -> {};
    }
    return watch(
        name,
        revision,
        new KeyWatch.Listener() {
          @Override
          public void onReady(boolean recreated) {
            if (recreated || revision == 0) {
              onSignal.accept(Signal.SUSPECT);
            }
          }

          @Override
          public void onDeleted() {
            onSignal.accept(Signal.LOST);
          }

          @Override
          public void onBroken() {
            onSignal.accept(Signal.SUSPECT);
          }
        });
  }

  private Runnable watch(String name, long revision, KeyWatch.Listener listener) {
    KeyWatch watch =
        new KeyWatch(
            () -> clients.client(clients.preferredIndex()).getWatchClient(),
            environment,
            LeaseRecord.key(name),
            listener);
    watches.add(watch);
    watch.start(revision);
    if (closed) {
      watch.close();
    }
    return () -> {
      watches.remove(watch);
      watch.close();
    };
  }

  /** Ends all watches, including those that are starting. */
  void close() {
    closed = true;
    watches.forEach(KeyWatch::close);
    watches.clear();
  }
}
