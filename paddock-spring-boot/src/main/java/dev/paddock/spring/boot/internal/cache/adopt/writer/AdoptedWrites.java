/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.WriteSequencer.Change;
import dev.paddock.internal.cache.adopt.WriteSequencer.Command;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.dispatch.CallerThreadScope;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends one cache's puts, evictions and clears through the engine, which keeps them in order. */
public record AdoptedWrites(WriterBinding writer, AdoptedCache cache) {
  /** How long a write waits for its leases to be revoked, possibly on another server. */
  private static final Duration REVOKE_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration SCAN_TIMEOUT = Duration.ofMinutes(1);

  /** Sends a write's revocations on the calling thread where possible. */
  private record CallerThreadSender(WriterBinding writer, Duration maxWait)
      implements WriteSequencer.Sender {
    @Override
    public CompletableFuture<?> runStep(Supplier<CompletableFuture<?>> step) {
      CompletableFuture<?> started;
      try (CallerThreadScope thread = writer.route().openCallerThreadScope()) {
        started = step.get();
        thread.sendUntil(started::isDone);
      }
      FactoryRoute route = writer.route();
      if (route.hasPlainFactory()
          || maxWait.equals(REVOKE_TIMEOUT)
          || route.answersPingWithin(REVOKE_TIMEOUT)) {
        ThreadUtils.awaitQuietly(started, maxWait);
      }
      if (writer.leaseAndValueShareServer() || !started.isCompletedExceptionally()) {
        return started;
      }
      // Only warn, because the write itself may go to a different server that is still up.
      writer.warnOfFailedRevocation();
      return completedFuture(true);
    }

    @Override
    public boolean allowsReplay() {
      return writer.route().hasPlainFactory();
    }

    @Override
    public void awaitEarlierCommands(CompletableFuture<?> earlier) {
      ThreadUtils.awaitQuietly(earlier, SCAN_TIMEOUT);
    }
  }

  /** Throws unless Redis confirms that the values are gone. */
  public void evictAndConfirm(KeyRange range) {
    cache
        .writeSequencer()
        .<RuntimeException>run(newChange(range, null, newDeleter()), Supplier::get, null, false);
  }

  /** Like {@link #evictAndConfirm}, for a clear that may have been sent before. */
  public void repeatClear(KeyRange pattern) {
    cache.writeSequencer().repeatClear(toEngineRange(pattern), newDeleter());
  }

  /** Evicts without waiting, and revokes the calling thread's own leases too. */
  public void evictInBackground(byte[] key) {
    cache
        .writeSequencer()
        .evictInBackground(
            new Change(toEngineRange(KeyRange.key(key)), null, newDeleter(), List.of()));
  }

  /** Returns the stored bytes, or null if there are none or an unconfirmed write outdates them. */
  public byte @Nullable [] readStoredValue(byte[] key) {
    WriterKey writerKey = new WriterKey(writer, cache, key);
    return writerKey.awaitPendingWrites() ? writerKey.readValue() : null;
  }

  public boolean sendsWritesInBackground() {
    return writer.sendsWritesInBackground();
  }

  @Nullable Object runBlockingWrite(Change change, @Nullable Command<Throwable> command)
      throws Throwable {
    CallerThreadSender caller =
        new CallerThreadSender(writer, change.range().isPattern() ? SCAN_TIMEOUT : REVOKE_TIMEOUT);
    return cache
        .writeSequencer()
        .run(change, caller, command, cache.protector().configuration().returnWhenQueued());
  }

  void startBackgroundWrite(Runnable write) {
    CallerThreadScope thread = writer.route().openCallerThreadScope();
    try (thread) {
      write.run();
    }
  }

  Change newChange(KeyRange range, byte @Nullable [] value, Deleter deleter) {
    KeyRange changed = toEngineRange(range);
    return new Change(changed, value, deleter, grantsToKeep(List.of(changed)));
  }

  List<Grant> grantsToKeep(Collection<KeyRange> engineRanges) {
    return ExpectedPut.grantsExemptFromRevocation(writer.store(), engineRanges);
  }

  Change newPutChange(byte[] key, byte[] value, @Nullable Duration ttl) {
    Deleter deleter = newDeleter();
    KeyRange changed = toEngineRange(KeyRange.key(key));
    List<Grant> own = grantsToKeep(List.of(changed));
    boolean revokes = cache.writeSequencer().putMustRevokeLeases(ttl, deleter, own);
    return new Change(changed, value, deleter, own, revokes);
  }

  Deleter newDeleter() {
    return writer.allowsDirectAccess()
        ? new FactoryDeleter(writer, cache.name(), count -> {})
        : new CustomWriterDeleter(writer, writer.keyLister(), cache.name());
  }

  KeyRange toEngineRange(KeyRange range) {
    byte[] bytes = writer.engineKey(range.bytes());
    return range.isPattern() ? KeyRange.pattern(bytes) : KeyRange.key(bytes);
  }
}
