/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The engine that coordinates the application's own caches on one connection factory.
 *
 * <p>{@code GuardedRead} reports the application's failed reads to the circuit breaker. Paddock
 * cannot predict whether an error handler will swallow a failure. It therefore rejects a cache's
 * reads only after a call has survived a failed read in the current outage. The breaker probes with
 * EXISTS, because repeating a large read could keep a slow connection busy for good.
 *
 * <p>{@code ProtectionSwitch} tells each engine whether its cache is protected, observed or off.
 * {@code CacheAliases} lets properties, the switch and the report follow the name in an annotation.
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.adopt.engine;

import org.jspecify.annotations.NullMarked;
