/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * What Paddock's own integrations use to run the engine over an application's keys and values.
 *
 * <p>A {@code Grant} permits one load, and {@code Writes} orders and replays the application's
 * writes.
 */
@NullMarked
package dev.paddock.internal.claim;

import org.jspecify.annotations.NullMarked;
