/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

/**
 * Decides what a caller without a stale value gets when it times out, its load is rejected, or
 * another caller's load fails. Set it with {@link CacheBuilder#otherwise} or {@link
 * CallOptions#otherwise(Otherwise)}.
 *
 * <pre>{@code
 * Cache<Long, String> titles =
 *     paddock
 *         .<Long, String>cache("titles", Codecs.string())
 *         .otherwise(Otherwise.fallback(id -> "Untitled"))
 *         .build();
 * }</pre>
 *
 * <p>It does not apply when the caller's own loader throws. That caller gets a {@link
 * LoadFailedException}.
 */
public sealed interface Otherwise<K, V> {

  /**
   * Throws a {@link FillTimeoutException}, {@link LoadFailedException} or {@link
   * TooManyLoadsException}, depending on the reason. This is the default.
   */
  static <K, V> Otherwise<K, V> fail() {
    return new Fail<>();
  }

  /**
   * Returns the result of a fallback function, without caching it.
   *
   * @param function returns a substitute value or null. It runs on the caller's thread, or on the
   *     executor for an asynchronous call, and its exceptions reach the caller.
   */
  static <K, V> Otherwise<K, V> fallback(Fallback<? super K, ? extends V> function) {
    return new UseFallback<>(requireNonNull(function, "function"));
  }

  /**
   * Lets one caller that has waited for {@code maxWait} run its own loader alongside the slow load.
   * Each lease allows one such <em>degraded load</em> across all processes. Other callers, and
   * other kinds of failure, are handled as with {@link #fail()}.
   */
  static <K, V> Otherwise<K, V> loadDegraded() {
    return new LoadDegraded<>();
  }

  /** Supplies a substitute for a value that is not available. */
  @FunctionalInterface
  interface Fallback<K, V> {
    /** Returns a substitute value for the key, or null. */
    @Nullable V apply(K key);
  }

  /** See {@link Otherwise#fail()}. */
  record Fail<K, V>() implements Otherwise<K, V> {}

  /**
   * See {@link Otherwise#fallback}.
   *
   * @param function supplies the substitute
   */
  record UseFallback<K, V>(Fallback<? super K, ? extends V> function) implements Otherwise<K, V> {}

  /** See {@link Otherwise#loadDegraded()}. */
  record LoadDegraded<K, V>() implements Otherwise<K, V> {}
}
