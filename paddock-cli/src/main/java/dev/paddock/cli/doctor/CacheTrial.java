/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static dev.paddock.cli.doctor.Finding.Level.FAULT;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.Cache;
import dev.paddock.CacheEvent;
import dev.paddock.Codecs;
import dev.paddock.Paddock;
import dev.paddock.PaddockException;
import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/** Tries a fill, an invalidation and notifications on a short-lived key under one prefix. */
final class CacheTrial {
  private final Trial trial;
  private final FillStore store;
  private final Cache<String, String> cache;
  private final Queue<String> failures;
  private final String id = UUID.randomUUID().toString();
  private final byte[] namespace;
  private final StoreKey key;

  private CacheTrial(
      Trial trial, Paddock paddock, FillStore store, Queue<String> failures, String prefix) {
    this.trial = trial;
    this.store = store;
    this.failures = failures;
    cache =
        paddock
            .cache(Trial.NAME, Codecs.string())
            .keyPrefix(prefix)
            .timeToLive(Trial.TTL)
            // A hold-off replaces the invalidation's mark, which would stay for five seconds.
            .holdOff(Duration.ofMillis(1))
            .build();
    namespace = (prefix + Trial.NAME + ":").getBytes(UTF_8);
    key = StoreKey.of(namespace, id.getBytes(UTF_8));
  }

  static void run(Trial trial, Doctor.Settings settings, String prefix)
      throws InterruptedException {
    CompletableFuture<FillStore> opened = new CompletableFuture<>();
    // Collect store failures from events, because a cache hides them from its callers.
    Queue<String> failures = new ConcurrentLinkedQueue<>();
    try (Paddock paddock =
        Paddock.newBuilder()
            .connectTimeout(settings.timeout())
            .commandTimeout(settings.timeout())
            .listener(event -> {
              if (event instanceof CacheEvent.StoreFailed failed) {
                failures.add(String.valueOf(failed.error().getMessage()));
              } else if (event instanceof CacheEvent.NotStored notStored) {
                failures.add(notStored.reason());
              }
            })
            .store((environment, options) -> {
              FillStore store = settings.address().cacheStore().open(environment, options);
              opened.complete(store);
              return store;
            })
            .build()) {
      new CacheTrial(trial, paddock, opened.join(), failures, prefix).runSteps(settings.acl());
    } catch (PaddockException | IllegalArgumentException e) {
      trial.reportFailure("fill", FAULT, e.getMessage());
    }
  }

  private void runSteps(Acl acl) throws InterruptedException {
    if (trial.attempt(
            "fill",
            "stored and read a value under " + new String(namespace, UTF_8),
            FAULT,
            this::fill)
        && trial.attempt("invalidation", "removed the value", FAULT, this::invalidate)) {
      trial.attempt(
          "notification",
          "the invalidation arrived by pub/sub",
          acl.pubSubFailureLevel(),
          this::checkNotification);
      if (acl.features().contains(Feature.TAGS)) {
        trial.attempt("tags", "invalidated a tag", FAULT, this::invalidateTag);
      }
    }
  }

  private void invalidateTag() throws ExecutionException, InterruptedException, TimeoutException {
    BarrierRequest request =
        new BarrierRequest(BarrierRequest.keyOf(namespace, id), namespace, id, 0, 1);
    // Also write the key that records the cache's last clear, because loads with tags need it.
    trial.await(
        store
            .markers()
            .keep(new BarrierRequest(BarrierRequest.keyOf(namespace, null), namespace, "a", 0, 1)));
    trial.await(store.raiseBarrier(request));
  }

  private void fill() throws ExecutionException, InterruptedException, TimeoutException {
    cache.get(id, _ -> id);
    Trial.expect(
        trial.await(store.read(key)) instanceof ReadReply.Found,
        "the value was not stored: "
            + Objects.requireNonNullElse(failures.peek(), "Redis may be out of memory"));
  }

  private void invalidate() throws ExecutionException, InterruptedException, TimeoutException {
    cache.invalidate(id);
    Trial.expect(
        trial.await(store.read(key)) instanceof ReadReply.Missing, "the value is still there");
  }

  /** Checks that pub/sub delivers an invalidation. Its subscriptions end when the store closes. */
  private void checkNotification()
      throws ExecutionException, InterruptedException, TimeoutException {
    CompletableFuture<StoreKey> arrived = new CompletableFuture<>();
    Trial.expect(
        trial.await(store.watch(namespace, new InvalidationListener(key, arrived)).ready()),
        "cannot subscribe to changes: needs +subscribe and the pdk:changes: channels");
    Trial.expect(
        trial.await(store.subscribe(key, epoch -> {}).ready()),
        "cannot subscribe to fills: needs the pdk:{*}: channels, and +ssubscribe on a"
            + " cluster");
    cache.invalidate(id);
    trial.await(arrived);
  }

  private record InvalidationListener(StoreKey key, CompletableFuture<StoreKey> arrived)
      implements ChangeListener {
    @Override
    public void changed(StoreKey changed) {
      if (changed.equals(key)) {
        arrived.complete(changed);
      }
    }

    @Override
    public void raised(String label, long barrierMillis) {}

    @Override
    public void missed() {}
  }
}
