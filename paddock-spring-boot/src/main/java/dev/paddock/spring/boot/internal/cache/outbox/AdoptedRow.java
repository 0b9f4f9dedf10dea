/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.Sha256;
import dev.paddock.internal.cache.adopt.Deleter;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.jdbc.OutboxTransaction;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.writer.AdoptedWrites;
import dev.paddock.spring.boot.internal.cache.adopt.writer.WriterRegistry;
import dev.paddock.spring.boot.internal.redis.ClusterPrimaries;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTransport;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.util.ByteUtils;

/**
 * A custom outbox row, for a change of an adopted cache that the engine cannot deliver by itself.
 * The payload starts with a kind byte and the cache's name (length and UTF-8 bytes). A put then has
 * the SHA-256 of its value. The key or pattern comes last.
 *
 * <p>The payload of a clear that keeps some values also has their count, keys and digests. Such a
 * payload is only used in memory.
 *
 * @param keptDigests the SHA-256 of each value that the delivery must not delete, by key
 */
record AdoptedRow(String cacheName, KeyRange range, Map<KeyRange, byte[]> keptDigests) {
  private static final byte KIND_EVICT = 'K';
  private static final byte KIND_CLEAR = 'C';
  private static final byte KIND_PUT = 'P';
  private static final byte KIND_CLEAR_KEEPING_KEYS = 'S';
  private static final int DIGEST_BYTES = 32;
  private static final int READ_BATCH_SIZE = 250;

  /** Inserts a row that evicts a range. Its delivery skips a key that still holds {@code value}. */
  static void insert(
      OutboxTransaction rows, AdoptedCache cache, KeyRange range, byte @Nullable [] value)
      throws SQLException {
    AdoptedRow row =
        new AdoptedRow(
            cache.name(), range, value == null ? Map.of() : Map.of(range, Sha256.digest(value)));
    rows.custom(cache.engine(), AdoptedForm.leaseKey(range.bytes()), row.payload());
  }

