/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.Cache;
import dev.paddock.internal.cache.PutCommitter;
import dev.paddock.spring.boot.internal.ThreadUtils;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The writes that one transaction has made through a {@link NativeCache}. Another caller may load
 * the old row before the commit. So the commit repeats the invalidations, and removes whatever has
 * replaced the values that were put.
 */
final class NativeWrites implements Runnable {
  /** Bounds memory. Further writes take effect only once, as in plain Spring. */
  private static final int MAX_REPEATS = 50_000;

  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private final Cache<Object, Object> cache;
  private final PutCommitter<Object> putCommitter;
  private final Set<Object> putKeys = new LinkedHashSet<>();
  private final Set<Object> invalidatedKeys = new LinkedHashSet<>();
  private final Set<Object> expiredKeys = new LinkedHashSet<>();
  private final Set<String> tags = new LinkedHashSet<>();
  private boolean cleared;
  private boolean hasBlockingPut;

  NativeWrites(Cache<Object, Object> cache, PutCommitter<Object> putCommitter) {
    this.cache = cache;
    this.putCommitter = putCommitter;
  }

  void onInvalidate(Object boundKey) {
    putKeys.remove(boundKey);
    addIfRoom(invalidatedKeys, boundKey);
  }

  void onExpire(Object boundKey) {
    putKeys.remove(boundKey);
    addIfRoom(expiredKeys, boundKey);
  }

  void onInvalidateTag(String tag) {
    addIfRoom(tags, tag);
  }

  void onClear() {
    cleared = true;
  }

  /** Keeps the value that the transaction has stored since it invalidated the key. */
  void onPut(Object boundKey, boolean blocking) {
    hasBlockingPut |= blocking;
    invalidatedKeys.remove(boundKey);
    expiredKeys.remove(boundKey);
    addIfRoom(putKeys, boundKey);
  }

  private <T> void addIfRoom(Set<T> repeats, T subject) {
    if (repeats.size() < MAX_REPEATS) {
      repeats.add(subject);
    }
  }

  /** Reports no failure, because the commit has succeeded. The engine replays the invalidations. */
  @Override
  public void run() {
    List<CompletableFuture<?>> sent = new ArrayList<>();
    if (cleared) {
      sent.add(send(Cache::clearAsync));
    } else {
      sent.add(send(each -> each.invalidateAllAsync(invalidatedKeys)));
      var committed = completedFuture(putKeys).thenCompose(putCommitter::invalidateUnlessPut);
      // A caller of putAsync has chosen not to wait for Redis, and still holds its DB connection.
      if (hasBlockingPut) {
        sent.add(committed);
      }
      expiredKeys.forEach(key -> sent.add(send(each -> each.expireAsync(key))));
      tags.forEach(tag -> sent.add(send(each -> each.invalidateTagAsync(tag))));
    }
    ThreadUtils.awaitQuietly(
        CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new)), MAX_WAIT);
  }

  private CompletableFuture<?> send(Function<Cache<Object, Object>, CompletableFuture<?>> write) {
    return completedFuture(cache).thenCompose(write::apply);
  }
}
