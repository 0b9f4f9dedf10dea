/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.loader;

/**
 * Marks a loader or bulk loader that may see its caller's uncommitted changes. In a blocking read,
 * that caller waits for no other load, and nobody waits for its load.
 */
public interface UnsharedLoader {}
