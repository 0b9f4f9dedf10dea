/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Runs a caller's miss or early refresh against the engine. An integration describes how to reach
 * the application's value in an {@link dev.paddock.internal.cache.adopt.miss.AppKey}, and {@link
 * dev.paddock.internal.cache.adopt.miss.ClaimLoop} does the rest. {@code BulkClaimLoop} runs the
 * loops of a bulk read.
 *
 * <p>An {@code ActiveLoad} tracks one caller's load until it ends. {@code ValueAccess} says whether
 * the engine stores the value itself or only wakes the waiters. {@code UncommittedLoad} holds the
 * rule for a load whose transaction may have changed the row.
 */
@NullMarked
package dev.paddock.internal.cache.adopt.miss;

import org.jspecify.annotations.NullMarked;
