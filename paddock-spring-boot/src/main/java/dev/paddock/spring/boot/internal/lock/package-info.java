/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Leased methods and the lock adapters.
 *
 * <p>{@code LeasedInterceptor} is the interceptor, {@code LeasedCallStarter} gets a lock's lease,
 * and {@code LeasedCall} holds it for one call. {@code EachKeyStarter} gets the leases of a call
 * with several keys. {@code WhenHeldRule} decides whether a call skips, waits or fails, and {@code
 * LeasedRefusals} stops the startup if that is unclear. {@code LazyLeaseLock} builds the lock
 * unless the application has its own.
 */
@NullMarked
package dev.paddock.spring.boot.internal.lock;

import org.jspecify.annotations.NullMarked;
