/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The near caches that answer an adopted cache's hits from memory.
 *
 * <p>{@code NearCaches} states their rules, and {@code NearCopies} holds one cache's copies. {@code
 * EchoLoop} and {@code TrackingSession} check that Redis still reports changed keys.
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.adopt.near;

import org.jspecify.annotations.NullMarked;
