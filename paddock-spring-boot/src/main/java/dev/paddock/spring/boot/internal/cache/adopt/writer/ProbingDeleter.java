/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.spring.boot.internal.redis.FactoryTransport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Revokes leases for {@code evictIfPresent}, which must report whether the value existed. One DEL
 * of both value and leases would return only a combined count. This deleter therefore sends EXISTS
 * first, and deletes leases only if there are any. The application's own DEL then deletes the
 * value, but is skipped if EXISTS found nothing. An absent key costs one command, and a key being
 * loaded costs three. Only transactions use this class, because they often evict absent keys.
 *
 * <p>Applications redeem one-time tokens with {@code evictIfPresent}, so EXISTS must not read an
 * outdated replica. This class is therefore not used on a Cluster, on Redisson, or with Lettuce's
 * {@code ReadFrom}.
 */
final class ProbingDeleter extends FactoryDeleter {
  private final byte[] key;

  volatile boolean foundNoValueOrLease;

  ProbingDeleter(WriterBinding writer, String name, byte[] key) {
    super(writer, name, count -> {});
    this.key = key;
  }

  /** Leaves no mark, because the commit does. */
  @Override
  public CompletionStage<?> revokeAndMark(List<KeyRange> keys) {
    return revoke(keys);
  }

  /** Passes each lease key to EXISTS twice, so a count of 1 means that only the value exists. */
  @Override
  public CompletionStage<?> revoke(List<KeyRange> keys) {
    List<byte[]> named = new ArrayList<>(List.of(key));
    skipAlternateKeysIfDenied(keys)
        .forEach(each -> named.addAll(Collections.nCopies(2, leaseKeyOf(each))));
    byte[][] all = named.toArray(byte[][]::new);
    return fallBackOnErrorReply(
        route
            .<Long>send(
                null,
                connection -> requireNonNull(connection.keyCommands().exists(all)),
                () ->
                    connection ->
                        connection
                            .keyCommands()
                            .exists(List.of(FactoryTransport.toByteBuffers(all))))
            .thenCompose(count -> {
              foundNoValueOrLease = count == 0;
              return count < 2 ? completedFuture(true) : super.revoke(keys).thenApply(any -> true);
            }),
        refusal -> super.revoke(keys));
  }
}
