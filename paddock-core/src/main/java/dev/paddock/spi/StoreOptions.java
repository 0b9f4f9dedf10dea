/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

import java.time.Duration;

/**
 * The timeouts that a builder passes to a store.
 *
 * @param commandTimeout the timeout of one command; a store may drop a command that it could not
 *     send within this time
 */
public record StoreOptions(Duration connectTimeout, Duration commandTimeout) {}
