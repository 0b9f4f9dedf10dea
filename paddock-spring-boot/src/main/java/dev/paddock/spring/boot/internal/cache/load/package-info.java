/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * One caller's load of one key: its method, its put, and what is known about the caller.
 *
 * <p>{@code ExpectedPut} recognizes the put that ends a load. {@code UnsharedEntry} applies the
 * load limit to a load that cannot be shared.
 *
 * <p>{@code CallTrace} creates spans with the {@code Tracer} bean, and starts no observation. If a
 * load had its own observation, the tags that its method adds would go to the load's timer instead
 * of the request's. The load's timer would then have varying tag keys, which Prometheus rejects.
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.load;

import org.jspecify.annotations.NullMarked;
