/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.internal.claim.Writes;
import dev.paddock.internal.claim.Writes.Change;
import dev.paddock.redis.internal.RedisDeleter;
import dev.paddock.spring.boot.internal.OutboxDeliveries;
import dev.paddock.spring.boot.internal.Workers;
import dev.paddock.spring.boot.internal.WriteIntent;
import dev.paddock.spring.boot.internal.connection.FactoryRoute.CallerThread;
import dev.paddock.spring.boot.internal.load.SharedLoad;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/** Passes the application's puts and evictions to the engine's write order and to the outbox. */
record AdoptedWrites(WriterBinding writer, AdoptedCache cache) {
  /** How long a caller waits for the pool, on which a custom factory's revocations run. */
  private static final Duration REVOKE_WAIT = Duration.ofSeconds(1);

  private static final Duration SCAN_WAIT = Duration.ofMinutes(1);

  private interface Command {
    @Nullable Object run() throws Throwable;
  }

  @Nullable Object put(byte[] key, byte[] value, @Nullable Duration ttl, MethodInvocation call)
      throws Throwable {
    OutboxDeliveries.await();
    if (AdoptedLoad.fills(new AdoptedRead(writer, cache, key), value, ttl)) {
      return null;
    }
    if (WriteIntent.current() == WriteIntent.FILL) {
      return new AdoptedRead(writer, cache, key).skipsFills() ? null : call.proceed();
    }
    if (WriteIntent.current() == WriteIntent.UPDATE) {
      writer.store().outbox().recordPut(cache, key, value);
    }
    Change change = change(KeyRange.key(key), value, writer.deleter(cache.name()));
    if (!writer.isBackground()) {
      return inOrder(change, call);
    }
    writer.statistics().incPuts(cache.name());
    inBackground(
        () ->
            cache
                .writes()
                .put(change, () -> writer.uncounted().store(cache.name(), key, value, ttl)));
    return null;
  }

  @Nullable Object putIfAbsent(byte[] key, MethodInvocation call) throws Throwable {
    OutboxDeliveries.await();
    if (!new AdoptedRead(writer, cache, key).settle()) {
      // The old value must not be the answer, so the caller gets the error of deleting it.
      deleteNow(KeyRange.key(key));
    }
    return call.proceed();
  }

  @Nullable Object evict(KeyRange range, MethodInvocation call) throws Throwable {
    writer.store().outbox().recordEviction(cache, range, writer.isDirect());
    if (WriteIntent.current() == WriteIntent.RECORD) {
      return nothing(call);
    }
    String name = cache.name();
    if (!writer.isBackground() || call.getMethod().getReturnType() != void.class) {
      Object result = inOrder(change(range, null, writer.deleter(name)), call);
      CommitFence.add(this, range);
      return result;
    }
    if (!range.isPattern()) {
      writer.statistics().incDeletes(name);
    }
    Deleter counting =
        new FactoryDeleter(writer, name, count -> writer.statistics().incDeletesBy(name, count));
    inBackground(() -> cache.writes().evict(change(range, null, counting)));
    CommitFence.add(this, range);
    return null;
  }

  /** Fences the loads in progress. The result completes when the caller need not wait any more. */
  CompletableFuture<?> fence(KeyRange range) {
    Writes.Pending fence = cache.writes().fence(change(range, null, writer.deleter(cache.name())));
    // With the outbox, the commit must not wait for Redis while it holds its connection.
    return writer.isBackground() || writer.store().outbox().isRecording()
        ? completedFuture(true)
        : fence.settled();
  }

  /** Evicts, and throws unless Redis confirms that the values are gone. */
  void deleteNow(KeyRange range) {
    Change change = change(range, null, writer.deleter(cache.name()));
    byte[] bytes = change.range().bytes();
    Command delete =
        () ->
            (range.isPattern()
                    ? change.deleter().deleteAll(bytes, RedisDeleter.EVERYTHING)
                    : change.deleter().delete(bytes, null))
                .toCompletableFuture()
                .get(SCAN_WAIT.toSeconds(), TimeUnit.SECONDS);
    Writes.Write write = cache.writes().begin(change);
    try {
      send(change, write, false, delete);
    } catch (Throwable e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      write.failed(e);
      throw SharedLoad.unchecked(
          e instanceof ExecutionException ? requireNonNull(e.getCause()) : e);
    }
  }

  private Change change(KeyRange range, byte @Nullable [] value, Deleter deleter) {
    KeyRange inEngine =
        range.isPattern()
            ? KeyRange.pattern(writer.engineKey(range.bytes()))
            : KeyRange.key(writer.engineKey(range.bytes()));
    return new Change(inEngine, value, deleter, AdoptedLoad.ownGrants());
  }

  private void inBackground(Runnable write) {
    CallerThread thread = writer.route().onCaller();
    try (thread) {
      write.run();
    }
  }

  /** Runs the application's own command, and queues it for replay if it fails. */
  private @Nullable Object inOrder(Change change, MethodInvocation call) throws Throwable {
    Writes.Write write = cache.writes().begin(change);
    try {
      return send(change, write, true, call::proceed);
    } catch (UnsupportedOperationException e) {
      // A replay would never succeed either.
      write.succeeded();
      throw e;
    } catch (Throwable e) {
      if (write.failed(e) && cache.engine().configuration().returnWhenQueued()) {
        return nothing(call);
      }
      throw e;
    }
  }

  /**
   * If Redis is unreachable for the revocation, that is the write's failure and its one timeout.
   */
  private @Nullable Object send(Change change, Writes.Write write, boolean here, Command command)
      throws Throwable {
    CompletableFuture<?> revoked;
    try (CallerThread thread = writer.route().onCaller()) {
      revoked = write.revoke();
      thread.sendUntil(() -> !here || revoked.isDone());
    }
    Workers.awaitQuietly(revoked, here && !change.range().isPattern() ? REVOKE_WAIT : SCAN_WAIT);
    try {
      revoked.getNow(null);
    } catch (CompletionException e) {
      throw Workers.unwrap(e);
    }
    Workers.awaitQuietly(write.turn(), SCAN_WAIT);
    Object result = command.run();
    write.succeeded();
    return result;
  }

  /** Returns the result of an eviction that has removed nothing. */
  static @Nullable Object nothing(MethodInvocation call) {
    return call.getMethod().getReturnType() == boolean.class ? false : null;
  }
}
