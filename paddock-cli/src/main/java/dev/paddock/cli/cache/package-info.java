/**
 * Implements {@code paddock cache}. {@code Values} reads from Redis, {@code ValueView} formats one
 * value, and {@code KeySpace} scans a whole cache.
 */
@NullMarked
package dev.paddock.cli.cache;

import org.jspecify.annotations.NullMarked;
