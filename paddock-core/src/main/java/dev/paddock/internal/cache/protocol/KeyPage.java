/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.protocol;

import dev.paddock.spi.StoreKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of the results of {@link FillStore#scan}.
 *
 * @param keys the keys that were found, without their {@link StoreKey#space() space}; may be empty
 * @param next the cursor for the next page, or null if this is the last one
 */
public record KeyPage(List<byte[]> keys, @Nullable String next) {}
