/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.paddock.internal.OptionWording;
import dev.paddock.internal.cache.StoreCacheAside;
import dev.paddock.internal.cache.adopt.RawValues;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Configures a {@link CacheAside} in plain Java. Every option has a default.
 *
 * <pre>{@code
 * CacheAside<String, String> names =
 *     paddock.cacheAside("names", Codecs.string()).loadLimit("database", 20).build();
 * }</pre>
 *
 * <p>Each option can be set once. A builder is not thread-safe.
 */
public final class CacheAsideBuilder<V> {
  /** Keeps messages from suggesting options that only a {@link Cache} has. */
  private static final class AsideWording extends OptionWording {
    private static final List<String> UNSUPPORTED_OPTIONS =
        List.of(
            "failSafeFor",
            "maxQueuedLoads",
            "maxQueuedInvalidations",
            "maxValueBytes",
            "schemaVersion",
            FALLBACK_TERM,
            OUTBOX_TERM,
            REFRESH_ON_CALLER_TERM);

    @Override
    protected @Nullable String userFacingName(String term) {
      return UNSUPPORTED_OPTIONS.contains(term) ? null : super.userFacingName(term);
    }
  }

  private final CacheBuilder<Object, Object> cacheBuilder;
  private final Codec<V> codec;
  private Duration maxLoadTime = Duration.ofSeconds(30);
  private @Nullable Duration maxWait;
  private @Nullable ConfirmLoads confirmLoads;

  CacheAsideBuilder(CacheBuilder<Object, Object> cacheBuilder, Codec<V> codec) {
    this.cacheBuilder = cacheBuilder.adaptiveWaiting(true).coolDown(Duration.ZERO).jitter(0);
    this.codec = codec;
  }

  /**
   * Sets how long a caller waits for another caller's load before it fails with a {@link
   * FillTimeoutException}. By default, it runs its own loader after {@link #maxLoadTime} instead.
   *
   * @see CacheBuilder#maxWait
   */
  public CacheAsideBuilder<V> maxWait(Duration duration) {
    cacheBuilder.maxWait(duration);
    maxWait = duration;
    return this;
  }

  /**
   * Sets how long a load may take before other callers stop waiting for it.
   *
   * @param duration 30 seconds by default
   * @see CacheBuilder#maxLoadTime
   */
  public CacheAsideBuilder<V> maxLoadTime(Duration duration) {
    cacheBuilder.maxLoadTime(duration);
    maxLoadTime = duration;
    return this;
  }

  /**
   * Reloads a key that is in use shortly before it expires, so that nobody has to wait. One caller
   * runs its loader, and gets the stored value if that fails or returns null. Off by default.
   *
   * <p>Use it only if loaders can always recompute the value, and do not run in transactions that
   * may roll back.
   *
   * @param beta 0 (off) to 10; 1 suits most caches, and higher values refresh earlier
   */
  public CacheAsideBuilder<V> earlyRefresh(double beta) {
    cacheBuilder.earlyRefresh(beta);
    return this;
  }

  /**
   * Like {@link #earlyRefresh}, but refreshes once a fixed fraction of the TTL has passed.
   *
   * @param part above 0 and at most 1 (off), for example 0.8
   */
  public CacheAsideBuilder<V> earlyRefreshAt(double part) {
    cacheBuilder.earlyRefreshAt(part);
    return this;
  }

  /**
   * Sets when a load is confirmed by a second one, because another client may have deleted its key.
   *
   * @param when {@link ConfirmLoads#AUTO} by default
   */
  public CacheAsideBuilder<V> confirmLoads(ConfirmLoads when) {
    confirmLoads = CacheBuilder.setOnce("confirmLoads", confirmLoads, requireNonNull(when, "when"));
    return this;
  }

  /**
   * Limits the number of concurrent loads across all processes. There is no limit by default.
   *
   * @see CacheBuilder#loadLimit(String, int)
   */
  public CacheAsideBuilder<V> loadLimit(String name, int permits) {
    return loadLimit(new LoadLimit(name, permits));
  }

  /** Like {@link #loadLimit(String, int)}, for a limit that several caches share. */
  public CacheAsideBuilder<V> loadLimit(LoadLimit limit) {
    cacheBuilder.loadLimit(limit);
    return this;
  }

  /**
   * Builds the cache-aside. Its keys are the full Redis keys, encoded as UTF-8.
   *
   * @throws IllegalStateException if the name is taken, or if options exclude each other
   * @throws PaddockClosedException if the {@link Paddock} is closed
   */
  public CacheAside<String, V> build() {
    if (maxWait == null) {
      cacheBuilder.maxWait(maxLoadTime);
    }
    return StoreCacheAside.of(
        new AsideWording()
            .applyWhileBuilding(() ->
                RawValues.build(cacheBuilder, requireNonNullElse(confirmLoads, ConfirmLoads.AUTO))),
        codec,
        maxWait != null);
  }
}
