/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.UnprotectedMode;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.internal.cache.adopt.WriteSequencer.Change;
import dev.paddock.internal.cache.adopt.WriteSequencer.Command;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.transaction.CommitEvictions;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import dev.paddock.spring.boot.internal.context.WriteIntent;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * Serves the application's puts, evictions and clears. It reports each to the outbox, and decides
 * whether it goes through {@link AdoptedWrites} or straight to the application's writer.
 */
final class InterceptedWrites {
  private final WriterBinding writer;
  private final AdoptedCache cache;
  private final WriterRegistry registry;
  private final AdoptedWrites writes;

  InterceptedWrites(WriterBinding writer, AdoptedCache cache, WriterRegistry registry) {
    this.writer = writer;
    this.cache = cache;
    this.registry = registry;
    this.writes = new AdoptedWrites(writer, cache);
  }

  /** Repeats an eviction, or only revokes its leases, when its transaction commits. */
  private record CommitRevoker(AdoptedWrites writes, WriterRegistry registry, boolean commitWaits)
      implements CommitEvictions.Evictor {
    @Override
    public WriteSequencer sequencer() {
      return writes.cache().writeSequencer();
    }

    @Override
    public Deleter newDeleter() {
      return writes.newDeleter();
    }

    @Override
    public boolean evictsInBackground() {
      return !commitWaits;
    }

    @Override
    public List<Grant> ownGrants(Collection<KeyRange> keys) {
      return writes.grantsToKeep(keys);
    }

    @Override
    public WriteSequencer.@Nullable Pending revokeLeases(Collection<KeyRange> ranges) {
      WriteSequencer.Pending pending =
          sequencer().revokeLeases(ranges, newDeleter(), ownGrants(ranges));
      // With the outbox, do not wait for Redis while the commit holds a database connection.
      return commitWaits && !registry.hasOutbox() ? pending : null;
    }
  }

  @Nullable Object put(byte[] key, byte[] value, @Nullable Duration ttl, Command<Throwable> command)
      throws Throwable {
    ActiveLoad.dropNestedPuts(writes.toEngineRange(KeyRange.key(key)));
    AdoptedPut put = new AdoptedPut(writes, key, value, ttl, command);
    if (put.isFill()) {
      CommitEvictions.onFill(() -> writer.engineKey(key), value);
    } else {
      CommitEvictions.onPut(() -> writer.engineKey(key));
    }
    UnprotectedMode mode = unprotectedModeForPut(key);
    if (mode == null) {
      registry.writeHooks().put(put);
    } else if (!put.tryHandleAsFill()) {
      if (mode.revokesLeases() && !put.isFill()) {
        Change change = put.toChange();
        if (change.revokesLeases()) {
          cache.writeSequencer().revokeLeases(change);
        } else {
          cache.writeSequencer().stopSharingLoads(change.range());
        }
      }
      command.send();
    }
    return null;
  }

  @Nullable Object putIfAbsent(byte[] key, MethodInvocation call) throws Throwable {
    CommitEvictions.onPut(() -> writer.engineKey(key));
    WriterKey writerKey = new WriterKey(writer, cache, key);
    if (unprotectedModeForPut(key) != null) {
      writerKey.deleteIfStale();
      return call.proceed();
    }
    byte[] value = (byte[]) requireNonNull(call.getArguments()[2]);
    return registry
        .writeHooks()
        .putIfAbsent(
            writes,
            key,
            value,
            () -> {
              if (!writerKey.awaitPendingWrites()) {
                // An earlier write of this key is unconfirmed. Delete the key first, so that
                // putIfAbsent cannot return the old value.
                writes.evictAndConfirm(KeyRange.key(key));
              }
              try {
                writerKey.deleteIfStale();
                Object present = call.proceed();
                if (present == null
                    && ActiveLoad.findEnclosingLoad(writerKey.id(), ActiveLoad.current()) != null) {
                  // Report the value as the load's own put, which its result may replace.
                  Duration ttl = (Duration) call.getArguments()[3];
                  writes.runBlockingWrite(writes.newPutChange(key, value, ttl), () -> null);
                }
                return present;
              } finally {
                writer.store().nearCaches().drop(key);
              }
            });
  }

