/**
 * Utilities shared by the commands: connection options, terminal output, parsers for durations and
 * numbers, exit codes and shell completion.
 */
@NullMarked
package dev.paddock.cli.tool;

import org.jspecify.annotations.NullMarked;
