/**
 * What the outbox needs from the engine. An {@code Invalidator} creates invalidations that can be
 * saved and sent later, and the {@code ChangeLog} shows whether a key has changed recently.
 */
@NullMarked
package dev.paddock.internal.cache.outbox;

import org.jspecify.annotations.NullMarked;
