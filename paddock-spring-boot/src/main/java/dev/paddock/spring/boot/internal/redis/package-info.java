/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Reaches Redis through the application's connection factory or its settings.
 *
 * <ul>
 *   <li>{@code Interception} decides which factories and templates intercept commands. AOP advice
 *       for tracing looks like advice that selects a tenant's database, so anything unknown counts
 *       as intercepting. A wrong guess never exposes another tenant's value. It costs an extra read
 *       per miss, and disables early refresh, replay, shared loads in an outage, and the protection
 *       of non-blocking methods.
 *   <li>{@code FactoryTraits} tells which client and topology a factory has.
 *   <li>{@code FactoryAddress} works out where a factory points. {@code DedicatedLettuceStores}
 *       opens dedicated connections there, and {@code FactoryLogin} keeps their login current.
 *   <li>{@code RefreshScopedFactory} sees through the proxy of Spring Cloud's refresh scope.
 *   <li>{@code FactoryRoute} sends commands, through the package {@code dispatch}. {@code
 *       ResolverReset} keeps its DNS lookups from blocking later ones.
 *   <li>{@code JedisSlots} and {@code LettuceFailovers} find a Cluster shard's new primary.
 *   <li>{@code FactoryStores}, {@code FactoryTransport} and {@code FactoryPubSub} implement a store
 *       on a factory's connections. {@code PrimaryCommand} keeps Lettuce away from replicas.
 *   <li>{@code SubscriberConnection} and {@code JedisPools} keep subscriptions out of the
 *       application's pools, and {@code JedisRenewals} does the same for the renewals of locks.
 *   <li>{@code KeyLister} lists the keys of a pattern for every deleter.
 *   <li>{@code JedisShardReads} reads a page of a Jedis Cluster.
 *   <li>{@code KeyTracker} receives Redis's reports of changed keys, for near caches.
 *   <li>{@code AddressChangeDetector} notices when a factory's server changes. Paddock's own
 *       manager then stops caching, and {@code AddressFollowingStore} sends its writes to the new
 *       server.
 * </ul>
 */
@NullMarked
package dev.paddock.spring.boot.internal.redis;

import org.jspecify.annotations.NullMarked;
