/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.spi.Environment;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Caches each shard's {@link Generation} for a second, to save a command per invalidation. */
final class GenerationCache {
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_SHARDS = 1024;

  private static final Object ALL_SHARDS = new Object();

  private final Environment env;
  private final Map<Object, Shard> shards = new ConcurrentHashMap<>();

  GenerationCache(Environment env) {
    this.env = env;
  }

  private record GenerationRead(CompletableFuture<Generation> reply, long sentNanos) {}

  private static final class Shard {
    volatile @Nullable GenerationRead latestRead;
    volatile boolean needsReadPerKey;
    private final Object lock = new Object();
    private final Set<Long> seenGenerationIds = new HashSet<>();
    private long currentGenerationId;

    /** If an earlier generation reappears, treats the shard as a proxy for several servers. */
    Generation observe(Generation generation) {
      synchronized (lock) {
        if (seenGenerationIds.size() >= MAX_SHARDS) {
          seenGenerationIds.clear();
        }
        boolean cameBack =
            !seenGenerationIds.add(generation.id()) && generation.id() != currentGenerationId;
        currentGenerationId = generation.id();
        if (cameBack || !generation.coversShard()) {
          needsReadPerKey = true;
        }
        return generation;
      }
    }
  }

  CompletableFuture<Generation> getOrRead(Object id, Supplier<CompletableFuture<Generation>> read) {
    Shard shard = getOrCreateShard(id);
    GenerationRead latest = shard.latestRead;
    if (latest == null
        || shard.needsReadPerKey
        || latest.reply.isCompletedExceptionally()
        || env.nanoTime() - latest.sentNanos > MAX_AGE_NANOS) {
      return refresh(id, read);
    }
    return joinReadOrRetry(shard, latest, read);
  }

  /** Reads the current generation of all shards. Concurrent callers may share one read. */
  CompletableFuture<Generation> readAllShards(Supplier<CompletableFuture<Generation>> read) {
    Shard all = getOrCreateShard(ALL_SHARDS);
    GenerationRead latest = all.latestRead;
    return latest == null || all.needsReadPerKey || latest.reply.isDone()
        ? refresh(ALL_SHARDS, read)
        : joinReadOrRetry(all, latest, read);
  }

  private static CompletableFuture<Generation> joinReadOrRetry(
      Shard shard, GenerationRead sharedRead, Supplier<CompletableFuture<Generation>> read) {
    // If the shared read fails, retry with this caller's key. The shared read used another caller's
    // key, and an ACL may deny only that key.
    return sharedRead
        .reply
        .handle((generation, error) -> error == null && !shard.needsReadPerKey)
        .thenCompose(usable -> usable ? sharedRead.reply : read.get());
  }

  CompletableFuture<Generation> refresh(Object id, Supplier<CompletableFuture<Generation>> read) {
    Shard shard = getOrCreateShard(id);
    CompletableFuture<Generation> reply = read.get().thenApply(shard::observe);
    shard.latestRead = new GenerationRead(reply, env.nanoTime());
    return reply;
  }

  private Shard getOrCreateShard(Object id) {
    if (shards.size() > MAX_SHARDS) {
      shards.clear();
    }
    return shards.computeIfAbsent(id, _ -> new Shard());
  }
}
