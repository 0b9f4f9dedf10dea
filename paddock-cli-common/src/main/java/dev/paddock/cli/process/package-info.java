/**
 * Starts worker JVMs for the demo and the soak test, and exchanges JSON messages with them.
 *
 * <p>{@code ChildProcesses} starts a worker, and {@code InstructionReader} reads the instructions
 * that the worker gets.
 */
@NullMarked
package dev.paddock.cli.process;

import org.jspecify.annotations.NullMarked;
