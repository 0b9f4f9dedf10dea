/**
 * Loads of several keys in one loader call. {@code BulkLoad} collects the granted keys of a bulk
 * read, and {@code BatchingLoader} those of single reads within a time window.
 *
 * <p>A batch never waits for another holder. Acquiring its keys in sorted order would mean waiting
 * while holding leases, and acquiring all or none would starve large batches.
 */
@NullMarked
package dev.paddock.internal.cache.load.bulk;

import org.jspecify.annotations.NullMarked;
