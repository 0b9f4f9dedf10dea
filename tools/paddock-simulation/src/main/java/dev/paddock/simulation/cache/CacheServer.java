/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static dev.paddock.simulation.cache.CacheWorld.KEY;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.simulation.plan.Step;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.World;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.RedisRequest;
import org.jspecify.annotations.Nullable;

/** The Redis of a cache simulation, and the {@link FillRules} that check its one observed key. */
final class CacheServer {
  final InMemoryRedis redis;
  final StoreKey valueKey;
  private final World world;
  private final DrawnOptions settings;

  /** The protocol checks, or null until a request reveals the key of the lease record. */
  private @Nullable FillRules rules;

  CacheServer(World world, DrawnOptions settings) {
    this.world = world;
    this.settings = settings;
    redis = world.servers.get(0);
    valueKey = settings.redisKey(KEY);
  }

  void before(RedisRequest request) {
    if (rules == null && request.keys().size() == 2 && isRelevant(request)) {
      rules =
          new FillRules(
              world, redis, valueKey, StoreKey.of(request.keys().get(1)), settings.adopted);
    }
    if (rules != null) {
      rules.before(request);
    }
  }

  void after(RedisRequest request, @Nullable Object reply, @Nullable RedisReplyException error) {
    if (rules != null && isRelevant(request)) {
      rules.after(request, reply, error);
    }
  }

  private boolean isRelevant(RedisRequest request) {
    return request.keys().isEmpty()
        || (!request.name().equals("MGET") && StoreKey.of(request.keys().get(0)).equals(valueKey));
  }

  void onDataLost(boolean rolledBack) {
    if (rules != null) {
      if (rolledBack) {
        rules.onRollback();
      } else {
        rules.onDataLost();
      }
    }
  }

  void beforeClockJump() {
    if (rules != null) {
      rules.beforeClockJump();
    }
  }

  /** Simulates Redis evicting tag keys, the lease or the value. Does nothing on a replica. */
  void evict(Step step) {
    if (rules != null && !redis.isReadOnly()) {
      if (settings.tagged && step.amount() % 3 > 0) {
        redis.snapshot().keySet().stream()
            .filter(
                key -> key.toString().startsWith(step.amount() % 3 == 1 ? "pdk:tag:" : "pdk:all:"))
            .forEach(key -> redis.command("DEL", key.bytes()));
      } else if (step.amount() % 2 == 0) {
        redis.command("DEL", rules.leaseKey().bytes());
        rules.onDataLost();
      } else {
        redis.command("DEL", valueKey.bytes());
      }
    }
  }

  /** Deletes the lease as an application's eviction does. Returns false if Redis refuses. */
  boolean revokeAdoptedLease() {
    if (!tryCommand("DEL", AdoptedForm.leaseKey(valueKey.bytes()))) {
      return false;
    }
    if (rules != null) {
      rules.onDataLost();
    }
    return true;
  }

  /** Runs a command as the application would, and returns false if the server rejects it. */
  boolean tryCommand(Object... words) {
    try {
      redis.command(words);
    } catch (RedisReplyException e) {
      return false;
    }
    world.trace.add("app", () -> words[0] + " " + RedisText.text((byte[]) words[1]));
    return true;
  }

  /** Returns the load start time in the stored value's header, or 0 if there is no header. */
  long loadStartMillis() {
    KeyState state = redis.state(valueKey);
    String text = state == null ? null : state.string();
    return text == null || FillRules.Header.of(state) == null
        ? 0
        : Long.parseLong(text.substring(32, 48));
  }

  /** Returns whether the value has been fresh since that time, and stays so for another second. */
  boolean isFreshSince(long nanos) {
    return rules != null && rules.freshSinceNanos() <= nanos && rules.isFreshFor(1_000);
  }

  /** Checks that the number of loads that ran under a lease does not exceed the grants (I10). */
  void checkGranted(int loads) {
    if (rules != null && loads > rules.grantCount()) {
      world.reportViolation(
          Invariant.I10,
          loads + " loads under a lease, but only " + rules.grantCount() + " grants");
    }
  }
}
