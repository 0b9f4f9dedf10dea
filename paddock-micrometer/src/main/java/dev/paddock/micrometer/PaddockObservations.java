/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.micrometer;

import static java.util.Objects.requireNonNull;

import dev.paddock.AsyncBulkLoader;
import dev.paddock.AsyncLoader;
import dev.paddock.BulkContext;
import dev.paddock.BulkLoader;
import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.LoadContext;
import dev.paddock.Loader;
import dev.paddock.internal.cache.loader.WaitObserver;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Traces cache loads and waits as Micrometer observations, which become spans if tracing is set up.
 *
 * <pre>{@code
 * PaddockObservations observations = PaddockObservations.of(registry);
 * Loader<Long, String> loader = Loader.of(id -> database.findTitle(id));
 * String title = titles.get(42L, observations.observed("titles", loader));
 * }</pre>
 *
 * <p>A wrapped loader records the following observations. Their key values have low cardinality and
 * never include the cache key.
 *
 * <ul>
 *   <li>{@code paddock.loader} covers one run of a loader. It is current while the loader runs, so
 *       the loader's own observations, such as a query, become its children. Its key values are
 *       {@code cache}, {@code leased} and {@code end} ({@code loaded}, {@code absent} or {@code
 *       failed}).
 *   <li>{@code paddock.bulk.loader} covers one run of a bulk loader. Its key values are {@code
 *       cache} and {@code end} ({@code loaded} or {@code failed}).
 *   <li>{@code paddock.waiter} covers a caller's wait for another caller's load or for a load
 *       permit. Its key values are {@code cache} and {@code end} ({@code answered}, {@code failed},
 *       {@code timed_out} or {@code cancelled}). Waits of bulk reads are not observed, but {@link
 *       PaddockMetrics} still times them.
 * </ul>
 *
 * <p>Wrap the loader each time you call the cache, because wrapping captures the current
 * observation. That observation becomes the parent of a wait. It is also the parent of a load if
 * the loader's thread has no current observation, as is usual on Paddock's executor. The parent may
 * have ended by the time the load starts.
 *
 * <p>This class is thread-safe.
 *
 * @since 0.1.0
 */
public final class PaddockObservations {
  private static final String LOAD_OBSERVATION = "paddock.loader";
  private static final String BULK_LOAD_OBSERVATION = "paddock.bulk.loader";
  private static final String WAIT_OBSERVATION = "paddock.waiter";

  private final ObservationRegistry registry;

  private PaddockObservations(ObservationRegistry registry) {
    this.registry = registry;
  }

  /** Creates an instance that records its observations in the given registry. */
  public static PaddockObservations of(ObservationRegistry registry) {
    return new PaddockObservations(requireNonNull(registry, "registry"));
  }

  /**
   * Wraps a loader so that its loads and its caller's waits are observed.
   *
   * @param cache the name of the cache, used as the {@code cache} key value
   * @param loader the loader; an {@link AsyncLoader} stays asynchronous, and its observation ends
   *     when its stage completes
   */
  public <K, V> Loader<K, V> observed(String cache, Loader<K, V> loader) {
    requireNonNull(cache, "cache");
    requireNonNull(loader, "loader");
    Observation parent = registry.getCurrentObservation();
    return loader instanceof AsyncLoader<K, V> async
        ? new ObservedAsyncLoader<>(cache, async, parent)
        : new ObservedLoader<>(cache, loader, parent);
  }

  private final class ObservedLoader<K, V> implements Loader<K, V>, WaitObserver {
    private final String cache;
    private final Loader<K, V> loader;
    private final @Nullable Observation parent;

    ObservedLoader(String cache, Loader<K, V> loader, @Nullable Observation parent) {
      this.cache = cache;
      this.loader = loader;
      this.parent = parent;
    }

    @Override
    public @Nullable V load(K key, LoadContext<K, V> context) throws Exception {
      return PaddockObservations.load(
          startLoadObservation(cache, context, parent), loader, key, context);
    }

    @Override
    public Consumer<WaitEnd> waitBegins() {
      return startWaitObservation(cache, parent);
    }
  }

  private final class ObservedAsyncLoader<K, V> implements AsyncLoader<K, V>, WaitObserver {
    private final String cache;
    private final AsyncLoader<K, V> loader;
    private final @Nullable Observation parent;

    ObservedAsyncLoader(String cache, AsyncLoader<K, V> loader, @Nullable Observation parent) {
      this.cache = cache;
      this.loader = loader;
      this.parent = parent;
    }

    @Override
    public CompletionStage<? extends @Nullable V> loadAsync(K key, LoadContext<K, V> context)
        throws Exception {
      return PaddockObservations.loadAsync(
          startLoadObservation(cache, context, parent), loader, key, context);
    }

    @Override
    public Consumer<WaitEnd> waitBegins() {
      return startWaitObservation(cache, parent);
    }
  }

  /** Starts observing a wait as a child of {@code parent}, whichever thread calls this. */
  @SuppressWarnings("try") // The scope variable is never read.
  private Consumer<WaitEnd> startWaitObservation(String cache, @Nullable Observation parent) {
    Observation observation =
        Observation.createNotStarted(WAIT_OBSERVATION, registry)
            .contextualName("wait for " + cache)
            .lowCardinalityKeyValue("cache", cache);
    observation.getContext().setParentObservation(parent);
    // Open the parent's scope, or a tracer would use this thread's current span as the parent.
    try (Observation.Scope scope = parent == null ? Observation.Scope.NOOP : parent.openScope()) {
      observation.start();
    }
    return end -> {
      observation.lowCardinalityKeyValue("end", end.name().toLowerCase(Locale.ROOT));
      observation.stop();
    };
  }

