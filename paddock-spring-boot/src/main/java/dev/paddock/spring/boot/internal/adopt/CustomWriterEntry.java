/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Claim;
import dev.paddock.internal.claim.Claimant;
import dev.paddock.internal.claim.Grant;
import dev.paddock.spring.boot.internal.Workers;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/** A key that a caller did not find through a custom writer or connection factory. */
public final class CustomWriterEntry extends IndirectEntry {
  private static final Duration WRITE_WAIT = Duration.ofSeconds(1);

  private final AdoptedRead read;
  private final byte @Nullable [] unreadable;
  private final Function<byte[], Cache.@Nullable ValueWrapper> decoder;
  private boolean timedOut;

  public CustomWriterEntry(
      WriterRead.Reply miss, Function<byte[], Cache.@Nullable ValueWrapper> decoder) {
    super(miss.read().cache(), miss.read().writer().route(), miss.read().id());
    this.read = miss.read();
    this.unreadable = miss.value();
    this.decoder = decoder;
  }

  /** Stores a value, and waits for a writer that would do so in the background. */
  static void write(AdoptedRead key, byte[] value, @Nullable Duration ttl) {
    WriterBinding writer = key.writer();
    String name = key.cache().name();
    if (writer.targetWritesInBackground()) {
      Workers.awaitQuietly(writer.target().store(name, key.key(), value, ttl), WRITE_WAIT);
    } else {
      writer.target().put(name, key.key(), value, ttl);
    }
  }

  @Override
  CompletableFuture<Claim.Answer> claim(Claimant claimant) {
    byte[] key = read.writer().engineKey(read.key());
    try (CallerThread thread = read.writer().route().onCaller()) {
      CompletableFuture<Claim.Answer> answer =
          cache.coordinator().claim(key, true, null, claimant).answer();
      thread.sendUntil(answer::isDone);
      timedOut = thread.outage() != null;
      return answer;
    }
  }

  @Override
  boolean isOutage(Grant grant) {
    return timedOut;
  }

  @Override
  CompletableFuture<Boolean> mayStore() {
    return timedOut ? completedFuture(false) : AdoptedFill.isCurrent(read);
  }

  @Override
  Cache.@Nullable ValueWrapper readAgain() {
    byte[] value;
    try {
      value = read.readAgain();
    } catch (RuntimeException e) {
      return null;
    }
    return value == null || Arrays.equals(value, unreadable) ? null : decoder.apply(value);
  }

  @Override
  @SuppressWarnings("removal") // The only name that Spring Data Redis 3 and 4 have in common.
  void remove() {
    read.writer().uncounted().remove(cache.name(), read.key());
  }

  @Override
  CompletableFuture<Grant.Fill> announce(Grant grant) {
    return grant.fill(new byte[0], Duration.ofMillis(1));
  }
}
