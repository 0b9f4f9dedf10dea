/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Serves the reads and writes of adopted caches. Each class uses only the classes listed after it.
 *
 * <ol>
 *   <li>{@code BulkWriterRead} reads many keys for a cache-aside.
 *   <li>{@code WriterDispatcher} receives the calls of a cache writer.
 *   <li>{@code ProtectedRead} serves reads, and {@code UnprotectedRead} does so while protection is
 *       off. {@code InterceptedWrites} serves puts, evictions and clears.
 *   <li>A miss becomes an {@code AdoptedEntry} or a {@code CustomWriterEntry}, and a hit that needs
 *       an early refresh becomes an {@code EarlyRefreshHit}. {@code ReadObserver} reports the
 *       lookup to the interceptor.
 *   <li>{@code WriterRegistry} has the writers of one connection factory, and the outbox's {@code
 *       WriteHooks}.
 *   <li>{@code AdoptedPut} and {@code AdoptedWrites} send writes through the engine. {@code
 *       ProbingDeleter}, {@code CustomWriterDeleter} and {@code FactoryDeleter} delete keys.
 *   <li>{@code WriterKey} is one key, and {@code WriterBinding} is one writer with its engine.
 * </ol>
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.adopt.writer;

import org.jspecify.annotations.NullMarked;
