/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Runs the application's code with its caller's thread-locals, for both caches and locks.
 *
 * <p>{@code CallerScope} is the entry point. {@code SubscriberLocals} and {@code CoroutineLocals}
 * use optional libraries, and are loaded only for asynchronous methods and suspend functions.
 * {@code FatalErrors} brings such code's fatal errors back to the caller.
 *
 * <p>{@code CurrentTransaction} describes the caller's transaction, and {@code DatabaseResources}
 * finds its JDBC connections and JPA sessions. {@code WriteIntent} and {@code ScopedThreadLocal}
 * carry a call past the application's cache decorators.
 */
@NullMarked
package dev.paddock.spring.boot.internal.context;

import org.jspecify.annotations.NullMarked;
