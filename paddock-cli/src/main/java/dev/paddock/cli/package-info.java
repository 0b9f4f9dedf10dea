/** The {@code paddock} command line. Its entry point is {@link dev.paddock.cli.PaddockCommand}. */
@NullMarked
package dev.paddock.cli;

import org.jspecify.annotations.NullMarked;
