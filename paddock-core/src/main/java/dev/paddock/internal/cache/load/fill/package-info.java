/**
 * A load's lease in the store. A <em>lease</em> lets one process load a key, and a <em>fill</em>
 * stores the result under it. An invalidation ends the lease's <em>epoch</em>, so the store refuses
 * the fills of older loads.
 *
 * <p>{@code LeaseSizing} chooses a lease's duration, {@code FillLease} renews it, and {@code
 * FillWriter} fills or releases it.
 */
@NullMarked
package dev.paddock.internal.cache.load.fill;

import org.jspecify.annotations.NullMarked;
