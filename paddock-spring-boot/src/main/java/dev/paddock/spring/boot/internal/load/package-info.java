/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * One caller's load of one key: its method, its put, and what is known about the caller.
 *
 * <p>{@code ExpectedPut} recognizes the put that ends a load. An {@code UnsharedEntry} only takes a
 * permit.
 *
 * <p>{@code CallTrace} and {@code ObservedCall} make spans with the {@code Tracer} bean, and start
 * no observation. A method may add key values to the current observation. If that were the load's,
 * the request's timer would lose them, and the load's timer would have varying tag keys, which
 * Prometheus rejects.
 */
@NullMarked
package dev.paddock.spring.boot.internal.load;

import org.jspecify.annotations.NullMarked;
