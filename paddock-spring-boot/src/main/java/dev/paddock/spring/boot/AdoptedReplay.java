/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.CacheEvent;
import dev.paddock.CacheProblem;
import dev.paddock.spi.ReplayQueue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * The writes to an adopted cache that Redis has not confirmed. Failed ones are replayed as
 * evictions. Until then, the first read of an affected key deletes it, which makes that read an
 * ordinary protected miss.
 */
@SuppressWarnings("FutureReturnValueIgnored")
final class AdoptedReplay {
  private static final int MAX_PATTERNS = 1_000;
  private static final int MAX_TRACKED_KEYS = 50_000;

  /** Short, because a clear may scan for long and delays every reader of the cache. */
  private static final Duration CLEAR_WAIT = Duration.ofMillis(100);

  private static final Log log = LogFactory.getLog(AdoptedReplay.class);

  private static final class Write {
    final KeyRange range;

    /** Whether it stands for evictions that will never be replayed. */
    final boolean dropped;

    /** If not null, the only keys in the range that are affected. */
    final @Nullable KeyFilter only;

    final long startNanos = System.nanoTime();
    final CompletableFuture<Boolean> confirmed = new CompletableFuture<>();

    /** The keys that readers have deleted since, or are deleting. */
    final Map<KeyRange, CompletableFuture<Boolean>> repairs = new ConcurrentHashMap<>();

    Write(KeyRange range, boolean dropped, @Nullable KeyFilter only) {
      this.range = range;
      this.dropped = dropped;
      this.only = only;
    }

    static Write failed(KeyRange range, boolean dropped, @Nullable KeyFilter only) {
      Write write = new Write(range, dropped, only);
      write.confirmed.complete(false);
      return write;
    }

    boolean mayAffect(KeyRange key) {
      return range.mayMatch(key) && (only == null || only.mayContain(key));
    }
  }

  private final AdoptedCache cache;
  private final Executor executor;
  private final int capacity;
  private final ReplayQueue<KeyRange> queue;
  private final Map<KeyRange, Write> keys = new ConcurrentHashMap<>();
  private final Map<KeyRange, Write> patterns = new ConcurrentHashMap<>();
  private final AtomicReference<@Nullable KeyFilter> droppedKeys = new AtomicReference<>();
  private final AtomicBoolean overflowLogged = new AtomicBoolean();

  AdoptedReplay(AdoptedCache cache, Executor executor) {
    this.cache = cache;
    this.executor = executor;
    this.capacity = cache.engine().configuration().maxQueuedInvalidations();
    this.queue =
        new ReplayQueue<>(
            cache.paddock().invalidator().environment(),
            (int) Math.min(Integer.MAX_VALUE, (long) capacity + MAX_PATTERNS),
            KeyRange::isPattern);
  }

  private Map<KeyRange, Write> writes(KeyRange range) {
    return range.isPattern() ? patterns : keys;
  }

  /** Called before a write. Running the result once it has succeeded cancels earlier failures. */
  Runnable supersede(KeyRange range) {
    boolean queued = queue.contains(range);
    Runnable dequeue = queue.supersede(range);
    Write earlier = writes(range).get(range);
    return () -> {
      if (earlier != null && writes(range).remove(range, earlier) && queued) {
        cache.emit(range.bytes(), CacheEvent.InvalidationReplayed::new);
      }
      dequeue.run();
    };
  }

  /** Follows a background write, which the Redis client may buffer during an outage. */
  void track(KeyRange range, AdoptedEvictions evictions, Supplier<CompletableFuture<?>> send) {
    Write write = new Write(range, false, null);
    if (writes(range).size() < (range.isPattern() ? MAX_PATTERNS / 2 : MAX_TRACKED_KEYS)) {
      writes(range).put(range, write);
    }
    Runnable succeeded = supersede(range);
    send.get()
        .whenComplete(
            (ignored, failure) -> {
              if (failure == null) {
                succeeded.run();
              } else {
                onFailure(range, evictions, failure);
              }
              writes(range).remove(range, write);
              write.confirmed.complete(failure == null);
            });
  }

  /** Queues a failed write. Returns false if it will not be replayed. */
  boolean onFailure(KeyRange range, AdoptedEvictions evictions, Throwable failure) {
    if (queue.isEmpty()) {
      overflowLogged.set(false);
      log.warn(
          "A write to cache \""
              + cache.name()
              + "\" failed and will be replayed as an eviction. Cause: "
              + NestedExceptionUtils.getMostSpecificCause(failure).getClass().getName());
    }
    if (enqueue(range, evictions)) {
      cache.emit(range.bytes(), CacheEvent.InvalidationQueued::new);
      return true;
    }
    KeyRange whole = evictions.wholeCache(cache.name(), range);
    // Any prefix but Spring's "name::" may also cover data that is not the cache's.
    boolean cleared =
        whole != null
            && new String(whole.bytes(), UTF_8).endsWith(cache.name() + "::*")
            && enqueue(whole, evictions);
    if (!cleared) {
      drop(range, whole == null || patterns.size() >= MAX_PATTERNS ? KeyRange.ALL : whole);
    }
    if (!overflowLogged.getAndSet(true)) {
      log.warn(
          "Cache \""
              + cache.name()
              + "\" has more failed writes than max-queued-invalidations. "
              + (cleared
                  ? "It will be cleared when Redis is back."
                  : "This process will reload their keys, but others may serve old values until you clear the cache."));
    }
    cache.emit(
        range.bytes(), (name, key) -> new CacheEvent.InvalidationOverflow(name, key, cleared));
    return cleared;
  }

