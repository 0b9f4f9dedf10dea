/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.cache;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.CacheConfiguration;
import dev.paddock.CallOptions;
import dev.paddock.Codec;
import dev.paddock.LoadContext;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.simulation.plan.RandomChoices;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.World;
import dev.paddock.testkit.RedisRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a unique value for each load and put, and checks that Redis is asked to store it with the
 * options of the call that produced it (I15).
 */
public final class Values {
  static final int LARGE_PADDING_BYTES = 100;

  /** The prefix of values that a client without Paddock has written. */
  static final String FOREIGN_PREFIX = "0f";

  private static final long DRIFT_MILLIS = 50;

  private final World world;
  private final RandomChoices choices;
  private final DrawnOptions settings;
  private final boolean hasAbsentRows;
  private final Duration adoptedTtl;
  private final Map<String, Expected> expected = new HashMap<>();
  private final Map<String, Long> maxLoadStartMillis = new HashMap<>();
  private int sequence;

  private record Expected(boolean storable, long minMillis, long maxMillis) {}

  public Values(World world, RandomChoices choices, DrawnOptions settings) {
    this.world = world;
    this.choices = choices;
    this.settings = settings;
    hasAbsentRows = choices.random.nextInt(3) == 0;
    adoptedTtl = choices.zeroOrMillis(100, 4_000);
  }

  boolean isRowAbsent(long version) {
    return hasAbsentRows && version % 3 == 0;
  }

  public static long versionOf(String value) {
    return Long.parseLong(value.substring(1, value.indexOf('#')));
  }

  public Codec<String> codec(int schema) {
    return new Codec<>() {
      @Override
      public byte[] encode(String value) {
        byte[] bytes = (schema + value).getBytes(ISO_8859_1);
        return settings.adopted ? AdoptedForm.payload(bytes, adoptedTtl) : bytes;
      }

      @Override
      public String decode(byte[] payload) {
        String text = RedisText.text(settings.adopted ? AdoptedForm.bytes(payload) : payload);
        if (text.charAt(0) != '0' + schema) {
          world.reportViolation(
              Invariant.I15, "the codec of schema " + schema + " was given " + text);
        }
        return text.substring(1);
      }

      @Override
      public int schemaVersion() {
        return schema;
      }
    };
  }

  String newForeignValue(long version) {
    return FOREIGN_PREFIX + version + "#" + ++sequence;
  }

  @Nullable String newPutValue(
      long version, CacheConfiguration<?, ?> config, CallOptions<?, ?> options) {
    if (isRowAbsent(version)) {
      return null;
    }
    String value = "v" + version + "#" + ++sequence;
    expect(value, true, config, options.timeToLive(), staleWindow(config));
    return value;
  }

  /**
   * Returns a load's result, after calling random methods of its {@link LoadContext}.
   *
   * @param plain whether the result must be an ordinary value that can be stored
   */
  @Nullable String newLoadResult(
      long version,
      CacheConfiguration<?, ?> config,
      CallOptions<?, ?> options,
      LoadContext<String, String> context,
      boolean plain) {
    String stale = context.staleValue();
    if (settings.tagged && options.tags().isEmpty()) {
      choices.recordUse("LoadContext.tags");
      context.tags(DrawnOptions.TAG);
    }
    if (isRowAbsent(version)) {
      if (choices.shouldUse("LoadContext.markAbsent")) {
        context.markAbsent();
        return "v0#ignored";
      }
      return null;
    }
    if (stale != null
        && versionOf(stale) == version
        && !settings.adopted
        && choices.shouldUse("LoadContext.notModified")) {
      // Accept any TTL from now on, because this load stores the same value again with its own TTL.
      expected.put(stale, new Expected(true, 1, Long.MAX_VALUE));
      maxLoadStartMillis.remove(stale);
      context.notModified();
      return null;
    }
    Duration ttl = options.timeToLive();
    Duration window = staleWindow(config);
    if (!plain && choices.shouldUseRarely("LoadContext.timeToLive")) {
      ttl = choices.millis(50, 3_000);
      context.timeToLive(ttl);
    }
    if (choices.shouldUseRarely("LoadContext.serveStaleFor")) {
      window = Duration.ofMillis(choices.random.nextLong(window.toMillis() + 1));
      context.serveStaleFor(window);
    }
    boolean skipped = !plain && choices.shouldUseRarely("LoadContext.skipCaching");
    if (skipped) {
      context.skipCaching();
    }
    boolean large = !plain && choices.random.nextInt(5) == 0;
    String value =
        "v" + version + "#" + ++sequence + (large ? "-".repeat(LARGE_PADDING_BYTES) : "");
    expect(
        value,
        !skipped && !options.isBypassed() && value.length() < config.maxValueBytes(),
        config,
        ttl,
        window);
    return value;
  }

  /**
   * Sets an upper bound for the load start time that is stored with a value, and returns the value.
   * For a value without marker versions, that time decides whether a tag invalidation applies.
   */
  @Nullable String expectStartBy(long serverMillis, @Nullable String value) {
    if (value != null && settings.tagged) {
      maxLoadStartMillis.put(value, serverMillis + DRIFT_MILLIS);
    }
    return value;
  }

  private static Duration staleWindow(CacheConfiguration<?, ?> config) {
    return Duration.ofMillis(
        Math.max(config.serveStaleFor().toMillis(), config.failSafeFor().toMillis()));
  }

  private void expect(
      String value,
      boolean storable,
      CacheConfiguration<?, ?> config,
      @Nullable Duration ttl,
      Duration window) {
    long fresh = (ttl == null ? config.timeToLive() : ttl).toMillis();
    long jittered = (long) (fresh * (1 - config.jitter()));
    expected.put(
        value,
        settings.adopted
            ? new Expected(storable, adoptedTtl.toMillis(), adoptedTtl.toMillis())
            : new Expected(storable, jittered + window.toMillis(), fresh + window.toMillis()));
  }

  void checkStoreRequest(RedisRequest request) {
    String name = RedisText.name(request);
    if (!name.equals("PUT") && !name.endsWith("FILL")) {
      return;
    }
    int at = name.equals("PUT") ? 0 : 1;
    String stored = RedisText.arg(request, at);
    if (settings.adopted ? stored.isEmpty() : stored.charAt(10) == 'N') {
      return;
    }
    String value = (settings.adopted ? stored : payload(stored)).substring(1);
    long ttl = Long.parseLong(RedisText.arg(request, at + 1));
    Expected wanted = expected.get(value);
    if (wanted == null || !wanted.storable) {
      world.reportViolation(Invariant.I15, name + " of " + value + ", which must not be stored");
    } else if (ttl < wanted.minMillis || ttl > wanted.maxMillis) {
      world.reportViolation(
          Invariant.I15, name + " of " + value + " for " + ttl + " ms; " + wanted);
    } else if (settings.tagged && !stored.startsWith("010003" + DrawnOptions.TAG, 99)) {
      world.reportViolation(Invariant.I15, name + " of " + value + " without its tag");
    } else if (settings.tagged
        && Long.parseLong(stored.substring(32, 48))
            > maxLoadStartMillis.getOrDefault(value, Long.MAX_VALUE)) {
      world.reportViolation(
          Invariant.I15, name + " of " + value + " with a load start that is too late");
    }
  }

  private static String payload(String stored) {
    String payload = stored.substring(Integer.parseInt(stored.substring(5, 9)));
    if (stored.charAt(11) != 'C') {
      return payload;
    }
    try (InputStream in =
        new InflaterInputStream(new ByteArrayInputStream(payload.getBytes(ISO_8859_1)))) {
      return RedisText.text(in.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
