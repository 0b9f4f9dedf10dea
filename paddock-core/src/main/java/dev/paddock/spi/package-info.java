/**
 * The service provider interface for storage backends and test environments. Applications do not
 * normally need it.
 *
 * <ul>
 *   <li>A cache store implements {@link dev.paddock.spi.FillStore}. A {@link
 *       dev.paddock.spi.StoreFactory} opens it, and a {@link dev.paddock.spi.StoreProvider} finds
 *       that factory for a URI.
 *   <li>A lock store implements {@link dev.paddock.spi.LeaseStore}, with a {@link
 *       dev.paddock.spi.LeaseStoreFactory} and a {@link dev.paddock.spi.LeaseStoreProvider}.
 *   <li>An {@link dev.paddock.spi.Environment} supplies clocks, timers, threads and randomness.
 * </ul>
 *
 * <p>In addition to the terms of {@link dev.paddock}, this package uses these:
 *
 * <ul>
 *   <li>An <em>owner</em> is a random ID that identifies one request for a lease.
 *   <li>An <em>epoch</em> runs from a key's first lease grant to its next fill, put or
 *       invalidation. <em>Seq</em> numbers the grants within an epoch.
 *   <li>A <em>hint</em> is a pub/sub notification.
 *   <li>A <em>barrier</em> is the invalidation timestamp of a tag or a cache, and a <em>marker</em>
 *       is the record that holds it.
 *   <li>A <em>space</em> is the prefix that all keys of one cache share.
 * </ul>
 */
@NullMarked
package dev.paddock.spi;

import org.jspecify.annotations.NullMarked;
