/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.internal.RedisError;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.AppKey.Found;
import dev.paddock.spring.boot.internal.redis.FactoryRoute;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import dev.paddock.spring.boot.internal.redis.JedisShardReads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Reads many of the application's keys with one {@code MGET}.
 *
 * <p>{@code MGET} reports a key of another type as missing, so the engine checks each missing key
 * with a {@code GET}, all concurrently. One {@code EXISTS} would be cheaper, but Paddock takes that
 * command on the application's client for the start of a delete.
 */
public final class MultiGet {
  /** Sends the command. Returns null if the keys must be read alone, as in a pipeline. */
  public interface Command {
    @Nullable List<byte @Nullable []> send(byte[][] keys);
  }

  /** The engine that checks the missing keys, and the route of its commands. */
  public record Engine(Protector protector, FactoryRoute route) {
    private CompletableFuture<Boolean> isAbsent(byte[] key) {
      return route.sendForPage(() -> protector.isAbsent(key));
    }
  }

  private MultiGet() {}

  /**
   * Returns what each key holds, in the order of the keys. An element is null if the caller must
   * read that key alone, because {@code MGET} is refused or the key may hold another type.
   *
   * @param engine null if the engine must not read these keys
   */
  public static List<@Nullable Found<byte[]>> read(
      List<byte[]> keys, Command mget, @Nullable Engine engine) {
    List<@Nullable Found<byte[]>> found = new ArrayList<>(Collections.nCopies(keys.size(), null));
    List<byte @Nullable []> values = sendUnlessRefused(mget, keys);
    if (values == null || values.size() != keys.size()) {
      return found;
    }
    Map<Integer, CompletableFuture<Boolean>> checks = new HashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      if (values.get(i) != null) {
        found.set(i, new Found<>(values.get(i)));
      } else if (engine != null) {
        checks.put(i, engine.isAbsent(keys.get(i)));
      }
    }
    checks.forEach((index, absent) -> found.set(index, absent.join() ? new Found<>(null) : null));
    return found;
  }

  /** Sends the {@code MGET} of a {@link Command}, or what takes its place on a Jedis Cluster. */
  public static @Nullable List<byte @Nullable []> send(
      RedisConnectionFactory factory, RedisConnection redis, byte[][] keys) {
    return FactoryTraits.isJedis(factory)
            && FactoryTraits.mayBeCluster(factory)
            && !redis.isPipelined()
        ? JedisShardReads.read(redis, keys)
        : redis.stringCommands().mGet(keys);
  }

  /** Returns null if an ACL, a proxy or the client does not allow the command on these keys. */
  private static @Nullable List<byte @Nullable []> sendUnlessRefused(
      Command mget, List<byte[]> keys) {
    try {
      return mget.send(keys.toArray(byte[][]::new));
    } catch (DataAccessException e) {
      RedisError error = RedisError.of(e);
      // A client that splits the command may send a GET for a key, which rejects another type.
      if (RedisError.isCommandRefused(e)
          || error == RedisError.CROSS_SLOT
          || error == RedisError.WRONG_TYPE) {
        return null;
      }
      throw e;
    }
  }
}
