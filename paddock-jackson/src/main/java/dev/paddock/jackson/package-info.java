/** Stores cached values as JSON with Jackson 3. See {@link dev.paddock.jackson.JacksonCodec}. */
@NullMarked
package dev.paddock.jackson;

import org.jspecify.annotations.NullMarked;