  /**
   * Wraps a bulk loader so that its loads are observed.
   *
   * @param cache the name of the cache, used as the {@code cache} key value
   * @param loader the loader; an {@link AsyncBulkLoader} stays asynchronous, and its observation
   *     ends when its stage completes
   * @since 0.1.0
   */
  public <K, V> BulkLoader<K, V> observedBulk(String cache, BulkLoader<K, V> loader) {
    requireNonNull(cache, "cache");
    requireNonNull(loader, "loader");
    Observation parent = registry.getCurrentObservation();
    if (loader instanceof AsyncBulkLoader<K, V> async) {
      AsyncBulkLoader<K, V> observed =
          (keys, context) ->
              loadAllAsync(startBulkLoadObservation(cache, parent), async, keys, context);
      return observed;
    }
    return (keys, context) ->
        loadAll(startBulkLoadObservation(cache, parent), loader, keys, context);
  }

  private Observation startLoadObservation(
      String cache, LoadContext<?, ?> context, @Nullable Observation parent) {
    Observation observation =
        Observation.createNotStarted(LOAD_OBSERVATION, registry)
            .contextualName("load " + cache)
            .lowCardinalityKeyValue("cache", cache)
            .lowCardinalityKeyValue("leased", String.valueOf(context.isLeased()));
    return startChild(observation, parent);
  }

  private Observation startBulkLoadObservation(String cache, @Nullable Observation parent) {
    Observation observation =
        Observation.createNotStarted(BULK_LOAD_OBSERVATION, registry)
            .contextualName("load many of " + cache)
            .lowCardinalityKeyValue("cache", cache);
    return startChild(observation, parent);
  }

  private Observation startChild(Observation observation, @Nullable Observation parent) {
    if (parent != null && registry.getCurrentObservation() == null) {
      observation.parentObservation(parent);
    }
    return observation.start();
  }

  @SuppressWarnings("try") // The scope variable is never read.
  private static <K, V> @Nullable V load(
      Observation observation, Loader<K, V> loader, K key, LoadContext<K, V> context)
      throws Exception {
    try (Observation.Scope scope = observation.openScope()) {
      V value = loader.load(key, context);
      recordOutcome(observation, value, null);
      return value;
    } catch (Throwable e) {
      recordOutcome(observation, null, e);
      throw e;
    } finally {
      observation.stop();
    }
  }

  @SuppressWarnings("try") // The scope variable is never read.
  private static <K, V> CompletionStage<? extends @Nullable V> loadAsync(
      Observation observation, AsyncLoader<K, V> loader, K key, LoadContext<K, V> context)
      throws Exception {
    try (Observation.Scope scope = observation.openScope()) {
      CompletionStage<? extends @Nullable V> stage = loader.loadAsync(key, context);
      if (stage == null) {
        // Pass the null stage on to the cache, which reports it as an error.
        recordOutcome(observation, null, null);
        observation.stop();
        return stage;
      }
      return stage.whenComplete((value, error) -> {
        recordOutcome(observation, value, error);
        observation.stop();
      });
    } catch (Throwable e) {
      recordOutcome(observation, null, e);
      observation.stop();
      throw e;
    }
  }

  @SuppressWarnings("try") // The scope variable is never read.
  private static <K, V> Map<? extends K, ? extends @Nullable V> loadAll(
      Observation observation, BulkLoader<K, V> loader, Set<K> keys, BulkContext<K, V> context)
      throws Exception {
    try (Observation.Scope scope = observation.openScope()) {
      Map<? extends K, ? extends @Nullable V> values = loader.load(keys, context);
      recordOutcome(observation, values, null);
      return values;
    } catch (Throwable e) {
      recordOutcome(observation, null, e);
      throw e;
    } finally {
      observation.stop();
    }
  }

  @SuppressWarnings("try") // The scope variable is never read.
  private static <K, V>
      CompletionStage<? extends Map<? extends K, ? extends @Nullable V>> loadAllAsync(
          Observation observation,
          AsyncBulkLoader<K, V> loader,
          Set<K> keys,
          BulkContext<K, V> context)
          throws Exception {
    try (Observation.Scope scope = observation.openScope()) {
      CompletionStage<? extends Map<? extends K, ? extends @Nullable V>> stage =
          loader.loadAsync(keys, context);
      if (stage == null) {
        // Pass the null stage on to the cache, which reports it as an error.
        recordOutcome(observation, null, null);
        observation.stop();
        return stage;
      }
      return stage.whenComplete((values, error) -> {
        recordOutcome(observation, values, error);
        observation.stop();
      });
    } catch (Throwable e) {
      recordOutcome(observation, null, e);
      observation.stop();
      throw e;
    }
  }

  private static void recordOutcome(
      Observation observation, @Nullable Object value, @Nullable Throwable error) {
    if (error != null) {
      observation.error(error);
    }
    String end = value != null ? "loaded" : "absent";
    observation.lowCardinalityKeyValue("end", error != null ? "failed" : end);
  }
}
