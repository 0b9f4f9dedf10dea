/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.claim;

import dev.paddock.spi.StoreFactory;

/**
 * A store that must not hold up the start of an application, because the application itself would
 * not connect until later. With {@code startWithoutStore} and no {@code connectTimeout}, it is
 * opened in the background, and its first commands wait for that.
 */
public interface BackgroundStoreFactory extends StoreFactory {}
