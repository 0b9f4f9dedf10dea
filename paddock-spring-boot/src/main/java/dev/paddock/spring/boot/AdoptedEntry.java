/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import static java.util.Objects.requireNonNull;

import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.redis.AdoptedForm;
import dev.paddock.spi.StoreKey;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.util.ByteUtils;

/** A key that a caller did not find in an adopted cache. */
@SuppressWarnings("FutureReturnValueIgnored")
final class AdoptedEntry implements ProtectedEntry {
  private final WriterRead.Reply miss;
  private final byte[] key;
  private final @Nullable Cache springCache;
  private final Function<byte[], Cache.@Nullable ValueWrapper> decoder;
  private final Consumer<RuntimeException> putErrors;
  private volatile @Nullable Claim claim;
  private volatile boolean impatient;
  private volatile @Nullable Thread callerThread;

  AdoptedEntry(
      WriterRead.Reply miss,
      @Nullable Cache springCache,
      Function<byte[], Cache.@Nullable ValueWrapper> decoder,
      Consumer<RuntimeException> putErrors) {
    this.miss = miss;
    this.key = miss.writer().engineKey(miss.key());
    this.springCache = springCache;
    this.decoder = decoder;
    this.putErrors = putErrors;
  }

  /** Notes that Spring would run the asynchronous method on this application thread. */
  void preferThisThread() {
    callerThread = Thread.currentThread();
  }

  /** Without a prefix, caches of different names share keys, so the name is no part of this. */
  @Override
  public Object id() {
    return List.of(miss.cache().paddock(), StoreKey.of(key));
  }

  @Override
  public dev.paddock.Cache<?, ?> engine() {
    return miss.cache().engine();
  }

  @Override
  public Executor scope() {
    return requireNonNull(claim).scope();
  }

  @Override
  public @Nullable Object get(Supplier<@Nullable Object> loader, @Nullable Duration patience) {
    Claim mine = claim(patience);
    try {
      mine.granted().get();
    } catch (InterruptedException e) {
      // The method runs next, and reacts to the interrupt in its own way.
      Thread.currentThread().interrupt();
      mine.withdraw();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
    if (!mine.granted().join()) {
      return answer(mine);
    }
    mine.loadOnThisThread();
    Throwable failure = null;
    try {
      Cache.ValueWrapper found = storedMeanwhile(mine);
      return found != null ? found.get() : loader.get();
    } catch (Throwable e) {
      failure = e;
      throw e;
    } finally {
      mine.finish(failure).join();
    }
  }

  @Override
  public CompletableFuture<@Nullable Object> retrieve(
      Supplier<CompletableFuture<@Nullable Object>> loader, @Nullable Duration patience) {
    Claim mine = claim(patience);
    if (Thread.currentThread().equals(callerThread)) {
      // A load that is granted by now runs on this thread, with its thread-locals.
      mine.awaitReply();
    }
    CompletableFuture<@Nullable Object> result =
        mine.granted()
            .thenCompose(
                granted ->
                    granted ? load(mine, loader) : CompletableFuture.completedFuture(answer(mine)))
            .copy();
    // A copy, because cancelling the stage itself would skip a load that has just been granted.
    result.whenComplete((value, failure) -> mine.withdraw());
    return result;
  }

  private CompletableFuture<@Nullable Object> load(
      Claim mine, Supplier<CompletableFuture<@Nullable Object>> loader) {
    CompletableFuture<@Nullable Object> loaded = Workers.start(loader);
    return loaded
        .handle((value, failure) -> mine.finish(failure == null ? null : Workers.unwrap(failure)))
        .thenCompose(
            finished ->
                finished.handle(
                    (ignored, failure) -> {
                      if (failure != null
                          && Workers.unwrap(failure) instanceof RuntimeException error) {
                        putErrors.accept(error);
                      }
                      return true;
                    }))
        .thenCompose(ignored -> loaded);
  }

  private Claim claim(@Nullable Duration patience) {
    Claim next = new Claim(miss.cache(), key, isUnambiguous() ? miss.value() : null, patience);
    claim = next;
    impatient = patience != null;
    return next;
  }

  /** The engine cannot see a custom writer's values, so it grants loads of keys that have one. */
  private Cache.@Nullable ValueWrapper storedMeanwhile(Claim mine) {
    Cache.ValueWrapper found = isUnambiguous() ? null : readAgain();
    if (found != null) {
      mine.announce();
    }
    return found;
  }

  private Cache.@Nullable ValueWrapper readAgain() {
    byte[] value;
    try {
      value = miss.writer().readAgain(miss.cache().name(), miss.key());
    } catch (RuntimeException e) {
      // The application's own read was a miss, and that stands.
      return null;
    }
    return value == null || Arrays.equals(value, miss.value()) ? null : decoder.apply(value);
  }

  private @Nullable Object answer(Claim mine) {
    Object answer;
    try {
      answer = mine.answer().getNow(null);
    } catch (CompletionException | CancellationException e) {
      throw translate(Workers.unwrap(e));
    }
    if (answer instanceof byte[] payload) {
      Cache.ValueWrapper found =
          isUnambiguous() ? decoder.apply(AdoptedForm.bytes(payload)) : readAgain();
      if (found != null) {
        return found.get();
      }
    }
    throw answer instanceof UnstoredResult result ? result : new UnstoredResult(null);
  }

  /** Paddock's own exceptions reach only applications that have configured what causes them. */
  private RuntimeException translate(Throwable failure) {
    if (failure.getCause() instanceof Outcome.Failure failed) {
      return failed;
    }
    boolean configured =
        (failure instanceof TooManyLoadsException && configuration().loadLimit() != null)
            || (failure instanceof FillTimeoutException && (impatient || miss.cache().hasMaxWait()))
            || (failure instanceof LoadFailedException && !configuration().coolDown().isZero());
    return configured ? (RuntimeException) failure : new UnstoredResult(null);
  }

  @Override
  public void store(Runnable put) {
    requireNonNull(claim).capture(put);
  }

  @Override
  public boolean isHeldByThisThread() {
    return miss.cache().running(key).stream().anyMatch(Claim::expectsWriteFromThisThread);
  }

  @Override
  public boolean wasRefused() {
    Claim last = claim;
    return last != null && last.wasRefused();
  }

  @Override
  public boolean isUnambiguous() {
    return miss.writer().isDirect();
  }

  @Override
  public byte @Nullable [] snapshot(Object value) {
    try {
      return ByteUtils.getBytes(serializer().write(value));
    } catch (RuntimeException e) {
      // Results are often vetoed because they cannot be serialized.
      return null;
    }
  }

  @Override
  public @Nullable Object restore(byte[] snapshot) {
    return serializer().read(ByteBuffer.wrap(snapshot.clone()));
  }

  private SerializationPair<Object> serializer() {
    RedisCache cache =
        springCache instanceof RedisCache plain
            ? plain
            : new CacheGraph(springCache)
                .all(RedisCache.class)
                .filter(each -> each.getName().equals(miss.cache().name()))
                .findAny()
                .orElseThrow();
    return cache.getCacheConfiguration().getValueSerializationPair();
  }
}
