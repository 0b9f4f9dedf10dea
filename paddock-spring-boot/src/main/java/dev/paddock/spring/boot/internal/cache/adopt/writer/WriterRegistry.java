/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.SpareRoute;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.cache.RedisCacheWriter;

/** The adopted cache writers of one connection factory. */
public final class WriterRegistry {

  private volatile WriteHooks writeHooks = WriteHooks.NONE;
  private final WriterBinding.SharedState sharedState;
  private final AdoptedStore store;

  /** The custom writers, held weakly because applications may create cache managers on demand. */
  private final Set<WriterBinding> customWriters =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private volatile @Nullable WriterBinding defaultWriter;

  private WriterRegistry(AdoptedStore store) {
    this.store = store;
    this.sharedState =
        new WriterBinding.SharedState(
            store, () -> writeHooks.outboxRecorder(), new AtomicBoolean(), new AtomicBoolean());
  }

  public static WriterRegistry of(AdoptedStore store) {
    return store.getOrCreateAttachment(WriterRegistry.class, WriterRegistry::new);
  }

  WriterBinding registerWriter(
      RedisCacheWriter target,
      Function<String, @Nullable String> prefixes,
      Function<AdoptedCache, @Nullable String> whyNoStaleValues) {
    WriterBinding writer = WriterBinding.of(target, sharedState, prefixes, whyNoStaleValues);
    if (writer.allowsDirectAccess()) {
      defaultWriter = writer;
    } else {
      customWriters.add(writer);
    }
    return writer;
  }

  WriteHooks writeHooks() {
    return writeHooks;
  }

  public boolean hasOutbox() {
    return writeHooks.hasOutbox();
  }

  /** Sets the outbox's hooks, and lets commands follow the factory to a new server or database. */
  public void setWriteHooks(WriteHooks hooks) {
    store.route().followAddressChanges();
    this.writeHooks = hooks;
  }

  public boolean isEmpty() {
    return defaultWriter == null && !hasCustomWriter();
  }

  public boolean hasCustomWriter() {
    return !customWriters.isEmpty();
  }

  /** Returns a cache's {@link AdoptedWrites} for all custom writers and the last default writer. */
  public List<AdoptedWrites> of(String name) {
    AdoptedCache cache = store.getOrOpenAdopted(name);
    List<WriterBinding> all = new ArrayList<>(customWriters);
    Optional.ofNullable(defaultWriter).ifPresent(all::add);
    if (cache == null || all.isEmpty()) {
      throw notAdoptedException(name);
    }
    return all.stream().map(writer -> new AdoptedWrites(writer, cache)).toList();
  }

  public Deleter newDeleter(FactoryRoute spare, String name) {
    WriterBinding writer = defaultWriter;
    if (writer == null) {
      throw notAdoptedException(name);
    }
    return new FactoryDeleter(writer, spare, writer.keyLister(), name, count -> {});
  }

  private static IllegalStateException notAdoptedException(String name) {
    return new IllegalStateException("this process has not adopted cache " + Logs.escape(name));
  }

  /**
   * Resends unconfirmed writes as evictions on a second connection. If a connection is opened,
   * {@code lastStep} receives a task that closes it. The caller must run that task later.
   */
  public CompletableFuture<?> resendOnSpareConnection(Consumer<Runnable> lastStep) {
    List<AdoptedCache> unfinished =
        store.caches().filter(each -> !each.writeSequencer().isIdle()).toList();
    SpareRoute spare =
        unfinished.isEmpty() || defaultWriter == null || store.isClosed()
            ? null
            : SpareRoute.of(store.route());
    if (spare == null) {
      return CompletableFuture.completedFuture(true);
    }
    lastStep.accept(spare::close);
    return CompletableFuture.allOf(
        unfinished.stream()
            .map(cache ->
                cache
                    .writeSequencer()
                    .resendUnconfirmed(newDeleter(spare.route(), cache.name()).scanning()))
            .toArray(CompletableFuture[]::new));
  }
}
