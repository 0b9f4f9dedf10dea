/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.WriteSequencer.Change;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A put that the application has made, and the command that sends it to the original writer. */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
public record AdoptedPut(
    AdoptedWrites writes,
    byte[] key,
    byte[] value,
    @Nullable Duration ttl,
    WriteSequencer.Command<Throwable> originalCommand) {

  public boolean isFill() {
    return WriteIntent.current() == WriteIntent.FILL;
  }

  /**
   * Stores a loaded value under its lease. If the value is superseded or the circuit breaker is
   * open, drops the value instead. Returns false if the caller must still send the put.
   */
  public boolean tryHandleAsFill() {
    WriterKey writerKey = new WriterKey(writes.writer(), writes.cache(), key);
    return ExpectedPut.tryStoreAsFill(writerKey.id(), value, ttl)
        || (isFill() && writerKey.circuitBlocksFills());
  }

  public void send() throws Throwable {
    if (isFill() && !writes.writer().locksForBackgroundWrites()) {
      originalCommand.send();
    } else if (writes.sendsWritesInBackground()) {
      countInStatistics();
      enqueue(this::storeAsync);
    } else {
      writes.runBlockingWrite(toChange(), originalCommand);
    }
  }

  /**
   * If {@code mayPut} yields true, sends the put. Otherwise evicts the key, so that the old value
   * never remains. The command runs on this thread, because a custom writer may rely on that.
   * Leases are revoked before the wait for {@code mayPut}, so in an outage both timeouts overlap.
   */
  @SuppressWarnings("removal") // Only remove() exists in both Spring Data Redis 3 and 4.
  public void sendOrEvict(CompletableFuture<Boolean> mayPut) throws Throwable {
    writes.runBlockingWrite(
        toRevokingChange(value),
        () -> {
          if (mayPut.join()) {
            return originalCommand.send();
          }
          writes.writer().writerWithoutStats().remove(writes.cache().name(), key);
          return null;
        });
  }

  /** Counts this put in Spring's cache statistics, which {@link #storeAsync} does not update. */
  public void countInStatistics() {
    writes.writer().statistics().incPuts(writes.cache().name());
  }

  /** Sends this put's command in the background, after earlier writes of the key. */
  public void enqueue(Supplier<CompletionStage<?>> command) {
    writes.startBackgroundWrite(
        () -> writes.cache().writeSequencer().putInBackground(toChange(), command));
  }

  public void enqueueEviction() {
    writes.startBackgroundWrite(
        () -> writes.cache().writeSequencer().evictInBackground(toRevokingChange(null)));
  }

  public CompletionStage<?> storeAsync() {
    WriterBinding writer = writes.writer();
    return writer
        .route()
        .dispatcher
        .sendWithDeadline(
            () -> writer.writerWithoutStats().store(writes.cache().name(), key, value, ttl));
  }

  Change toChange() {
    return writes.newPutChange(key, value, ttl);
  }

  /** Like {@link #toChange}, but always revokes leases, as the put may turn into an eviction. */
  private Change toRevokingChange(byte @Nullable [] storedValue) {
    return writes.newChange(KeyRange.key(key), storedValue, writes.newDeleter());
  }
}
