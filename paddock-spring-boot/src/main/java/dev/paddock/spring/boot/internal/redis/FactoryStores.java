/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import dev.paddock.redis.internal.store.RedisFillStore;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.settings.DirectMemoryWarning;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/** Chooses how Paddock's caches and locks reach their Redis. */
public final class FactoryStores {
  /** A part of the name of each class that Mockito generates. */
  private static final String MOCK_CLASS_MARKER = "$MockitoMock$";

  private static final String ROUTING_IGNORED_WARNING =
      "the Paddock bean and locks bypass it, and use one database for all callers";

  private static final String NO_CACHING_WARNING =
      "Paddock's own cache manager caches nothing, and each call runs its method. Set"
          + " spring.cache.type=redis, with @EnableCaching, to use Spring's manager, which Paddock"
          + " protects";

  private FactoryStores() {}

  /**
   * Returns the store for Paddock's own caches. These caches send commands from any thread, so they
   * cannot support a factory that chooses a server or database for each calling thread.
   *
   * @param forManager whether Paddock's cache manager uses the store. If the factory may choose by
   *     thread, the manager caches nothing.
   */
  public static StoreFactory forOwnCaches(
      @Nullable RedisConnectionFactory factory, Interception interception, boolean forManager) {
    RedisConnectionFactory target = unwrapAndCheckInterception(factory, interception, forManager);
    warnOfLowDirectMemory(target);
    StoreFactory borrowing =
        (environment, options) ->
            RedisFillStore.open(
                new FactoryTransport(RefreshScopedFactory.lender(target), environment),
                environment,
                options);
    boolean borrows = usesFactoryConnections(target, interception);
    StoreFactory usual =
        borrows
            ? borrowing
            : DedicatedLettuceStores.cacheStoreFactory(requireReadableLettuce(target));
    if (!forManager || interception.areOwnCachesDisabled()) {
      return usual;
    }
    AddressChangeDetector detector =
        new AddressChangeDetector(target, true, FactoryStores::warnOfAddressChange);
    interception.ownCachesDisabled = detector::hasAddressChanged;
    // Check the address on every attempt to open the store, because the address may change before
    // any attempt has succeeded.
    return (environment, options) ->
        borrows || detector.hasAddressChanged()
            ? borrowing.open(environment, options)
            : AddressFollowingStore.of(
                usual.open(environment, options),
                detector,
                () ->
                    RedisFillStore.openAsync(
                        new FactoryTransport(target, environment), environment, options));
  }

  private static void warnOfAddressChange() {
    Logs.of(FactoryStores.class)
        .warn(
            "The connection factory has another server or database now, so "
                + NO_CACHING_WARNING
                + ".");
  }

  /** Warns if a cache's factory uses Lettuce, and that has too little memory for its buffers. */
  public static void warnOfLowDirectMemory(RedisConnectionFactory factory) {
    if (FactoryTraits.isLettuce(factory)) {
      DirectMemoryWarning.checkOnce();
    }
  }

  /** Returns the store for locks. It ignores per-thread routing, as any thread may renew a lock. */
  public static LeaseStoreFactory forLocks(
      @Nullable RedisConnectionFactory factory, Interception interception) {
    RedisConnectionFactory target = unwrapAndCheckInterception(factory, interception, false);
    return usesFactoryConnections(target, interception)
        ? (environment, options) ->
            RedisLeaseStore.open(
                FactoryTransport.forLocks(target, environment, options.commandTimeout()),
                environment,
                options)
        : DedicatedLettuceStores.leaseStoreFactory(requireReadableLettuce(target));
  }

  /** Returns whether the store of {@link #forLocks} borrows the factory's connections. */
  public static boolean locksBorrow(RedisConnectionFactory factory, Interception interception) {
    return usesFactoryConnections(
        (RedisConnectionFactory) SpringInternals.unwrapProxy(interception.unwrap(factory)),
        interception);
  }

  private static RedisConnectionFactory requireReadableLettuce(RedisConnectionFactory factory) {
    RedisConnectionFactory current = RefreshScopedFactory.currentBean(factory);
    if (!FactoryTraits.isLettuce(current)) {
      throw cannotConnect(
          "Paddock cannot derive its own connections from a " + current.getClass().getName());
    }
    return factory;
  }

  static IllegalStateException cannotConnect(String reason) {
    return new IllegalStateException(
        reason
            + ". For caches, set spring.cache.type=redis or define a bean of type"
            + " dev.paddock.spi.StoreFactory. For locks, set paddock.leases.uri");
  }

  private static RedisConnectionFactory unwrapAndCheckInterception(
      @Nullable RedisConnectionFactory factory, Interception interception, boolean forManager) {
    if (factory == null) {
      throw cannotConnect(
          "Paddock found no RedisConnectionFactory, or several: set spring.data.redis.*,"
              + " mark one as @Primary, or connect without one");
    }
    RedisConnectionFactory unwrapped = interception.unwrap(factory);
    RedisConnectionFactory current = RefreshScopedFactory.currentBean(unwrapped);
    String obstacle = interception.interceptingClassName(unwrapped);
    if (obstacle != null
        && (FactoryTraits.isLettuce(current) || FactoryTraits.isJedisOrRedisson(current))) {
      if (forManager) {
        interception.ownCachesDisabled = () -> true;
      }
      Logs.of(FactoryStores.class)
          .warn(
              Interception.warningMessage(
                  unwrapped, obstacle, forManager ? NO_CACHING_WARNING : ROUTING_IGNORED_WARNING));
    }
    return (RedisConnectionFactory) SpringInternals.unwrapProxy(unwrapped);
  }

  private static boolean usesFactoryConnections(
      RedisConnectionFactory factory, Interception interception) {
    RedisConnectionFactory current = RefreshScopedFactory.currentBean(factory);
    if (current.getClass().getName().contains(MOCK_CLASS_MARKER)) {
      return true;
    }
    boolean plain = interception.interceptingClassName(current) == null;
    if (!FactoryTraits.isLettuce(current)) {
      return plain;
    }
    // Do not ask a proxy for its settings, because its scope may not be active yet.
    return !(current instanceof Advised) && !FactoryAddress.areLettuceSettingsReliable(current);
  }
}
