/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.StoreException;
import dev.paddock.internal.StoreCallback;
import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.MarkerStore;
import dev.paddock.internal.cache.protocol.MarkerStore.Marker;
import dev.paddock.internal.cache.protocol.MarkerStore.TagLog;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.StoreKey;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends a cache's {@link MarkerStore} commands, and passes the replies to {@link BarrierCache}. */
final class MarkerCommands {
  record Reply(Marker marker, long sentNanos) {}

  private final StoreGateway gateway;
  private final String cacheName;
  private final byte[] keyPrefix;
  private final BarrierCache barriers;
  private final CommandCoalescer<Reply> markerCoalescer = new CommandCoalescer<>();
  private final CommandCoalescer<TagLog> logReadCoalescer = new CommandCoalescer<>();

  MarkerCommands(StoreGateway gateway, String cacheName, byte[] keyPrefix, BarrierCache barriers) {
    this.gateway = gateway;
    this.cacheName = cacheName;
    this.keyPrefix = keyPrefix;
    this.barriers = barriers;
  }

  private MarkerStore store() {
    return gateway.store().markers();
  }

  /** Reads {@link Marker}s from the primary. */
  void read(Collection<String> labels, StoreCallback<Map<String, Reply>> then) {
    sendForEachLabel(
        labels,
        (label, one) ->
            markerCoalescer.send(
                "read " + label,
                done ->
                    send(
                        "READ_MARKER",
                        label,
                        false,
                        () -> store().read(barriers.keyOf(label)),
                        done),
                one),
        then);
  }

  /**
   * Creates or extends {@link Marker}s, so that they last at least {@code ttlMillis}.
   *
   * @param force whether to ignore an open circuit breaker, as explicit writes do
   */
  void createOrExtend(
      Collection<String> labels,
      long ttlMillis,
      boolean force,
      StoreCallback<Map<String, Reply>> then) {
    sendForEachLabel(
        labels,
        (label, one) -> {
          BarrierRequest request = barriers.request(label, ttlMillis);
          markerCoalescer.send(
              ttlMillis + " " + force + " " + label,
              done -> send("KEEP_MARKER", label, force, () -> store().keep(request), done),
              one);
        },
        then);
  }

  void appendToTagLog(BarrierRequest request, StoreCallback<Reply> then) {
    send("RAISE", BarrierCache.CACHE_LABEL, true, () -> store().append(request), then);
  }

  void readLog(long from, StoreCallback<TagLog> then) {
    logReadCoalescer.send(
        Long.toString(from),
        done ->
            gateway.callIfAvailable(
                cacheName,
                "READ_TAG_LOG",
                barriers.keyOf(BarrierCache.CACHE_LABEL),
                () -> store().readLog(keyPrefix, from),
                done,
                null),
        then);
  }

  private void send(
      String operation,
      String label,
      boolean force,
      Supplier<CompletionStage<Marker>> command,
      StoreCallback<Reply> then) {
    StoreKey key = barriers.keyOf(label);
    long sentNanos = gateway.nanoTime();
    StoreCallback<Marker> answer =
        (marker, error) -> {
          if (marker != null) {
            barriers.cacheMarker(label, marker, sentNanos);
          }
          then.accept(marker == null ? null : new Reply(marker, sentNanos), error);
        };
    if (force) {
      gateway.call(cacheName, operation, key, command, answer);
    } else {
      gateway.callIfAvailable(cacheName, operation, key, command, answer, null);
    }
  }

  private static void sendForEachLabel(
      Collection<String> labels,
      BiConsumer<String, StoreCallback<Reply>> command,
      StoreCallback<Map<String, Reply>> then) {
    if (labels.isEmpty()) {
      then.accept(new ConcurrentHashMap<>(), null);
      return;
    }
    Map<String, Reply> replies = new ConcurrentHashMap<>();
    AtomicReference<@Nullable StoreException> failure = new AtomicReference<>();
    AtomicInteger left = new AtomicInteger(labels.size());
    for (String label : labels) {
      command.accept(
          label,
          (reply, error) -> {
            if (reply == null) {
              failure.set(error);
            } else {
              replies.put(label, reply);
            }
            if (left.decrementAndGet() == 0) {
              then.accept(failure.get() == null ? replies : null, failure.get());
            }
          });
    }
  }
}
