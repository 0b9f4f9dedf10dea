/**
 * Finds out which caches and cacheable methods are protected, for the startup log and the actuator.
 * {@code ProtectionSummary} collects a {@code Verdict} for each, and {@code IneffectiveProperties}
 * warns of properties that no cache reads.
 */
@NullMarked
package dev.paddock.spring.boot.internal.cache.summary;

import org.jspecify.annotations.NullMarked;
