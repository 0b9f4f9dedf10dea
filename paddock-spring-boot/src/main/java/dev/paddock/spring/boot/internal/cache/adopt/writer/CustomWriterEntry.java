/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.spring.boot.internal.ThreadUtils;
import dev.paddock.spring.boot.internal.cache.load.ExpectedPut;
import dev.paddock.spring.boot.internal.cache.transaction.WriteTiming;
import dev.paddock.spring.boot.internal.redis.dispatch.CallerThreadScope;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/** A cache miss in an adopted cache that has a custom writer or connection factory. */
@SuppressWarnings("FutureReturnValueIgnored") // The futures of a Grant never fail.
public final class CustomWriterEntry extends WriterEntry implements AppKey.SignalledValue<Object> {
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(1);

  private final Function<byte[], Cache.@Nullable ValueWrapper> decoder;

  /** Whether the lease request could not reach Redis, so another command might time out too. */
  private boolean leaseRequestFailed;

  public CustomWriterEntry(
      ReadObserver.Reply miss,
      WriteTiming putTiming,
      Function<byte[], Cache.@Nullable ValueWrapper> decoder) {
    super(miss, putTiming, SharingScope.FLEET);
    this.decoder = decoder;
  }

  @Override
  public byte[] engineKey() {
    return writerKey.writer().engineKey(writerKey.key());
  }

  @Override
  public SignalledValue<Object> signalledValue() {
    return this;
  }

  @Override
  public Claim claim(Supplier<Claim> claim, boolean blocking, boolean refresh) {
    try (CallerThreadScope thread = writerKey.writer().route().openCallerThreadScope()) {
      Claim made = claim.get();
      thread.sendUntil(made.answer()::isDone);
      if (thread.outageFailure() != null) {
        leaseRequestFailed = true;
        sharingScope = SharingScope.CALLER;
      }
      return made;
    }
  }

  @Override
  public boolean needsReread(Claim claim, Grant grant) {
    return !leaseRequestFailed;
  }

  @Override
  public @Nullable Found<Object> decode(byte[] signal) {
    byte[] value;
    try {
      value = writerKey.readValue();
    } catch (RuntimeException e) {
      return null;
    }
    return value == null || Arrays.equals(value, unreadableBytes())
        ? null
        : toFound(decoder.apply(value));
  }

  @Override
  public @Nullable Found<Object> readAgain() {
    try {
      return decode(new byte[0]);
    } catch (RuntimeException e) {
      return null;
    }
  }

  @Override
  protected ResultStorer storerForGrantedLoad(ActiveLoad load) {
    CompletableFuture<Boolean> current =
        leaseRequestFailed ? completedFuture(false) : writerKey.startChangeCheck();
    ExpectedPut.FillAction fill =
        (value, ttl) -> {
          if (current.join()) {
            load.writeAndNotify(() -> write(value, ttl));
          } else {
            load.discardValue();
          }
        };
    return newSynchronousStorer(put -> ExpectedPut.runAndIntercept(this, load, fill, put));
  }

  private boolean write(byte[] value, @Nullable Duration ttl) {
    WriterBinding writer = writerKey.writer();
    String name = writerKey.cache().name();
    if (writer.targetWritesInBackground()) {
      ThreadUtils.awaitQuietly(
          writer.target().store(name, writerKey.key(), value, ttl), WRITE_TIMEOUT);
    } else {
      writer.target().put(name, writerKey.key(), value, ttl);
    }
    return true;
  }

  @Override
  @SuppressWarnings("removal") // Only remove() exists in both Spring Data Redis 3 and 4.
  public Runnable evictionTask() {
    WriterKey key = writerKey;
    return () -> key.writer().writerWithoutStats().remove(key.cache().name(), key.key());
  }
}
