/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import dev.paddock.internal.protocol.ReadReply;
import dev.paddock.internal.store.StoreGateway;
import dev.paddock.spi.StoreKey;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the MGETs of one bulk read. While its chunks need no load, it reads the following chunks
 * ahead, so that their round trips overlap.
 */
final class ChunkReader {
  private static final int MAX_CHUNKS_AHEAD = 3;

  /** Limits the replies that Redis has to buffer. The previous chunk gives the estimate. */
  private static final long MAX_BYTES_AHEAD = 2 << 20;

  private final StoreGateway gateway;
  private final List<StoreKey> allKeys;
  private final int chunkSize;
  private final boolean mayReadAhead;

  /** The replies that were requested ahead, by the index of their chunk's first key. */
  private final Map<Integer, Function<StoreKey, CompletionStage<ReadReply>>> requestedChunks =
      new ConcurrentHashMap<>();

  /** The size of the current chunk's values. It reaches the limit if nothing may be read ahead. */
  private final AtomicLong chunkBytes = new AtomicLong(MAX_BYTES_AHEAD);

  ChunkReader(StoreGateway gateway, List<StoreKey> allKeys, int chunkSize, boolean mayReadAhead) {
    this.gateway = gateway;
    this.allKeys = allKeys;
    this.chunkSize = chunkSize;
    this.mayReadAhead = mayReadAhead;
  }

  /**
   * Returns the replies for a chunk.
   *
   * @param from the index of the chunk's first key
   * @param keys those of its keys that have to be read
   */
  Function<StoreKey, CompletionStage<ReadReply>> read(int from, List<StoreKey> keys) {
    var requested = requestedChunks.remove(from);
    var replies = requested != null ? requested : gateway.readAll(keys);
    long ahead = Math.min(MAX_CHUNKS_AHEAD, MAX_BYTES_AHEAD / (chunkBytes.getAndSet(0) + 1));
    for (int i = 1; mayReadAhead && i <= ahead && from + i * chunkSize < allKeys.size(); i++) {
      int start = from + i * chunkSize;
      if (!requestedChunks.containsKey(start)) {
        int end = Math.min(allKeys.size(), start + chunkSize);
        requestedChunks.put(start, gateway.readAll(allKeys.subList(start, end)));
      }
    }
    return replies;
  }

  void onReply(@Nullable ReadReply reply) {
    if (reply instanceof ReadReply.Found found) {
      chunkBytes.addAndGet(found.entry().payload().length);
    } else {
      chunkBytes.addAndGet(MAX_BYTES_AHEAD);
    }
  }

  /** Drops what was read ahead, because it would grow old during a load. */
  void onLoad() {
    chunkBytes.addAndGet(MAX_BYTES_AHEAD);
    requestedChunks.clear();
  }
}
