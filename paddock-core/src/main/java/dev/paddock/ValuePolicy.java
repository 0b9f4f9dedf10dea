/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells {@link CacheAside#getWith} which stored values are hits, and how long a loaded value lives.
 *
 * <pre>{@code
 * ValuePolicy<List<Menu>> menus =
 *     ValuePolicy.<List<Menu>>of(List.class)
 *         .hitIf(list -> !list.isEmpty())
 *         .timeToLive(Duration.ofHours(1));
 * }</pre>
 *
 * <p>Instances are immutable. Their functions run on the calling thread, possibly several times in
 * one call, and never receive null.
 */
public final class ValuePolicy<T> {
  /** The TTL that means "do not store this value". Any TTL below 1 ms has that effect. */
  public static final Duration DO_NOT_STORE = Duration.ZERO;

  private static final Duration MIN_TTL = Duration.ofMillis(1);

  private final Class<? super T> type;
  private final Predicate<T> hitCondition;
  private final @Nullable Function<? super T, Duration> ttlFunction;

  private ValuePolicy(
      Class<? super T> type,
      Predicate<T> hitCondition,
      @Nullable Function<? super T, Duration> ttlFunction) {
    this.type = type;
    this.hitCondition = hitCondition;
    this.ttlFunction = ttlFunction;
  }

  /**
   * Returns a policy under which a stored value of another type is a miss. It sets no TTL.
   *
   * @param <T> the type of the values. Its type arguments, such as a list's, are not checked
   * @throws IllegalArgumentException if the type is primitive
   */
  public static <T> ValuePolicy<T> of(Class<? super T> type) {
    if (requireNonNull(type, "type").isPrimitive()) {
      throw new IllegalArgumentException(
          "values cannot have the primitive type " + type + "; use its wrapper");
    }
    return new ValuePolicy<>(type, value -> true, null);
  }

  /**
   * Returns a policy whose hits must also pass a test. A stored value that fails it is a miss, and
   * is replaced. A loaded value that fails it is returned, but not stored.
   */
  public ValuePolicy<T> hitIf(Predicate<? super T> test) {
    return new ValuePolicy<>(
        type, this.hitCondition.and(requireNonNull(test, "test")), ttlFunction);
  }

  /**
   * Returns a policy with the same TTL for every value, in place of any earlier TTL.
   *
   * @throws IllegalArgumentException if the TTL is below 1 ms
   */
  public ValuePolicy<T> timeToLive(Duration timeToLive) {
    if (requireNonNull(timeToLive, "timeToLive").compareTo(MIN_TTL) < 0) {
      throw new IllegalArgumentException("timeToLive must be at least 1 ms, is " + timeToLive);
    }
    return timeToLiveFrom(value -> timeToLive);
  }

  /**
   * Returns a policy that computes the TTL from the loaded value, in place of any earlier TTL.
   *
   * @param timeToLive returns the TTL or {@link #DO_NOT_STORE}, but never null
   */
  public ValuePolicy<T> timeToLiveFrom(Function<? super T, Duration> timeToLive) {
    return new ValuePolicy<>(type, hitCondition, requireNonNull(timeToLive, "timeToLive"));
  }

  /** Returns whether a stored value has this policy's type and passes its tests. */
  @SuppressWarnings("unchecked") // The class is checked, but its type arguments cannot be.
  public boolean isHit(@Nullable Object stored) {
    return type.isInstance(stored) && hitCondition.test((T) requireNonNull(stored));
  }

  /** Returns the TTL of a loaded value, {@link #DO_NOT_STORE}, or null if this policy sets none. */
  public @Nullable Duration timeToLiveOf(T loaded) {
    if (!isHit(loaded)) {
      return DO_NOT_STORE;
    }
    if (ttlFunction == null) {
      return null;
    }
    Duration computed =
        requireNonNull(ttlFunction.apply(loaded), "the function of timeToLiveFrom returned null");
    return computed.compareTo(MIN_TTL) < 0 ? DO_NOT_STORE : computed;
  }
}
