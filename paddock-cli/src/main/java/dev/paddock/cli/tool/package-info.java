/**
 * Utilities shared by the operator's commands: connection options, terminal output, exit codes and
 * shell completion.
 *
 * <p>Commands get their server from {@code AddressOptions}, and print through {@code Terminal}.
 */
@NullMarked
package dev.paddock.cli.tool;

import org.jspecify.annotations.NullMarked;
