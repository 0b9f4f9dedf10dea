/** An example application that ranks trending posts and caches the rankings. */
@NullMarked
package dev.paddock.examples.trending;

import org.jspecify.annotations.NullMarked;