  byte[] payload() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    if (range.isPattern()) {
      out.write(keptDigests.isEmpty() ? KIND_CLEAR : KIND_CLEAR_KEEPING_KEYS);
    } else {
      out.write(keptDigests.isEmpty() ? KIND_EVICT : KIND_PUT);
    }
    byte[] name = cacheName.getBytes(UTF_8);
    out.writeBytes(encodeInt(name.length));
    out.writeBytes(name);
    if (range.isPattern() && !keptDigests.isEmpty()) {
      out.writeBytes(encodeInt(keptDigests.size()));
    }
    keptDigests.forEach((key, digest) -> {
      if (range.isPattern()) {
        out.writeBytes(encodeInt(key.text().length()));
        out.writeBytes(key.bytes());
      }
      out.writeBytes(digest);
    });
    out.writeBytes(range.bytes());
    return out.toByteArray();
  }

  static AdoptedRow fromPayload(byte[] bytes) {
    ByteBuffer payload = ByteBuffer.wrap(bytes);
    byte kind = payload.get();
    String name = new String(readBytes(payload, payload.getInt()), UTF_8);
    Map<KeyRange, byte[]> kept = new HashMap<>();
    for (int left = kind == KIND_CLEAR_KEEPING_KEYS ? payload.getInt() : 0; left > 0; left--) {
      kept.put(
          KeyRange.key(readBytes(payload, payload.getInt())), readBytes(payload, DIGEST_BYTES));
    }
    byte[] digest = readBytes(payload, kind == KIND_PUT ? DIGEST_BYTES : 0);
    byte[] rest = readBytes(payload, payload.remaining());
    KeyRange range =
        kind == KIND_EVICT || kind == KIND_PUT ? KeyRange.key(rest) : KeyRange.pattern(rest);
    return new AdoptedRow(name, range, kind == KIND_PUT ? Map.of(range, digest) : kept);
  }

  void deliver(AdoptedStore store) {
    WriterRegistry writers = WriterRegistry.of(store);
    for (AdoptedWrites writes : writers.of(cacheName)) {
      if (!range.isPattern()) {
        if (keptDigests.isEmpty() || !isKeptValue(range, writes.readStoredValue(range.bytes()))) {
          writes.evictAndConfirm(range);
        }
      } else if (keptDigests.isEmpty() || !writes.writer().allowsDirectAccess()) {
        // Clear everything: there is nothing to keep, or a custom writer's clear cannot skip keys.
        writes.evictAndConfirm(range);
      } else {
        clearExcept(
            writers.newDeleter(store.route(), cacheName),
            () -> findIntactKeys(writes, store.route()));
      }
    }
    if (range.isPattern()) {
      // Keep the row if a shard was skipped, because a replay in memory would not survive a crash.
      ClusterPrimaries.checkNoneSkipped(store.route()).join();
    }
  }

  /** Delivers this row for a relay, which may be repeating a delivery that failed. */
  void deliverAgain(AdoptedStore store) {
    if (range.isPattern()) {
      WriterRegistry.of(store).of(cacheName).forEach(writes -> writes.repeatClear(range));
    } else {
      deliver(store);
    }
  }

  /** Delivers this row on a spare connection, without calling any custom cache writer. */
  void deliver(WriterRegistry writers, FactoryRoute spareRoute) {
    if (range.isPattern()) {
      Deleter deleter = writers.newDeleter(spareRoute, cacheName).scanning();
      deleter.checkBeforeClear(range).toCompletableFuture().join();
      clearExcept(deleter, Set::of);
    } else if (keptDigests.isEmpty() || !checkKeptValue(spareRoute, range).join()) {
      writers
          .newDeleter(spareRoute, cacheName)
          .evict(List.of(range), true)
          .toCompletableFuture()
          .join();
    }
  }

  /**
   * Clears the range, apart from the keys that {@code keysToKeep} returns. Revokes leases first, so
   * that an earlier load cannot overwrite a value after {@code keysToKeep} has checked it.
   */
  private void clearExcept(Deleter deleter, Supplier<Set<KeyRange>> keysToKeep) {
    deleter.revokeAll(range.bytes(), key -> false).toCompletableFuture().join();
    Set<KeyRange> kept = keysToKeep.get();
    Deleter.ClearGuard guard =
        new Deleter.ClearGuard() {
          @Override
          public List<byte[]> beginBatch(List<byte[]> found) {
            return found.stream().filter(key -> !kept.contains(KeyRange.key(key))).toList();
          }
        };
    deleter.deleteAll(range.bytes(), guard).toCompletableFuture().join();
  }

  /** Waits for pending puts, and returns the keys whose values still match {@code keptDigests}. */
  private Set<KeyRange> findIntactKeys(AdoptedWrites writes, FactoryRoute route) {
    Set<KeyRange> intactKeys = new HashSet<>();
    for (Iterator<KeyRange> keys = keptDigests.keySet().iterator(); keys.hasNext(); ) {
      Map<KeyRange, CompletableFuture<Boolean>> reads = new HashMap<>();
      while (keys.hasNext() && reads.size() < READ_BATCH_SIZE) {
        KeyRange key = keys.next();
        WriteSequencer.Pending pending = writes.cache().writeSequencer().pending(key.bytes());
        if (pending == null || pending.whenSettled().join()) {
          reads.put(key, checkKeptValue(route, key));
        }
      }
      reads.values().removeIf(held -> !held.join());
      intactKeys.addAll(reads.keySet());
    }
    return intactKeys;
  }

  private CompletableFuture<Boolean> checkKeptValue(FactoryRoute route, KeyRange key) {
    return new FactoryTransport(route, false)
        .get(key.bytes())
        .thenApply(stored -> isKeptValue(key, stored))
        .toCompletableFuture();
  }

  private boolean isKeptValue(KeyRange key, byte @Nullable [] storedValue) {
    return storedValue != null && Arrays.equals(Sha256.digest(storedValue), keptDigests.get(key));
  }

  private static byte[] encodeInt(int value) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
  }

  private static byte[] readBytes(ByteBuffer payload, int length) {
    ByteBuffer part = payload.slice(payload.position(), length);
    payload.position(payload.position() + length);
    return ByteUtils.getBytes(part);
  }
}
