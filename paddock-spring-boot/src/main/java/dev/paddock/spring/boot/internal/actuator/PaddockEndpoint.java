/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.actuator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.Cache;
import dev.paddock.CacheProblem;
import dev.paddock.HotKeys;
import dev.paddock.Lease;
import dev.paddock.LoadLimitState;
import dev.paddock.PaddockState;
import dev.paddock.StoreException;
import dev.paddock.internal.lock.job.JobRecord;
import dev.paddock.internal.lock.job.JobReport;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext;
import dev.paddock.spring.boot.internal.cache.outbox.Outboxes;
import dev.paddock.spring.boot.internal.lock.job.JobStatus;
import dev.paddock.spring.boot.internal.lock.job.WatchedJobs;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.lang.Nullable;

/**
 * The actuator endpoint {@code paddock}: the settings and the report of this process's caches, the
 * protection switch, and manual invalidation.
 *
 * <pre>
 * GET    /actuator/paddock                  all caches and cron jobs
 * GET    /actuator/paddock/{cache}          one of them
 * POST   /actuator/paddock[/{cache}]        switch, with {"protection": "on|observe|off"}
 * DELETE /actuator/paddock/{cache}?key=42   one key
 * DELETE /actuator/paddock/{cache}?tag=eu   all values with a tag
 * DELETE /actuator/paddock/{cache}?all=true the whole cache
 * </pre>
 *
 * <p>An unknown cache gets 404. A DELETE gets 400 unless it has exactly one of {@code key}, {@code
 * tag} and {@code all}. It gets 503 if Redis did not confirm the invalidation, and should then be
 * repeated. Hot keys and lock names are user data, so they are masked unless the endpoint is
 * exposed by name rather than by a wildcard.
 */
@WebEndpoint(id = "paddock")
@SuppressWarnings("deprecation") // Spring Boot 3.5 needs Spring's @Nullable on optional parameters.
public final class PaddockEndpoint {
  private static final int STATUS_FORBIDDEN = 403;
  private static final String MASKED_VALUE = "******";

  private final ConfigurableListableBeanFactory beans;
  private final HotKeys hotKeys;
  private final Supplier<List<Lease>> heldLeases;
  private final boolean allowsProtectionSwitch;
  private final boolean showsKeys;

  public PaddockEndpoint(
      ConfigurableListableBeanFactory beans, HotKeys hotKeys, Supplier<List<Lease>> heldLeases) {
    this.beans = beans;
    this.hotKeys = hotKeys;
    this.heldLeases = heldLeases;
    this.allowsProtectionSwitch = beans.getBean(PaddockProperties.class).isAllowEndpointSwitch();
    // Show cache keys and lock names only if this endpoint is exposed by name. An application that
    // exposes "*" must not publish them just by adding Paddock as a dependency.
    this.showsKeys =
        Binder.get(beans.getBean("environment", Environment.class))
            .bind("management.endpoints.web.exposure.include", Bindable.listOf(String.class))
            .orElseGet(List::of)
            .stream()
            .anyMatch("paddock"::equalsIgnoreCase);
  }

  @ReadOperation
  public Map<String, Object> all() {
    PaddockState state = PaddockHealth.combinedState(ProtectionContext.engines(beans));
    Map<String, Object> store = new LinkedHashMap<>();
    store.put("connected", state.connected());
    store.put("silentShards", state.silentShards());
    if (state.clockOffset() != null) {
      store.put("clockOffset", state.clockOffset().toString());
    }
    List<Map<String, Object>> held = new ArrayList<>();
    for (Lease lease : heldLeases.get()) {
      Map<String, Object> one = new LinkedHashMap<>();
      one.put("name", showsKeys ? lease.name() : MASKED_VALUE);
      one.put("holder", lease.holder());
      one.put("fencingToken", lease.fencingToken());
      one.put("remaining", lease.remaining().toString());
      held.add(one);
    }
    Map<String, Object> caches = new LinkedHashMap<>();
    Map<String, HotKeyRanking> rankings = rankHotKeys();
    ReportBuilder.of(beans).forEach((name, cache) -> caches.put(name, describe(cache, rankings)));
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("store", store);
    all.put("leases", held);
    all.put(
        "jobs",
        Beans.existingSingletons(beans, WatchedJobs.class).stream()
            .flatMap(jobs -> jobs.statuses().stream())
            .map(PaddockEndpoint::describe)
            .toList());
    all.put("caches", caches);
    all.put("outbox", PaddockHealth.describeOutboxes(Outboxes.states(beans)));
    all.put(
        "loadLimits",
        ProtectionContext.engines(beans).stream()
            .flatMap(engine -> engine.loadLimits().stream())
            .map(PaddockEndpoint::describe)
            .toList());
    Beans.existingSingletons(beans, ProtectionContext.class)
        .forEach(protection -> all.put("protection", protection.summary().describe()));
    return all;
  }

