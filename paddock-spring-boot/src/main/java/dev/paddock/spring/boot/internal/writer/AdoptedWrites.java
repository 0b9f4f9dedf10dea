/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Bypass;
import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.Grant;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.internal.claim.Writes;
import dev.paddock.internal.claim.Writes.Change;
import dev.paddock.internal.claim.Writes.Command;
import dev.paddock.spring.boot.internal.Workers;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import dev.paddock.spring.boot.internal.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.load.ExpectedPut;
import dev.paddock.spring.boot.internal.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.transaction.WriteIntent;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/** Passes the application's puts and evictions to the engine's order of writes. */
public record AdoptedWrites(WriterBinding writer, AdoptedCache cache) {
  /**
   * How long a caller waits for the pool, on which revocations run that may reach another server
   * than the write.
   */
  private static final Duration REVOKE_WAIT = Duration.ofSeconds(1);

  private static final Duration SCAN_WAIT = Duration.ofMinutes(1);

  /** A caller that sends its own revocations. */
  private record Caller(WriterBinding writer, Duration patience) implements Writes.Sender {
    @Override
    public CompletableFuture<?> start(Supplier<CompletableFuture<?>> step) {
      CompletableFuture<?> started;
      try (CallerThread thread = writer.route().onCaller()) {
        started = step.get();
        thread.sendUntil(started::isDone);
      }
      FactoryRoute route = writer.route();
      if (route.isPlain() || patience.equals(REVOKE_WAIT) || route.answersWithin(REVOKE_WAIT)) {
        Workers.awaitQuietly(started, patience);
      }
      boolean sameServer = writer.isDirect() || (route.isPlain() && route.server().joinsSlots());
      if (sameServer || !started.isCompletedExceptionally()) {
        return started;
      }
      // The lease may be on another shard, or the factory may route the pool's threads elsewhere.
      writer.warnOfFailedRevocation();
      return completedFuture(true);
    }

    @Override
    public boolean allowsReplay() {
      return writer.route().isPlain();
    }

    @Override
    public void await(CompletableFuture<?> turn) {
      Workers.awaitQuietly(turn, SCAN_WAIT);
    }
  }

  /** Fences at the commit, which waits for that only if the eviction has waited too. */
  private record Commit(AdoptedWrites writes, boolean waits) implements CommitRevocations.Target {
    @Override
    public Writes.@Nullable Pending fence(Collection<KeyRange> ranges) {
      Writes.Pending fence =
          writes.cache.writes().fence(ranges, writes.deleter(), ExpectedPut.ownGrants());
      // With the outbox, the commit must not wait for Redis while it holds its connection.
      return waits && !writes.outbox().isRecording() ? fence : null;
    }
  }

  @Nullable Object put(byte[] key, byte[] value, @Nullable Duration ttl, Command<Throwable> own)
      throws Throwable {
    AdoptedPut put = new AdoptedPut(this, key, value, ttl, own);
    Bypass bypass = bypassOfPut(key);
    if (bypass == null) {
      outbox().put(put);
    } else if (!put.endsLoad()) {
      if (bypass.revokes() && !put.isFill()) {
        Change change = put.change();
        if (change.revokes()) {
          cache.writes().fence(change);
        } else {
          cache.writes().detach(change.range());
        }
      }
      own.send();
    }
    return null;
  }

  @Nullable Object putIfAbsent(byte[] key, MethodInvocation call) throws Throwable {
    if (bypassOfPut(key) != null) {
      return call.proceed();
    }
    return outbox()
        .putIfAbsent(
            this,
            key,
            (byte[]) requireNonNull(call.getArguments()[2]),
            () -> {
              if (!new WriterKey(writer, cache, key).settle()) {
                // The old value must not be the answer, so the caller gets the error of deleting
                // it.
                deleteNow(KeyRange.key(key));
              }
              return call.proceed();
            });
  }

