/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.KeyRange;
import dev.paddock.spring.boot.internal.connection.FactoryTransport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Revokes leases for {@code evictIfPresent}, which must report whether the value existed. The count
 * from one DEL of both value and leases would not show that. This deleter sends EXISTS first, and
 * skips the DELs that are needless. An absent key thus costs one command, but a key being loaded
 * costs three. Only transactions use this class, because they often evict absent keys. EXISTS must
 * go to the primary, because applications redeem one-time tokens with {@code evictIfPresent}. This
 * class is therefore not used on a Cluster, on Redisson, or with Lettuce's {@code ReadFrom}. The
 * value itself is always deleted by the application's own DEL, after the revocation.
 */
final class ProbingDeleter extends FactoryDeleter {
  private final byte[] key;

  volatile boolean foundNoValueOrLease;

  ProbingDeleter(WriterBinding writer, String name, byte[] key) {
    super(writer, name, count -> {});
    this.key = key;
  }

  /** Passes each lease key to EXISTS twice, so a count of 1 means that only the value exists. */
  @Override
  public CompletionStage<?> revoke(List<KeyRange> keys) {
    List<byte[]> named = new ArrayList<>(List.of(key));
    withoutForbiddenAlternateKeys(keys)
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
            .thenCompose(
                count -> {
                  foundNoValueOrLease = count == 0;
                  return count < 2
                      ? completedFuture(true)
                      : super.revoke(keys).thenApply(any -> true);
                }),
        refusal -> super.revoke(keys));
  }
}
