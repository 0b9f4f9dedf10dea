/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.loader;

import dev.paddock.Loader;

/**
 * A loader that implements "put if absent". Its caller relies on being the only one whose loader
 * runs, so the load always takes the lease, and no second load replaces its value.
 */
public interface ConditionalPut<K, V> extends Loader<K, V> {}