  @Nullable Object evict(KeyRange range, MethodInvocation call) throws Throwable {
    Bypass bypass = bypass(range);
    if (bypass != null) {
      if (bypass.revokes()) {
        CommitRevocations.inBackground(new Commit(this, false), List.of(inEngine(range)));
      }
      return call.proceed();
    }
    outbox().beforeEviction(this, range);
    if (WriteIntent.current() == WriteIntent.RECORD) {
      return nothing(call);
    }
    boolean reports = call.getMethod().getReturnType() != void.class;
    boolean waits = reports || !isBackground();
    Object result = null;
    if (!waits) {
      Deleter counting =
          new FactoryDeleter(
              writer, cache.name(), count -> writer.statistics().incDeletesBy(cache.name(), count));
      inBackground(() -> cache.writes().evict(change(range, null, counting)));
      count(range);
    } else if (writer.isDirect() && !range.isPattern() && !reports) {
      run(change(range, null, deleter()), null);
      count(range);
    } else if (mayProbe(range)) {
      ProbingDeleter probe = new ProbingDeleter(writer, cache.name(), range.bytes());
      result =
          run(change(range, null, probe), () -> probe.foundNothing ? count(range) : call.proceed());
    } else {
      result = run(change(range, null, deleter()), call::proceed);
    }
    CommitRevocations.add(new Commit(this, waits), inEngine(range));
    return result == null ? nothing(call) : result;
  }

  /**
   * Returns null unless a write goes straight to the application's writer. It must not overtake an
   * earlier put, and the outbox depends on the order of writes.
   */
  private @Nullable Bypass bypass(KeyRange range) {
    Bypass bypass = cache.bypass();
    return bypass == null
            || outbox().isRecording()
            || cache.writes().hasBackgroundPut(inEngine(range))
        ? null
        : bypass;
  }

  private @Nullable Bypass bypassOfPut(byte[] key) {
    Bypass bypass = bypass(KeyRange.key(key));
    return bypass == null || cache.writes().mayChange(inEngine(KeyRange.key(key))) ? null : bypass;
  }

  /** A write of this process that is still on its way could land after the probe. */
  private boolean mayProbe(KeyRange range) {
    return writer.isDirect()
        && !range.isPattern()
        && CacheTransaction.isActive()
        && writer.store().readsOnePrimary()
        && cache.writes().pending(range.bytes()) == null;
  }

  /** Counts an eviction that has not passed through the application's writer. */
  private @Nullable Object count(KeyRange range) {
    if (!range.isPattern()) {
      writer.statistics().incDeletes(cache.name());
    }
    return null;
  }

  /** Evicts, and throws unless Redis confirms that the values are gone. */
  public void deleteNow(KeyRange range) {
    cache
        .writes()
        .<RuntimeException>run(change(range, null, deleter()), Supplier::get, null, false);
  }

  /** Evicts without waiting, and spares no load of the calling thread. */
  public void evictInBackground(byte[] key) {
    cache.writes().evict(new Change(inEngine(KeyRange.key(key)), null, deleter(), List.of()));
  }

  /** Returns what Redis holds, or null if that is nothing or not to be trusted. */
  public byte @Nullable [] stored(byte[] key) {
    WriterKey read = new WriterKey(writer, cache, key);
    return read.settle() ? read.readAgain() : null;
  }

  public boolean isBackground() {
    return writer.isBackground();
  }

  @Nullable Object run(Change change, @Nullable Command<Throwable> command) throws Throwable {
    Caller caller = new Caller(writer, change.range().isPattern() ? SCAN_WAIT : REVOKE_WAIT);
    return cache
        .writes()
        .run(change, caller, command, cache.engine().configuration().returnWhenQueued());
  }

  void inBackground(Runnable write) {
    CallerThread thread = writer.route().onCaller();
    try (thread) {
      write.run();
    }
  }

  Change change(KeyRange range, byte @Nullable [] value, Deleter deleter) {
    return new Change(inEngine(range), value, deleter, ExpectedPut.ownGrants());
  }

  Change changeOfPut(byte[] key, byte[] value, @Nullable Duration ttl) {
    Deleter deleter = deleter();
    List<Grant> own = ExpectedPut.ownGrants();
    boolean revokes = cache.writes().putRevokes(ttl, deleter, own);
    return new Change(inEngine(KeyRange.key(key)), value, deleter, own, revokes);
  }

  Deleter deleter() {
    return writer.deleter(cache.name());
  }

  private WriteDecorator outbox() {
    return writer.outbox();
  }

  private KeyRange inEngine(KeyRange range) {
    byte[] bytes = writer.engineKey(range.bytes());
    return range.isPattern() ? KeyRange.pattern(bytes) : KeyRange.key(bytes);
  }

  /** Returns the result of an eviction that has removed nothing. */
  static @Nullable Object nothing(MethodInvocation call) {
    return call.getMethod().getReturnType() == boolean.class ? false : null;
  }
}
