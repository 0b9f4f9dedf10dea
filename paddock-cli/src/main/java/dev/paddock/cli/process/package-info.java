/** Starts worker JVMs for the demo and the soak test, and exchanges JSON messages with them. */
@NullMarked
package dev.paddock.cli.process;

import org.jspecify.annotations.NullMarked;
