/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/**
 * Classes that the Spring module uses, or that other libraries load by name. Not part of the API.
 *
 * <p>{@code ThreadEndGuard} ends a client's IO threads, and {@code Lookups} tracks the DNS lookups
 * on them. A {@code ReplyGuard} closes a connection that has lost a reply, and {@code ReplyGuards}
 * adds those to the application's client. BlockHound loads {@code BlockHoundRules}.
 */
@NullMarked
package dev.paddock.redis.lettuce.internal;

import org.jspecify.annotations.NullMarked;
