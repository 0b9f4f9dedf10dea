/**
 * Protection for caches whose values the application reads and writes itself. This package has the
 * interfaces that Spring adoption and cache-aside use. {@code adopt.miss} has the steps that a
 * caller takes after a miss, and {@code adopt.engine} implements the interfaces.
 *
 * <p>A {@code Protector} answers a caller's {@code Claim}, and a {@code Grant} permits one load.
 * {@code WriteSequencer} orders and replays the application's writes.
 */
@NullMarked
package dev.paddock.internal.cache.adopt;

import org.jspecify.annotations.NullMarked;