  /** Describes one cache. Returns null for an unknown name, which Spring turns into a 404. */
  @ReadOperation
  public @Nullable Map<String, Object> one(@Selector String cache) {
    CacheReport found = ReportBuilder.of(beans, cache);
    return found == null ? null : describe(found, rankHotKeys());
  }

  @WriteOperation
  public WebEndpointResponse<Map<String, Object>> switchAll(String protection) {
    if (!allowsProtectionSwitch) {
      return forbidden();
    }
    beans.getBean(PaddockSwitch.class).setAll(parseMode(protection));
    return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NO_CONTENT);
  }

  @WriteOperation
  public WebEndpointResponse<Map<String, Object>> switchOne(
      @Selector String cache, String protection) {
    if (!allowsProtectionSwitch) {
      return forbidden();
    }
    ProtectionMode mode = parseMode(protection);
    CacheReport report = ReportBuilder.of(beans, cache);
    Object declared = cacheKind(cache);
    if (report == null ? "native".equals(declared) : !report.adopted()) {
      throw new InvalidEndpointRequestException(
          "the cache is one of Paddock's own", "Paddock's own caches are always protected");
    }
    if (report == null
        && declared == null
        && !beans.getBean(PaddockProperties.class).getCaches().containsKey(cache)) {
      return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NOT_FOUND);
    }
    beans.getBean(PaddockSwitch.class).set(cache, mode);
    return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NO_CONTENT);
  }

  /** Returns the kind of a used or annotated cache, such as "adopted", or null if it is unknown. */
  private @Nullable Object cacheKind(String cache) {
    return beans.getBean(ProtectionContext.class).summary().describe().get("caches")
            instanceof Map<?, ?> modes
        ? modes.get(cache)
        : null;
  }

  private static WebEndpointResponse<Map<String, Object>> forbidden() {
    return new WebEndpointResponse<>(
        Map.of("error", "set paddock.allow-endpoint-switch=true to switch protection here"),
        STATUS_FORBIDDEN);
  }

  private static ProtectionMode parseMode(String protection) {
    try {
      return ProtectionMode.valueOf(protection.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new InvalidEndpointRequestException(
          "unknown protection", "protection must be on, observe or off", e);
    }
  }

  @DeleteOperation
  public WebEndpointResponse<Map<String, Object>> invalidate(
      @Selector String cache, @Nullable String key, @Nullable String tag, @Nullable Boolean all) {
    boolean everything = all != null && all;
    if ((key == null ? 0 : 1) + (tag == null ? 0 : 1) + (everything ? 1 : 0) != 1) {
      throw new InvalidEndpointRequestException(
          "missing or conflicting parameters",
          "specify exactly one of key=..., tag=... and all=true");
    }
    CacheReport report = ReportBuilder.of(beans, cache);
    if (report == null) {
      return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NOT_FOUND);
    }
    if (report.adopted()) {
      if (key != null) {
        return new AdoptedKeyEvictor(beans, cache).evict(key);
      }
      throw new InvalidEndpointRequestException(
          "the cache is adopted",
          "evict one key with key=..., or all with DELETE /actuator/caches/{cache}");
    }
    Cache<?, ?> found = report.instances().get(0).engine();
    try {
      if (key != null) {
        invalidate(found, key);
      } else if (tag != null) {
        found.invalidateTag(tag);
      } else {
        found.clear();
      }
    } catch (StoreException e) {
      return new WebEndpointResponse<>(
          Map.of("error", "Redis did not confirm the invalidation; try again"),
          WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE);
    } catch (IllegalArgumentException | IllegalStateException | ClassCastException e) {
      // Answer 400: the tag or key is too long, tags are off, or the cache has a custom key format.
      throw new InvalidEndpointRequestException(
          "the invalidation was rejected", String.valueOf(e.getMessage()));
    }
    return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NO_CONTENT);
  }

  /** Invalidates a formatted key. Passing bytes keeps the cache from formatting it again. */
  @SuppressWarnings("unchecked")
  private static void invalidate(Cache<?, ?> cache, String key) {
    ((Cache<Object, ?>) cache).invalidate(key.getBytes(UTF_8));
  }

  /** Shows only the job's name until Redis has answered. A job's lock has no key to mask. */
  private static Map<String, ?> describe(JobStatus status) {
    JobRecord record = status.record();
    return record == null ? Map.of("job", status.job()) : JobReport.fields(record);
  }

  private static Map<String, Object> describe(LoadLimitState limit) {
    return Map.of(
        "name",
        limit.name(),
        "permits",
        limit.permits(),
        "running",
        limit.running(),
        "queued",
        limit.queued(),
        "share",
        limit.share(),
        "coordinated",
        limit.coordinated());
  }

  /** Returns the rankings by the names of their JSON fields. */
  private Map<String, HotKeyRanking> rankHotKeys() {
    Map<String, HotKeyRanking> rankings = new LinkedHashMap<>();
    rankings.put("mostLoaded", new HotKeyRanking(hotKeys.mostLoaded(Integer.MAX_VALUE)));
    rankings.put("mostWaitedFor", new HotKeyRanking(hotKeys.mostWaitedFor(Integer.MAX_VALUE)));
    rankings.put("mostContended", new HotKeyRanking(hotKeys.mostContended(Integer.MAX_VALUE)));
    return rankings;
  }

  private Map<String, Object> describe(CacheReport report, Map<String, HotKeyRanking> rankings) {
    Map<String, Cache<?, ?>> engines = new HashMap<>();
    report.instances().forEach(part -> engines.put(part.engine().name(), part.engine()));
    PaddockState state =
        PaddockHealth.mergeStates(
            report.instances().stream()
                .map(part -> part.paddock().state(part.engine().name()))
                .toList());
    Map<String, Object> now = new LinkedHashMap<>();
    now.put("flights", state.flights());
    now.put(
        "queuedInvalidations",
        report.instances().stream().mapToInt(part -> part.engine().queuedInvalidations()).sum());
    now.put("leasesHeld", state.leasesHeld());
    now.put("overdueLoads", state.overdueLoads());
    now.put("longestLoad", state.longestLoad().toString());
    Map<String, Object> hot = new LinkedHashMap<>();
    rankings.forEach((field, ranking) -> hot.put(field, topKeys(engines, ranking)));
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("enabled", engines.values().stream().anyMatch(Cache::isEnabled));
    all.put("mode", report.adopted() ? "adopted" : "native");
    all.put("protection", report.protectionName());
    all.put("report", report.toJsonMap());
    all.put("settings", report.settings());
    all.put("now", now);
    all.put(
        "problems",
        ProtectionContext.problems(beans).stream()
            .filter(problem -> engines.containsKey(problem.cache()))
            .map(CacheProblem::message)
            .distinct()
            .toList());
    all.put("hotKeys", hot);
    return all;
  }

  private List<Map<String, Object>> topKeys(
      Map<String, Cache<?, ?>> engines, HotKeyRanking ranking) {
    return ranking.topKeysOf(engines.keySet()).stream()
        .map(hot -> describe(hot, requireNonNull(engines.get(hot.cache()))))
        .toList();
  }

  private Map<String, Object> describe(HotKeys.HotKey hotKey, Cache<?, ?> cache) {
    String prefix = cache.configuration().keyPrefix() + cache.name() + ":";
    Map<String, Object> one = new LinkedHashMap<>();
    String key =
        hotKey.key().startsWith(prefix) ? hotKey.key().substring(prefix.length()) : hotKey.key();
    one.put("key", showsKeys ? key : MASKED_VALUE);
    one.put("loads", hotKey.loads());
    one.put("loadTime", hotKey.loadTime().toString());
    one.put("waits", hotKey.waits());
    one.put("waitTime", hotKey.waitTime().toString());
    one.put("contentions", hotKey.contentions());
    return one;
  }
}
