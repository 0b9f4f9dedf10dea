/**
 * The service provider interface for lock stores and test environments. Applications do not
 * normally need it.
 *
 * <ul>
 *   <li>A {@link dev.paddock.spi.StoreFactory} stands for the Redis of a cache. Paddock's client
 *       modules create it, and their {@link dev.paddock.spi.StoreProvider} finds it for a URI.
 *   <li>A lock store implements {@link dev.paddock.spi.LeaseStore}, with a {@link
 *       dev.paddock.spi.LeaseStoreFactory} and a {@link dev.paddock.spi.LeaseStoreProvider}. These
 *       interfaces may change in any release.
 *   <li>An {@link dev.paddock.spi.Environment} supplies clocks, timers, threads and randomness.
 * </ul>
 *
 * <p>An <em>owner</em> is a random ID that identifies one request for a lease, and a <em>hint</em>
 * is a pub/sub notification.
 */
@NullMarked
package dev.paddock.spi;

import org.jspecify.annotations.NullMarked;
