/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import dev.paddock.spring.boot.internal.settings.CacheProperties;
import dev.paddock.spring.boot.internal.settings.CacheProperty.Kind;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import dev.paddock.spring.boot.internal.settings.PropertyWording;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Adapts log and error messages to adopted caches, coordinated caches and cache-asides. */
final class AdoptedWording extends PropertyWording {
  static final class StoreWording extends OfEngine {
    private final String timeoutAdvice;

    StoreWording(String timeoutAdvice) {
      this.timeoutAdvice = timeoutAdvice;
    }

    /** Leaves {@code maxConcurrentLoads} as is, because adopted caches have no such property. */
    @Override
    protected String userFacingName(String term) {
      return term.equals("maxConcurrentLoads") ? term : super.userFacingName(term);
    }

    @Override
    public String outageDescription() {
      return "Until then, instances do not share loads, and the application's own Redis commands"
          + " fail as they do without Paddock."
          + timeoutAdvice;
    }
  }

  private final Set<CacheUsage> usages;
  private final String timeoutAdvice;

  /** Keeps a live view of {@code usages}, which grows if another kind of cache takes this name. */
  AdoptedWording(
      Supplier<String> cache,
      PaddockProperties properties,
      Set<CacheUsage> usages,
      String timeoutAdvice) {
    super(cache, properties);
    this.usages = usages;
    this.timeoutAdvice = timeoutAdvice;
  }

  @Override
  protected boolean supports(String property) {
    return CacheProperties.isReadBy(
        property, isCoordinatedOnly() ? Kind.COORDINATED : Kind.ADOPTED);
  }

  private boolean isCoordinatedOnly() {
    return usages.size() == 1 && usages.contains(CacheUsage.COORDINATED);
  }

  @Override
  protected @Nullable String userFacingName(String term) {
    return switch (term) {
      case FALLBACK_TERM -> null;
      case RUN_METHOD_TERM -> super.userFacingName("otherwise") + "=run-method";
      case OUTBOX_TERM -> usages.contains(CacheUsage.ADOPTED) ? super.userFacingName(term) : null;
      case CODEC_TERM -> isCoordinatedOnly() ? null : "the value serializer";
      default -> super.userFacingName(term);
    };
  }

  /** Returns false for a coordinated cache, whose keys are hashed and might not be in Redis. */
  @Override
  public boolean hasUnhashedKeys() {
    return !usages.contains(CacheUsage.COORDINATED);
  }

  @Override
  public String outageDescription() {
    return Arrays.stream(CacheUsage.values())
            .filter(usages::contains)
            .map(this::describeOutage)
            .collect(Collectors.joining(" "))
        + timeoutAdvice;
  }

  private String describeOutage(CacheUsage usage) {
    return switch (usage) {
      case ADOPTED ->
          "As without Paddock, a failed read goes to the CacheErrorHandler, which by default fails"
              + " the call. A handler that only logs lets the call run its method.";
      case COORDINATED ->
          "The cache works as it does without Paddock, so it has no stampede protection, and"
              + " calls fail if its own reads do.";
      case CACHE_ASIDE ->
          "After a failed read, a cache-aside runs its loader and does not store the result."
              + textIfWritesThrow(" Its puts and deletes throw.");
    };
  }
}
