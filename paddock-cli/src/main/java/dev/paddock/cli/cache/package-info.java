/**
 * Implements {@code paddock cache}. {@code CacheInspector} reads from Redis, {@code ValueView}
 * formats one value, and {@code CacheScanner} scans a whole cache.
 */
@NullMarked
package dev.paddock.cli.cache;

import org.jspecify.annotations.NullMarked;
