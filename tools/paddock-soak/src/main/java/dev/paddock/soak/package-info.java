/**
 * Implements {@code paddock soak}, which checks Paddock's guarantees on real servers under random
 * faults.
 *
 * <p>{@code Soak} starts a {@code Deployment} and a {@code WorkerPool}, and {@code FaultInjector}
 * disrupts both. The workers run {@code CacheWorkload} and {@code RegisterWorkload}. {@code
 * History} records their messages and passes them to the checks, such as {@code LoadCheck} and
 * {@code FreshnessCheck}. An unexpected exception, an unreadable value or an unplanned exit of a
 * worker fails the check that the report calls "errors".
 */
@NullMarked
package dev.paddock.soak;

import org.jspecify.annotations.NullMarked;
