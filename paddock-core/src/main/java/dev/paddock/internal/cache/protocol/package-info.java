/**
 * The operations that the cache engine asks of Redis, which {@code paddock-redis} implements.
 * {@code FillStore} has those on values and leases, and {@code MarkerStore} those on the markers of
 * tags.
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
package dev.paddock.internal.cache.protocol;

import org.jspecify.annotations.NullMarked;
