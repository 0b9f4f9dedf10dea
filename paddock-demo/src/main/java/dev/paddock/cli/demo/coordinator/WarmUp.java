/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.coordinator;

import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * A round of reads that loads classes and opens connections before measurements begin.
 *
 * @param callers the number of callers in each process
 * @param timeoutMillis how long a strategy that does not use Paddock retries before it gives up
 */
public record WarmUp(Strategy strategy, int callers, long timeoutMillis) {
  /** A read timeout for rounds in which callers should never give up. */
  static final long LONG_TIMEOUT_MILLIS = 600_000;

  /** The callers per process in a lock's warm-up. Few are used, because they run one at a time. */
  private static final int LOCK_CALLERS = 2;

  private static final long LOCK_TIMEOUT_MILLIS = 300;

  /** Returns the warm-up rounds that cover the given strategies. */
  public static List<WarmUp> of(Collection<Strategy> used, Settings settings) {
    Set<Strategy> strategies = EnumSet.noneOf(Strategy.class);
    used.forEach(strategy -> strategies.add(strategyToWarmUp(strategy)));
    return strategies.stream()
        .map(strategy ->
            strategy == Strategy.TOKEN_RELEASE
                ? new WarmUp(strategy, LOCK_CALLERS, LOCK_TIMEOUT_MILLIS)
                : new WarmUp(strategy, settings.callers(), LONG_TIMEOUT_MILLIS))
        .toList();
  }

  /** Returns the strategy to warm up. Strategies with mostly the same code share a warm-up. */
  private static Strategy strategyToWarmUp(Strategy strategy) {
    return switch (strategy) {
      case UNPROTECTED, IN_PROCESS -> Strategy.UNPROTECTED;
      case RECIPE, RECIPE_PLAIN_DEL -> Strategy.RECIPE;
      case CHECK_THEN_SET, SETNX_THEN_EXPIRE, PLAIN_DEL, TOKEN_RELEASE -> Strategy.TOKEN_RELEASE;
      case PADDOCK_FRESH,
          PADDOCK_STALE,
          PADDOCK_SHORT_WAIT,
          PADDOCK_SHORT_TTL,
          PADDOCK_EARLY_REFRESH ->
          Strategy.PADDOCK_FRESH;
      case PADDOCK_ASIDE -> Strategy.PADDOCK_ASIDE;
      case PADDOCK_PROCESS_LIMIT, PADDOCK_FLEET_LIMIT -> Strategy.PADDOCK_FLEET_LIMIT;
    };
  }
}
