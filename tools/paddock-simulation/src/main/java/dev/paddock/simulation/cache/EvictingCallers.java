/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import dev.paddock.Cache;
import dev.paddock.CallOptions;
import dev.paddock.Loader;
import dev.paddock.internal.cache.load.call.AsyncCall;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.simulation.world.Machine;
import dev.paddock.spi.StoreKey;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads one of Paddock's own caches as a thread that has just evicted the key. The API treats only
 * blocking calls that way, and a run has one thread, so this class starts the engine's call itself.
 */
public final class EvictingCallers {
  private EvictingCallers() {}

  public static CompletableFuture<@Nullable String> get(
      Cache<String, String> cache,
      Machine machine,
      String key,
      Loader<String, String> loader,
      CallOptions<String, String> options) {
    try {
      Method storeKeyOf = cache.getClass().getDeclaredMethod("storeKey", Object.class);
      Field readPath = cache.getClass().getDeclaredField("readPath");
      Method start = readPath.getType().getDeclaredMethod("start", Call.class);
      storeKeyOf.setAccessible(true);
      readPath.setAccessible(true);
      start.setAccessible(true);
      StoreKey storeKey = (StoreKey) storeKeyOf.invoke(cache, key);
      AsyncCall<String, String> call =
          new AsyncCall<>(
              key, storeKey, loader, options, machine.nanoTime(), false, machine.executor());
      call.setLoadsAlone(true);
      start.invoke(readPath.get(cache), call);
      return call.resultFuture();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the engine starts its calls in another way", e);
    }
  }
}
