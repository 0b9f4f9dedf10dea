/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.jdbc.OutboxTransaction;
import dev.paddock.redis.AdoptedForm;
import dev.paddock.redis.internal.RedisDeleter;
import dev.paddock.spring.boot.internal.OutboxRecorder;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.connection.FactoryTransport;
import dev.paddock.spring.boot.internal.connection.SpareRoute;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.util.ByteUtils;

/**
 * The outbox rows of the adopted caches on one connection factory. What the engine cannot deliver
 * is a custom row, whose stored payload is a kind byte, the length and UTF-8 bytes of the cache's
 * name, for a put the SHA-256 of its value, and the key or pattern.
 */
public final class AdoptedOutbox {
  private static final byte KEY = 'K';
  private static final byte PATTERN = 'C';
  private static final byte PUT = 'P';
  private static final int DIGEST_BYTES = 32;

  private final AdoptedStore store;

  /** Weak, because applications may create managers on demand. */
  private final Set<WriterBinding> customWriters =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  final HeldPuts heldPuts = new HeldPuts();

  private volatile @Nullable WriterBinding standardWriter;
  private volatile OutboxRecorder recorder = OutboxRecorder.NONE;

  AdoptedOutbox(AdoptedStore store) {
    this.store = store;
  }

  void register(WriterBinding writer) {
    if (writer.isDirect()) {
      standardWriter = writer;
    } else {
      customWriters.add(writer);
    }
  }

  /** False if only cache-asides use the store. */
  public boolean hasWriters() {
    return standardWriter != null || hasCustomWriters();
  }

  public boolean hasCustomWriters() {
    return !customWriters.isEmpty();
  }

  boolean isRecording() {
    return !OutboxRecorder.NONE.equals(recorder);
  }

  OutboxRecorder recorder() {
    return recorder;
  }

  public void recordIn(OutboxRecorder recorder) {
    this.recorder = recorder;
  }

  void recordEviction(AdoptedCache cache, KeyRange range, boolean direct) {
    recorder.recordEviction(
        cache.name(),
        cache.engine(),
        range.isPattern() ? null : range::bytes,
        rows -> {
          if (direct && !range.isPattern()) {
            rows.invalidate(cache.engine(), range.bytes());
          } else {
            insert(rows, cache, range.isPattern() ? PATTERN : KEY, new byte[0], range.bytes());
          }
        });
  }

  /** Records a put that precedes the commit. Delivery evicts any value but this one. */
  void recordPut(AdoptedCache cache, byte[] key, byte[] value) {
    recorder.record(rows -> insert(rows, cache, PUT, digest(value), key));
  }

  private static void insert(
      OutboxTransaction rows, AdoptedCache cache, byte kind, byte[] digest, byte[] key)
      throws SQLException {
    byte[] name = cache.name().getBytes(UTF_8);
    ByteBuffer payload =
        ByteBuffer.allocate(1 + Integer.BYTES + name.length + digest.length + key.length);
    payload.put(kind).putInt(name.length).put(name).put(digest).put(key);
    rows.custom(cache.engine(), AdoptedForm.leaseKey(key), payload.array());
  }

  /**
   * A custom row.
   *
   * @param kept the digest of a value that is to stay, or no bytes
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  public record Row(String cache, KeyRange range, byte[] kept) {

    public static Row of(byte[] bytes) {
      ByteBuffer payload = ByteBuffer.wrap(bytes);
      byte kind = payload.get();
      String name = new String(take(payload, payload.getInt()), UTF_8);
      byte[] kept = take(payload, kind == PUT ? DIGEST_BYTES : 0);
      byte[] key = take(payload, payload.remaining());
      return new Row(name, kind == PATTERN ? KeyRange.pattern(key) : KeyRange.key(key), kept);
    }

    private boolean isPut() {
      return kept.length > 0;
    }

    private boolean keeps(byte @Nullable [] stored) {
      return stored != null && Arrays.equals(digest(stored), kept);
    }
  }

  public void deliver(Row row) {
    AdoptedCache cache = store.cache(row.cache);
    List<WriterBinding> writers = new ArrayList<>(customWriters);
    Optional.ofNullable(standardWriter).ifPresent(writers::add);
    if (cache == null || writers.isEmpty()) {
      throw new IllegalStateException("this process has not adopted cache " + row.cache);
    }
    for (WriterBinding writer : writers) {
      AdoptedRead read = new AdoptedRead(writer, cache, row.range.bytes());
      if (!row.keeps(row.isPut() && read.settle() ? read.readAgain() : null)) {
        new AdoptedWrites(writer, cache).deleteNow(row.range);
      }
    }
  }

  /** Delivers a row of the standard writer on another connection than the application's. */
  public void deliver(Row row, FactoryRoute spare) {
    byte[] key = row.range.bytes();
    if (row.isPut()
        && row.keeps(new FactoryTransport(spare, false).get(key).toCompletableFuture().join())) {
      return;
    }
    Deleter deleter = deleterOn(spare, row.cache);
    if (row.range.isPattern()) {
      deleter.revokeAll(key, spared -> false).toCompletableFuture().join();
      deleter.deleteAll(key, RedisDeleter.EVERYTHING).toCompletableFuture().join();
    } else {
      deleter.revoke(key, null, null).toCompletableFuture().join();
      deleter.delete(key, null).toCompletableFuture().join();
    }
  }

  private Deleter deleterOn(FactoryRoute spare, String cache) {
    WriterBinding writer = standardWriter;
    if (writer == null) {
      throw new IllegalStateException("this process has not adopted cache " + cache);
    }
    return new FactoryDeleter(writer, spare, cache, count -> {});
  }

  /**
   * Sends the writes that the application's connection has not confirmed on a new one, as
   * evictions. The caller runs the last step to close that connection.
   */
  public CompletableFuture<?> finishOnSpare(Consumer<Runnable> lastStep) {
    List<AdoptedCache> unfinished = store.caches().filter(each -> !each.writes().isIdle()).toList();
    SpareRoute spare =
        unfinished.isEmpty() || standardWriter == null ? null : SpareRoute.of(store.factory());
    if (spare == null) {
      return CompletableFuture.completedFuture(true);
    }
    lastStep.accept(spare::close);
    return CompletableFuture.allOf(
        unfinished.stream()
            .map(cache -> cache.writes().finishWith(deleterOn(spare.route(), cache.name())))
            .toArray(CompletableFuture[]::new));
  }

  private static byte[] take(ByteBuffer payload, int length) {
    ByteBuffer part = payload.slice(payload.position(), length);
    payload.position(payload.position() + length);
    return ByteUtils.getBytes(part);
  }

  private static byte[] digest(byte[] value) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(value);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
