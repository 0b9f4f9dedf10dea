/** Stores cached values as JSON with Jackson 2. See {@link dev.paddock.jackson2.Jackson2Codec}. */
@NullMarked
package dev.paddock.jackson2;

import org.jspecify.annotations.NullMarked;
