/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.outbox;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.paddock.internal.RedisError;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.KeyDeleter;
import dev.paddock.spring.boot.internal.redis.dispatch.Outages;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Delivers the outbox rows of adopted caches with plain commands if Redis refuses scripts. */
final class ScriptlessDelivery {
  private final AdoptedStore store;
  private volatile boolean scriptsRefused;
  private volatile CompletableFuture<Generation> latestGeneration =
      completedFuture(Generation.UNKNOWN);

  ScriptlessDelivery(AdoptedStore store) {
    this.store = store;
  }

  boolean areScriptsRefused() {
    return scriptsRefused;
  }

  CompletionStage<Generation> fallBackToInfo(CompletionStage<Generation> byScript) {
    return byScript
        .whenComplete((read, failure) -> {
          if (failure == null || RedisError.isEvalRefused(failure)) {
            scriptsRefused = failure != null;
          }
        })
        .exceptionallyCompose(failure ->
            RedisError.isEvalRefused(failure) ? readGenerationFromInfo() : failedFuture(failure));
  }

  CompletionStage<?> evict(byte[] key) {
    return new KeyDeleter(store, store.route()).evict(List.of(KeyRange.key(key)), false);
  }

  /** Reads the server's {@link Generation} with INFO. Concurrent deliveries share one command. */
  private CompletionStage<Generation> readGenerationFromInfo() {
    if (latestGeneration.isDone() && store.usesSingleServer()) {
      latestGeneration =
          store
              .route()
              .<Properties>send(
                  null,
                  connection -> requireNonNull(connection.serverCommands().info()),
                  () -> connection -> connection.serverCommands().info())
              .thenApply(ScriptlessDelivery::generationOf)
              .exceptionallyCompose(failure ->
                  Outages.isOutage(failure)
                      ? failedFuture(failure)
                      : completedFuture(Generation.UNKNOWN));
    }
    return latestGeneration;
  }

  /** Derives a {@link Generation} from the run and replication IDs, as the Lua script does. */
  private static Generation generationOf(Properties info) {
    String ids =
        Stream.of("run_id", "master_replid")
            .filter(name -> !info.getProperty(name, "").matches("0*"))
            .map(name -> name + ":" + info.getProperty(name))
            .collect(Collectors.joining());
    return ids.isEmpty()
        ? Generation.UNKNOWN
        : new Generation(
            Long.parseUnsignedLong(RawValues.digest(ids.getBytes(US_ASCII)), 0, 16, 16), true);
  }
}