  @Nullable Object evict(KeyRange range, MethodInvocation call) throws Throwable {
    ActiveLoad.dropNestedPuts(writes.toEngineRange(range));
    UnprotectedMode mode = unprotectedModeForWrite(range);
    if (mode != null) {
      if (mode.revokesLeases()) {
        CommitRevocations.revokeNowAndLater(
            new CommitRevoker(writes, registry, false), List.of(writes.toEngineRange(range)));
      }
      return call.proceed();
    }
    registry.writeHooks().beforeEviction(writes, range);
    if (WriteIntent.current() == WriteIntent.OUTBOX_ONLY) {
      return nothingEvictedResult(call);
    }
    // Schedule the repeat first, because an eviction that throws needs it too.
    if (!cache.options().evictAgainAfter().isZero() && cache.unprotectedMode() == null) {
      new EvictionRepeat(writes, range).schedule();
    }
    boolean returnsResult = call.getMethod().getReturnType() != void.class;
    boolean waits = returnsResult || !writes.sendsWritesInBackground();
    boolean directKey = writer.allowsDirectAccess() && !range.isPattern();
    Object result = null;
    if (!waits) {
      Deleter counting =
          new FactoryDeleter(
              writer, cache.name(), count -> writer.statistics().incDeletesBy(cache.name(), count));
      writes.startBackgroundWrite(
          () -> cache.writeSequencer().evictInBackground(writes.newChange(range, null, counting)));
      countEviction(range);
    } else if (range.isPattern() && mayClearDirectly(range)) {
      AtomicInteger deleted = new AtomicInteger();
      writes.runBlockingWrite(
          writes.newChange(range, null, new FactoryDeleter(writer, cache.name(), deleted::set)),
          null);
      writer.statistics().incDeletesBy(cache.name(), deleted.get());
      result = returnsResult ? deleted.get() > 0 : null;
    } else if (directKey && !returnsResult) {
      writes.runBlockingWrite(writes.newChange(range, null, writes.newDeleter()), null);
      countEviction(range);
    } else if (directKey && mayUseProbingDeleter(range)) {
      ProbingDeleter probe = new ProbingDeleter(writer, cache.name(), range.bytes());
      result =
          writes.runBlockingWrite(
              writes.newChange(range, null, probe),
              () -> probe.foundNoValueOrLease ? countEviction(range) : call.proceed());
    } else {
      result =
          writes.runBlockingWrite(
              writes.newChange(range, null, writes.newDeleter()), call::proceed);
    }
    CommitRevoker atCommit = new CommitRevoker(writes, registry, waits);
    // The outbox repeats its evictions itself.
    if (directKey && !registry.hasOutbox()) {
      CommitEvictions.evictAgainLater(atCommit, writes.toEngineRange(range));
    } else {
      CommitRevocations.revokeAgainLater(atCommit, writes.toEngineRange(range));
    }
    return result == null ? nothingEvictedResult(call) : result;
  }

  /**
   * Returns whether Paddock may run a SCAN-based clear itself, in order to delete the values' lease
   * keys too. Returns false if the application's writer would take a lock, or if Paddock's clear
   * could delete the caller's own lease.
   */
  private boolean mayClearDirectly(KeyRange pattern) {
    return writer.allowsDirectAccess()
        && SpringInternals.clearsByScan(writer.target())
        && !SpringInternals.mayLockDuringLoad(writer.target())
        && writes.grantsToKeep(List.of(pattern)).isEmpty();
  }

  /**
   * Returns non-null if protection is off and a write may go straight to the application's writer.
   * With an outbox or a pending background put of these keys, the engine must still order writes.
   */
  private @Nullable UnprotectedMode unprotectedModeForWrite(KeyRange range) {
    UnprotectedMode mode = cache.unprotectedMode();
    return mode == null
            || registry.hasOutbox()
            || cache.writeSequencer().hasBackgroundPut(writes.toEngineRange(range))
        ? null
        : mode;
  }

  private @Nullable UnprotectedMode unprotectedModeForPut(byte[] key) {
    UnprotectedMode mode = unprotectedModeForWrite(KeyRange.key(key));
    return mode == null
            || cache.writeSequencer().hasUnfinishedWrite(writes.toEngineRange(KeyRange.key(key)))
        ? null
        : mode;
  }

  /** Returns false while a write of the key is pending, because EXISTS would miss that write. */
  private boolean mayUseProbingDeleter(KeyRange range) {
    return CurrentTransaction.isReadWrite()
        && writer.store().usesSingleServer()
        && cache.writeSequencer().pending(range.bytes()) == null;
  }

  private @Nullable Object countEviction(KeyRange range) {
    if (!range.isPattern()) {
      writer.statistics().incDeletes(cache.name());
    }
    return null;
  }

  static @Nullable Object nothingEvictedResult(MethodInvocation call) {
    return call.getMethod().getReturnType() == boolean.class ? false : null;
  }
}