  private boolean enqueue(KeyRange range, AdoptedEvictions evictions) {
    boolean full = range.isPattern() ? patterns.size() >= MAX_PATTERNS : queue.size() >= capacity;
    if (full && !queue.contains(range)) {
      return false;
    }
    writes(range).put(range, Write.failed(range, false, null));
    return queue.add(
        range,
        () ->
            CompletableFuture.runAsync(
                () -> {
                  // A reader may have deleted and reloaded the key while this task waited for a
                  // thread.
                  if (queue.contains(range)) {
                    delete(range, evictions);
                  }
                },
                executor));
  }

  /** Distrusts a range until the application clears the scope around it. */
  private void drop(KeyRange range, KeyRange scope) {
    KeyFilter filter = droppedKeys.updateAndGet(known -> known == null ? new KeyFilter() : known);
    requireNonNull(filter).add(range);
    patterns.compute(
        scope,
        (unused, earlier) -> {
          boolean keysOnly = !range.isPattern() && (earlier == null || earlier.only != null);
          return Write.failed(scope, true, keysOnly ? filter : null);
        });
  }

  private void delete(KeyRange range, AdoptedEvictions evictions) {
    Runnable succeeded = supersede(range);
    evictions.deleteNow(cache, range);
    succeeded.run();
  }

  /** Whether Redis may hold a value of the key that this process has evicted or replaced. */
  boolean affects(byte[] key) {
    return !(keys.isEmpty() && patterns.isEmpty()) && !unconfirmed(KeyRange.key(key)).isEmpty();
  }

  private List<Write> unconfirmed(KeyRange key) {
    return Stream.concat(
            Stream.ofNullable(keys.get(key)),
            patterns.values().stream().filter(write -> write.mayAffect(key)))
        .toList();
  }

  /**
   * Makes a key safe to read, and blocks to do so. Returns false if Redis rejects the deletion, and
   * throws what the read would throw if Redis is unreachable.
   */
  boolean repair(byte[] bytes, AdoptedEvictions evictions) {
    if (!affects(bytes)) {
      return true;
    }
    KeyRange key = KeyRange.key(bytes);
    try {
      for (Write write : unconfirmed(key)) {
        Duration wait = write.range.isPattern() ? CLEAR_WAIT : AdoptedEvictions.WAIT;
        Workers.awaitQuietly(
            write.confirmed, wait.minusNanos(System.nanoTime() - write.startNanos));
        if (!write.confirmed.getNow(false)) {
          deleteOnce(write, key, evictions).join();
        }
      }
      return true;
    } catch (CompletionException e) {
      Throwable cause = Workers.unwrap(e);
      if (AdoptedEvictions.isOutage(cause)) {
        throw SharedLoad.unchecked(cause);
      }
      return false;
    }
  }

  private CompletableFuture<Boolean> deleteOnce(
      Write write, KeyRange key, AdoptedEvictions evictions) {
    if (write.repairs.size() >= MAX_TRACKED_KEYS) {
      write.repairs.clear();
    }
    CompletableFuture<Boolean> mine = new CompletableFuture<>();
    CompletableFuture<Boolean> other = write.repairs.putIfAbsent(key, mine);
    if (other != null) {
      return other;
    }
    try {
      delete(key, evictions);
      mine.complete(true);
    } catch (RuntimeException | Error e) {
      write.repairs.remove(key, mine);
      mine.completeExceptionally(e);
    }
    return mine;
  }

  CompletableFuture<?> flush() {
    return queue.flush();
  }

  int size() {
    return queue.size();
  }

  Stream<CacheProblem> problems() {
    String name = cache.engine().name();
    if (patterns.values().stream().anyMatch(write -> write.dropped)) {
      return Stream.of(
          new CacheProblem(
              name,
              CacheProblem.Kind.INVALIDATIONS_OVERFLOWED,
              "evictions were dropped, so other processes may serve old values"));
    }
    return queue.isEmpty()
        ? Stream.empty()
        : Stream.of(
            new CacheProblem(
                name,
                CacheProblem.Kind.INVALIDATIONS_QUEUED,
                "failed writes are waiting to be replayed"));
  }

  void close() {
    int lost = queue.close();
    if (lost > 0) {
      log.warn(
          "Cache \""
              + cache.name()
              + "\" closed with "
              + lost
              + " evictions not replayed. Old values may be served until they expire.");
    }
  }
}
