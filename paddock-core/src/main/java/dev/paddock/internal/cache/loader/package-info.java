/**
 * What Paddock's integrations and the engine tell each other about a loader. A loader implements
 * {@code ConditionalPut}, {@code ThreadBoundLoader} or {@code WaitObserver} to get that behavior.
 */
@NullMarked
package dev.paddock.internal.cache.loader;

import org.jspecify.annotations.NullMarked;
