/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.internal.cache.adopt.Deleter.ClearGuard;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.redis.internal.RedisDeleter;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTransport;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ReactiveKeyCommands;
import org.springframework.data.redis.util.ByteUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Clears a cache by KEYS in two round trips, as Spring does, because other instances read the old
 * values until a background clear has ended. It needs Lettuce's shared reactive connection to one
 * server, which runs commands in the order in which they are sent.
 *
 * <p>The first round trip lists the leases and then the values. The second deletes the leases and
 * then the values. A load may store its value between the two, so the value of each listed lease is
 * deleted too. An earlier load has therefore either stored a value that is deleted, or cannot store
 * one. If another instance puts such a key between the round trips, that value is deleted as well.
 *
 * <p>A single KEYS for leases and values would also list the values of other tenants. The price of
 * sending two is that a server that is too slow for KEYS gets both before the first times out.
 */
public final class PipelinedClear {
  private final Predicate<byte[]> isLeaseDue;
  private final ClearGuard guard;
  private volatile @Nullable Throwable listingFailure;
  private volatile @Nullable Throwable revocationRefusal;

  public PipelinedClear(Predicate<byte[]> isLeaseDue, ClearGuard guard) {
    this.isLeaseDue = isLeaseDue;
    this.guard = guard;
  }

  /** Deletes the matching leases and values, and returns the number of values. */
  public CompletionStage<Long> send(FactoryRoute route, byte[] leasePattern, byte[] pattern) {
    return route.sendReactiveScan(connection -> {
      ReactiveKeyCommands redis = connection.keyCommands();
      return Mono.zip(
              redis.keys(ByteBuffer.wrap(leasePattern)), redis.keys(ByteBuffer.wrap(pattern)))
          .doOnError(failure -> listingFailure = failure)
          .flatMapIterable(listed -> leasesByValue(listed.getT1(), listed.getT2()).entrySet())
          .buffer(BatchDeleter.BATCH_SIZE)
          .concatMap(batch -> delete(batch, redis), 1)
          .reduce(0L, Long::sum);
    });
  }

  public @Nullable Throwable listingFailure() {
    return listingFailure;
  }

  /** Returns the error with which Redis refused to delete leases. The values went anyway. */
  public @Nullable Throwable revocationRefusal() {
    return revocationRefusal;
  }

  private Map<KeyRange, List<byte[]>> leasesByValue(
      List<ByteBuffer> leases, List<ByteBuffer> values) {
    Map<KeyRange, List<byte[]>> all = new LinkedHashMap<>();
    for (byte[] lease : leases.stream().map(ByteUtils::getBytes).filter(isLeaseDue).toList()) {
      KeyRange value = RedisDeleter.valueKeyOf(lease).withSignalPrefixLike(KeyRange.ALL);
      all.computeIfAbsent(value, absent -> new ArrayList<>(1)).add(lease);
    }
    values.forEach(value -> all.putIfAbsent(KeyRange.key(ByteUtils.getBytes(value)), List.of()));
    return all;
  }

  private Mono<Long> delete(
      List<Map.Entry<KeyRange, List<byte[]>>> batch, ReactiveKeyCommands redis) {
    // Test the leases again, because this process may have loaded a key since the listing.
    List<byte[]> leases =
        batch.stream().flatMap(entry -> entry.getValue().stream()).filter(isLeaseDue).toList();
    List<byte[]> values = batch.stream().map(entry -> entry.getKey().bytes()).toList();
    Mono<Long> revocation =
        unlink(redis, leases)
            .then(Mono.<Long>empty())
            .onErrorResume(
                failure -> !Outages.isOutage(failure),
                refusal -> Mono.fromRunnable(() -> revocationRefusal = refusal));
    Mono<Long> deletion = unlink(redis, guard.beginBatch(BatchDeleter.withoutChangeLogKey(values)));
    return Flux.mergeDelayError(1, revocation, deletion).single().doOnTerminate(guard::endBatch);
  }

  private static Mono<Long> unlink(ReactiveKeyCommands redis, List<byte[]> keys) {
    return keys.isEmpty()
        ? Mono.just(0L)
        : redis.mUnlink(List.of(FactoryTransport.toByteBuffers(keys.toArray(byte[][]::new))));
  }
}
