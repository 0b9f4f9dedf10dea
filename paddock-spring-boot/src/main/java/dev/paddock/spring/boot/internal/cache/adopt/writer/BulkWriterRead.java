/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey.Found;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.GuardedRead;
import dev.paddock.spring.boot.internal.cache.adopt.engine.MultiGet;
import dev.paddock.spring.boot.internal.cache.adopt.engine.TtlRead;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver.ReadOutcome;
import dev.paddock.spring.boot.internal.cache.adopt.writer.ReadObserver.Reply;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Reads many keys of a protected cache with one command, in place of Spring's own writer. */
public final class BulkWriterRead {
  private record Unread(int index, WriterKey writerKey, @Nullable NearRead near) {}

  private final WriterBinding writer;
  private final AdoptedCache cache;

  private BulkWriterRead(WriterBinding writer, AdoptedCache cache) {
    this.writer = writer;
    this.cache = cache;
  }

  /** Returns null unless the cache is protected, and its writer's read is just a {@code GET}. */
  public static @Nullable BulkWriterRead of(WriterDispatcher dispatcher, String name) {
    WriterBinding writer = dispatcher.writer();
    AdoptedCache cache = dispatcher.cache(name);
    return cache == null
            || cache.unprotectedMode() != null
            || !writer.allowsDirectAccess()
            || writer.route().hasAddressChanged()
            || SpringInternals.mayLockDuringLoad(writer.target())
        ? null
        : new BulkWriterRead(writer, cache);
  }

  /**
   * Returns each key's reply, or null for a key that the caller must read through its cache. If
   * Redis fails, throws the same exception as a single read.
   */
  public List<@Nullable Reply> read(List<byte[]> keys) {
    OutboxDeliveries.await();
    List<@Nullable Reply> replies = new ArrayList<>(Collections.nCopies(keys.size(), null));
    List<Unread> unread = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      WriterKey writerKey = new WriterKey(writer, cache, keys.get(i));
      if (!needsSingleRead(writerKey)) {
        NearRead near = NearRead.start(writerKey, false);
        byte[] copy = near == null ? null : near.takeCopy();
        if (copy == null) {
          unread.add(new Unread(i, writerKey, near));
        } else {
          replies.set(i, new Reply(writerKey, copy, ReadOutcome.SUCCEEDED));
        }
      }
    }
    TtlRead ttls = new TtlRead(writer.store().factory());
    List<@Nullable Found<byte[]>> found = unread.isEmpty() ? List.of() : readRedis(unread, ttls);
    for (int i = 0; i < found.size(); i++) {
      Found<byte[]> stored = found.get(i);
      if (stored != null) {
        Unread key = unread.get(i);
        StaleRead staleRead = StaleRead.of(key.writerKey);
        Reply reply =
            staleRead == null
                ? new Reply(key.writerKey, stored.value(), ReadOutcome.SUCCEEDED)
                : staleRead.toReply(stored.value(), ttls.millisLeft(i));
        replies.set(key.index, record(key, reply));
      }
    }
    return replies;
  }

  /** A single read waits for this process's writes, and hides a value that is being replaced. */
  private boolean needsSingleRead(WriterKey writerKey) {
    return cache.writeSequencer().pending(writerKey.key()) != null
        || ActiveLoad.isReloadingKey(writerKey::id);
  }

  private List<@Nullable Found<byte[]>> readRedis(List<Unread> keys, TtlRead ttls) {
    WriterKey first = keys.getFirst().writerKey;
    List<byte[]> names = keys.stream().map(key -> key.writerKey.key()).toList();
    MultiGet.Engine engine = new MultiGet.Engine(cache.protector(), writer.route());
    return new GuardedRead(
            cache.protector(), first.circuitBreaker(), true, writer.route(), first.key(), () -> {})
        .read(() -> MultiGet.read(names, all -> sendMget(all, ttls), engine));
  }

  private @Nullable List<byte @Nullable []> sendMget(byte[][] keys, TtlRead ttls) {
    RedisConnectionFactory factory = writer.store().factory();
    try (RedisConnection connection = factory.getConnection()) {
      return writer.keepsStaleValuesFor(cache).isZero()
          ? MultiGet.send(factory, connection, keys)
          : ttls.send(connection, _ -> MultiGet.send(factory, connection, keys), keys);
    }
  }

  private Reply record(Unread key, Reply reply) {
    cache.protector().onRead(key.writerKey.key(), reply.value() != null);
    if (key.near != null) {
      key.near.onReply(reply.value());
    }
    return reply.counted();
  }
}
