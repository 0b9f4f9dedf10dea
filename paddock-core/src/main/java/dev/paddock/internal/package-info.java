/**
 * The engine. Not for use from outside: no compatibility is promised.
 *
 * <ul>
 *   <li>{@code SerialExecutor} runs tasks one at a time without a lock, and {@code DeadlineTimer}
 *       times out commands.
 *   <li>{@code EventDispatcher} notifies listeners, and {@code Checks} checks the ranges of
 *       options.
 *   <li>{@code SystemEnvironment} supplies real clocks and threads.
 * </ul>
 *
 * <p>The cache engine is in {@code cache}, and the lock engine in {@code lock}.
 */
@NullMarked
package dev.paddock.internal;

import org.jspecify.annotations.NullMarked;
