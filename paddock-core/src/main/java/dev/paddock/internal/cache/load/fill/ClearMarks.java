/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.fill;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.load.CacheContext;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.spi.StoreKey;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether an adopted cache has just been cleared or listed. Either leaves one mark for
 * the whole cache. That mark may be on another shard, so no script reads it. Instead, the loading
 * process reads it if a caller waits or the load is slow, which costs other loads nothing.
 * Thread-safe.
 */
public final class ClearMarks {
  /** Long enough for a busy machine, but the read may have gone to a shard that has just died. */
  private static final long MAX_WAIT_NANOS = 500_000_000L;

  private final CacheContext<?, ?> cache;

  /** The unanswered reads, which callers share so that a dead shard gets few of them. */
  private final Map<KeyRange, CompletableFuture<Boolean>> reads = new ConcurrentHashMap<>();

  private volatile boolean lastReadFailed;

  public ClearMarks(CacheContext<?, ?> cache) {
    this.cache = cache;
  }

  /** Completes with false if there is no mark, or if the store fails or does not answer. */
  @SuppressWarnings("FutureReturnValueIgnored") // Callbacks handle the failures.
  public CompletableFuture<Boolean> wasCleared(StoreKey key) {
    byte[] prefix = cache.space().prefix();
    byte[] name = Arrays.copyOfRange(key.bytes(), prefix.length, key.bytes().length);
    KeyRange mark = KeyRange.key(name).clearMark(cache.config().name());
    CompletableFuture<Boolean> read = new CompletableFuture<>();
    CompletableFuture<Boolean> running = reads.putIfAbsent(mark, read);
    if (running != null) {
      return running;
    }
    var gateway = cache.engine().gateway();
    var timer =
        cache.engine().schedule(() -> end(mark, read, null), gateway.timeoutMillis() * 1_000_000L);
    read.thenRun(timer::cancel);
    // Leave the caller's thread, and bypass the circuit breaker: the mark's shard is not the key's.
    cache
        .engine()
        .execute(() ->
            gateway
                .store()
                .read(StoreKey.of(prefix, mark.bytes()))
                .whenComplete((reply, failure) -> end(mark, read, reply)));
    return read;
  }

  /** Completes when a read does or has taken too long, and at once if the last read has failed. */
  public CompletableFuture<?> waitBrieflyFor(CompletableFuture<?> read) {
    if (lastReadFailed) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> timeout = new CompletableFuture<>();
    Runnable giveUp =
        () -> {
          lastReadFailed = !read.isDone();
          timeout.complete(true);
        };
    var timer = cache.engine().schedule(giveUp, MAX_WAIT_NANOS);
    return CompletableFuture.anyOf(read, timeout).thenRun(timer::cancel);
  }

  private void end(KeyRange mark, CompletableFuture<Boolean> read, @Nullable ReadReply reply) {
    lastReadFailed = reply == null;
    reads.remove(mark, read);
    read.complete(reply instanceof ReadReply.Found);
  }
}
