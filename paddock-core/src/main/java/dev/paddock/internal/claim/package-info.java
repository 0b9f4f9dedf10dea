/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The internal API through which integrations run the engine over an application's keys and values.
 *
 * <p>A {@code Grant} permits one load, and {@code WriteSequencer} orders and replays the
 * application's writes.
 */
@NullMarked
package dev.paddock.internal.claim;

import org.jspecify.annotations.NullMarked;
