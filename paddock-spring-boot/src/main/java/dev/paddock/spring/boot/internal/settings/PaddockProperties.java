/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;

/**
 * The {@code paddock.*} configuration properties.
 *
 * <p>{@code paddock.defaults.*} applies to all caches, and {@code paddock.caches.<name>.*}
 * overrides it for one. {@link dev.paddock.CacheBuilder}, {@link dev.paddock.Paddock.Builder} and
 * {@link dev.paddock.LeaseOptions} explain the options, but some defaults differ in Spring. An
 * unknown property or an invalid value fails startup.
 *
 * <p>Each field's comment describes its property, with the range and the default, and is what an
 * IDE shows. A nullable getter returns null if its property is not set, and the default then
 * applies.
 *
 * <p>These classes are mutable beans, and are not thread-safe. Records would not do, because a
 * Spring Cloud refresh does not rebind them.
 */
@ConfigurationProperties(prefix = "paddock", ignoreUnknownFields = false)
public final class PaddockProperties {
  /** Enable Paddock, including its locks, TTLs and outbox: true by default. */
  private boolean enabled = true;

  /** Time limit for connecting: 1 ms to 1 day, 10s by default. */
  private @Nullable Duration connectTimeout;

  /** How long a command waits without progress from Redis: 1 ms to 1 day, 1s by default. */
  private @Nullable Duration commandTimeout;

  /**
   * Maximum number of concurrent loads per process, over all caches of the Paddock bean: 1 or more,
   * no limit by default.
   */
  private @Nullable Integer maxConcurrentLoads;

  /**
   * Maximum number of loads that wait because paddock.max-concurrent-loads is reached: 0 or more,
   * 10000 by default.
   */
  private @Nullable Integer maxQueuedLoads;

  /** Protect Cacheable methods from stampedes even without sync = true: true by default. */
  private boolean protectAll = true;

  /** Fail at startup if Redis is unreachable: false by default. */
  private boolean requireRedis;

  /** How often the report of all caches is logged: 1s or more, never by default. */
  private @Nullable Duration reportInterval;

  /** Let the actuator endpoint switch protection on and off: false by default. */
  private boolean allowEndpointSwitch;

  /**
   * AOP advice classes, and subclasses of a Redis connection factory or template, that Paddock may
   * bypass: none by default. List only classes that do not change a command's server, database, key
   * or value.
   */
  private List<String> trustedAdvice = List.of();

  /**
   * Which JSON library encodes values: auto (Jackson 3 on Spring Boot 4, Jackson 2 on Spring Boot
   * 3), jackson3 or jackson2, auto by default. If only one is present, auto uses it.
   */
  private Json json = Json.AUTO;

  /** Default settings for all caches. */
  @NestedConfigurationProperty private final CacheSettings defaults = new CacheSettings();

  /** Settings of individual caches, by name. */
  private final Map<String, NamedCacheSettings> caches = new CacheSettingsMap();

  /** Settings of the LeaseLock bean and of methods annotated with Leased. */
  @NestedConfigurationProperty private final LeaseSettings leases = new LeaseSettings();

  /**
   * Named limits on concurrent loads across all instances, each with permits and an optional
   * lease-time: none by default.
   */
  private final Map<String, LoadLimitSettings> loadLimits = new LinkedHashMap<>();

  @NestedConfigurationProperty private final OutboxSettings outbox = new OutboxSettings();

  public boolean isEnabled() {
    return enabled;
  }

  public void setEnabled(boolean enabled) {
    this.enabled = enabled;
  }

  public @Nullable Duration getConnectTimeout() {
    return connectTimeout;
  }

  public void setConnectTimeout(@Nullable Duration connectTimeout) {
    this.connectTimeout = connectTimeout;
  }

  public @Nullable Duration getCommandTimeout() {
    return commandTimeout;
  }

  public void setCommandTimeout(@Nullable Duration commandTimeout) {
    this.commandTimeout = commandTimeout;
  }

  public boolean isRequireRedis() {
    return requireRedis;
  }

  public void setRequireRedis(boolean requireRedis) {
    this.requireRedis = requireRedis;
  }

  public @Nullable Duration getReportInterval() {
    return reportInterval;
  }

  public void setReportInterval(@Nullable Duration reportInterval) {
    this.reportInterval = reportInterval;
  }

  public boolean isAllowEndpointSwitch() {
    return allowEndpointSwitch;
  }

  public void setAllowEndpointSwitch(boolean allowEndpointSwitch) {
    this.allowEndpointSwitch = allowEndpointSwitch;
  }

  public List<String> getTrustedAdvice() {
    return trustedAdvice;
  }

  public void setTrustedAdvice(List<String> trustedAdvice) {
    this.trustedAdvice = List.copyOf(trustedAdvice);
  }

  public @Nullable Integer getMaxConcurrentLoads() {
    return maxConcurrentLoads;
  }

  public void setMaxConcurrentLoads(@Nullable Integer maxConcurrentLoads) {
    this.maxConcurrentLoads = maxConcurrentLoads;
  }

  public @Nullable Integer getMaxQueuedLoads() {
    return maxQueuedLoads;
  }

  public void setMaxQueuedLoads(@Nullable Integer maxQueuedLoads) {
    this.maxQueuedLoads = maxQueuedLoads;
  }

  public boolean isProtectAll() {
    return protectAll;
  }

  public void setProtectAll(boolean protectAll) {
    this.protectAll = protectAll;
  }

  public Json getJson() {
    return json;
  }

  public void setJson(Json json) {
    this.json = json;
  }

  public CacheSettings getDefaults() {
    return defaults;
  }

  public Map<String, NamedCacheSettings> getCaches() {
    return caches;
  }

  public LeaseSettings getLeases() {
    return leases;
  }

  public Map<String, LoadLimitSettings> getLoadLimits() {
    return loadLimits;
  }

  public OutboxSettings getOutbox() {
    return outbox;
  }

  /** The JSON library that encodes values. */
  public enum Json {
    /** Jackson 3 on Spring Boot 4, Jackson 2 on Spring Boot 3; the other one if that is missing. */
    AUTO,
    JACKSON3,
    JACKSON2
  }

  /** What a caller gets after waiting for {@code max-wait}. See {@link dev.paddock.Otherwise}. */
  public enum Otherwise {
    /** An exception. */
    FAIL,
    /**
     * One caller per lease runs the method alongside the slow load. The others get an exception.
     */
    LOAD_DEGRADED,
    /**
     * The caller runs its method, as it would without Paddock, but within any load limit. This has
     * no effect in Paddock's own manager.
     */
    RUN_METHOD
  }
}
